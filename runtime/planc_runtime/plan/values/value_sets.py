"""The set type of plan expressions.

A set keeps its members in the order of their first occurrence, so that a loop over it is the same
in every run. It is a `list` for the functions of the language, and differs only in its comparisons.
"""

from typing import Any


class ValueSet(list[Any]):
    """Values of which no two are equal."""

    def __reduce__(self) -> tuple[type[list[Any]], tuple[list[Any]]]:
        return list, (list(self),)

    def __eq__(self, other: object) -> bool:
        if isinstance(other, ValueSet):
            return len(self) == len(other) and all(each in other for each in self)
        return super().__eq__(other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = None


class RecordView(ValueSet):
    """The result of `keys()` or `items()`. Beside a list, it is a list."""
