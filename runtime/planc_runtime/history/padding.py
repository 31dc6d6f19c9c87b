"""Large values of a load are a number and padding; a history says how much instead of spelling it.

Else a quarter of a minute at 60 MB/s leaves a gigabyte. Nothing is lost: of a value that came back
damaged, only what follows the damage is counted.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Any

FILL = "x"
LARGE = 4096
"""Characters from which on a value is worth the look."""
LARGEST = 1 << 28
"""What is longer is spelled out, so that a short line can't ask its reader for any memory."""
_KEPT = 256
"""More than a report shows of a value."""


def shortened(values: Sequence[Any]) -> dict[str, Any]:
    """Return the fields of a line for its arguments and, last, its value; none without padding."""
    counts = [_padding(each) for each in values]
    if not any(counts):
        return {}
    *args, value = (each[:-n] if n else each for each, n in zip(values, counts, strict=True))
    return {"args": args, "value": value, "padding": counts}


def _padding(value: Any) -> int:
    if not isinstance(value, str) or not LARGE <= len(value) <= LARGEST:
        return 0
    most = len(value) - _KEPT
    # A comparison is a hundred times as fast as stripping.
    count = most if value.endswith(FILL * most) else len(value) - len(value.rstrip(FILL))
    return count if count >= _KEPT else 0


def restored(row: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a line with whole values; raises ValueError."""
    values, counts = [*row["args"], row["value"]], row["padding"]
    if not isinstance(counts, list) or len(counts) != len(values):
        raise ValueError("its `padding` is no list of a number for each argument and the value")
    pairs = list(zip(values, counts, strict=True))
    if any(type(n) is not int or n < 0 or (n and not isinstance(each, str)) for each, n in pairs):
        raise ValueError("its `padding` does not count characters of texts")
    if max(counts) > LARGEST:
        raise ValueError(f"its `padding` is more than {LARGEST >> 20} MiB")
    *args, value = (_padded(each, n) if n else each for each, n in pairs)
    return {**row, "args": args, "value": value}


@lru_cache(maxsize=64)
def _padded(text: str, count: int) -> str:
    """Return one text for the many reads of one write."""
    return text + FILL * count


class Copies:
    """Large answers, each once however often it is read."""

    def __init__(self) -> None:
        self._first: dict[tuple[int, str], str] = {}

    def shared(self, value: str) -> str:
        # Not by its hash, which would keep the load waiting.
        first = self._first.setdefault((len(value), value[:_KEPT]), value)
        return first if first == value else value
