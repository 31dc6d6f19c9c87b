"""Three-valued comparison (true, false or inconclusive) of measurements that are known only as
intervals.

A comparison passes if it holds for every pair of values, fails if it holds for none, and is
otherwise inconclusive. Negation, `and` and `or` then follow Kleene's logic.
"""

from __future__ import annotations

from math import isinf
from typing import NamedTuple

from planc_runtime.history.verdict import Result


class Bounds(NamedTuple):
    """A closed interval. An infinite end means that the run sets no limit on that side."""

    low: float
    high: float

    @classmethod
    def exactly(cls, value: float) -> Bounds:
        return cls(value, value)

    @property
    def is_exact(self) -> bool:
        return self.low == self.high

    def hull(self, other: Bounds) -> Bounds:
        """Return the smallest interval that contains both."""
        return Bounds(min(self.low, other.low), max(self.high, other.high))


def decide(left: Bounds, symbol: str, right: Bounds) -> Result:
    """Compare two intervals with <, <=, >, >=, == or !=; raises ValueError for other symbols."""
    equal = left.is_exact and left == right
    disjoint = left.high < right.low or right.high < left.low
    match symbol:
        case "<":
            return result_of(left.high < right.low, left.low >= right.high)
        case "<=":
            return result_of(left.high <= right.low, left.low > right.high)
        case ">":
            return decide(right, "<", left)
        case ">=":
            return decide(right, "<=", left)
        case "==":
            return result_of(equal, disjoint)
        case "!=":
            return result_of(disjoint, equal)
    raise ValueError(f"{symbol!r} is not a comparison")


def decide_within(found: Bounds, share: float, target: Bounds) -> Result:
    """Decide whether a value differs from a target by at most a share of the target."""
    if isinf(target.low) or isinf(target.high):
        return result_of(False, share < 1 and _is_apart(found, share, target))
    # The tolerance is linear in the target on each side of zero, so these targets are the extremes.
    targets = [*target, *([0.0] if target.low < 0 < target.high else [])]
    always = all(abs(value - each) <= share * abs(each) for value in found for each in targets)
    return result_of(always, not always and _is_apart(found, share, target))


def _is_apart(found: Bounds, share: float, target: Bounds) -> bool:
    below = all(each - found.high > share * abs(each) for each in target if not isinf(each))
    above = all(found.low - each > share * abs(each) for each in target if not isinf(each))
    return (below and not isinf(target.low)) or (above and not isinf(target.high))


def result_of(always: bool, never: bool) -> Result:
    """Return the result of a claim that holds for all possible values, for none, or for some."""
    if always:
        return Result.PASSED
    return Result.FAILED if never else Result.INCONCLUSIVE
