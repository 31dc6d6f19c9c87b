"""Signatures of the built-in functions that an expression may call."""

from __future__ import annotations

from dataclasses import dataclass
from typing import cast

from planc_vocabulary.type_names import TypeName


@dataclass(frozen=True, slots=True)
class FunctionDefinition:
    name: str
    parameters: tuple[TypeName, ...]
    """`any` accepts every type."""
    returns: TypeName
    """`any` for functions such as min, max and first, whose result type depends on the
    arguments.
    """
    variadic: bool = False
    """Whether the last parameter may be repeated."""
    needs: str = ""
    """"world" if it inspects running nodes, so that it cannot be a declaration's default."""
    fetches: bool = False
    """Whether it asks the nodes, which takes time."""
    by: bool = False
    """Whether `by FIELD` may follow: count(leaders(store) by term)."""


def _function(
    name: str,
    parameters: str,
    returns: TypeName,
    *,
    variadic: bool = False,
    needs: str = "",
    fetches: bool = False,
    by: bool = False,
) -> FunctionDefinition:
    parameter_types = cast(tuple[TypeName, ...], tuple(parameters.split()))
    return FunctionDefinition(name, parameter_types, returns, variadic, needs, fetches, by)


SCHEMA_FILE = "schema_file"
"""The function that the compiler evaluates. The generated module contains its result."""

COOKIE = "cookie"
MAJORITY_SERVES = "majority_serves"

_AIMING = (
    _function("aimed_writes", "", "list", needs="world", fetches=True),
    _function("writes_held", "", "bool", needs="world", fetches=True),
    _function("writes_sent", "", "bool", needs="world", fetches=True),
    _function("writes_answered", "", "bool", needs="world", fetches=True),
    _function("write_held", "text", "bool", needs="world", fetches=True),
    _function("write_acknowledged", "text", "bool", needs="world", fetches=True),
)
AIMING = frozenset(each.name for each in _AIMING)
"""The functions that steer the loads of their scenario."""

FUNCTIONS: dict[str, FunctionDefinition] = {
    function.name: function
    for function in (
        *(
            _function(name, "nodes", "nodes", needs="world")
            for name in ("leader", "leaders", "followers", "minority", "majority", "running")
        ),
        _function("nodes", "nodes", "nodes"),
        _function("spares", "nodes", "nodes"),
        _function("changed", "nodes text", "nodes", needs="world"),
        _function("count", "any", "number", by=True),
        _function("sum", "list", "any"),
        _function("min", "any", "any", variadic=True),
        _function("max", "any", "any", variadic=True),
        _function("len", "any", "number"),
        _function("distinct", "list", "list"),
        _function("without", "any text", "any", variadic=True),
        _function("same", "any", "bool", variadic=True),
        _function("first", "list", "any"),
        _function("last", "list", "any"),
        _function("sorted", "list", "list", by=True),
        _function("any", "list", "bool"),
        _function("all", "list", "bool"),
        _function("base64", "text", "text"),
        _function("unique_key", "text", "text", needs="world"),
        _function("unique_number", "", "number", needs="world"),
        _function("today", "number text", "text"),
        _function("failed", "", "bool", needs="world"),
        _function("unbase64", "text", "text"),
        _function("decode", "text", "text"),
        _function("url_encode", "any", "text"),
        _function("str", "any", "text"),
        _function("int", "any", "number"),
        _function("float", "any", "number"),
        _function("json", "text", "any"),
        _function(SCHEMA_FILE, "text", "record", variadic=True),
        _function("text", "any", "text"),
        _function("captures", "any text", "list"),
        _function("items_with", "list text", "list"),
        _function("form_field", "text text", "text"),
        _function("hidden_fields", "text text", "record"),
        _function("page_values", "text text", "list"),
        _function("unescape", "text", "text"),
        _function("crlf", "text", "text"),
        _function(COOKIE, "text", "text", needs="world"),
        _function("lower", "text", "text"),
        _function("upper", "text", "text"),
        _function("ready", "nodes", "bool", needs="world", fetches=True),
        _function("failed_over", "nodes", "bool", needs="world", fetches=True),
        _function(MAJORITY_SERVES, "nodes duration", "bool", needs="world", fetches=True),
        *_AIMING,
        _function("role", "nodes", "text", needs="world"),
        _function("status", "nodes", "any", needs="world"),
        _function("log", "nodes", "text", needs="world"),
        _function("file", "nodes text", "text", needs="world"),
        _function("file_size", "nodes text", "number", needs="world"),
        _function("files", "nodes text", "list", needs="world"),
        _function("metric", "nodes text", "number", needs="world", fetches=True),
        _function("memory", "nodes", "size", needs="world", fetches=True),
        _function("open_files", "nodes", "number", needs="world", fetches=True),
        _function("connections", "nodes", "number", needs="world", fetches=True),
        _function("children", "nodes", "number", needs="world", fetches=True),
        _function("endpoint", "nodes any", "text", needs="world"),
        _function("url", "nodes any", "text", needs="world"),
    )
}
"""`leader(C)` and similar functions take a cluster. `endpoint(T, PORT)` takes a port name."""
