"""Workload rule that gives the checks of sessions pairs of operations to compare."""

from collections.abc import Hashable

from planc_runtime.workloads.operation_rules import GeneratedOperation, Rule, key_of, with_key

_IN_A_ROW = 2
"""The reads after which a client may go on to another key."""


class SessionReads(Rule):
    """Sends a client's next reads to the key that it has just used.

    With random keys, a client seldom returns to one before a short anomaly has passed.
    """

    def __init__(self) -> None:
        self._last: dict[int, tuple[Hashable, int]] = {}
        """The key of each process, and the reads that should still go to it."""

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        key, owed = self._last.get(process, (None, 0))
        if owed and op[0].meaning.verb == "read" and key_of(op) is not None:
            self._last[process] = key, owed - 1
            return with_key(op, key)
        if key_of(op) is not None:
            self._last[process] = key_of(op), _IN_A_ROW
        return op

    def replaced(self, process: int, successor: int) -> None:
        self._last.pop(process, None)
