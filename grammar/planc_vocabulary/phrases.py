"""The plurals and the lists in planc's messages."""

from __future__ import annotations

from collections.abc import Iterable


def noun_for(count: int, noun: str) -> str:
    """Return a regular noun in the form that suits a count: `file` or `files`."""
    return noun if count == 1 else f"{noun}s"


def plural(count: int, noun: str) -> str:
    """Return a count with its regular noun: `1 file` or `1,200 files`."""
    return f"{count:,} {noun_for(count, noun)}"


def join_words(words: Iterable[str], last: str = "and") -> str:
    """Return all words as an English list: `a, b and c`."""
    listed = list(words)
    if len(listed) < 2:
        return "".join(listed)
    return f"{', '.join(listed[:-1])} {last} {listed[-1]}"


def first_few(
    items: Iterable[str], most: int, *, separator: str = ", ", last: str = " and "
) -> str:
    """Return the first items, and count the others: `a, b and 3 more`."""
    listed = list(items)
    shown = separator.join(listed[:most])
    return f"{shown}{last}{len(listed) - most:,} more" if len(listed) > most else shown
