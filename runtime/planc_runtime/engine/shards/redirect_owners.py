"""The owners of keys as HTTP redirects show them: the nodes that do not send a read elsewhere."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field

from planc_runtime.checkers.shards import Key
from planc_runtime.clients.http.redirects import MISDIRECTED
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.shards.questions import Owners, Questions, node_at
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import KEY_MISSING


@dataclass(slots=True)
class RedirectOwners:
    """Implements `Source`."""

    questions: Questions
    reads: Sequence[str]
    """The client's read, and its local read if it has one."""
    has_seen_redirect: bool = False
    _answers: dict[Key, dict[ClusterNode, set[ClusterNode]]] = field(
        default_factory=lambda: defaultdict(dict)
    )
    """For each key, the owners that each node's latest answer has shown."""

    async def owners(self, keys: Sequence[Key]) -> Owners:
        await run_concurrently(self._ask(node, keys) for node in self.questions.running)
        seen = {key: self._shown(key) for key in self._answers}
        # A replica that has lost a key may redirect it, and is still a node of that key's shard.
        largest = sorted(dict.fromkeys(seen.values()), key=len, reverse=True)
        shown = (key for key in keys if seen.get(key) and self.has_seen_redirect)
        return {key: next(each for each in largest if each >= seen[key]) for key in shown}

    async def redirects(self, node: ClusterNode, key: Key) -> bool:
        if node not in self.questions.running:
            return False
        replies = await self.questions.ask(node, self.questions.operation(self.reads[0]), [(key,)])
        return any(self._named(each) not in (None, {node}) for each in replies)

    def _shown(self, key: Key) -> frozenset[ClusterNode]:
        """A node that is down stays an owner, but what it said about others may be out of date."""
        answers, nodes = self._answers[key], self.questions.nodes
        owners = {e for node, shown in answers.items() for e in shown if node.running or e is node}
        if not owners and all(node in answers for node in self.questions.running):
            # What each running node disowns belongs to one that is down.
            return frozenset(node for node in nodes if node.starts and not node.running)
        return frozenset(owners)

    async def _ask(self, node: ClusterNode, keys: Sequence[Key]) -> None:
        shown: dict[Key, set[ClusterNode]] = {}
        for read in map(self.questions.operation, self.reads):
            replies = await self.questions.ask(node, read, ((each,) for each in keys))
            for key, reply in zip(keys, replies, strict=False):
                if reply.succeeded or reply.reply_class in KEY_MISSING:
                    shown.setdefault(key, set()).add(node)
                elif (named := self._named(reply)) is not None:
                    shown.setdefault(key, set()).update(named)
                    self.has_seen_redirect = True
        for key, owners in shown.items():
            self._answers[key][node] = owners

    def _named(self, reply: Reply) -> set[ClusterNode] | None:
        """Return the node to which a redirect leads, if it names one. None is for other replies."""
        status = reply.fields.get("status")
        location = reply.fields.get("headers", {}).get("location")
        target = node_at(location, self.questions.nodes) if location else None
        if status in MISDIRECTED or (target is not None and status in (301, 302)):
            return set() if target is None else {target}
        return None
