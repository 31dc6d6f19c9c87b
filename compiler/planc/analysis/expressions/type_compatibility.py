"""Type compatibility rules, and suggestions for numbers that lack a unit.

Declarations have types in addition to those of the vocabulary. A cluster is also a set of nodes; a
mock or a client is compatible only with its own type. `any` is compatible with every type.
"""

from planc.syntax import nodes as n
from planc_vocabulary.phrases import backquoted, join_words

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

_COMMON_UNITS = {
    "duration": ("ms", "s", "min"),
    "size": ("B", "KiB", "MiB"),
    "rate": ("/s", "/min"),
    "bandwidth": ("Mbit/s", "MB/s"),
    "percent": ("%",),
}


def fits(got: str, want: str) -> bool:
    """Return whether a value of type `got` is valid where `want` is required."""
    return got == want or "any" in (got, want) or got in _COMPATIBLE_TYPES.get(want, ())


def describe_type(type_name: str) -> str:
    """Return the name of a type for messages: "a duration", "nodes"."""
    return _TYPE_DESCRIPTIONS.get(type_name, f"a {type_name}")


def unit_help(node: n.Expr, want: str) -> str:
    """Return the help for a bare number that needs a unit, or else an empty string."""
    return unit_advice(want) if isinstance(node, n.Number) and want in _COMMON_UNITS else ""


def unit_advice(want: str) -> str:
    return f"add a unit, such as {join_words(backquoted(_COMMON_UNITS[want]), 'or')}"
