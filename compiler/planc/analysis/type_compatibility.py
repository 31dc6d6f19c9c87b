"""Type compatibility rules, and suggestions for numbers that lack a unit.

Declarations have types in addition to those of the vocabulary. A cluster is also a set of nodes; a
mock or a client is compatible only with its own type. `any` is compatible with every type.
"""

from __future__ import annotations

from decimal import Decimal

from planc.diagnostics import Edit
from planc.source.span import Span
from planc.syntax import nodes as n

_COMPATIBLE_TYPES: dict[str, frozenset[str]] = {
    "nodes": frozenset({"nodes", "cluster", "list"}),
    "list": frozenset({"list", "nodes", "cluster"}),
}

QUANTITIES = frozenset({"duration", "size", "rate", "bandwidth", "percent"})
COMPUTABLE = QUANTITIES | {"number"}

_TYPE_DESCRIPTIONS = {
    "any": "a value",
    "nodes": "nodes",
    "text": "a string",
    "bool": "a condition",
    "none": "none",
    "nothing": "nothing",
    "history": "the history",
}

EXAMPLES = {
    "duration": "50ms",
    "size": "64KiB",
    "rate": "100/s",
    "bandwidth": "1Mbit/s",
    "percent": "95%",
    "number": "3",
    "text": '"text"',
    "list": "[1, 2]",
    "nodes": "n1",
}

_SUGGESTED_UNITS = {
    "duration": "s",
    "size": "B",
    "rate": "/s",
    "bandwidth": "Mbit/s",
    "percent": "%",
}


def fits(got: str, want: str) -> bool:
    """Return whether a value of type `got` is valid where `want` is required."""
    return got == want or "any" in (got, want) or got in _COMPATIBLE_TYPES.get(want, ())


def describe_type(type_name: str) -> str:
    """Return the name of a type for messages: "a duration", "nodes"."""
    return _TYPE_DESCRIPTIONS.get(type_name, f"a {type_name}")


def with_unit(node: n.Expr, want: str, *, small: bool = False) -> str | None:
    """Suggest a unit for a bare number, such as `50ms` for `50` if `small` is set.

    Return None if `node` is not a bare number or the type has no unit.
    """
    if not isinstance(node, n.Number) or want not in _SUGGESTED_UNITS:
        return None
    if want == "percent" and isinstance(node.value, float) and 0 < node.value <= 1:
        return f"{float(Decimal(str(node.value)) * 100):g}%"  # 0.95 was meant as 95%.
    unit = "ms" if want == "duration" and small else _SUGGESTED_UNITS[want]
    return f"{node.value}{unit}"


def replace(span: Span, text: str | None) -> tuple[Edit, ...]:
    """Return the edit that applies a suggestion, if there is one."""
    return (Edit(span, text),) if text else ()
