"""The time of a request, on the clock of `at` and of windows.

That clock starts again with each `run` and `over`. An instant remembers from where it counts, so
that two which were read in different runs can still be compared.
"""

import operator
from collections.abc import Callable
from typing import Any

_DIGITS = 9
"""Subtracting the origin would otherwise leave the noise of binary fractions in each message."""


def _ordering(compare: Callable[[float, Any], bool]) -> Callable[[Instant, Any], bool]:
    """`max`, `sorted` and a range compare instants without passing through an operator."""

    def method(self: Instant, other: Any) -> bool:
        same = float(other.counted_from(self.origin)) if isinstance(other, Instant) else other
        return compare(float(self), same)

    return method


class Instant(float):
    """Seconds since `origin`, which is a time on the controller's clock."""

    __slots__ = ("origin",)
    origin: float

    @classmethod
    def of(cls, time: float, origin: float) -> Instant:
        """Return the instant for a time on the controller's clock."""
        return cls._after(round(time - origin, _DIGITS), origin)

    @classmethod
    def _after(cls, seconds: float, origin: float) -> Instant:
        found = cls(seconds)
        found.origin = origin
        return found

    def counted_from(self, origin: float) -> Instant:
        return self if origin == self.origin else Instant.of(self.origin + self, origin)

    __lt__, __le__ = _ordering(operator.lt), _ordering(operator.le)
    __gt__, __ge__ = _ordering(operator.gt), _ordering(operator.ge)

    def __reduce__(self) -> tuple[type[float], tuple[float]]:
        return float, (float(self),)


def with_instants(symbol: str, apply: Callable[[Any, Any], Any], left: Any, right: Any) -> Any:
    """Apply an operator of which at least one operand is an instant."""
    if symbol in ("in", "contains"):
        return apply(left, right)
    if isinstance(left, Instant) and isinstance(right, Instant):
        return apply(float(left), float(right.counted_from(left.origin)))
    if isinstance(left, Instant):
        origin, result, is_moved = left.origin, apply(float(left), right), symbol in ("+", "-")
    else:
        origin, result, is_moved = right.origin, apply(left, float(right)), symbol == "+"
    return Instant._after(result, origin) if is_moved and isinstance(result, float) else result
