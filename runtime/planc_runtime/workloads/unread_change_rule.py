"""Workload rule that reads the latest changes after a fault, before a write can repair them."""

from collections.abc import Hashable

from planc_runtime.interfaces.client import Reply
from planc_runtime.workloads.fault_rules import ANSWERS, stores
from planc_runtime.workloads.fault_state import FaultReader
from planc_runtime.workloads.operation_rules import (
    GeneratedOperation,
    Rule,
    Substitute,
    key_of,
    with_key,
)

_MOST_HELD = 6
_READS_PER_NODE = 4
"""A key is released after this many reads for each node, since a node may never answer again."""


class UnreadChanges(Rule):
    """Holds the keys that changed last when a fault begins or ends, and sends the reads to them.

    A failover can lose such a change, so one answer is needed after the beginning. A node that
    returns can have missed it, so an answer of each node is needed after the end. A change of a
    held key goes to another key during a fault, and becomes a read after it.
    """

    def __init__(self, faults: FaultReader, substitute: Substitute) -> None:
        self._faults, self._substitute, self._seen = faults, substitute, faults()
        self._changed: dict[Hashable, None] = {}
        """The keys that changed last, oldest first."""
        self._held: dict[Hashable, list[str | None]] = {}
        """The nodes that have answered for each key. The first key is the next one to read."""
        self._open_key: Hashable = None
        """The key that is not held, because a fault and a recovery must also meet changes."""
        self._asks_all = False
        self._nodes: set[str | None] = set()
        self._readers: set[int] = set()

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        self._follow_faults()
        return self.adjust_rival(self._to_held_key(op), process)

    def _to_held_key(self, op: GeneratedOperation) -> GeneratedOperation:
        if not self._held or not _reads_key(op) or key_of(op) in self._held:
            return op
        key = next(iter(self._held))
        self._held[key] = self._held.pop(key)
        return with_key(op, key)

    def adjust_rival(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        self._follow_faults()
        is_held = stores(op) and key_of(op) in self._held
        if is_held and not self._seen.is_active:
            op = self._substitute("read", key_of(op), process)
        if _reads_key(op):
            self._readers.add(process)
        elif stores(op):
            op = with_key(op, self._key_to_change(key_of(op)))
            self._changed.pop(key_of(op), None)
            self._changed[key_of(op)] = None
            if len(self._changed) > _MOST_HELD + 1:
                del self._changed[next(iter(self._changed))]
        return op

    def _key_to_change(self, wanted: Hashable) -> Hashable:
        if wanted in self._held:
            return self._open_key
        if self._seen.is_imminent and not self._held:
            # The volley would otherwise empty each cache, and leave nothing to become stale.
            keys, spared = list(self._changed), len(self._changed) // 3
            return keys[spared] if wanted in keys[:spared] else wanted
        return wanted

    def _follow_faults(self) -> None:
        state = self._faults()
        has_ended = state.ended > self._seen.ended
        if (has_ended or state.begun > self._seen.begun) and self._changed:
            self._open_key, *held = sorted(self._changed, key=lambda key: key in self._held)
            # A key that no node has answered for stays held when the fault ends.
            held += [k for k, nodes in self._held.items() if not nodes and k != self._open_key]
            self._held = {key: [] for key in reversed(held[-2 * _MOST_HELD :])}
            self._asks_all = has_ended
            self._readers.clear()
        self._seen = state

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        is_later = process in self._readers
        self._readers.discard(process)
        if reply.reply_class not in ANSWERS:
            return
        self._nodes.add(reply.node)
        if is_later and (answers := self._held.get(key_of(op))) is not None:
            answers.append(reply.node)
            is_given_up = len(answers) >= _READS_PER_NODE * len(self._nodes)
            if not self._asks_all or is_given_up or self._nodes.issubset(answers):
                del self._held[key_of(op)]


def _reads_key(op: GeneratedOperation) -> bool:
    return op[0].meaning.verb == "read" and key_of(op) is not None
