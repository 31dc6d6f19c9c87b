"""Types and operations for the values that the partial evaluator computes at compile time."""

from collections.abc import Callable, MutableMapping
from dataclasses import dataclass
from typing import Any

from planc.analysis.expressions import constant_folding
from planc.analysis.preflight.node_sets import Nodes

Value = Any
"""UNKNOWN, a scalar, a tuple (a list), or a Record, Range or Nodes. All of them are hashable."""
Names = MutableMapping[str, Value]
UNKNOWN: Value = sentinel("UNKNOWN")
DATA: Value = sentinel("DATA")
"""An unknown value that is definitely not a node, such as a node's address."""
_MAX_JOINED_LENGTH = 200_000
"""Longer strings and lists are not joined, so that repeated doubling cannot exhaust memory."""
SCALARS = (str, int, float, bool, type(None))
BUILTINS: dict[str, Callable[..., Value]] = {
    "min": min, "max": max, "sum": sum, "int": int, "float": float,
    "sorted": lambda items: tuple(sorted(items)),
    "distinct": lambda items: tuple(dict.fromkeys(items)),
}  # fmt: skip


@dataclass(frozen=True, eq=False, slots=True)
class Record:
    fields: dict[str, Value]


@dataclass(frozen=True, slots=True)
class Range:
    low: Value
    high: Value


def number(value: Value) -> float | None:
    """Return a known number, or the upper end of a range."""
    value = value.high if isinstance(value, Range) else value
    return value if isinstance(value, int | float) and not isinstance(value, bool) else None


def lowest(value: Value) -> float | None:
    return number(value.low if isinstance(value, Range) else value)


def as_nodes(value: Value) -> Nodes | None:
    """Return a target or the union of a list of targets, or None if any part is unknown."""
    if type(value) is not tuple:
        return value if isinstance(value, Nodes) else None
    parts = [part for each in value if (part := as_nodes(each)) is not None]
    if len(parts) < len(value):
        return None
    members = tuple(dict.fromkeys(node for part in parts for node in part.members))
    return Nodes(members, all(part.exact for part in parts))


def flat(items: tuple[Value, ...]) -> Value:
    """Return a list of nodes as one set, and any other list unchanged."""
    nodes = as_nodes(items)
    if nodes and nodes.members:
        return nodes
    # With an unknown item it may be a set, whose length and items are not those of the list.
    may_be_nodes = any(each is UNKNOWN for each in items) and any(
        isinstance(each, Nodes) for each in items
    )
    return UNKNOWN if may_be_nodes else items


def join_text(parts: list[Value]) -> Value:
    """Join strings and integers. Other values are formatted with their unit only at run time."""
    if not all(type(part) in (str, int) for part in parts):
        return UNKNOWN
    pieces = list(map(str, parts))
    return "".join(pieces) if sum(map(len, pieces)) <= _MAX_JOINED_LENGTH else UNKNOWN


def compute(op: str, left: Value, right: Value) -> Value:
    if op == "+" and (type(left), type(right)) in ((str, str), (tuple, tuple)):
        return left + right if len(left) + len(right) <= _MAX_JOINED_LENGTH else UNKNOWN
    if op == "*" and {type(left), type(right)} == {str, int}:
        text, times = (left, right) if type(left) is str else (right, left)
        return text * times if len(text) * times <= _MAX_JOINED_LENGTH else UNKNOWN
    if op == "in" and type(right) is tuple:
        return call_builtin(lambda item, items: item in items, [left, right])
    if not isinstance(left, SCALARS) or not isinstance(right, SCALARS):
        return UNKNOWN
    try:
        folded = constant_folding.fold(op, left, right)
        # A product of products must not grow into an integer of millions of digits.
        return (
            float(folded)
            if isinstance(folded, int) and abs(folded) > constant_folding.LARGEST
            else folded
        )
    except ArithmeticError, TypeError:
        return UNKNOWN


def call_builtin(function: Callable[..., Value], given: list[Value]) -> Value:
    """Apply a function to scalars and flat lists of them, if all are known."""
    flat = (item for each in given for item in (each if type(each) is tuple else (each,)))
    if not all(isinstance(item, SCALARS) for item in flat):
        return UNKNOWN
    try:
        return function(*given)
    except ArithmeticError, TypeError, ValueError:
        return UNKNOWN
