"""Counts of function calls, with which tests bound the cost of a hot path without a clock."""

import sys
from collections import Counter
from collections.abc import Callable
from types import FrameType
from typing import Any


def calls_per_unit(work: Callable[[int], int], small: int, large: int) -> Counter[str]:
    """Return the calls of each Python or built-in function for one more unit of work.

    `work` takes a size and returns the units that it did. The difference between two sizes cancels
    its start, and a first run fills the caches. Only this thread is counted.
    """
    work(small)
    (few, before), (many, after) = _counted(work, small), _counted(work, large)
    after.subtract(before)
    shares: Any = {name: round(count / (many - few), 3) for name, count in after.items() if count}
    return Counter(shares)


def _counted(work: Callable[[int], int], size: int) -> tuple[int, Counter[str]]:
    calls: Counter[str] = Counter()

    def count(frame: FrameType, event: str, function: Any) -> None:
        if event == "call":
            calls[frame.f_code.co_qualname] += 1
        elif event == "c_call":
            calls[function.__qualname__] += 1

    earlier = sys.getprofile()
    sys.setprofile(count)
    try:
        return work(size), calls
    finally:
        sys.setprofile(earlier)


def growth_of_calls(work: Callable[[int], object], size: int) -> float:
    """Return the calls for one more unit beyond twice a size, divided by those up to there.

    The ratio is 1 for linear work, and 2 for quadratic work. A first run fills the caches.
    """

    def calls(factor: int) -> int:
        return _counted(lambda size: bool(work(size)), factor * size)[1].total()

    work(size)
    once, twice, four_times = calls(1), calls(2), calls(4)
    return (four_times - twice) / (2 * (twice - once))
