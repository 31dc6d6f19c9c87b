"""Helpers that order history operations in real time and recognize those that the system rejected.

A moment is a pair of a time in seconds and an event ordinal. Recorded histories carry the ordinal,
so two events at the same virtual time keep their order. Without ordinals, events at equal times
count as concurrent, which can hide a violation but never causes a false alarm.
"""

from math import inf

from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.interfaces.reply_class import REFUSED

Moment = tuple[float, int]
BEGINNING: Moment = (-inf, -1)
NEVER: Moment = (inf, -1)


def invocation(operation: Operation) -> Moment:
    return (operation.invoked, operation.began)


def completion(operation: Operation) -> Moment:
    """Return the moment by which an operation had definitely taken effect.

    Only an ok operation has one. An operation with an unknown outcome may take effect at any later
    time, whatever response the client received.
    """
    if operation.outcome is Outcome.OK and operation.completed is not None:
        return (operation.completed, operation.ended)
    return NEVER


def precedes(a: Operation, b: Operation) -> bool:
    """Return whether `a` had definitely taken effect when `b` was invoked."""
    return completion(a) < invocation(b)


def changed_nothing(operation: Operation) -> bool:
    """Return whether the operation is a cas that reported a mismatch."""
    return operation.f == "cas" and operation.outcome is Outcome.OK and operation.value is False


def was_refused(operation: Operation) -> bool:
    """Return whether the system processed a request and rejected it, as opposed to not serving
    it.
    """
    if operation.outcome is Outcome.OK:
        return operation.value is False
    return operation.outcome is Outcome.FAIL and operation.reply_class in REFUSED
