"""The values of a plan as the validators of JSON Schemas see them."""

import math
from collections.abc import Mapping
from decimal import Decimal
from fractions import Fraction
from typing import Any


def json_value(value: Any) -> Any:
    """Convert a value to JSON types. Raises ValueError for NaN and infinity."""
    if isinstance(value, Mapping):
        return {json_value(str(name)): json_value(each) for name, each in value.items()}
    if isinstance(value, list | tuple):
        return [json_value(each) for each in value]
    if isinstance(value, float) and not math.isfinite(value):
        raise ValueError(f"{value} is not a valid JSON number")
    if value is None or isinstance(value, bool | Decimal):
        return value
    if isinstance(value, int | float):
        return int(value) if isinstance(value, int) else float(value)
    # A lone surrogate cannot be passed to the libraries, and still counts as one character.
    return str(value).encode("utf-16", "surrogatepass").decode("utf-16", "replace")


def divides(step: float, value: float) -> tuple[bool, bool]:
    """Return whether `value` is a multiple of `step` in decimal, and in floating-point arithmetic.

    Validators use one or the other, and disagree about 0.07 and 0.01, for example.
    """
    if not abs(value) < math.inf:
        return False, False
    exactly = not Fraction(str(value)) % Fraction(str(step))
    try:
        return exactly, (value / step).is_integer() if isinstance(step, float) else not value % step
    except OverflowError:
        return exactly, exactly
