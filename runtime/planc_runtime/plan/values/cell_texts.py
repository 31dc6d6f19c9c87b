"""The written texts of Boolean cells, such as `TRUE`, which travel beside their values.

A number carries the text of its cell itself, but Python allows no subclass of `bool`. The *texts*
of a value have its shape: a string for such a cell, a list or a dictionary for a list or a record
that holds one, and None for anything else. Code that ignores them sees plain Booleans.
"""

from collections.abc import Mapping, Sequence
from typing import Any

CELL_TEXTS = "cell texts"
"""The name under which a request or a flow holds the texts of its names. No plan can write it."""


class WrittenArguments(tuple[Any, ...]):
    """The arguments of an operation, of which at least one has texts."""

    texts: Sequence[Any]


def with_argument_texts(values: Sequence[Any], texts: Sequence[Any]) -> tuple[Any, ...]:
    if not any(texts):
        return tuple(values)
    arguments = WrittenArguments(values)
    arguments.texts = texts
    return arguments


def named_arguments(parameters: Sequence[str], arguments: Sequence[Any]) -> dict[str, Any]:
    """Return the names that the expressions of an operation can use."""
    names = dict(zip(parameters, arguments, strict=True))
    if isinstance(arguments, WrittenArguments):
        names[CELL_TEXTS] = dict(zip(parameters, arguments.texts, strict=True))
    return names


def texts_at(texts: Any, key: Any) -> Any:
    """Return the texts of a field or an item. A field of a list is that field of each item."""
    if isinstance(texts, Mapping):
        return texts.get(key)
    if not isinstance(texts, list):
        return None
    if isinstance(key, str):
        return [texts_at(each, key) for each in texts]
    is_index = isinstance(key, int | float) and -len(texts) <= key < len(texts)
    return texts[int(key)] if is_index else None


def as_typed(value: Any, texts: Any) -> Any:
    """Return a value in which each Boolean cell is replaced by its text."""
    if not texts:
        return value
    if isinstance(value, Mapping):
        return {key: as_typed(each, texts_at(texts, key)) for key, each in value.items()}
    if isinstance(value, list | tuple):
        return [as_typed(each, texts_at(texts, at)) for at, each in enumerate(value)]
    return texts if isinstance(value, bool) and isinstance(texts, str) else value
