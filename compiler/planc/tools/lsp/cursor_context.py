"""Partial parse up to the editor's cursor, which finds the current statement and the tokens that
may follow.

The chunk is parsed up to the cursor, where a placeholder word is inserted. When the parser reads
the placeholder, its stacks show which terminals it would accept. Earlier syntax errors go through
normal error recovery.
"""

import re
from contextlib import suppress
from dataclasses import dataclass, field

from planc.source import SourceFile
from planc.syntax.complete_tree_builder import TreeBuilder
from planc.syntax.error_recovery import Recovery
from planc.syntax.lalr import LalrParser
from planc.syntax.lexer import END, OPEN_TEXT, UNCLOSED, TooDeep
from planc.syntax.parser_cache import Row
from planc.syntax.string_scanner import scan_string
from planc.syntax.token_recorder import RecordingLexer, Token

_PARTIAL = re.compile(r"[A-Za-z_][\w-]*$|[A-Za-z_]\w*$")
_PARTIAL_ID = re.compile(r"^[ \t]*covers[ \t](?:.*,)?[ \t]*([\w#][\w./:#-]*)\Z", re.MULTILINE)
_NUMBER = re.compile(r"(?<![\w.])\d[\d_]*(?:\.\d+)?[A-Za-zµμ/%]*$")
_PLACEHOLDER = "word"


@dataclass(slots=True)
class Cursor:
    """The syntactic context of an offset in a chunk."""

    start: int
    """The start of the word that is being typed."""
    end: int
    partial: str = ""
    expected: frozenset[str] = frozenset()
    """The terminals that the parser accepts here."""
    statement: list[Token] = field(default_factory=list)
    """The tokens of the current statement before the cursor."""
    blocks: list[list[Token]] = field(default_factory=list)
    """The header tokens of the enclosing blocks, innermost last."""
    text: int | None = None
    """The start of the enclosing string, if the cursor is in one but not in an interpolation."""
    number: bool = False
    """Whether the cursor is at the end of a number that can take a unit."""

    @property
    def block(self) -> str:
        """The kind of the first token of the innermost block's header."""
        return self.blocks[-1][0].kind if self.blocks and self.blocks[-1] else ""

    @property
    def kinds(self) -> str:
        return " ".join(token.kind for token in self.statement)

    @property
    def is_expression(self) -> bool:
        return "NAME" in self.expected and "LPAR" in self.expected and "TEXT" in self.expected

    @property
    def begins(self) -> bool:
        """Whether a statement starts at the cursor."""
        return "BROKEN" in self.expected or {"CRASH", "RUN"} <= self.expected

    @property
    def is_target(self) -> bool:
        return "NAME" in self.expected and {"ANY", "EACH", "ALL"} & self.expected != frozenset()


def cursor_at(text: str, offset: int) -> Cursor | None:
    """Return the context of an offset in a chunk, or None inside a comment."""
    before = text[:offset]
    if id := _PARTIAL_ID.search(before):
        if cursor := _parse_to_cursor(before[: id.start(1)], offset):
            cursor.start, cursor.partial = id.start(1), id[1]
        return cursor
    number = _NUMBER.search(before)
    if number:
        cursor = _parse_to_cursor(before[: number.start()], offset)
        if cursor:
            cursor.number = "QUANTITY" in cursor.expected or "NUMBER" in cursor.expected
            cursor.start, cursor.partial = number.start(), number.group()
        return cursor
    partial = _PARTIAL.search(before)
    if partial is None:
        return _parse_to_cursor(before, offset)
    start = partial.start()
    cursor = _parse_to_cursor(before[:start], offset)
    if cursor and "-" in partial.group() and {"DASHED", "REQUIREMENT"}.isdisjoint(cursor.expected):
        start = before.rindex("-") + 1
        cursor = _parse_to_cursor(before[:start], offset)
    if cursor:
        cursor.start, cursor.partial = start, before[start:]
    return cursor


