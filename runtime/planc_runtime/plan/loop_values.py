"""The values over which `for` and `repeat N times` loop."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from planc_runtime.plan.comparisons import Range
from planc_runtime.plan.nodeset import NodeSet
from planc_runtime.plan.scope import Incomparable
from planc_runtime.plan.value_formatting import show


def loop_values(value: Any) -> Sequence[Any]:
    """Return the items of a list, each of some nodes, or the numbers of a range with both ends."""
    if isinstance(value, Range):
        return range(_whole(value.low), _whole(value.high) + 1)
    if isinstance(value, NodeSet):
        return list(value.one_by_one())
    if not isinstance(value, list | tuple):
        raise Incomparable(f"a loop needs a list or a range, but got {show(value)}")
    return value


def rounds_of(times: Any) -> Sequence[int]:
    return range(_whole(times))


def _whole(value: Any) -> int:
    if isinstance(value, bool) or not isinstance(value, int | float) or value % 1:
        raise Incomparable(f"a loop can count only through whole numbers, but got {show(value)}")
    return int(value)
