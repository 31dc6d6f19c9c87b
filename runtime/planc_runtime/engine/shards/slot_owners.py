"""The owners of keys in a Redis Cluster, from each node's reply to CLUSTER NODES.

CLUSTER SLOTS would leave out a replica that is down or has copied nothing yet.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.checkers.shards import Key
from planc_runtime.clients.redis.protocol import encode_command
from planc_runtime.clients.redis.slots import key_of, slot_of
from planc_runtime.clients.spec import OperationSpec, RedisCommand
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.shards.questions import Owners, Questions, node_at
from planc_runtime.engine.task_groups import run_concurrently

_CLUSTER_NODES = OperationSpec(
    "CLUSTER NODES",
    (),
    build=lambda _: RedisCommand(("CLUSTER", "NODES")),
    returns=lambda response: response["reply"],
)


class _Line(NamedTuple):
    """What one node says about itself or about another."""

    id: str
    node: ClusterNode
    primary: str
    """The id of the node that it copies, or "-"."""
    epoch: int
    slots: list[range]
    is_own: bool


@dataclass(frozen=True, slots=True)
class SlotOwners:
    """Implements `Source`."""

    questions: Questions
    keyed: str | None
    """An operation that takes only a key. Its command shows the key's name on the server."""
    _slots: dict[ClusterNode, list[range]] = field(default_factory=dict)
    """The slots of each node's shard."""

    async def owners(self, keys: Sequence[Key]) -> Owners:
        await self._read_slots()
        keyed = None if self.keyed is None else self.questions.operation(self.keyed)
        slots = {key: _slot_of(key, keyed) for key in keys}
        owners = {slot: self._owners_of(slot) for slot in set(slots.values())}
        return {key: owners[slot] for key, slot in slots.items() if owners[slot]}

    def _owners_of(self, slot: int) -> frozenset[ClusterNode]:
        return frozenset(n for n, own in self._slots.items() if any(slot in each for each in own))

    async def _read_slots(self) -> None:
        lines: list[_Line] = []

        async def ask(node: ClusterNode) -> None:
            for reply in await self.questions.ask(node, _CLUSTER_NODES, [()]):
                lines.extend(_parsed(reply.value, node, self.questions.nodes))

        await run_concurrently(map(ask, self.questions.running))
        # A node knows its own role first. Of the others, the highest epoch is the latest.
        latest = {each.id: each for each in sorted(lines, key=lambda e: (e.is_own, e.epoch))}
        for line in latest.values():
            slots = latest.get(line.primary, line).slots
            # A primary that was replaced while it is down will rejoin its shard as a replica.
            if slots or line.is_own:
                self._slots[line.node] = slots


def _slot_of(key: Key, keyed: OperationSpec | None) -> int:
    words: tuple[object, ...] = ("GET", key)
    if keyed is not None and keyed.build is not None:
        command = keyed.build({keyed.parameters[0]: key})
        words = command.words if isinstance(command, RedisCommand) else words
    return slot_of(key_of(encode_command(words)) or b"")


def _parsed(text: object, asked: ClusterNode, nodes: Sequence[ClusterNode]) -> Iterator[_Line]:
    for line in text.splitlines() if isinstance(text, str) else ():
        match line.split():
            case [id, address, flags, primary, _, _, epoch, _, *slots] if epoch.isdecimal():
                is_own = "myself" in flags.split(",")
                if node := asked if is_own else node_at(address.partition("@")[0], nodes):
                    yield _Line(id, node, primary, int(epoch), _ranges(slots), is_own)


def _ranges(slots: Sequence[str]) -> list[range]:
    """A slot in brackets is being moved, and still belongs to the node that lists it plainly."""
    bounds = (each.split("-") for each in slots if not each.startswith("["))
    return [range(int(each[0]), int(each[-1]) + 1) for each in bounds]
