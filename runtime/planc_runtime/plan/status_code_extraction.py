"""Extraction of the HTTP status codes that a plan expression compares a response with."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import fields, is_dataclass
from typing import Any

from planc_runtime.plan.expr import Binary, Var

_NAMES = frozenset({"code", "status", "exit"})


def statuses_in(expression: Any) -> frozenset[int]:
    """Return the numbers that a response's status is compared with."""
    return frozenset(_found(expression))


def _found(part: Any) -> Iterator[int]:
    match part:
        case Binary(symbol="==", left=Var(name=name), right=int(status)) if name in _NAMES:
            yield status
        case Binary(symbol="==", left=int(status), right=Var(name=name)) if name in _NAMES:
            yield status
        case Mapping():
            for inner in part.values():
                yield from _found(inner)
        case list() | tuple():
            for inner in part:
                yield from _found(inner)
        case _ if is_dataclass(part):
            for each in fields(part):
                yield from _found(getattr(part, each.name))
