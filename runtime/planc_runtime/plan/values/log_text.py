"""The text of a node's log, whose searches go on where the same search has ended.

A watched condition searches the log a hundred times a second, and may read each line only once.
"""

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import lru_cache
from math import inf
from re import _parser as syntax
from typing import Any

from planc_runtime.interfaces.node import NodeLog
from planc_runtime.interfaces.text_conversion import file_text
from planc_runtime.plan.values.patterns import python_pattern

_CHECKED_BYTES = 4096
"""So much is read again, to notice that the log has been shortened or replaced."""
_NEWLINE = ord("\n")
_WITHOUT_NEWLINE = (syntax.CATEGORY_DIGIT, syntax.CATEGORY_WORD, syntax.CATEGORY_NOT_SPACE)


@dataclass(slots=True)
class _Search:
    start: int = 0
    """The offset of a line before which no match begins."""
    end: int = -1
    last_bytes: bytes = b""
    is_found: bool = False
    is_final: bool = False


class LogText:
    def __init__(self) -> None:
        self._size, self._text = 0, ""
        self._searches: dict[tuple[str, str], _Search] = {}

    def whole(self, log: NodeLog) -> str:
        if log.size() != self._size:
            content = log.read()
            self._size, self._text = len(content), file_text(content)
        return self._text

    def contains(self, log: NodeLog, part: str) -> bool:
        search = self._searches.setdefault(("text", part), _Search())
        return _go_on(search, log, lambda text: part in text, part.count("\n"))

    def matches(self, log: NodeLog, pattern: str) -> bool:
        find = python_pattern(pattern).find
        search = self._searches.setdefault(("pattern", pattern), _Search())
        return _go_on(search, log, lambda text: find(text) is not None, _line_breaks(pattern))


def _go_on(search: _Search, log: NodeLog, is_in: Callable[[str], bool], breaks: float) -> bool:
    """Search what is new, and the earlier lines at which a match with `breaks` could begin."""
    if search.is_final or log.size() == search.end:
        return search.is_found
    if log.read(max(0, search.end - _CHECKED_BYTES), len(search.last_bytes)) != search.last_bytes:
        search.start = 0
    first = max(0, search.start - _CHECKED_BYTES)
    read = log.read(first)
    content = read[search.start - first :]
    search.is_found = is_in(text := file_text(content))
    search.end, search.last_bytes = first + len(read), read[-_CHECKED_BYTES:]
    if breaks < inf and search.is_found:
        # The last line may be incomplete, and `\b` or `$` may not match once it is whole.
        search.is_final = "\n" in text and is_in(text[: text.rindex("\n")])
    elif breaks < inf:
        search.start += _start_of_last_lines(content, int(breaks) + 2)
    return search.is_found


def _start_of_last_lines(content: bytes, count: int) -> int:
    """Blank lines do not count, because one `\\s+` matches any number of them."""
    end = len(content)
    while count and end > 0:
        start = content.rfind(b"\n", 0, end - 1) + 1
        count -= bool(content[start:end].decode(errors="replace").strip())
        end = start
    return end


@lru_cache(maxsize=512)
def _line_breaks(pattern: str) -> float:
    """Bound the line breaks in a match. Infinity means that the search needs the whole log."""
    try:
        parsed = syntax.parse(pattern)
    except re.error, OverflowError, RecursionError:
        return inf  # The search reports it.
    return _breaks_in(parsed, parsed.state.flags)


def _breaks_in(parts: Iterable[tuple[Any, Any]], flags: int) -> float:
    return sum(_breaks_of(kind, value, flags) for kind, value in parts)


def _breaks_of(kind: Any, value: Any, flags: int) -> float:
    match kind:
        case syntax.LITERAL:
            return int(value == _NEWLINE)
        case syntax.NOT_LITERAL:
            return int(value != _NEWLINE)
        case syntax.ANY:
            return int(bool(flags & re.DOTALL))
        case syntax.IN:
            return int(any(map(_has_newline, value)) != (value[0][0] is syntax.NEGATE))
        case syntax.AT if value in (syntax.AT_BOUNDARY, syntax.AT_NON_BOUNDARY):
            return 0
        case syntax.AT if value in (syntax.AT_BEGINNING, syntax.AT_END) and flags & re.MULTILINE:
            return 0
        case syntax.BRANCH:
            return max(_breaks_in(each, flags) for each in value[1])
        case syntax.SUBPATTERN:
            _, added, removed, parts = value
            return _breaks_in(parts, (flags | added) & ~removed)
        case syntax.MAX_REPEAT | syntax.MIN_REPEAT:
            _, most, parts = value
            if list(parts) == [(syntax.IN, [(syntax.CATEGORY, syntax.CATEGORY_SPACE)])]:
                return 1
            each = _breaks_in(parts, flags)
            return each and each * (inf if most == syntax.MAXREPEAT else most or 1)
        case syntax.ASSERT | syntax.ASSERT_NOT if not _breaks_in(value[1], flags):
            return 0
    return inf


def _has_newline(member: tuple[Any, Any]) -> bool:
    match member:
        case syntax.LITERAL, code:
            return bool(code == _NEWLINE)
        case syntax.RANGE, (low, high):
            return bool(low <= _NEWLINE <= high)
        case syntax.CATEGORY, category:
            return category not in _WITHOUT_NEWLINE
    return False
