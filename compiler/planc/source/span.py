"""Data type for a range of characters in a source file, with its line and column."""

from typing import NamedTuple


class Span(NamedTuple):
    """A half-open range of characters. Lines and columns start at 1.

    This is a named tuple because the parser creates one per node. A frozen dataclass takes five
    times as long to create, which would be a third of the parsing time.
    """

    path: str
    """The display path: relative to the project root, with forward slashes."""
    start: int
    end: int
    line: int
    column: int
    end_line: int
    end_column: int

    def to(self, other: Span) -> Span:
        """Return the span from the start of this span to the end of `other` in the same file."""
        return Span(
            self.path,
            self.start,
            other.end,
            self.line,
            self.column,
            other.end_line,
            other.end_column,
        )
