"""Edits that move adjacent lines of a `run` or an `over`, together with their comments."""

import re
from collections.abc import Sequence
from textwrap import dedent, indent

from planc import model as m
from planc.diagnostics import Edit
from planc.source.file import SourceFile
from planc.source.span import Span

_COMMENT = re.compile(r"[ \t]*#[^\n]*")


def move_into_at(source: SourceFile, lines: Span, at: m.At) -> tuple[Edit, ...]:
    """Return the edits that move lines to the end of an `at` above them."""
    if (cut := _cut(source, lines)) is None:
        return ()
    moved, removal = cut
    return _into_at(source, at, moved), removal


def move_after(source: SourceFile, lines: Span, block: Span) -> tuple[Edit, ...]:
    """Return the edits that move lines out of their block, to just below it."""
    if (cut := _cut(source, lines)) is None:
        return ()
    moved, removal = cut
    after = _end_of_comment(source.text, block.end)
    moved = indent(moved, _margin(source.text, block))
    return removal, Edit(source.span(after, after), f"\n{moved}")


def run_in_order(source: SourceFile, lines: Span) -> tuple[Edit, ...]:
    """Return the edit that puts lines into an `at 0s`."""
    if (cut := _cut(source, lines)) is None:
        return ()
    moved, removal = cut
    block = f"at 0s {{\n{indent(moved, '  ')}\n}}"
    return (Edit(removal.span, "\n" + indent(block, _margin(source.text, lines))),)


def _cut(source: SourceFile, lines: Span) -> tuple[str, Edit] | None:
    """Return the text of whole lines and the edit that removes them, if they can be indented."""
    text, first = source.text, lines.start - (lines.column - 1)
    end = _end_of_comment(text, lines.end)
    is_whole = not text[first : lines.start].strip() and _ends_line(text, end)
    if not is_whole or '"""' in text[lines.start : lines.end]:
        return None
    return dedent(text[first:end]), Edit(source.span(first - 1, end), "")


def _ends_line(text: str, position: int) -> bool:
    return text[position:].lstrip(" \t").startswith(("\n", "\r"))


def _into_at(source: SourceFile, at: m.At, moved: str) -> Edit:
    text = source.text
    margin, body = _margin(text, at.span), _span_of(at.body)
    head, end = text[at.span.start : body.start], _end_of_comment(text, body.end)
    added = indent(moved, f"{margin}  ")
    if "\n" in head and _ends_line(text, end):
        return Edit(source.span(end, end), f"\n{added}")
    last = _end_of_comment(text, at.span.end)
    lines = text[body.start : body.end] + text[at.span.end : last]
    opening = head.rstrip() if "{" in head else f"{head.rstrip()} {{"
    block = f"{opening}\n{margin}  {lines}\n{added}\n{margin}}}"
    return Edit(source.span(at.span.start, last), block)


def _span_of(statements: Sequence[m.Statement]) -> Span:
    return statements[0].span.to(statements[-1].span)


def _margin(text: str, span: Span) -> str:
    line = text[span.start - (span.column - 1) : span.start]
    return line[: len(line) - len(line.lstrip())]


def _end_of_comment(text: str, position: int) -> int:
    comment = _COMMENT.match(text, position)
    return comment.end() if comment else position
