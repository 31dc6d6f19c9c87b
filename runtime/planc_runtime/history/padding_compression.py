"""Run-length encoding of the padding in large values, in memory and in history files.

A load's large values are a number followed by padding. Without this encoding, 15 seconds at 60 MB/s
would take a gigabyte. It is lossless: in a corrupted value, only the padding after the corruption
is encoded.
"""

import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.errors import CannotRun
from planc_vocabulary.limits import HELD_VALUES

FILL = "x"
LARGE = 4096
"""The length from which a file omits the padding of a value."""
LARGEST = 1 << 28
"""Longer values are stored in full, so that a short line cannot make a reader allocate unbounded
memory.
"""
_PREFIX = 256
"""The length of the prefix that is always stored, which is more than a report shows."""
_CACHED = 1 << 26
"""The characters of expanded values that may pile up before the unused ones are dropped."""
_UNUSED = 2
"""The references to a string that only the cache holds: its entry, and the counter's argument."""


@dataclass(frozen=True, slots=True)
class Padded:
    """A string that consists of `head` and of padding up to its length."""

    head: str
    """It does not end with padding, so equal strings have equal forms."""
    length: int

    def text(self) -> str:
        """Return the string. Raises CannotRun if its readers hold too many such strings."""
        return _EXPANSIONS.text(self)


class _Expansions:
    """A cache that keeps each string for as long as something else refers to it.

    A checker that holds all reads therefore holds each written value once, and code that only looks
    at each value holds none. Strings have no weak references, so the cache counts references.
    """

    def __init__(self) -> None:
        self._texts: dict[Padded, str] = {}
        self._size, self._next_sweep = 0, _CACHED

    def text(self, padded: Padded) -> str:
        if (text := self._texts.get(padded)) is None:
            if self._size >= self._next_sweep:
                self._sweep()
            text = self._texts[padded] = padded.head.ljust(padded.length, FILL)
            self._size += padded.length
        return text

    def _sweep(self) -> None:
        texts = self._texts
        held = [each for each in list(texts) if sys.getrefcount(texts[each]) > _UNUSED]
        self._texts = {each: texts[each] for each in held}
        self._size = sum(each.length for each in held)
        # Sweeps get rarer as the cache grows, so that their total time stays linear.
        self._next_sweep = self._size + max(_CACHED, self._size // 8)
        if message := HELD_VALUES.violation(self._size):
            raise CannotRun(message, help=HELD_VALUES.fix)


_EXPANSIONS = _Expansions()


def without_padding(value: str) -> Padded | None:
    """Return the short form of a string that is all padding after a short beginning."""
    head = value[:_PREFIX].rstrip(FILL)
    # A comparison is a hundred times as fast as stripping.
    is_padded = value.endswith(FILL) and value.endswith(FILL * (len(value) - len(head)))
    return Padded(head, len(value)) if is_padded and len(value) <= LARGEST else None


def shortened(values: Sequence[Any]) -> dict[str, Any]:
    """Return the encoded fields for the arguments and the result, some of which may be `Padded`."""
    kept, counts = zip(*map(_split, values), strict=True)
    fields = {"args": kept[:-1], "value": kept[-1]}
    return fields | {"padding": counts} if any(counts) else fields


def _split(value: Any) -> tuple[Any, int]:
    """Return what a file stores of a value, and the number of characters that it omits."""
    if type(value) is str and LARGE <= len(value) <= LARGEST:
        padded = without_padding(value) or Padded(value.rstrip(FILL), len(value))
    elif type(value) is Padded:
        padded = value
    else:
        return value, 0
    count = padded.length - max(len(padded.head), _PREFIX)
    if padded.length < LARGE or count < _PREFIX:
        count = 0
    return padded.head.ljust(padded.length - count, FILL), count


def restored(row: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a row with a `Padded` for each value that lacks its padding. Raises ValueError."""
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
    *args, value = (Padded(each.rstrip(FILL), len(each) + n) if n else each for each, n in pairs)
    return {**row, "args": args, "value": value}
