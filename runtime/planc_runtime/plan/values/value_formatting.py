"""Formatting of run-time values as strings, for interpolation and for failure messages."""

from collections.abc import Iterator
from decimal import Decimal
from numbers import Number
from typing import Any, SupportsFloat

from planc_runtime.interfaces.exact_json import json_text
from planc_runtime.interfaces.text_conversion import bytes_text, number_text, scalar_text
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.value_range_checks import is_lazy
from planc_vocabulary.decimals import plain_number
from planc_vocabulary.phrases import shorten

_LONGEST = 200


def as_text(value: Any) -> str:
    """Format a value for interpolation: 5 for 5.0, true for True, and JSON for structures.

    Per-node values, such as URLs, are joined with commas (a,b,c), as programs expect.
    """
    match value := plain_number(value):
        case str():
            return value
        case None:
            return "none"
        case bool() | int() | float():
            return scalar_text(value)
        case bytes():
            return bytes_text(value)
        case NodeSet():
            return ", ".join(value.names)
        case Each() if all(isinstance(item, str | int | float) for item in value):
            return ",".join(map(as_text, value))
        case SupportsFloat():
            return scalar_text(float(value))
        case _ if hasattr(value, "placement"):
            return str(value.name)
        case _:
            return _as_json(value)


def _as_json(value: Any) -> str:
    return json_text(value, ensure_ascii=False, default=_json_default)


def _json_default(value: Any) -> str:
    """Format a value that JSON cannot encode: a node by its name, anything else with `repr`."""
    if isinstance(value, NodeSet | bytes):
        return as_text(value)
    name = getattr(value, "name", None)
    return name if isinstance(name, str) else repr(value)


def show(value: Any) -> str:
    """Format a value for evidence. Nodes appear by name, and long values are truncated."""
    match value:
        case NodeSet():
            text = ", ".join(value.display_names) or "no node"
        case str():
            text = json_text(value[: _LONGEST + 1], ensure_ascii=False)
        case float():
            text = number_text(value)
        case list() if is_lazy(value):
            text = repr(value)
        case list() | tuple() | dict():
            text = _as_json(_start_of(value, iter(range(_LONGEST + 1))))
        case Number() if not isinstance(value, int | Decimal):
            text = str(value)
        case _:
            text = as_text(value)
    text = _visible(text[: _LONGEST + 1]) if isinstance(value, str | list | tuple | dict) else text
    return shorten(text, _LONGEST)


def _start_of(value: Any, room: Iterator[int]) -> Any:
    """Cut a value after as many items as `room` has. Each takes a character or more to show."""
    match value:
        case str():
            return value[: _LONGEST + 1]
        case list() | tuple():
            return [_start_of(each, room) for each, _ in zip(value, room, strict=False)]
        case dict():
            fields = zip(value.items(), room, strict=False)
            return {name: _start_of(each, room) for (name, each), _ in fields}
    return value


def _visible(text: str) -> str:
    """Escape the characters that look like a space or like nothing, as JSON would."""
    if text.isprintable():
        return text
    return "".join(each if each.isprintable() else json_text(each)[1:-1] for each in text)
