"""Workload rule that lets a delete without an effect show."""

from __future__ import annotations

from collections.abc import Hashable

from planc_runtime.interfaces.client import Reply
from planc_runtime.workloads.operation_rules import GeneratedOperation, Rule, key_of, with_key
from planc_runtime.workloads.spec import LoadSpec

_REMEMBERED = 64


class VisibleDeletes(Rule):
    """Deletes keys that have a value, and reads them afterwards.

    A random delete often finds its key absent, or is followed by a write before any read.
    """

    def __init__(self) -> None:
        self._written: dict[Hashable, None] = {}
        self._deleted: Hashable = None
        self._unread: Hashable = None

    @staticmethod
    def applies_to(spec: LoadSpec) -> bool:
        """Return whether a load has deletes whose keys no plan can rely on."""
        meanings = [spec.operations[name].meaning for name in spec.mix if spec.mix[name]]
        verbs = {each.verb for each in meanings if each.key is not None}
        may_move = spec.bursts is not None and spec.bursts.orders_races and spec.bursts.reads_back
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
