"""Extraction of the statuses that a plan expression compares a response with."""

from collections.abc import Iterator, Mapping
from dataclasses import fields, is_dataclass
from typing import Any

from planc_runtime.plan.expressions.compound_expr import Between, Items
from planc_runtime.plan.expressions.expr import Binary, Var, without_name

_NAMES = frozenset({"code", "status", "exit"})
_MAX_STATUS = 999


def statuses_in(expression: Any) -> frozenset[int]:
    """Return the numbers that a response's status is compared with by `==` or `!=`."""
    return frozenset(each for each in _found(expression, ("==", "!=")) if isinstance(each, int))


def awaited_statuses(condition: Any) -> frozenset[int | str]:
    """Return the HTTP numbers and gRPC names that a condition tests for, also with `in`."""
    found = _found(condition, ("==", "in", "contains"))
    return frozenset(status for each in found for status in _statuses_of(each))


def _statuses_of(operand: Any) -> Iterator[int | str]:
    match operand:
        case int() | str():
            yield operand
        case Between():
            low, high = without_name(operand.low), without_name(operand.high)
            if isinstance(low, int) and isinstance(high, int):
                yield from (status for status in range(_MAX_STATUS + 1) if low <= status <= high)


def _found(part: Any, symbols: tuple[str, ...]) -> Iterator[Any]:
    match part:
        case (
            Binary(left=Var(name=name), right=other) | Binary(left=other, right=Var(name=name))
        ) if name in _NAMES and part.symbol in symbols:
            other = without_name(other)
            listed = other.members if isinstance(other, Items) else other
            is_list = part.symbol not in ("==", "!=") and isinstance(listed, list | tuple)
            yield from map(without_name, listed) if is_list else (other,)
        case Mapping():
            for inner in part.values():
                yield from _found(inner, symbols)
        case list() | tuple():
            for inner in part:
                yield from _found(inner, symbols)
        case _ if is_dataclass(part):
            for each in fields(part):
                yield from _found(getattr(part, each.name), symbols)
