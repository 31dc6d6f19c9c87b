"""In-memory source file with a line index.

Errors in the file itself, such as its encoding, size or hidden characters, are stored in
`problems`, because this layer cannot import `diagnostics`.
"""

from bisect import bisect_right
from dataclasses import dataclass
from functools import cached_property

from planc.source.span import Span


@dataclass(frozen=True, slots=True)
class Problem:
    """An error that is detected before lexing. `code` is its diagnostic code."""

    code: str
    message: str
    start: int
    end: int
    label: str = ""
    help: str = ""
    fatal: bool = True
    """A fatal problem prevents parsing."""


@dataclass(frozen=True)
class SourceFile:
    """The text of a file, with LF line endings and without a byte order mark."""

    path: str
    """The display path: relative to the project root, with forward slashes."""
    text: str
    problems: tuple[Problem, ...] = ()

    @cached_property
    def line_starts(self) -> list[int]:
        starts = [0]
        find = self.text.find
        position = find("\n")
        while position >= 0:
            starts.append(position + 1)
            position = find("\n", position + 1)
        return starts

    def line_and_column(self, offset: int) -> tuple[int, int]:
        line = bisect_right(self.line_starts, offset)
        return line, offset - self.line_starts[line - 1] + 1

    def span(self, start: int, end: int) -> Span:
        return Span(self.path, start, end, *self.line_and_column(start), *self.line_and_column(end))

    def line(self, number: int) -> str:
        """Return line `number`, counted from 1, without its newline. Return "" past the end."""
        starts = self.line_starts
        if not 1 <= number <= len(starts):
            return ""
        end = starts[number] - 1 if number < len(starts) else len(self.text)
        return self.text[starts[number - 1] : end]