class _AtCursor(Exception):
    pass


class _CursorLexer(RecordingLexer):
    """A lexer that raises `_AtCursor` when it reaches the cursor."""

    def __init__(self, source: SourceFile, start: int, end: int, cursor: int) -> None:
        super().__init__(source, start, end)
        self.cursor = cursor

    def next(self, row: Row) -> str:
        kind = super().next(row)
        if self.start >= self.cursor or (kind in (END, UNCLOSED) and self.end >= self.limit):
            raise _AtCursor
        return kind


def _parse_to_cursor(before: str, offset: int) -> Cursor | None:
    source = SourceFile("", before + _PLACEHOLDER)
    lexer = _CursorLexer(source, 0, len(source.text), len(before))
    parser = LalrParser(lexer, TreeBuilder(source, []), "file")
    recovery = _SilentRecovery(source, len(before))
    with suppress(_AtCursor, TooDeep):
        parser.run(recovery.on_error)
    if lexer.comments and lexer.comments[-1].span.end > len(before):
        return None
    if recovery.inside is not None:
        return _in_string(source, parser, lexer, recovery.inside, offset)
    return _describe(parser, lexer, len(before), offset)


class _SilentRecovery:
    def __init__(self, source: SourceFile, cursor: int) -> None:
        self.recovery = Recovery(source.span)
        self.cursor = cursor
        self.inside: int | None = None

    def on_error(self, parser: LalrParser, kind: str) -> str:
        lexer = parser.lexer
        if kind == OPEN_TEXT and lexer.end >= self.cursor:
            self.inside = lexer.start
            raise _AtCursor
        lexer.undo_bracket()
        parser.reduce_defaults()
        return self.recovery.resume(parser, kind)

    def stop(self, parser: LalrParser, kind: str) -> str:
        """Stop at the first error, because an interpolation has no recovery point."""
        if kind == OPEN_TEXT and parser.lexer.end >= self.cursor:
            self.inside = parser.lexer.start
        raise _AtCursor


def _describe(parser: LalrParser, lexer: RecordingLexer, boundary: int, offset: int) -> Cursor:
    tokens = [token for token in lexer.tokens if token.start < boundary]
    context = Cursor(boundary, offset)
    context.expected = parser.expected()
    context.statement = _statement(tokens)
    opened = [
        position for kind, position in lexer.brackets if kind == "LBRACE" and position < boundary
    ]
    context.blocks = [_statement([token for token in tokens if token.start < at]) for at in opened]
    return context


def _statement(tokens: list[Token]) -> list[Token]:
    """Return the tokens of the last statement."""
    for index in range(len(tokens) - 1, -1, -1):
        if tokens[index].kind in ("_NL", "LBRACE", "BROKEN"):
            return tokens[index + 1 :]
    return tokens


def _in_string(
    source: SourceFile, parser: LalrParser, lexer: RecordingLexer, start: int, offset: int
) -> Cursor:
    """Describe a cursor inside a string, either in an interpolation or in literal text."""
    boundary = len(source.text) - len(_PLACEHOLDER)
    shape = scan_string(source.text, start, len(source.text))
    context = _describe(parser, lexer, start, offset)
    context.start = boundary
    if shape.unclosed_interpolation is None:
        context.text, context.expected = start, frozenset()
        return context
    inner_lexer = _CursorLexer(source, shape.unclosed_interpolation + 1, len(source.text), boundary)
    inner_lexer.inside_text = True
    inner = LalrParser(inner_lexer, TreeBuilder(source, []), "interpolation")
    recovery = _SilentRecovery(source, boundary)
    with suppress(_AtCursor, TooDeep):
        inner.run(recovery.stop)
    if recovery.inside is not None:
        context.text, context.expected = recovery.inside, frozenset()
        return context
    context.expected = inner.expected()
    context.statement = [token for token in inner_lexer.tokens if token.start < boundary]
    return context
