"""Near-linear test of whether the push-to-pop intervals of a stack's values can nest in LIFO order.

It follows Abdulla, Grahn, Jonsson, Krishna and Mishra, "Efficient Linearizability Monitoring" (PLDI
2025), and Lee and Mathur, "Efficient Decrease-and-Conquer Linearizability Monitoring" (OOPSLA
2025). Three reductions shrink a history without changing its validity:

- A lifetime without a core is removed. Its push and pop can be adjacent, so it constrains nothing.
- *Peeling* removes a lifetime that can begin before all others and end after all others. It can be
  the bottom of the stack in any linearization of the others.
- *Splitting* divides the history at a time that no core covers, and checks both parts separately.
  Every call of the first part starts before that time and every call of the second ends after it,
  so the concatenation of their linearizations respects real time.

If no reduction applies, the history is invalid. Cores cover the whole span, so the stack was never
empty, so the first value pushed was the last one popped and could have been peeled. Any chain of
the remaining lifetimes whose cores cover the same span is a counterexample, because none of its
values can be below the others.

The search for the next split runs from both ends, so it costs no more than the length of the
smaller part. The total is O(n log n) steps, and O(n log^2 n) time with the heaps. Nothing recurses.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from heapq import heappop, heappush
from itertools import pairwise
from math import inf

from planc_runtime.checkers.linearizable.unique_values.element_lifetime_intervals import (
    PUT_BY,
    PUT_FROM,
    TAKEN_BY,
    TAKEN_FROM,
    Lifetime,
    covering,
)

_NONE = -1


def find_unnestable(lifetimes: Sequence[Lifetime]) -> list[int] | None:
    """Return lifetimes that cannot be nested, in push order, or None if all of them can."""
    peeling = _Peeling(lifetimes)
    while peeling.parts:
        part = peeling.parts.pop()
        while peeling.peel(part):
            if not peeling.split(part):
                return peeling.chain(part)
    return None


@dataclass(slots=True)
class _Part:
    """A contiguous group of lifetimes, linked both in push order and in pop order."""

    number: int
    bottom: int
    """`bottom` and `last` are the ends of the list that is sorted by completion of the push."""
    last: int
    first: int
    """`first` and `top` are the ends of the list that is sorted by invocation of the pop."""
    top: int
    waiting: list[int]
    """Lifetimes that cannot yet begin before all others, latest first. Some entries are
    obsolete.
    """
    ready: list[tuple[float, int]] = field(default_factory=list)
    """A heap of the other lifetimes, latest possible end first. Some entries are obsolete."""


class _Peeling:
    def __init__(self, lifetimes: Sequence[Lifetime]) -> None:
        with_core = [
            p for p, lifetime in enumerate(lifetimes) if lifetime[PUT_BY] < lifetime[TAKEN_FROM]
        ]
        self._stays = lifetimes
        self._owner = [_NONE] * len(lifetimes)
        self._entering = _Chain(len(lifetimes))
        self._leaving = _Chain(len(lifetimes))
        self._parts = 0
        self.parts: list[_Part] = []
        """The parts that remain to be processed."""
        self._initial_partition(with_core)

    def _initial_partition(self, with_core: list[int]) -> None:
        """Make a part of each group of overlapping cores. A single lifetime needs no part."""
        if not with_core:
            return
        lifetimes = self._stays
        entering = sorted(with_core, key=lambda p: lifetimes[p][PUT_BY])
        leaving = sorted(with_core, key=lambda p: lifetimes[p][TAKEN_FROM])
        begin, reached = 0, -inf
        for place, position in enumerate([*entering, _NONE]):
            if position != _NONE and lifetimes[position][PUT_BY] < reached:
                reached = max(reached, lifetimes[position][TAKEN_FROM])
                continue
            if place - begin > 1:
                members, leave = entering[begin:place], leaving[begin:place]
                self._entering.link(members)
                self._leaving.link(leave)
                self._add(members, members[0], members[-1], leave[0], leave[-1])
            begin, reached = place, lifetimes[position][TAKEN_FROM]

    def _add(self, members: list[int], bottom: int, last: int, first: int, top: int) -> None:
        lifetimes, owner, number = self._stays, self._owner, self._parts
        for position in members:
            owner[position] = number
        waiting = sorted(members, key=lambda p: lifetimes[p][PUT_FROM], reverse=True)
        self.parts.append(_Part(number, bottom, last, first, top, waiting))
        self._parts += 1

    def peel(self, part: _Part) -> bool:
        """Remove every lifetime that can be below the rest. Return whether more than one
        remains.
        """
        lifetimes, owner, waiting, ready = self._stays, self._owner, part.waiting, part.ready
        while part.bottom != part.last:
            deadline = lifetimes[part.bottom][PUT_BY]
            while waiting and lifetimes[waiting[-1]][PUT_FROM] <= deadline:
                position = waiting.pop()
                if owner[position] == part.number:
                    heappush(ready, (-lifetimes[position][TAKEN_BY], position))
            while ready and owner[ready[0][1]] != part.number:
                heappop(ready)
            if not ready or -ready[0][0] < lifetimes[part.top][TAKEN_FROM]:
                return True
            self._leave_out(part, heappop(ready)[1])
        return False

    def _leave_out(self, part: _Part, position: int) -> None:
        self._owner[position] = _NONE
        part.bottom, part.last = self._entering.unlink(position, part.bottom, part.last)
        part.first, part.top = self._leaving.unlink(position, part.first, part.top)

    def split(self, part: _Part) -> bool:
        """Split a part at a time that no core covers. Return False if there is none."""
        lifetimes, entering, leaving = self._stays, self._entering, self._leaving
        early, late, count = part.bottom, part.top, 1
        reached, since = lifetimes[early][TAKEN_FROM], lifetimes[late][PUT_BY]
        while True:
            early, late = entering.after[early], leaving.before[late]
            if early == _NONE:
                return False
            if reached <= lifetimes[early][PUT_BY]:
                self._cut_early(part, early, count)
                return True
            if lifetimes[late][TAKEN_FROM] <= since:
                self._cut_late(part, late, count)
                return True
            reached = max(reached, lifetimes[early][TAKEN_FROM])
            since = min(since, lifetimes[late][PUT_BY])
            count += 1

    def _cut_early(self, part: _Part, early: int, count: int) -> None:
        """Split off the lifetimes before `early`. A single one is dropped."""
        if count == 1:
            self._leave_out(part, part.bottom)
            return
        bottom, first = part.bottom, part.first
        members = _walk(self._entering.after, bottom, count)
        boundary = _walk(self._leaving.after, first, count)[-1]
        part.bottom, part.first = early, self._leaving.after[boundary]
        self._entering.cut(members[-1], early)
        self._leaving.cut(boundary, part.first)
        self._add(members, bottom, members[-1], first, boundary)

    def _cut_late(self, part: _Part, late: int, count: int) -> None:
        """Split off the lifetimes after `late`. A single one is dropped."""
        if count == 1:
            self._leave_out(part, part.top)
            return
        last, top = part.last, part.top
        members = _walk(self._entering.before, last, count)
        boundary = self._leaving.after[late]
        part.last, part.top = self._entering.before[members[-1]], late
        self._entering.cut(part.last, members[-1])
        self._leaving.cut(late, boundary)
        self._add(members, members[-1], last, boundary, top)

    def chain(self, part: _Part) -> list[int]:
        """Return the fewest lifetimes of a part whose cores cover its whole span."""
        begin, end = self._stays[part.bottom][PUT_BY], self._stays[part.top][TAKEN_FROM]
        members = _walk(self._entering.after, part.bottom, len(self._stays))
        within = covering([self._stays[position] for position in members], begin, end)
        return [members[place] for place in within]


class _Chain:
    """A doubly linked list of integers with constant-time removal."""

    def __init__(self, size: int) -> None:
        self.after = [_NONE] * size
        self.before = [_NONE] * size

    def link(self, ordered: Sequence[int]) -> None:
        for one, other in pairwise(ordered):
            self.after[one], self.before[other] = other, one

    def unlink(self, number: int, head: int, tail: int) -> tuple[int, int]:
        """Remove a number from its list, and return the new head and tail."""
        before, after = self.before[number], self.after[number]
        if before != _NONE:
            self.after[before] = after
        if after != _NONE:
            self.before[after] = before
        return after if number == head else head, before if number == tail else tail

    def cut(self, end: int, begin: int) -> None:
        self.after[end] = self.before[begin] = _NONE


def _walk(link: Sequence[int], number: int, count: int) -> list[int]:
    found: list[int] = []
    while number != _NONE and len(found) < count:
        found.append(number)
        number = link[number]
    return found


def shrink_unnestable(lifetimes: Sequence[Lifetime], tangle: Sequence[int]) -> list[int]:
    """Shrink a set of lifetimes that cannot be nested."""
    remaining, chunk, tries = list(tangle), max(1, len(tangle) // 2), _SHRINK_BUDGET
    while True:
        place, before = 0, len(remaining)
        while place < len(remaining) and tries > 0:
            smaller = remaining[:place] + remaining[place + chunk :]
            tries -= len(smaller)
            if find_unnestable([lifetimes[position] for position in smaller]) is None:
                place += chunk
            else:
                remaining = smaller
        if tries <= 0 or (chunk == 1 and len(remaining) == before):
            return remaining
        chunk = max(1, chunk // 2)


_SHRINK_BUDGET = 200_000
"""The limit on lifetimes examined in all shrinking trials together."""
