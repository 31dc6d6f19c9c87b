"""Statistical test of whether a performance metric is worse in one period of a run than in a
baseline period.

Two measurements always differ, so the difference must be compared with the noise. Both parts are
cut into blocks of equal length, and the measure is evaluated per block. The ratios of all pairs of
blocks are sorted. The ratios between two ranks form a confidence interval for the true ratio
(Hodges and Lehmann 1963, applied to logarithms), and the ranks come from the exact Mann-Whitney U
distribution. The method assumes no latency distribution and is robust against outliers. With few
blocks the interval is wide, not wrong.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from functools import lru_cache
from math import comb, inf, isinf, nan

from planc_runtime.history.verdict import Result
lazy from planc_runtime.checkers.measures.interval_comparison import Bounds, decide

CONFIDENCE = 0.95
MAX_BLOCKS = 20
MIN_BLOCKS = 4
"""The minimum per side that can show a significant difference, with a p-value of 1/70."""
SPREAD = 0.25
"""The fraction by which runs of one plan may differ in duration or in operation count."""


class Answer(StrEnum):
    NO_WORSE = "no worse"
    WORSE = "worse"
    UNKNOWN = "inconclusive"


_ANSWERS = {
    Result.PASSED: Answer.NO_WORSE,
    Result.FAILED: Answer.WORSE,
    Result.INCONCLUSIVE: Answer.UNKNOWN,
}


@dataclass(frozen=True, slots=True)
class Ratio:
    """The ratio of the current values to the baseline, with its confidence interval."""

    value: float
    low: float
    high: float

    def answer(self, allowed: float, *, higher_is_better: bool = False) -> Answer:
        """Decide whether the current values are worse by more than `allowed`, such as 0.1 for 10
        %.
        """
        symbol, bound = (">=", 1 - allowed) if higher_is_better else ("<=", 1 + allowed)
        return _ANSWERS[decide(Bounds(self.low, self.high), symbol, Bounds.exactly(bound))]

    @property
    def text(self) -> str:
        return f"{times(self.value)} ({self.interval_text})"

    @property
    def interval_text(self) -> str:
        high = "any" if isinf(self.high) else f"{self.high:.3g}"
        return f"95 % interval {self.low:.3g} to {high}"


def times(ratio: float) -> str:
    return "without bound" if isinf(ratio) else f"{ratio:.3g} times"


def compare(baseline: Sequence[float], present: Sequence[float]) -> Ratio:
    """Return the ratio of two samples of non-negative numbers, with its confidence interval.

    Raises ValueError if either sample is empty. The interval is unbounded if the samples are too
    small.
    """
    if not baseline or not present:
        raise ValueError("nothing to compare")
    ratios = sorted(_ratio(current, previous) for current in present for previous in baseline)
    count = len(ratios)
    middle = (ratios[(count - 1) // 2] + ratios[count // 2]) / 2
    cut = _cut(len(baseline), len(present))
    if cut == 0:
        return Ratio(middle, 0.0, inf)
    return Ratio(middle, ratios[cut - 1], ratios[count - cut])


def widened(ratio: Ratio, baseline: Sequence[Bounds], present: Sequence[Bounds]) -> Ratio:
    """Widen the interval of a ratio for blocks whose own values are intervals."""
    least = compare([each.high for each in baseline], [each.low for each in present])
    most = compare([each.low for each in baseline], [each.high for each in present])
    return Ratio(ratio.value, min(ratio.low, least.low), max(ratio.high, most.high))


def _ratio(current: float, previous: float) -> float:
    if previous == 0:
        return 1.0 if current == 0 else inf
    return current / previous


@lru_cache(maxsize=64)
def _cut(first: int, second: int) -> int:
    """Return how many extreme ratios to exclude on each side, for a tail of at most 2.5 %."""
    tail = (1 - CONFIDENCE) / 2 * comb(first + second, first)
    seen = 0
    for cut, frequency in enumerate(orders(first, second)):
        seen += frequency
        if seen > tail:
            return cut
    raise AssertionError("the whole distribution exceeds its 2.5 % tail")


@lru_cache(maxsize=64)
def orders(first: int, second: int) -> tuple[int, ...]:
    """Return the exact null distribution of U: the number of orders for U = 0, 1, 2 and so on.

    These are the coefficients of the Gaussian binomial, which is expanded factor by factor.
    """
    frequency = [1] + [0] * (first * second)
    for factor in range(1, first + 1):
        offset = second + factor
        for at in range(len(frequency) - 1, offset - 1, -1):
            frequency[at] -= frequency[at - offset]
        for at in range(factor, len(frequency)):
            frequency[at] += frequency[at - factor]
    return tuple(frequency)


@dataclass(frozen=True, slots=True)
class BlockLength:
    """The block length for two time spans."""

    length: float = nan
    reason: str = ""
    """The reason why no block length is suitable."""


def fits(length: float, wanted: float) -> bool:
    """Return whether a block length that was chosen for one run suits another run of the plan."""
    return wanted <= length * (1 + SPREAD)


def block_length(stretches: Sequence[tuple[float, int]], least_operations: int) -> BlockLength:
    """Choose a block length for spans given as (seconds, operations).

    Each block should hold `least_operations`. No span gets more than MOST_BLOCKS blocks, because
    shorter blocks would not be independent.
    """
    needs = []
    for seconds, operations in stretches:
        if seconds <= 0 or not operations:
            return BlockLength(reason="nothing was measured in one of the two parts")
        needs += [seconds / MAX_BLOCKS, least_operations * seconds / operations]
    length = max(needs)
    shortest, count = min(stretches)
    if shortest / length < MIN_BLOCKS:
        wanted = MIN_BLOCKS * least_operations
        return BlockLength(
            reason=f"{count:,} operations in {shortest:.3g} s make too few blocks:"
            f" {MIN_BLOCKS} of {least_operations:,} operations are needed, {wanted:,} in all"
        )
    return BlockLength(length)
