"""Classifier of a series of samples as level or still growing, for `levels off`.

A *rise* is an increase that no later sample gives back, so a spike is none. The pauses between the
rises say how long a plateau must be: a leak in every third round often pauses for five. Noise is
separated from growth by the Mann-Kendall test, which uses only the order of the values and needs no
tolerance in their unit.
"""

import math
from bisect import bisect_left, bisect_right, insort
from collections import Counter
from collections.abc import Sequence
from enum import Enum, auto
from itertools import accumulate, pairwise

from planc_vocabulary.limits import LEVEL_SAMPLES

_MEAN_DISTANCES, _LONGEST_DISTANCES = 7, 4
"""The length of a plateau, in distances between the rises before it."""
_FAINT, _LIKELY, _CERTAIN = 0.5, 1.9, 3.0
"""Strengths of an upward trend, in standard deviations."""
_LEAK_RISES = 3


class Trend(Enum):
    SETTLED = auto()
    """It is level, and more samples are not worth their time."""
    LEVEL = auto()
    UNCLEAR = auto()
    GROWING = auto()


def trend_of(samples: Sequence[float]) -> Trend:
    if len(samples) < LEVEL_SAMPLES:
        return Trend.UNCLEAR
    half, quarter = (samples[-max(LEVEL_SAMPLES, len(samples) // n + 1) :] for n in (2, 4))
    rises, late_rises, strength = _rises(samples), len(_rises(half)), _trend_strength(half)
    if max(strength, _trend_strength(samples), _trend_strength(quarter)) < _FAINT:
        return Trend.SETTLED
    if not rises:
        return Trend.LEVEL
    plateau, mean_distance = len(samples) - 1 - rises[-1], rises[-1] / len(rises)
    longest_distance = max(b - a for a, b in pairwise([0, *rises]))
    needed = (_MEAN_DISTANCES * mean_distance, _LONGEST_DISTANCES * longest_distance)
    if plateau >= min(needed):
        # A test that is repeated after every round must be stricter than the last one.
        return Trend.SETTLED if plateau >= max(needed) else Trend.LEVEL
    if late_rises >= _LEAK_RISES and plateau < longest_distance:
        grows_to_the_end = _never_falls(quarter) or _trend_strength(quarter) >= _LIKELY
        if grows_to_the_end and (_never_falls(half) or strength >= _CERTAIN):
            return Trend.GROWING
    if _never_falls(half):
        is_step = late_rises == 1 and longest_distance >= len(half) - 1
        is_level = not late_rises or len(rises) == 1 or is_step
    else:
        # In a few samples, one dip can hide a trend.
        bound = _LIKELY if len(half) > 2 * LEVEL_SAMPLES else _FAINT
        is_level = strength < bound or (_trend_strength(samples) < _FAINT and strength < _LIKELY)
    return Trend.LEVEL if is_level else Trend.UNCLEAR


def _rises(samples: Sequence[float]) -> list[int]:
    """Return the positions from which all samples are above the one before that position."""
    floor = list(accumulate(reversed(samples), min))[::-1]
    return [at for at in range(1, len(floor)) if floor[at] > floor[at - 1]]


def _never_falls(samples: Sequence[float]) -> bool:
    return all(a <= b for a, b in pairwise(samples))


def _trend_strength(samples: Sequence[float]) -> float:
    """Return the Mann-Kendall statistic in standard deviations, corrected for ties."""

    def variance(count: int) -> float:
        return count * (count - 1) * (2 * count + 5) / 18

    score = 0
    earlier: list[float] = []
    for value in samples:
        score += bisect_left(earlier, value) - (len(earlier) - bisect_right(earlier, value))
        insort(earlier, value)
    ties = sum(map(variance, Counter(samples).values()))
    return score / math.sqrt(variance(len(samples)) - ties) if score else 0.0
