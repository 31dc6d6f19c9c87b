"""Assignment of small integer IDs to the keys and values of a history.

Two values get the same ID exactly when a checker considers them equal. Keys are looked up in a
dictionary. Values are usually integers, which need no lookup (see `integer_parsing`). If any value
is not an integer, all values are looked up.
"""

from collections import defaultdict
from collections.abc import Sequence
from itertools import count
from operator import itemgetter
from typing import Any, Protocol

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.fastpath.integer_parsing import (
    BLANK,
    NOTHING,
    Numbers,
    column,
    dense,
    integers,
)
from planc_runtime.checkers.linearizable.fastpath.opcodes import NotApplicable


class Numbering:
    """Sequential IDs for hashable values, in order of first appearance."""

    def __init__(self) -> None:
        self.numbers: defaultdict[Any, int] = defaultdict(count().__next__)

    def of_names(self, names: Sequence[Any]) -> Numbers:
        """Return the IDs of keys. Raises NotApplicable unless all keys are strings or integers."""
        numbers = self.of(names)
        if {name.__class__ for name in self.numbers} != {str} and not {
            name.__class__ for name in names
        } <= {str, int}:
            # The types are checked per key because a dictionary treats True and 1 as equal.
            raise NotApplicable
        return numbers

    def of(self, names: Sequence[Any]) -> Numbers:
        if len(names) < 2:
            return column([self.numbers[name] for name in names])
        # This is twice as fast as looking up each name separately.
        return column(itemgetter(*names)(self.numbers))


class Values(Protocol):
    """A scheme that assigns provisional value IDs block by block and compacts them at the end."""

    nothing: int
    """The provisional ID of None. Its final ID is NOTHING."""

    def of(self, values: Sequence[Any]) -> Numbers: ...

    def settle(self, columns: Sequence[Numbers]) -> tuple[list[Numbers], int]:
        """Replace provisional IDs with final ones, and return an upper bound on them."""


class Integers:
    """IDs for integers and their decimal strings. `of` raises NotIntegers for any other value."""

    nothing = BLANK

    def of(self, values: Sequence[Any]) -> Numbers:
        return integers(values)

    def settle(self, columns: Sequence[Numbers]) -> tuple[list[Numbers], int]:
        return dense(columns)


class Names:
    """IDs for values of any type."""

    nothing = NOTHING

    def __init__(self) -> None:
        self._numbering = Numbering()
        assert self._numbering.numbers[None] == NOTHING

    def of(self, values: Sequence[Any]) -> Numbers:
        return self._numbering.of([v if v.__class__ is str else canonical(v) for v in values])

    def settle(self, columns: Sequence[Numbers]) -> tuple[list[Numbers], int]:
        return list(columns), len(self._numbering.numbers)
