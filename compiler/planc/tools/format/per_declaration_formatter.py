"""Formatting of a plan in separate top-level pieces, so that the language server can cache each
piece.

The layout of a declaration does not depend on its surroundings, so each chunk is laid out once per
text. Joining chunks looks only at their top-level lines. It decides the blank lines between
declarations and the column of consecutive trailing comments.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from planc.syntax.nodes import Comment, Node
from planc.syntax.token_recorder import Token
from planc.tools.format.blank_lines import separate_declarations, trim
from planc.tools.format.columns import in_columns, with_comments
from planc.tools.format.deadlines import with_canonical_deadlines
from planc.tools.format.layout import Layout, Line
from planc.tools.format.standard_forms import with_standard_forms


@dataclass(frozen=True, slots=True)
class TopLevelLine:
    """A top-level line and the content of the blocks that it opens."""

    line: Line
    text: str
    inner: str
    """The formatted inner lines, each with its newline."""


class ChunkLayout:
    """The layout of one chunk. Its `tokens`, `items` and `comments` are relative to `text`."""

    def __init__(
        self,
        text: str,
        tokens: Sequence[Token],
        items: tuple[Node, ...],
        comments: Sequence[Comment],
    ) -> None:
        last = max([0, *(token.end for token in tokens[-1:] if token.kind != "_NL"),
                    *(comment.span.end for comment in comments[-1:])])  # fmt: skip
        self.newlines = text.count("\n", last)
        """The number of newlines after the last token or comment."""
        tokens = with_canonical_deadlines(with_standard_forms(tokens, items, comments), comments)
        self.top_lines = tuple(_top_lines(Layout(text, tokens, comments).lines()))


def _top_lines(lines: list[Line]) -> Iterator[TopLevelLine]:
    trim(lines)
    texts = in_columns(lines)
    starts = [index for index, line in enumerate(lines) if line.block == 0]
    for start, end in zip(starts, [*starts[1:], len(lines)], strict=True):
        inside = lines[start + 1 : end]
        finished = with_comments(inside, texts[start + 1 : end])
        inner = "".join(
            f"\n{text}\n" if line.blank_before else f"{text}\n"
            for line, text in zip(inside, finished, strict=True)
        )
        yield TopLevelLine(lines[start], texts[start], inner)


def join_chunks(parts: Sequence[ChunkLayout]) -> list[str]:
    """Return the formatted text of each chunk, including a following blank line.

    Every chunk except the first must start with a top-level line.
    """
    top_lines = [*part.top_lines for part in parts]
    blanks = separate_declarations([top.line for top in top_lines], list(_blanks(parts)))
    rendered = list(_render_lines(top_lines))
    chunks: list[str] = []
    end = 0
    for part in parts:
        start, end = end, end + len(part.top_lines)
        lines = [
            f"\n{rendered[each]}" if blanks[each] and each > start else rendered[each]
            for each in range(start, end)
        ]
        if start < end < len(top_lines) and blanks[end]:
            lines.append("\n")
        chunks.append("".join(lines))
    return chunks


def _blanks(parts: Iterable[ChunkLayout]) -> Iterator[bool]:
    """Yield, for each top-level line, whether a blank line preceded it."""
    newlines = 0
    for part in parts:
        for index, top in enumerate(part.top_lines):
            yield top.line.blank_before if index else newlines > 1
        newlines = part.newlines + (0 if part.top_lines else newlines)


def _render_lines(top_lines: Sequence[TopLevelLine]) -> Iterator[str]:
    """Yield the text of each top-level line with its blocks. A block ends a comment column."""
    neighbours: list[TopLevelLine] = []
    for top in top_lines:
        neighbours.append(top)
        if top.inner or top is top_lines[-1]:
            texts = with_comments([x.line for x in neighbours], [x.text for x in neighbours])
            yield from (f"{text}\n{x.inner}" for text, x in zip(texts, neighbours, strict=True))
            neighbours = []
