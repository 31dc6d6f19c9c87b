"""Helpers that match a read to an earlier write by key or by the values in its response."""

import re
from collections.abc import Hashable, Iterator
from typing import Any
from urllib.parse import unquote

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.interfaces.exact_json import parse_json

PATH = "path:"
"""The prefix of the key of an `http` step. The key of a call is the repr of its argument."""


def same_key(one: str, other: str) -> bool:
    return one == other or _in_path(one, other) or _in_path(other, one)


def _in_path(key: str, path: str) -> bool:
    """Return whether the key of a call is a segment or a query value of an `http` step's path."""
    if not key or key.startswith(PATH) or not path.startswith(PATH):
        return False
    word = re.escape(key.strip("'\"/"))
    return re.search(rf"(^|[/=]){word}($|[/?&])", unquote(path.removeprefix(PATH))) is not None


def body_values(text: str) -> frozenset[Hashable]:
    """Return the body of an HTTP response and, if it is JSON, every value inside it."""
    try:
        return frozenset({text.strip(), *nested_values(parse_json(text))})
    except ValueError, RecursionError:
        return frozenset({text.strip()})


def nested_values(value: Any) -> Iterator[Hashable]:
    if value is not None:
        yield canonical(value)
    if isinstance(value, dict | list):
        for each in value.values() if isinstance(value, dict) else value:
            yield from nested_values(each)
