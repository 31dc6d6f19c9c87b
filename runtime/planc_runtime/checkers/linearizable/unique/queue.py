"""Exact near-linear check of a queue whose messages are unique.

It follows Henzinger, Sezgin and Vafeiadis, "Aspect-Oriented Linearizability Proofs" (CONCUR 2013).
If all outcomes are known, the history is linearizable unless one of four anomalies occurs: a
message is dequeued without an enqueue, a message is dequeued twice, two messages are dequeued out
of order, or a dequeue returns nothing from a non-empty queue.

An indeterminate enqueue counts, with an infinite end, if its message was dequeued. An indeterminate
dequeue may have removed one unseen message at any time after its invocation. Only two facts can
require unseen messages that were enqueued before a time t to be gone by a time u, and both apply to
*all* such messages:

- A message that was enqueued after t was dequeued by u.
- A dequeue returned nothing at t. In this case u is t.

The messages that must be gone therefore always form a prefix in enqueue order. Suppose that, for
each such requirement, at least as many indeterminate dequeues had started by u. Then assigning the
k-th message to the k-th dequeue removes every message in time. Otherwise there is no linearization.
The requirements do not accumulate, so each empty dequeue can choose its time independently.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from math import inf
from operator import itemgetter

from planc_runtime.checkers.linearizable.answer import Answer, Orderable, Violation
from planc_runtime.checkers.linearizable.call import Call
from planc_runtime.checkers.linearizable.unique.crowds import (
    crowded,
    crowded_look,
    left_before,
    names,
    only,
)
from planc_runtime.checkers.linearizable.unique.stays import (
    PUT_BY,
    PUT_FROM,
    TAKEN_BY,
    Stay,
    Visits,
    visits,
)


def check_unique_messages(name: str, calls: Sequence[Call]) -> Answer | None:
    """Check the history of one queue. Return None if its messages are not unique."""
    found = visits(name, calls, "enqueue")
    if not isinstance(found, Visits):
        return found
    stays, chances = found.stays, found.chances
    pair = overtaken(stays, chances)
    if pair is not None:
        return _overtaken(found, *pair)
    late = outran(stays, chances)
    if late is not None:
        return _outran(name, found, late)
    look = crowded_look(stays, found.looks, chances)
    return Orderable() if look is None else crowded(name, found, look, "dequeue")


def overtaken(stays: Sequence[Stay], chances: Sequence[float]) -> tuple[Stay, Stay] | None:
    """Return two lifetimes of which the one enqueued later was dequeued earlier, or None.

    If there are indeterminate dequeues, only messages that were seen to be dequeued can be
    overtaken.
    """
    begun = sorted(stays, key=itemgetter(PUT_FROM))
    soonest: Stay | None = None
    for stay in sorted(stays, key=itemgetter(PUT_BY), reverse=True):
        _, put_by, taken_from, _ = stay
        if chances and taken_from == inf:
            continue
        while begun and begun[-1][PUT_FROM] > put_by:
            other = begun.pop()
            if soonest is None or other[TAKEN_BY] < soonest[TAKEN_BY]:
                soonest = other
        if soonest is not None and soonest[TAKEN_BY] < taken_from:
            return stay, soonest
    return None


def outran(stays: Sequence[Stay], chances: Sequence[float]) -> int | None:
    """Return a message that overtook more unseen messages than indeterminate dequeues can
    explain.
    """
    if not chances:
        return None
    left = sorted(put_by for _, put_by, taken_from, _ in stays if taken_from == inf)
    if not left:
        return None
    for position, (put_from, _, _, taken_by) in enumerate(stays):
        if taken_by == inf or put_from <= left[0]:
            continue
        if bisect_left(left, put_from) > bisect_right(chances, taken_by):
            return position
    return None


def _overtaken(found: Visits, stay: Stay, soonest: Stay) -> Violation:
    position, other = found.position(stay), found.position(soonest)
    one, ending = found.name(position), "but was dequeued after it"
    if found.takes[position] is None:
        ending = f"which was dequeued, while {one} never was"
    reason = f"{one} was enqueued before {found.name(other)}, {ending}"
    return Violation(reason, found.calls((position, other)), found.takes[other])


def _outran(name: str, found: Visits, late: int) -> Violation:
    """Explain which messages a dequeued message overtook."""
    put_from, _, _, taken_by = found.stays[late]
    lost = found.lost[: bisect_right(found.chances, taken_by)]
    left = left_before(found, put_from)[: len(lost) + 1]
    reason = f"{names(found, left)} never came out of {name}, but {found.name(late)} did, "
    reason += f"which was enqueued later, and {only(lost, 'dequeue')}"
    return Violation(reason, [*found.calls((*left, late)), *lost], found.takes[late])
