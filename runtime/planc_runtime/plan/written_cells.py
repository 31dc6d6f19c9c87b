"""The cells of a file of cases that keep their written text, such as `3.10` or `TRUE`."""

from __future__ import annotations

from typing import Any

from planc_runtime.interfaces.text_conversion import WrittenFloat, WrittenInteger
from planc_runtime.plan.expr import NamedValue, Var, value_of
from planc_runtime.plan.scope import Scope
from planc_runtime.plan.value_formatting import as_text


class WrittenBoolean(NamedValue):
    """Its name is its text. Python allows no subclass of `bool` that could carry it."""

    __slots__ = ()


def cell(value: float, text: str) -> Any:
    """Return a number or a Boolean that becomes `text` in a string: `cell(3.1, "3.10")`."""
    if isinstance(value, bool):
        return WrittenBoolean(value, text)
    number = WrittenInteger(value) if isinstance(value, int) else WrittenFloat(value)
    number.text = text
    return number


def inserted_text(thing: Any, scope: Scope) -> str:
    """Evaluate a part of a template, and return the text that takes its place."""
    named = scope.names.get(thing.name) if isinstance(thing, Var) else thing
    while isinstance(named, NamedValue):
        if isinstance(named, WrittenBoolean):
            return named.describe()
        named = named.known
    return as_text(value_of(thing, scope))
