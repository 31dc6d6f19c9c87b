"""Run-time checks of computed amounts against the limits that the compiler applies to literals."""

from __future__ import annotations

from typing import TypeVar

from planc_runtime.errors import CannotRun
from planc_vocabulary.limits import Limit

Number = TypeVar("Number", int, float)


def check_limit(limit: Limit, value: Number) -> Number:
    """Return the value. Raises CannotRun if it breaks the limit."""
    if message := limit.violation(value):
        raise CannotRun(message, help=limit.fix)
    return value
