"""Check that each dequeue or pop that returned nothing ran at a time when the container could be
empty.

The container can be empty at a given time under two conditions. No value that was later taken has
its core (see `element_lifetime_intervals`) there. And the values that were put earlier and never
seen again do not outnumber the indeterminate takes that may have removed them. Both conditions can
become true only when a take starts, so one sweep over the events decides.
"""

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from math import inf

from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.result import Violation
from planc_runtime.checkers.linearizable.unique_values.element_lifetime_intervals import (
    PUT_BY,
    TAKEN_FROM,
    ContainerHistory,
    Lifetime,
    covering,
)
from planc_vocabulary.phrases import join_words, plural


def invalid_empty_take(
    lifetimes: Iterable[Lifetime],
    empty_spans: Sequence[tuple[float, float]],
    unknown_starts: Sequence[float],
) -> int | None:
    """Return the index of an empty take that cannot have seen an empty container, or None."""
    found = _sweep(lifetimes, empty_spans, unknown_starts)
    return found if isinstance(found, int) else None


def empty_times(
    lifetimes: Iterable[Lifetime],
    empty_spans: Sequence[tuple[float, float]],
    unknown_starts: Sequence[float],
) -> list[float] | None:
    """Return the earliest times at which the empty takes can have seen an empty container.

    Overlapping takes may share one time. Return None if some take has no such time.
    """
    found = _sweep(lifetimes, empty_spans, unknown_starts)
    return None if isinstance(found, int) else found


_TAKEN, _EMPTY_START, _EMPTY_END, _PUT = range(4)
"""The event kinds, in the order that is most permissive for events at the same time."""


def _sweep(
    lifetimes: Iterable[Lifetime],
    empty_spans: Sequence[tuple[float, float]],
    unknown_starts: Sequence[float],
) -> list[float] | int:
    """Return the times at which the empty takes are valid, or the index of one that is invalid."""
    moments: list[float] = []
    cores = unseen = 0
    waiting: set[int] = set()
    if empty_spans:
        for moment, kind, detail in _events(lifetimes, empty_spans, unknown_starts):
            if kind == _PUT:
                cores, unseen = cores + detail, unseen + 1 - detail
            elif kind == _TAKEN:
                cores, unseen = cores - detail, unseen - 1 + detail
                if waiting and not cores and unseen <= 0:
                    moments.append(moment)
                    waiting.clear()
            elif kind == _EMPTY_END:
                if detail in waiting:
                    return detail
            elif cores or unseen > 0:
                waiting.add(detail)
            else:
                moments.append(moment)
    return moments


def _events(
    lifetimes: Iterable[Lifetime],
    empty_spans: Sequence[tuple[float, float]],
    unknown_starts: Sequence[float],
) -> list[tuple[float, int, int]]:
    """Return the sorted events: the starts and ends of cores, and those of empty takes.

    The last field is 1 for the core of a value that was taken, or the index of an empty take.
    """
    events = [(chance, _TAKEN, 0) for chance in unknown_starts]
    for _, put_by, taken_from, _ in lifetimes:
        if put_by < taken_from:
            events.append((put_by, _PUT, int(taken_from < inf)))
            if taken_from < inf:
                events.append((taken_from, _TAKEN, 1))
    for number, (begin, end) in enumerate(empty_spans):
        events += [(begin, _EMPTY_START, number), (end, _EMPTY_END, number)]
    events.sort()
    return events


def left_before(found: ContainerHistory, moment: float) -> list[int]:
    """Return the values that were put before a given time and never taken, earliest first."""
    left = [p for p, s in enumerate(found.lifetimes) if s[TAKEN_FROM] == inf and s[PUT_BY] < moment]
    return sorted(left, key=lambda p: found.lifetimes[p][PUT_BY])


def empty_take_violation(
    name: str, found: ContainerHistory, empty_take: int, take: str
) -> Violation:
    """Explain that a take returned nothing although the container cannot have been empty."""
    begin, end = found.empty_spans[empty_take]
    call = found.empty[empty_take]
    reason = f"a {take} found nothing in {name}, which was not empty"
    if not found.unknown_starts:
        return Violation(reason, [call, *found.calls(covering(found.lifetimes, begin, end))], call)
    seen = [s if s[TAKEN_FROM] < inf else [inf] * 4 for s in found.lifetimes]
    lost = found.lost[: bisect_right(found.unknown_starts, end)]
    left = left_before(found, end)[: len(lost) + 1]
    if left:
        reason += f": {format_values(found, left)} never came out, "
        reason += f"and {describe_unknown_takes(lost, take)}"
    proof = found.calls((*covering(seen, begin, end), *left))
    return Violation(reason, [call, *proof, *lost], call)


def format_values(found: ContainerHistory, positions: Sequence[int]) -> str:
    """Format at most three values as an English list."""
    named = [found.name(position) for position in positions[:3]]
    if len(positions) > len(named):
        named.append(plural(len(positions) - len(named), "other"))
    return join_words(named)


def describe_unknown_takes(lost: Sequence[Call], take: str) -> str:
    if not lost:
        return "no other client had tried to remove a value by then"
    return f"only {plural(len(lost), take)} of unknown outcome had begun by then"
