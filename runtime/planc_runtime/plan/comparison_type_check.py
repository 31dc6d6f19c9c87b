"""Run-time type check for comparisons. A string never equals a number, even if they look alike."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from planc_runtime.plan.nodeset import NodeSet
from planc_runtime.plan.value_formatting import show

_EQUALITY = frozenset({"==", "!="})


def type_mismatch(symbol: str, left: Any, right: Any) -> str | None:
    """Describe why the operands of a comparison have incomparable types, or return None.

    None is comparable with every value, because a plan may test whether a value exists.
    """
    if symbol in _EQUALITY:
        return _difference(left, right)
    if symbol in ("in", "contains"):
        part, container = (left, right) if symbol == "in" else (right, left)
        if isinstance(container, list | tuple) and container:
            found = [_difference(part, each) for each in container]
            return found[0] if all(found) else None
    return None


def _difference(left: Any, right: Any) -> str | None:
    kinds = _kind(left), _kind(right)
    if None in kinds or kinds[0] == kinds[1]:
        return None
    return f"{kinds[0]}, {show(left)}, with {kinds[1]}, {show(right)}"


def _kind(value: Any) -> str | None:
    """Return the name of a value's type, or None if it is comparable with everything."""
    match value:
        case bool():
            return "true or false"
        case int() | float():
            return "a number"
        case str() | bytes():
            return "a string"
        case Mapping():
            return "a record"
        case list() | tuple() | NodeSet():
            return "a list"
    return None
