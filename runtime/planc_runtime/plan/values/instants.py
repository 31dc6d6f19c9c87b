"""The time of a request, on the clock of `at` and of windows.

That clock starts again with each `run` and `over`. An instant remembers from where it counts, so
that two which were read in different runs can still be compared.
"""

from collections.abc import Callable
from typing import Any

_DIGITS = 9
"""Subtracting the origin would otherwise leave the noise of binary fractions in each message."""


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

    def __reduce__(self) -> tuple[type[float], tuple[float]]:
        return float, (float(self),)


def with_instants(symbol: str, apply: Callable[[Any, Any], Any], left: Any, right: Any) -> Any:
    """Apply an operator of which at least one operand is an instant."""
    if isinstance(left, Instant) and isinstance(right, Instant):
        return apply(float(left), float(right.counted_from(left.origin)))
    if isinstance(left, Instant):
        origin, result, is_moved = left.origin, apply(float(left), right), symbol in ("+", "-")
    else:
        origin, result, is_moved = right.origin, apply(left, float(right)), symbol == "+"
    return Instant._after(result, origin) if is_moved and isinstance(result, float) else result
