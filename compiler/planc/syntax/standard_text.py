"""A file whose lines were respelled, and the way back from its positions to those of the original.

The parser reads the standard text. Its tree and diagnostics are then moved to the text as written,
so later stages need not know about other spellings. Both texts have the same line numbers.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any, NamedTuple, cast

from planc.diagnostics.diagnostic import Diagnostic, Edit, Related
from planc.source.file import SourceFile
from planc.source.span import Span
from planc.syntax.node_base import Node


class Character(NamedTuple):
    """A character of the standard text, and the range of the written text that it stands for."""

    text: str
    start: int
    end: int


def characters_of(text: str, start: int) -> list[Character]:
    return [Character(each, offset, offset + 1) for offset, each in enumerate(text, start)]


def text_of(line: Sequence[Character]) -> str:
    return "".join(each.text for each in line)


class StandardText:
    def __init__(self, written: SourceFile, lines: Mapping[int, Sequence[Character]]) -> None:
        """`lines` has the standard form of each respelled line, by its number."""
        self.written = written
        self._lines = lines
        texts = written.text.split("\n")
        for number, line in lines.items():
            texts[number - 1] = text_of(line)
        self.source = SourceFile(written.path, "\n".join(texts))

    def as_written[T](self, value: T) -> T:
        """Return a copy of a tree or of diagnostics with the positions of the written text."""
        return cast(T, self._moved(value))

    def _moved(self, value: Any) -> Any:
        match value:
            case Span():
                return self.written.span(*self.written_range(value.start, value.end))
            case SourceFile():
                return self.written
            case Node():
                fields = (getattr(value, name) for name in value.__match_args__)
                return type(value)(*map(self._moved, fields))
            case Diagnostic():
                span, related, fix = self._moved((value.span, value.related, value.fix))
                plain = self._moved(value.replaces)
                return replace(value, span=span, related=related, fix=fix, replaces=plain)
            case Edit() | Related():
                return replace(value, span=self._moved(value.span))
            case list() | tuple():
                return type(value)(map(self._moved, value))
        return value

    def written_range(self, start: int, end: int) -> tuple[int, int]:
        first = self._origin(start)[0]
        return first, max(first, self._origin(end - 1)[1]) if end > start else first

    def _origin(self, offset: int) -> tuple[int, int]:
        number, column = self.source.line_and_column(offset)
        start = self.written.line_starts[number - 1]
        line = self._lines.get(number)
        if line is None:
            return start + column - 1, start + column
        if column <= len(line):
            return line[column - 1].start, line[column - 1].end
        newline = start + len(self.written.line(number))
        return newline, newline + 1
