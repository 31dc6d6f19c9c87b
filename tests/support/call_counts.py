"""Counts of function calls, with which tests bound the cost of a hot path without a clock."""

from __future__ import annotations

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
