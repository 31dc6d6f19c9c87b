"""Run-length encoding of the padding in large values, to keep history files small.

A load's large values are a number followed by padding. Without this encoding, 15 seconds at 60 MB/s
would produce a gigabyte. It is lossless: in a corrupted value, only the padding after the
corruption is encoded.
"""

from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Any

FILL = "x"
LARGE = 4096
"""The length from which a value is examined for padding."""
LARGEST = 1 << 28
"""Longer values are stored in full, so that a short line cannot make a reader allocate unbounded
memory.
"""
_PREFIX = 256
"""The length of the prefix that is always stored, which is more than a report shows."""


def shortened(values: Sequence[Any]) -> dict[str, Any]:
    """Return the encoded fields for the arguments and the result, or none if nothing has
    padding.
    """
    counts = [_padding(each) for each in values]
    if not any(counts):
        return {}
    *args, value = (each[:-n] if n else each for each, n in zip(values, counts, strict=True))
    return {"args": args, "value": value, "padding": counts}


def is_padded(value: Any) -> bool:
    """Return whether a value ends like the large values of a load."""
    return type(value) is str and value.endswith(FILL * _PREFIX)


def _padding(value: Any) -> int:
    if not isinstance(value, str) or not LARGE <= len(value) <= LARGEST:
        return 0
    most = len(value) - _PREFIX
    # A comparison is a hundred times as fast as stripping.
    count = most if value.endswith(FILL * most) else len(value) - len(value.rstrip(FILL))
    return count if count >= _PREFIX else 0


def restored(row: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a row with its padding expanded. Raises ValueError."""
    values, counts = [*row["args"], row["value"]], row["padding"]
    if not isinstance(counts, list) or len(counts) != len(values):
        raise ValueError(
            "its `padding` is not a list with one number for each argument and for the value"
        )
    pairs = list(zip(values, counts, strict=True))
    if any(type(n) is not int or n < 0 or (n and not isinstance(each, str)) for each, n in pairs):
        raise ValueError("its `padding` is not a count of characters in a string")
    if max(counts) > LARGEST:
        raise ValueError(f"its `padding` is more than {LARGEST >> 20} MiB")
    *args, value = (_padded(each, n) if n else each for each, n in pairs)
    return {**row, "args": args, "value": value}


@lru_cache(maxsize=64)
def _padded(text: str, count: int) -> str:
    """Return the padded string. The cache lets all reads of one write share it."""
    return text + FILL * count


class InternTable:
    """An intern table for large results, so that each is stored once however often it is read."""

    def __init__(self) -> None:
        self._first: dict[tuple[int, str], str] = {}

    def shared(self, value: str) -> str:
        # Hashing the whole value would stall the load generator.
        first = self._first.setdefault((len(value), value[:_PREFIX]), value)
        return first if first == value else value
