"""The owners of keys as a client's operation `owners` returns them."""

from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.checkers.shards import Key
from planc_runtime.clients.routing.places import places_in
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.shards.questions import Owners, Questions, node_at
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.values.evaluation_errors import NotNodes
from planc_runtime.plan.values.value_formatting import show
from planc_vocabulary.operation_verbs import OWNERS


@dataclass(frozen=True, slots=True)
class DeclaredOwners:
    """Implements `Source`. It raises NotNodes if the operation returns anything but nodes."""

    questions: Questions

    async def owners(self, keys: Sequence[Key]) -> Owners:
        found: Owners = {}
        operation = self.questions.operation(OWNERS)
        for node in self.questions.running:
            if not (open_keys := [each for each in keys if each not in found]):
                break
            replies = await self.questions.ask(node, operation, ((each,) for each in open_keys))
            for key, reply in zip(open_keys, replies, strict=False):
                if reply.outcome is Outcome.OK and reply.value != []:
                    found[key] = frozenset(self._node(key, e) for e in places_in(reply.value))
        return found

    def _node(self, key: Key, place: object) -> ClusterNode:
        # A router may name the nodes of another cluster.
        nodes = [*self.questions.nodes, *self.questions.factory.topology.nodes()]
        if isinstance(place, str) and (node := node_at(place, nodes)) is not None:
            return node
        raise NotNodes(
            f"`{self.questions.client.name}.{OWNERS}({show(key)})` returned {show(place)}, "
            "which is neither the name nor the address of a node",
            help='let it return a list such as ["n1", "n4"] or ["10.0.0.2:8000"]; '
            "if the operation means something else, rename it",
        )
