"""Syntax error recovery that applies the suggested fix to an invalid line and continues parsing.

If a diagnostic includes a fix, the parser reads the fixed line, which avoids follow-on errors
caused by a missing statement. All resulting nodes get the span of the original line. As after any
syntax error, the tree is used only to find further errors.

Without a fix, the parser continues with the next statement.
"""

from collections.abc import Callable
from typing import Any

from planc.diagnostics.diagnostic import Diagnostic
from planc.source.file import SourceFile
from planc.source.span import Span
from planc.syntax.foreign_syntax_rewrites import Line, indented_below
from planc.syntax.lalr import Builder, LalrParser, Symbol, map_inlined
from planc.syntax.lexer import END, UNCLOSED, Lexer, TooDeep
from planc.syntax.node_base import Node
from planc.syntax.nodes import Broken
from planc.syntax.tree_builder.base import Option

BuilderOf = Callable[[SourceFile], Builder]


def parse_fixed_line(
    parser: LalrParser, line: Line, diagnostic: Diagnostic, builder_of: BuilderOf
) -> str | None:
    """Parse a line with the diagnostic's fix applied, and return the kind of the next token.

    Return None and leave the parser unchanged if there is no fix or the fixed line is incomplete.
    """
    text = _apply_fix(line, diagnostic)
    base = max((i for i, each in enumerate(parser.symbols) if each.end <= line.start), default=-1)
    if text is None or base < 0 or not parser.can_start_item(base):
        return None
    for number, statement in enumerate(text.split("\n")):
        if number:
            parser.feed("_NL", "\n", line.end, line.end)
            base = len(parser.states) - 1
        if not _parse_statement(parser, base, line, statement.strip(), builder_of):
            return parser.lexer.next(parser.row) if number else None
    return parser.lexer.next(parser.row)


def _parse_statement(
    parser: LalrParser, base: int, line: Line, statement: str, builder_of: BuilderOf
) -> bool:
    """Parse one statement in place of `line`, starting from stack position `base`."""
    file_text = line.source.text
    source = SourceFile(
        line.source.path, file_text[: line.start] + statement + file_text[line.end :]
    )
    lexer = Lexer(source, line.start, line.start + len(statement))
    reader = LalrParser(lexer, builder_of(source), "file")
    reader.states[:] = parser.states[: base + 1]
    reader.symbols[:] = parser.symbols[: base + 1]
    if not _read(reader, base + 1):
        return False
    _adopt_stacks(parser, reader, base, line)
    return True


def _apply_fix(line: Line, diagnostic: Diagnostic) -> str | None:
    """Return the line with the diagnostic's edits applied."""
    text = line.text
    for edit in sorted(diagnostic.fix, key=lambda edit: edit.span.start, reverse=True):
        start, end = edit.span.start - line.start, edit.span.end - line.start
        if not 0 <= start <= end <= len(text):
            return None
        text = text[:start] + edit.replacement + text[end:]
    return text if diagnostic.fix else None


def _read(reader: LalrParser, base: int) -> bool:
    """Feed all tokens of a line, then reduce the complete rules above stack position `base`."""
    lexer = reader.lexer
    try:
        while (kind := reader.next_token()) not in (END, UNCLOSED):
            if not reader.accepts(kind):
                return False
            reader.feed(kind, lexer.value, lexer.start, lexer.end)
    except TooDeep:
        return False
    if kind == UNCLOSED:
        return all(opened == "LBRACE" for opened, _ in lexer.brackets)
    if not reader.accepts("_NL"):
        return False
    reader.reduce_above(base, "_NL")
    return True


def _adopt_stacks(parser: LalrParser, reader: LalrParser, base: int, line: Line) -> None:
    """Replace the parser's stacks above `base` with those of the reader."""
    span = line.source.span(line.start, line.end)
    parser.states[base + 1 :] = reader.states[base + 1 :]
    parser.symbols[base + 1 :] = [
        Symbol(map_inlined(each.value, lambda value: _with_span(value, span)), line.start, line.end)
        for each in reader.symbols[base + 1 :]
    ]
    lexer = parser.lexer
    opened = [("LBRACE", line.end - 1) for _ in reader.lexer.brackets]
    lexer.brackets[parser.open_blocks - len(opened) :] = opened
    lexer.start = lexer.end = lexer.position = line.end
    lexer.kind = "LBRACE" if opened else reader.lexer.kind
    if opened and not line.text.endswith("{"):
        _leave_unclosed(parser, line)


def _leave_unclosed(parser: LalrParser, line: Line) -> None:
    """Skip a block that is marked only by indentation, so that no missing `}` is reported."""
    indented_block = indented_below(line)
    lexer, text = parser.lexer, line.source.text
    end = text.find("\n", line.end) + len(indented_block)
    if not indented_block or text[end:].lstrip().startswith("}"):
        return
    if not parser.accepts("BROKEN", "RBRACE"):
        return
    span = line.source.span(line.end, end)
    parser.feed("BROKEN", Broken(span), line.end, end)
    parser.feed("RBRACE", "}", end, end)
    lexer.brackets.pop()
    lexer.start = lexer.end = lexer.position = end
    lexer.kind = "RBRACE"


def _with_span(value: Any, span: Span) -> Any:
    """Return a copy of `value` in which every span is `span`."""
    match value:
        case Span():
            return span
        case Node():
            fields = [getattr(value, name) for name in value.__match_args__]
            return type(value)(*(_with_span(each, span) for each in fields))
        case Option():
            return Option(value.name, span, _with_span(value.value, span))
        case list():
            return [_with_span(each, span) for each in value]
        case tuple():
            return tuple(_with_span(each, span) for each in value)
    return value
