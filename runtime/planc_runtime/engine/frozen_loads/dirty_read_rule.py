"""Workload rule that reads a change which a fault is about to interrupt."""

from __future__ import annotations

from collections.abc import Hashable

from planc_runtime.interfaces.client import Reply
from planc_runtime.workloads.fault_rules import ANSWERS
from planc_runtime.workloads.fault_state import FaultReader
from planc_runtime.workloads.operation_rules import (
    GeneratedOperation,
    Rule,
    Substitute,
    key_of,
    with_key,
)

_DIRTY_READS = (3, 5)
"""Their places in a volley. Its first change may end before the fault, and a later read after."""


class DirtyReads(Rule):
    """Lets some operations of a volley read what its second one changes, and reads that again.

    A service may show a change before it is durable, and the fault then takes it back.
    """

    def __init__(self, faults: FaultReader, substitute: Substitute) -> None:
        self._faults, self._substitute = faults, substitute
        self._volley: list[Hashable] = []
        self._shown: Hashable = None
        """The key that they read, until a read after the fault has been served."""
        self._reader: int | None = None

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        if not self._volley and self._shown is None:
            return op
        state = self._faults()
        if not state.is_imminent:
            self._volley.clear()
        is_read = op[0].meaning.verb == "read" and key_of(op) is not None
        if self._shown is None or not is_read or state.is_imminent or state.is_active:
            return op
        self._reader = process
        return with_key(op, self._shown)

    def adjust_rival(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        return op

    def adjust_volley(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        self._volley.append(key_of(op))
        if len(self._volley) in _DIRTY_READS and (key := self._volley[1]) is not None:
            self._shown, self._reader = key, None
            return self._substitute("read", key, process)
        return op

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        if process == self._reader:
            is_seen = key_of(op) == self._shown and reply.reply_class in ANSWERS
            self._shown, self._reader = None if is_seen else self._shown, None
