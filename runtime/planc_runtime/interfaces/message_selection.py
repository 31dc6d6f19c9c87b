"""The choice of the messages between nodes to keep, for a scenario's folder and for its page."""

from bisect import bisect_left, bisect_right
from collections.abc import Collection, Sequence
from functools import partial

Focus = Sequence[Collection[float]]
"""Groups of times, such as those of a failure and those of all faults. Each gets an equal share of
the messages, so that many faults cannot crowd out the failure.
"""


def nearest(times: Sequence[float], focus: Focus, limit: int) -> list[int]:
    """Return the positions of at most `limit` of some sorted times, in order.

    Distance is counted in positions, so that a burst at one moment takes nothing from a quiet one.
    """
    groups = [moments for moments in focus if moments] or [times[-1:]]
    chosen: set[int] = set()
    for number, moments in enumerate(groups):
        share = (limit - len(chosen)) // (len(groups) - number)
        anchors = sorted(bisect_right(times, moment) - 1 for moment in moments)
        free = (place for place in range(len(times)) if place not in chosen)
        chosen.update(sorted(free, key=partial(_distance, anchors))[:share])
    return sorted(chosen)


def _distance(anchors: Sequence[int], place: int) -> int:
    after = bisect_left(anchors, place)
    return min(abs(place - anchor) for anchor in anchors[max(0, after - 1) : after + 1])
