"""Exact near-linear linearizability check of a FIFO queue whose messages are unique.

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

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from math import inf
from operator import itemgetter

from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.result import CheckResult, Linearizable, Violation
from planc_runtime.checkers.linearizable.unique_values.element_lifetime_intervals import (
    PUT_BY,
    PUT_FROM,
    TAKEN_BY,
    ContainerHistory,
    Lifetime,
    container_history,
)
from planc_runtime.checkers.linearizable.unique_values.empty_dequeue_check import (
    describe_unknown_takes,
    empty_take_violation,
    format_values,
    invalid_empty_take,
    left_before,
)


def check_unique_messages(name: str, calls: Sequence[Call]) -> CheckResult | None:
    """Check the history of one queue. Return None if its messages are not unique."""
    found = container_history(name, calls, "enqueue")
    if not isinstance(found, ContainerHistory):
        return found
    lifetimes, unknown_starts = found.lifetimes, found.unknown_starts
    pair = overtaken(lifetimes, unknown_starts)
    if pair is not None:
        return _overtaken(found, *pair)
    late = overtook_unseen(lifetimes, unknown_starts)
    if late is not None:
        return _overtook_unseen(name, found, late)
    empty_take = invalid_empty_take(lifetimes, found.empty_spans, unknown_starts)
    return (
        Linearizable()
        if empty_take is None
        else empty_take_violation(name, found, empty_take, "dequeue")
    )


def overtaken(
    lifetimes: Sequence[Lifetime], unknown_starts: Sequence[float]
) -> tuple[Lifetime, Lifetime] | None:
    """Return two lifetimes of which the one enqueued later was dequeued earlier, or None.

    If there are indeterminate dequeues, only messages that were seen to be dequeued can be
    overtaken.
    """
    by_put_start = sorted(lifetimes, key=itemgetter(PUT_FROM))
    soonest: Lifetime | None = None
    for lifetime in sorted(lifetimes, key=itemgetter(PUT_BY), reverse=True):
        _, put_by, taken_from, _ = lifetime
        if unknown_starts and taken_from == inf:
            continue
        while by_put_start and by_put_start[-1][PUT_FROM] > put_by:
            other = by_put_start.pop()
            if soonest is None or other[TAKEN_BY] < soonest[TAKEN_BY]:
                soonest = other
        if soonest is not None and soonest[TAKEN_BY] < taken_from:
            return lifetime, soonest
    return None


def overtook_unseen(lifetimes: Sequence[Lifetime], unknown_starts: Sequence[float]) -> int | None:
    """Return a message that overtook more unseen messages than indeterminate dequeues can
    explain.
    """
    if not unknown_starts:
        return None
    left = sorted(put_by for _, put_by, taken_from, _ in lifetimes if taken_from == inf)
    if not left:
        return None
    for position, (put_from, _, _, taken_by) in enumerate(lifetimes):
        if taken_by == inf or put_from <= left[0]:
            continue
        if bisect_left(left, put_from) > bisect_right(unknown_starts, taken_by):
            return position
    return None


def _overtaken(found: ContainerHistory, lifetime: Lifetime, soonest: Lifetime) -> Violation:
    position, other = found.position(lifetime), found.position(soonest)
    one, ending = found.name(position), "but was dequeued after it"
    if found.takes[position] is None:
        ending = f"which was dequeued, while {one} never was"
    reason = f"{one} was enqueued before {found.name(other)}, {ending}"
    return Violation(reason, found.calls((position, other)), found.takes[other])


def _overtook_unseen(name: str, found: ContainerHistory, late: int) -> Violation:
    """Explain which messages a dequeued message overtook."""
    put_from, _, _, taken_by = found.lifetimes[late]
    lost = found.lost[: bisect_right(found.unknown_starts, taken_by)]
    left = left_before(found, put_from)[: len(lost) + 1]
    reason = f"{format_values(found, left)} never came out of {name}, but {found.name(late)} did, "
    reason += f"which was enqueued later, and {describe_unknown_takes(lost, 'dequeue')}"
    return Violation(reason, [*found.calls((*left, late)), *lost], found.takes[late])
