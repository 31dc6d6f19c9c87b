"""The value of a measure in an expression: a number that may be known only as an interval.

An estimate keeps how it was computed, and leaves each comparison to the judge. So a measure gets
the same verdict and the same excuses through a `let` as in its own `expect`.
"""

import operator
from collections.abc import Callable
from dataclasses import dataclass
from numbers import Number
from typing import Any, Protocol

from planc_runtime.plan.statements.expectations import MeasureValue


class Arbiter(Protocol):
    """The engine's operations on estimates. An operand is an estimate or a plain number."""

    def compute(self, symbol: str, *operands: Any) -> Estimate: ...

    def holds(self, left: Estimate, symbol: str, right: Any) -> bool:
        """Raises Undecided if the comparison holds for only some values of the intervals."""

    def exactly(self, estimate: Estimate) -> float:
        """Raises Undecided unless the interval is one number."""

    def text(self, estimate: Estimate) -> str: ...


def is_number(value: Any) -> bool:
    return isinstance(value, Number) and not isinstance(value, bool)


def _arithmetic(symbol: str, *, is_reflected: bool = False) -> Callable[[Estimate, Any], Any]:
    def method(self: Estimate, other: Any) -> Any:
        operands = (other, self) if is_reflected else (self, other)
        return self.arbiter.compute(symbol, *operands) if is_number(other) else NotImplemented

    return method


def _comparison(symbol: str) -> Callable[[Estimate, Any], Any]:
    def method(self: Estimate, other: Any) -> Any:
        return self.arbiter.holds(self, symbol, other) if is_number(other) else NotImplemented

    return method


def _of_exact(function: Callable[..., Any]) -> Callable[..., Any]:
    return lambda self, *others: function(self.arbiter.exactly(self), *others)


@Number.register
@dataclass(frozen=True, eq=False, repr=False, slots=True)
class Estimate(MeasureValue):
    quantity: Any
    """A `Quantity` of the engine's record."""
    arbiter: Arbiter

    __add__, __radd__ = _arithmetic("+"), _arithmetic("+", is_reflected=True)
    __sub__, __rsub__ = _arithmetic("-"), _arithmetic("-", is_reflected=True)
    __mul__, __rmul__ = _arithmetic("*"), _arithmetic("*", is_reflected=True)
    __truediv__, __rtruediv__ = _arithmetic("/"), _arithmetic("/", is_reflected=True)
    __lt__, __le__, __gt__, __ge__ = map(_comparison, ("<", "<=", ">", ">="))
    __float__, __int__, __bool__ = _of_exact(float), _of_exact(int), _of_exact(bool)
    __round__, __pow__ = _of_exact(round), _of_exact(pow)
    __floordiv__, __mod__ = _of_exact(operator.floordiv), _of_exact(operator.mod)
    __rfloordiv__ = _of_exact(lambda own, other: other // own)
    __rmod__ = _of_exact(lambda own, other: other % own)
    __rpow__ = _of_exact(lambda own, other: other**own)
    __hash__ = object.__hash__

    def __eq__(self, other: object) -> Any:
        return _comparison("==")(self, other)

    def __abs__(self) -> Estimate:
        return self.arbiter.compute("abs", self)

    def __reduce__(self) -> tuple[type[float], tuple[float]]:
        """A plan's Python gets a plain number."""
        return float, (self.arbiter.exactly(self),)

    def __repr__(self) -> str:
        return self.arbiter.text(self)
