"""Formatter rules that remove blank lines at the edges of blocks and add them between
declarations.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from planc.tools.format.layout import Line


def trim(lines: Sequence[Line]) -> None:
    """Remove blank lines at the start and end of each block."""
    for before, line in pairwise(lines):
        if line.blank_before and (_opens(before) or _closes(line)):
            line.blank_before = False


def separate_declarations(lines: Sequence[Line], blanks: Sequence[bool]) -> list[bool]:
    """Return, for each top-level line, whether a blank line must precede it.

    `blanks` gives the existing blank lines. None is added between one-line declarations.
    """
    separators = [False, *blanks[1:]][: len(lines)]
    for start, end in list(_declarations(lines, separators)):
        if any(_opens(line) for line in lines[start:end]):
            separators[start] = start > 0
            if end < len(lines):
                separators[end] = True
    return separators


def _declarations(lines: Sequence[Line], blanks: Sequence[bool]) -> Iterator[tuple[int, int]]:
    """Yield the line range of each declaration, including the comments above it."""
    starts = [
        _with_comments_above(lines, blanks, index)
        for index, line in enumerate(lines)
        if line.begins
    ]
    for start, following in zip(starts, [*starts[1:], len(lines)], strict=True):
        end = following
        while end > start and _is_comment(lines[end - 1]) and lines[end - 1].indent == 0:
            end -= 1
        yield start, end


def _with_comments_above(lines: Sequence[Line], blanks: Sequence[bool], index: int) -> int:
    while index > 0 and not blanks[index] and _is_comment(lines[index - 1]):
        index -= 1
    return index


def _is_comment(line: Line) -> bool:
    return not line.tokens


def _opens(line: Line) -> bool:
    return bool(line.tokens) and line.tokens[-1].kind == "LBRACE"


def _closes(line: Line) -> bool:
    return bool(line.tokens) and not line.begins and line.tokens[0].kind == "RBRACE"
