"""The cells of a file of cases that keep their written text, such as `3.10` or `TRUE`."""

from dataclasses import dataclass, field
from typing import Any

from planc_runtime.interfaces.text_conversion import (
    WrittenFloat,
    WrittenInteger,
    WrittenLongNumber,
    WrittenNumber,
)
from planc_runtime.plan.expressions.expr import NamedValue, cell_texts_of, value_of
from planc_runtime.plan.values.cell_texts import as_typed
from planc_runtime.plan.values.comparisons import with_type
from planc_runtime.plan.values.evaluation_errors import WrongType
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import as_text
from planc_vocabulary.decimals import LongNumber


@dataclass(frozen=True, eq=False, slots=True)
class WrittenValue(NamedValue):
    """A Boolean cell, or a list or a record that holds one."""

    texts: Any = field(kw_only=True)

    def cell_texts(self, scope: Scope) -> Any:
        return self.texts


def cell(value: float, text: str) -> Any:
    """Return a number or a Boolean that becomes `text` in a string: `cell(3.1, "3.10")`."""
    if isinstance(value, bool):
        return WrittenValue(value, text, texts=text)
    number: WrittenNumber
    if isinstance(value, LongNumber):
        number = WrittenLongNumber(value.exact)
    else:
        number = WrittenInteger(value) if isinstance(value, int) else WrittenFloat(value)
    number.text = text
    return number


def with_texts(value: Any, texts: Any) -> Any:
    """Return a value that was taken from an expression, in a form that keeps its texts."""
    return WrittenValue(value, texts=texts) if texts else value


def inserted_value(thing: Any, scope: Scope) -> Any:
    """Evaluate what is about to become text. A whole list or record becomes JSON, with `true`."""
    value = value_of(thing, scope)
    return as_typed(value, cell_texts_of(thing, scope)) if isinstance(value, bool) else value


def inserted_items(thing: Any, scope: Scope) -> list[Any]:
    """Evaluate a list, each of whose items is about to become a text of its own."""
    items = value_of(thing, scope)
    if not isinstance(items, list | tuple):
        raise WrongType(f"a command is a list of words, but got {with_type(items)}")
    typed = as_typed(items, cell_texts_of(thing, scope))
    return [text if isinstance(e, bool) else e for e, text in zip(items, typed, strict=True)]


def inserted_text(thing: Any, scope: Scope) -> str:
    """Evaluate a part of a template, and return the text that takes its place."""
    return as_text(inserted_value(thing, scope))
