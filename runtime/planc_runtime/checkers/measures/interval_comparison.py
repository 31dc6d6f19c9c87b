"""Three-valued comparison (true, false or inconclusive) of measurements that are known only as
intervals.

A comparison passes if it holds for every pair of values, fails if it holds for none, and is
otherwise inconclusive. Negation, `and` and `or` then follow Kleene's logic.
"""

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


def decide_in(found: Bounds, low: Bounds, high: Bounds) -> Result:
    """Decide whether a value is in a range, which has both of its ends."""
    results = {decide(found, ">=", low), decide(found, "<=", high)}
    return result_of(results == {Result.PASSED}, Result.FAILED in results)


def result_of(always: bool, never: bool) -> Result:
    """Return the result of a claim that holds for all possible values, for none, or for some."""
    if always:
        return Result.PASSED
    return Result.FAILED if never else Result.INCONCLUSIVE
