"""Exact conversion of quantities to SI units, and constant folding."""

import math
from collections.abc import Callable
from typing import Any

from planc import model as m
from planc_vocabulary import decimals

LARGEST = 2**128
"""The largest accepted magnitude, which admits any id of 128 bits. More is a typing error."""


def _power(base: float, exponent: float) -> Any:
    # A float overflows at once, whereas a whole number would take all the memory first.
    if isinstance(float(base) ** exponent, complex):
        raise ArithmeticError("**")
    return decimals.power(base, exponent)


_ARITHMETIC: dict[str, Callable[[Any, Any], Any]] = {
    "+": decimals.add,
    "-": decimals.subtract,
    "*": decimals.multiply,
    "/": decimals.divide,
    "//": decimals.floor_divide,
    "%": decimals.remainder,
    "**": _power,
}


def is_sane(value: int | float) -> bool:
    return math.isfinite(value) and abs(value) <= LARGEST


def known(expression: m.Expression) -> bool:
    """Return whether the value of an expression is known at compile time."""
    return isinstance(expression, m.Constant) or (
        isinstance(expression, m.Reference) and expression.known
    )


def value_of(expression: m.Expression) -> m.Scalar:
    """Return the value of a known expression."""
    if isinstance(expression, m.Constant | m.Reference):
        return expression.value
    raise TypeError(f"{expression.kind} is not constant")


def number_of(expression: m.Expression | None) -> float | None:
    """Return the value of a constant numeric expression, or None."""
    if expression is None or not known(expression):
        return None
    value = value_of(expression)
    return value if isinstance(value, int | float) and not isinstance(value, bool) else None


def fold(op: str, left: m.Scalar, right: m.Scalar) -> m.Scalar:
    """Compute `left op right`. Raises ArithmeticError or TypeError if it is undefined."""
    if op == "==":
        return left == right
    if op == "!=":
        return left != right
    if isinstance(left, str) and isinstance(right, str):
        return left + right if op == "+" else _compare(op, left, right)
    if not isinstance(left, int | float) or not isinstance(right, int | float):
        raise TypeError(op)
    return _apply_operator(op, left, right)


def _apply_operator(op: str, left: float, right: float) -> int | float | bool:
    if op not in _ARITHMETIC:
        return _compare(op, left, right)
    result: float = _ARITHMETIC[op](left, right)
    is_integer = isinstance(left, int) and isinstance(right, int) and int(result) == result
    return int(result) if is_integer else result


def _compare(op: str, left: Any, right: Any) -> bool:
    match op:
        case "<":
            return bool(left < right)
        case "<=":
            return bool(left <= right)
        case ">":
            return bool(left > right)
        case ">=":
            return bool(left >= right)
    raise TypeError(op)
