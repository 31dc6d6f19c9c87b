"""The plurals, the lists and the shortened texts in planc's messages."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import ClassVar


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


class CutLists:
    """The lists that `first_few` has cut short during a run, for a reader who wants all of them."""

    _collecting: ClassVar[list[CutLists]] = []
    _MOST = 500
    """A poll may describe its progress many times, and only the last texts are ever shown."""

    def __init__(self) -> None:
        self.whole: dict[str, str] = {}
        """Each list by its short form."""

    @contextmanager
    def collecting(self) -> Iterator[None]:
        self._collecting.append(self)
        try:
            yield
        finally:
            self._collecting.remove(self)

    @classmethod
    def note(cls, short: str, whole: str) -> None:
        for each in cls._collecting:
            each.whole.pop(short, None)
            each.whole[short] = whole
            if len(each.whole) > cls._MOST:
                del each.whole[next(iter(each.whole))]


def first_few(
    items: Iterable[str], most: int, *, separator: str = ", ", last: str = " and "
) -> str:
    """Return the first items, and count the others: `a, b and 3 more`. It never hides only one."""
    listed = list(items)
    if len(listed) <= most + 1:
        return separator.join(listed)
    short = f"{separator.join(listed[:most])}{last}{len(listed) - most:,} more"
    CutLists.note(short, separator.join(listed))
    return short


def some_names(names: Iterable[str], most: int = 6) -> str:
    """Return the first few of the names, and count a repeated name once."""
    return first_few(dict.fromkeys(names), most)


def backquoted(names: Iterable[str]) -> list[str]:
    """Mark each name as code, for one of the lists above."""
    return [f"`{name}`" for name in names]


def available_names(names: Iterable[str]) -> str:
    """Return the names that a place accepts. There is room for all the fields of any value."""
    return some_names(backquoted(names), 24)


def shorten(text: str, width: int, mark: str = "…") -> str:
    """Return at most `width` characters of a text, which end with the mark if some are missing."""
    return text if len(text) <= width else text[: max(width - len(mark), 0)] + mark
