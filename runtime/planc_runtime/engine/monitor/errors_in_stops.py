"""The function `errors_in_stop` of plans, which finds a service that shuts down in the wrong order.

A node that stops may refuse a connection or answer 503, and its caller then goes elsewhere. A 500
shows that it has accepted a request after it had closed what that request needs.
"""

from collections.abc import Iterable, Sequence
from math import inf

from planc_runtime.history.operation import Operation
from planc_runtime.plan.values.evaluation_errors import Undecided
from planc_runtime.results.fault_summary import FaultSummary
from planc_vocabulary.faults import CRASHES, DOWN_KINDS

_INTERNAL_ERROR = 500
_BEFORE = 1.0
"""Seconds before the signal in which an error shows that the stop is not the cause of others."""


def errors_in_last_stop(
    node: str, faults: Iterable[FaultSummary], operations: Sequence[Operation]
) -> int:
    """`faults` are those that have hit the node. Raises Undecided if none of them is a stop."""
    stops = [each for each in faults if each.kind in DOWN_KINDS - CRASHES]
    if not stops:
        raise Undecided(f"{node} has not been stopped")
    signal, end = stops[-1].start, stops[-1].end or inf
    errors = [
        (each.f, each.completed)
        for each in operations
        if each.code == _INTERNAL_ERROR and each.completed and each.display_node == node
    ]
    broken = {name for name, at in errors if signal - _BEFORE <= at < signal}
    return sum(signal <= at <= end and name not in broken for name, at in errors)
