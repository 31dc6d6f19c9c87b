"""Matching of missing stack values to pops with unknown outcomes, for the stack linearizability
check.

A value must be gone by a given time in two cases:

- A value below it, which was definitely on the stack when it was pushed, was popped by then.
- A pop returned nothing at that time.

The value with the earliest deadline is assigned to the pop that started first. This is a heuristic,
because overlapping calls can leave open which value is below which. It almost always succeeds. If
the resulting lifetimes cannot be nested, the values involved get earlier deadlines and the
assignment is retried a few times.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from dataclasses import dataclass
from math import inf

from planc_runtime.checkers.linearizable.unique_values.element_lifetime_intervals import (
    PUT_BY,
    PUT_FROM,
    TAKEN_BY,
    TAKEN_FROM,
    Lifetime,
)
from planc_runtime.checkers.linearizable.unique_values.empty_dequeue_check import (
    empty_times,
    invalid_empty_take,
)
from planc_runtime.checkers.linearizable.unique_values.stack_nesting import find_unnestable

_ROUNDS = 12
"""The maximum number of assignments. Each costs as much as checking a stack without such pops."""
_MAX_MOVED = 1_000_000_000
"""The limit on list entries moved in total, about two seconds. A stack that behaves like a queue
reaches it. Omitting deadlines is always sound.
"""


@dataclass(frozen=True, slots=True)
class Deadline:
    moment: float
    """The time by which the value must be gone."""
    below: int
    """The lifetime of the lower value that imposes the deadline."""


@dataclass(frozen=True, slots=True)
class Shortage:
    """Proof that more values had to be gone by some time than indeterminate pops had started."""

    moment: float
    gone: Sequence[tuple[int, int]]
    """Pairs of a lifetime and the lifetime below it."""


def never_popped(lifetimes: Sequence[Lifetime]) -> list[int]:
    """Return the values that were never popped, in order of the invocation of their pushes."""
    left = [p for p, s in enumerate(lifetimes) if s[TAKEN_FROM] == inf and s[PUT_BY] < inf]
    return sorted(left, key=lambda p: lifetimes[p][PUT_FROM])


def deadlines(lifetimes: Sequence[Lifetime], left: Sequence[int]) -> dict[int, Deadline]:
    """Return the deadlines that lower values impose on the values in `left`.

    `left` holds lifetime indices, in order of the invocation of their pushes.
    """
    with_core = [p for p, s in enumerate(lifetimes) if s[PUT_BY] < s[TAKEN_FROM] < inf]
    with_core.sort(key=lambda p: lifetimes[p][PUT_BY])
    place, lower, found = 0, _LowerValues(), dict[int, Deadline]()
    for position in left:
        begin, certain, _, _ = lifetimes[position]
        lower.forget(begin)
        while place < len(with_core) and lifetimes[with_core[place]][PUT_BY] < begin:
            _, _, taken_from, taken_by = lifetimes[with_core[place]]
            if taken_from > begin:
                lower.add(taken_from, taken_by, with_core[place])
            place += 1
        deadline = lower.soonest(certain)
        if deadline is not None:
            found[position] = deadline
    return found


class _LowerValues:
    """The Pareto front of the values that may be below another and so impose a deadline on it.

    A value whose pop starts later and ends earlier than another's makes the other redundant. The
    remaining values are sorted by both times in descending order, so a real stack appends at the
    end.
    """

    def __init__(self) -> None:
        self._starts: list[float] = []
        self._deadlines: list[float] = []
        """Both lists hold negated times, so that they are in ascending order."""
        self._stays: list[int] = []
        self._moved = 0

    def forget(self, moment: float) -> None:
        """Drop the values that may have been popped by `moment`. No later query is earlier than
        that.
        """
        while self._starts and -self._starts[-1] <= moment:
            del self._starts[-1], self._deadlines[-1], self._stays[-1]

    def add(self, taken_from: float, taken_by: float, position: int) -> None:
        end = bisect_right(self._starts, -taken_from)
        if (end and -self._deadlines[end - 1] <= taken_by) or self._moved > _MAX_MOVED:
            return
        start = bisect_left(self._starts, -taken_from)
        end = bisect_right(self._deadlines, -taken_by, start)
        self._moved += len(self._starts) - start
        self._starts[start:end], self._deadlines[start:end] = [-taken_from], [-taken_by]
        self._stays[start:end] = [position]

    def soonest(self, certain: float) -> Deadline | None:
        """Return the earliest deadline of the values that were definitely on the stack at a given
        time.
        """
        place = bisect_left(self._starts, -certain) - 1
        return Deadline(-self._deadlines[place], self._stays[place]) if place >= 0 else None


def shortage(found: dict[int, Deadline], unknown_starts: Sequence[float]) -> Shortage | None:
    """Return values that cannot all have been gone in time, or None if there is no such proof."""
    urgent = sorted(found, key=lambda p: found[p].moment)
    for place, position in enumerate(urgent):
        moment = found[position].moment
        if place >= len(unknown_starts) or unknown_starts[place] > moment:
            return Shortage(moment, [(p, found[p].below) for p in urgent[: place + 1]])
    return None


def can_be_nested(
    lifetimes: Sequence[Lifetime],
    empty_spans: Sequence[tuple[float, float]],
    unknown_starts: Sequence[float],
    left: Sequence[int],
    found: dict[int, Deadline],
) -> bool:
    """Return True if some assignment of indeterminate pops is valid. False means undecided."""
    moments = empty_times(lifetimes, empty_spans, unknown_starts)
    if moments is None:
        return False
    moments.sort()
    urgency = {position: deadline.moment for position, deadline in found.items()}
    for position in left:
        place = bisect_right(moments, lifetimes[position][PUT_BY])
        if place < len(moments):
            urgency[position] = min(urgency.get(position, inf), moments[place])
    for _ in range(_ROUNDS):
        assigned = _assign_pops(lifetimes, urgency, unknown_starts)
        chain = find_unnestable(assigned) if assigned is not None else None
        if assigned is None or chain is None:
            return assigned is not None and invalid_empty_take(assigned, empty_spans, ()) is None
        if not _tighten_deadlines(lifetimes, assigned, chain, urgency):
            return False
    return False


def _assign_pops(
    lifetimes: Sequence[Lifetime], urgency: dict[int, float], unknown_starts: Sequence[float]
) -> list[Lifetime] | None:
    """Assign the earliest pop to the most urgent value, and so on. Return None if there are too
    few.
    """
    assigned = list(lifetimes)
    urgent = sorted(urgency, key=lambda p: (urgency[p], lifetimes[p][PUT_BY]))
    for place, position in enumerate(urgent):
        if place >= len(unknown_starts) or unknown_starts[place] > urgency[position]:
            return None
        put_from, put_by, _, _ = lifetimes[position]
        assigned[position] = [put_from, put_by, unknown_starts[place], inf]
    return assigned


def _tighten_deadlines(
    lifetimes: Sequence[Lifetime],
    assigned: Sequence[Lifetime],
    chain: Sequence[int],
    urgency: dict[int, float],
) -> bool:
    """Tighten the deadlines of the unpopped values in `chain`. Return whether any changed."""
    ends = [lifetimes[p][TAKEN_BY] for p in chain if lifetimes[p][TAKEN_BY] < inf]
    tightened = False
    for position in chain:
        if lifetimes[position][TAKEN_FROM] < inf:
            continue
        before = urgency.get(position, inf)
        taken = assigned[position][TAKEN_FROM]
        deadline = max((end for end in ends if end < taken), default=None)
        if taken == inf and ends:
            deadline = max(ends)
        if deadline is not None and deadline < before:
            urgency[position] = deadline
            tightened = True
    return tightened
