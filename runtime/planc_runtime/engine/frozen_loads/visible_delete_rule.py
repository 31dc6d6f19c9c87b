"""Workload rule that lets a delete without an effect show."""

from __future__ import annotations

from collections.abc import Hashable

from planc_runtime.engine.frozen_loads.steering import BurstShape
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.operation_rules import (
    GeneratedOperation,
    Rule,
    Substitute,
    key_of,
    with_key,
)
from planc_runtime.workloads.spec import LoadSpec

_REMEMBERED = 64
_MOST_POSTPONED = 8
"""More would distort a mix that has more deletes than writes."""


class VisibleDeletes(Rule):
    """Deletes keys that have a value, and reads them afterwards.

    A random delete often finds its key absent, or is followed by a write before any read.
    """

    def __init__(self) -> None:
        self._written: dict[Hashable, None] = {}
        self._deleted: Hashable = None
        self._unread: Hashable = None

    @staticmethod
    def applies_to(spec: LoadSpec, bursts: BurstShape) -> bool:
        """Return whether a load has deletes whose keys no plan can rely on."""
        meanings = [spec.operations[name].meaning for name in spec.mix if spec.mix[name]]
        verbs = {each.verb for each in meanings if each.key is not None}
        may_move = bursts.orders_races and bursts.reads_back
        return may_move and spec.limit is None and {"read", "write", "delete"} <= verbs

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        verb, key = op[0].meaning.verb, key_of(op)
        if verb == "read" and key is not None and self._unread is not None:
            op, self._unread = with_key(op, self._unread), None
        elif verb == "delete" and key is not None and key not in self._written:
            op = with_key(op, next(iter(self._written), key))
        return self.adjust_rival(op, process)

    def adjust_rival(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        verb, key = op[0].meaning.verb, key_of(op)
        if verb == "write" and key is not None and len(self._written) < _REMEMBERED:
            self._written[key] = None
        elif verb == "delete" and key in self._written:
            del self._written[key]
            self._deleted = key
        return op

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        if op[0].meaning.verb == "delete" and key_of(op) == self._deleted and reply.succeeded:
            self._unread = self._deleted


class TimelyDeletes(VisibleDeletes):
    """Also lets a delete change places with a later write, if no key has a value.

    The delete after a refused one may take another path, so no write may overlap or follow it
    before a read.
    """

    def __init__(self, substitute: Substitute) -> None:
        super().__init__()
        self._substitute = substitute
        self._postponed = 0
        self._was_refused = False
        self._repeated: Hashable = None

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        verb, key = op[0].meaning.verb, key_of(op)
        if key is not None and verb == "delete" and not self._written:
            if self._postponed < _MOST_POSTPONED:
                op, self._postponed = self._substitute("write", key, process), self._postponed + 1
        elif key is not None and verb == "write" and self._written and self._postponed:
            op, self._postponed = self._substitute("delete", key, process), self._postponed - 1
        is_repeated = self._was_refused and op[0].meaning.verb == "delete"
        self._was_refused &= not is_repeated
        op = super().adjust(op, process)
        self._repeated = key_of(op) if is_repeated else self._repeated
        return op

    def adjust_rival(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        verb, key = op[0].meaning.verb, key_of(op)
        is_hiding = verb in ("write", "delete") and key == self._repeated
        if key is not None and (is_hiding or (verb == "delete" and self._was_refused)):
            return self._substitute("read", key, process)
        return super().adjust_rival(op, process)

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        was_unread = self._unread is not None
        super().ended(op, process, reply)
        verb, key = op[0].meaning.verb, key_of(op)
        if reply.outcome is Outcome.FAIL and verb == "delete":
            self._was_refused, self._repeated = True, None
            if key == self._deleted:
                self._written = {key: None, **self._written}
        elif reply.outcome is Outcome.FAIL and verb == "write":
            self._written.pop(key, None)
        elif verb == "read" and key == self._repeated and not was_unread:
            self._repeated = None
