"""Lexer wrapper that records a plan's tokens for the formatter and the language server."""

from typing import NamedTuple

from planc.source.file import SourceFile
from planc.syntax.lexer import END, UNCLOSED, Lexer
from planc.syntax.parser_cache import Row


class Token(NamedTuple):
    kind: str
    """The terminal name. It is a keyword only where the parser treated the word as one."""
    text: str
    start: int
    end: int
    is_apart: bool = False
    """Whether it needs the space before it, without which it would continue an expression."""


class RecordingLexer(Lexer):
    """A lexer that records its tokens. A token that is read again after an error is recorded
    once.
    """

    def __init__(
        self, source: SourceFile, start: int, end: int, *, inside_text: bool = False
    ) -> None:
        super().__init__(source, start, end, inside_text=inside_text)
        self.tokens: list[Token] = []

    def next(self, row: Row) -> str:
        kind = super().next(row)
        tokens, start = self.tokens, self.start
        while tokens and tokens[-1].start >= start:
            tokens.pop()
        if kind not in _NOT_RECORDED:
            is_apart = self.operand_end == self.previous_end
            tokens.append(Token(kind, self.text[start : self.end], start, self.end, is_apart))
        return kind


_NOT_RECORDED = frozenset({END, UNCLOSED})
