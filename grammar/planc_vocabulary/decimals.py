"""Exact decimal numbers, which are floats to all code that does not care about the last digit.

A float stands for the decimal that `repr` prints: 0.1 is one tenth. That covers every number of up
to 15 digits, and floats already compare and hash as those decimals do. Any other number is a
`LongNumber`. So only reading a number and calculating with one need this module.
"""

import math
import operator
from collections.abc import Callable, Iterable
from contextlib import suppress
from decimal import Context, Decimal, Inexact
from functools import reduce
from typing import Any, ClassVar, Self
lazy from fractions import Fraction

Operator = Callable[[Any, Any], Any]

MAX_DIGITS = 1_000
"""A longer number is rounded to a float, so that no response or loop makes arithmetic slow."""
_MAX_BITS = math.ceil(MAX_DIGITS * math.log2(10))
_FLOAT_DIGITS = 15
_LARGEST_WHOLE_FLOAT = 2.0**53
"""Above it, Python would compare a float with an integer by other digits than it prints."""


def _comparison(compare: Operator) -> Operator:
    def method(self: LongNumber, other: Any) -> Any:
        if not isinstance(other, int | float):
            return NotImplemented
        if _is_rounded(self) or _is_rounded(other):
            return compare(float(self), float(other) if isinstance(other, float) else other)
        return compare(self.exact, fraction_of(other))

    return method


class LongNumber(float):
    """A number that no float stands for. As a float, it is the nearest one.

    A quotient such as 1/3 is exact in further arithmetic. It is compared and written as its float,
    because a service can only return it rounded.
    """

    exists: ClassVar[bool] = False
    """Whether the process has made one. Until then, no value needs to be searched for one."""
    exact: Fraction

    def __new__(cls, exact: Fraction) -> Self:
        self = super().__new__(cls, exact)
        self.exact, LongNumber.exists = exact, True
        return self

    @property
    def is_endless(self) -> bool:
        denominator = self.exact.denominator
        return pow(10, denominator.bit_length(), denominator) != 0

    def __repr__(self) -> str:
        nearest = float.__repr__(self)
        if self.is_endless or self.exact == fraction_of(float(self)):
            return nearest
        places = self.exact.denominator.bit_length()
        digits = self.exact.numerator * 10**places // self.exact.denominator
        text = f"{Decimal(f'{digits}e-{places}'):f}".rstrip("0")
        return f"{text}0" if text.endswith(".") else text

    def __reduce__(self) -> tuple[Any, ...]:
        return LongNumber, (self.exact,)

    def __hash__(self) -> int:
        return hash(self.exact.numerator if self.is_integer() else float(self))

    def is_integer(self) -> bool:
        return self.exact.denominator == 1

    def __int__(self) -> int:
        return int(self.exact)

    def __neg__(self) -> Self:
        return type(self)(-self.exact)

    def __abs__(self) -> Self:
        return type(self)(abs(self.exact))

    __eq__ = _comparison(operator.eq)
    __ne__ = _comparison(operator.ne)
    __lt__ = _comparison(operator.lt)
    __le__ = _comparison(operator.le)
    __gt__ = _comparison(operator.gt)
    __ge__ = _comparison(operator.ge)


def _is_rounded(number: float) -> bool:
    if isinstance(number, LongNumber):
        return number.is_endless
    return isinstance(number, float) and not math.isfinite(number)


def fraction_of(number: float | Decimal) -> Fraction:
    """Return the exact value of a finite number."""
    if isinstance(number, LongNumber):
        return number.exact
    return Fraction(Decimal(float.__repr__(number)) if isinstance(number, float) else number)


def number_from(exact: Fraction) -> float:
    """Return a plain float if one stands for this value."""
    nearest = float(exact)
    if max(exact.numerator.bit_length(), exact.denominator.bit_length()) > _MAX_BITS:
        return nearest
    is_plain = fraction_of(nearest) == exact
    is_safe = abs(nearest) <= _LARGEST_WHOLE_FLOAT or nearest == exact
    return nearest if is_plain and is_safe else LongNumber(exact)


def parse_decimal(text: str) -> float:
    """Read a number as `float` does, but keep every digit. Raises ValueError."""
    nearest = float(text)
    if abs(nearest) < _LARGEST_WHOLE_FLOAT and (
        len(text) <= _FLOAT_DIGITS or repr(nearest) == text
    ):
        return nearest
    if not nearest or not math.isfinite(nearest) or len(text) > MAX_DIGITS:
        return nearest
    return number_from(fraction_of(Decimal(text)))


def plain_number(value: Any) -> Any:
    """Return a `Decimal`, as from a driver or a helper, as a number of the language."""
    if not isinstance(value, Decimal):
        return value
    is_whole = value.is_finite() and value.adjusted() < MAX_DIGITS and value == int(value)
    return int(value) if is_whole else parse_decimal(str(value))


def decimal_text(number: float) -> str:
    """Write a finite number with all of its digits, and without an exponent."""
    text = repr(number)
    return f"{Decimal(text):f}" if "e" in text else text


def _exactly(operate: Operator, on_decimals: Operator | None = None) -> Operator:
    """Return an arithmetic operator that is exact for numbers, and unchanged for other values."""

    def calculate(left: Any, right: Any) -> Any:
        if type(left) is not int or type(right) is not int:
            left, right = plain_number(left), plain_number(right)
        # Python decides the type of the result, and raises the errors.
        nearest = operate(left, right)
        if not isinstance(nearest, float) or not all(map(_is_finite, (left, right, nearest))):
            return nearest
        if on_decimals and type(left) in (int, float) and type(right) in (int, float):
            with suppress(Inexact):
                return parse_decimal(str(on_decimals(Decimal(str(left)), Decimal(str(right)))))
        exact = Fraction(operate(fraction_of(left), fraction_of(right)))
        return nearest if exact == nearest == 0 else number_from(exact)

    return calculate


def _is_finite(value: Any) -> bool:
    return isinstance(value, int) or (isinstance(value, float) and math.isfinite(value))


_SHORT = Context(prec=40, traps=[Inexact])
"""Decimals calculate several times faster than fractions, as long as they need not round."""
add = _exactly(operator.add, _SHORT.add)
subtract = _exactly(operator.sub, _SHORT.subtract)
multiply = _exactly(operator.mul, _SHORT.multiply)
divide = _exactly(operator.truediv, _SHORT.divide)
floor_divide = _exactly(operator.floordiv)
remainder = _exactly(operator.mod)
_whole_power = _exactly(operator.pow)


def power(base: Any, exponent: Any) -> Any:
    """Return a power, which is exact unless it is a root or has far too many digits."""
    base, exponent = plain_number(base), plain_number(exponent)
    is_exact = _is_finite(exponent) and abs(exponent) <= MAX_DIGITS and exponent % 1 == 0
    return _whole_power(base, exponent) if is_exact else base**exponent


def total(numbers: Iterable[Any], start: Any = 0) -> Any:
    return reduce(add, numbers, start)


def rounded(number: Any, digits: int | None = None) -> Any:
    """Round as Python's `round` does, half to even, but by the decimal digits."""
    number = plain_number(number)
    if not isinstance(number, float) or not math.isfinite(number):
        return round(number, digits)
    exact = fraction_of(number)
    if digits is not None and abs(digits) > MAX_DIGITS:
        return round(number, digits)
    return round(exact) if digits is None else number_from(round(exact, digits))
