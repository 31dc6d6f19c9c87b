"""Run-time checks of computed amounts against the limits that the compiler applies to literals."""

import math
import operator
from typing import Any

from planc_runtime.errors import CannotRun
from planc_vocabulary.limits import CONSTANT_SIZE, DIGITS, VALUE_DEPTH, Limit

_CHARACTERS_PER_ITEM = 16
"""An item takes at least as much memory as this many characters."""


def check_limit[Number: (int, float)](limit: Limit, value: Number) -> Number:
    """Return the value. Raises CannotRun if it breaks the limit."""
    if message := limit.violation(value):
        raise CannotRun(message, help=limit.fix)
    return value


class GrowthCheck:
    """The limits on the values that `set` gives to one name, which a loop reaches in a few rounds.

    A loop that appends would measure its whole list in each round, so only new items are measured.
    """

    def __init__(self) -> None:
        self._items: list[Any] = []
        self._size = 1

    def check(self, value: Any) -> None:
        """Raise CannotRun if the value is too large."""
        items = value if isinstance(value, list) and not is_lazy(value) else []
        earlier = self._items
        if 0 < len(earlier) <= len(items) and all(map(operator.is_, earlier, items, strict=False)):
            size = self._size - 1 + size_of(items[len(earlier) :])
        else:
            size = size_of(value)
        self._items, self._size = items, check_limit(CONSTANT_SIZE, size)


def is_lazy(value: Any) -> bool:
    """Return whether a list is a view of the history, whose length costs the plan no memory."""
    return getattr(type(value), "is_lazy", False)


def size_of(value: Any) -> int:
    """Return the size of a value in items. Raises CannotRun if it is too deep."""
    return _measure(value, {}, 0)[0]


def _measure(value: Any, known: dict[int, tuple[int, int]], level: int) -> tuple[int, int]:
    """Return the size of a value in items, and its depth.

    `[s, s]` takes little memory, but printing or comparing it visits `s` twice. A part therefore
    counts each time that it occurs, and is measured only once.
    """
    if isinstance(value, str | bytes):
        return 1 + len(value) // _CHARACTERS_PER_ITEM, 0
    if isinstance(value, int):
        check_limit(DIGITS, math.ceil(value.bit_length() * math.log10(2)))
    if not isinstance(value, list | tuple | dict) or is_lazy(value):
        return 1, 0
    if id(value) not in known:
        check_limit(VALUE_DEPTH, level + 1)
        parts = [*value, *value.values()] if isinstance(value, dict) else value
        known[id(value)] = _measure_parts(parts, known, level + 1)
    check_limit(VALUE_DEPTH, level + known[id(value)][1])
    return known[id(value)]


def _measure_parts(parts: Any, known: dict[int, tuple[int, int]], level: int) -> tuple[int, int]:
    # A loop may measure a long list in each round, so the usual lists need a fast way.
    types = set(map(type, parts))
    if types == {str}:
        return 1 + len(parts) + sum(map(len, parts)) // _CHARACTERS_PER_ITEM, 1
    if types and types <= {int, float}:
        _measure(max(map(abs, parts)), known, level)
        return 1 + len(parts), 1
    measured = [_measure(each, known, level) for each in parts]
    return 1 + sum(size for size, _ in measured), 1 + max((each for _, each in measured), default=0)
