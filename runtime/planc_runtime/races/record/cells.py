"""The cells of a row, in a form that can be compared between runs.

A time near the present is set aside as `NOW`, and keeps its exact value. Equal runs then show
whether it follows the clock, as `updated_at` does, or is data, as `paid_until` is.
"""

import re
from typing import Any

NOW = "<now>"
RANDOM_ID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{24,}", re.IGNORECASE)


class WithPresentTime(str):
    """A text in which each time near the present has been replaced with `NOW`."""

    __slots__ = ("exact",)
    exact: str


def exact(cell: Any) -> str:
    return cell.exact if isinstance(cell, WithPresentTime) else str(cell)


class Unordered(str):
    """A list whose items have been sorted, because their order is not compared."""

    __slots__ = ("stored",)
    stored: str


class RandomId(str):
    """A UUID or a long hexadecimal text. It stays one when a mask has replaced it."""

    __slots__ = ()


def as_stored(cell: Any) -> str:
    """Return the value that the database holds. Evidence shows no other form."""
    return cell.stored if isinstance(cell, Unordered) else exact(cell)


def without_ids(cell: Any) -> str:
    """Return a text by which a cell can be recognised again. No comparison rests on it."""
    return "<id>" if isinstance(cell, RandomId) else RANDOM_ID.sub("<id>", text_of(cell))


def text_of(value: Any) -> str:
    # Sums of floating-point numbers depend on their order.
    return str(round(value, 9) if isinstance(value, float) else value)


def is_reference(column: str) -> bool:
    return column.endswith(("_id", ".id", "Id", "ID")) or column == "id"


def is_generated(key: Any) -> bool:
    """Return whether a key is a serial number or a random id, which says nothing about its row."""
    return isinstance(key, int | RandomId) or bool(RANDOM_ID.fullmatch(str(key)))
