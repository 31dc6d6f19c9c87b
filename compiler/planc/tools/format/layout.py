"""Formatter pass that splits a plan's tokens and comments into indented lines."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from itertools import zip_longest

from planc.syntax.nodes import Comment
from planc.syntax.token_recorder import Token

_OPENING = frozenset({"LBRACE", "_RECORD", "LPAR", "LSQB"})
_CLOSING = frozenset({"RBRACE", "RPAR", "RSQB"})


@dataclass(slots=True)
class Line:
    indent: int
    tokens: list[Token] = field(default_factory=list)
    comment: str = ""
    blank_before: bool = False
    block: int = 0
    """The number of the enclosing block. Only lines of the same block are aligned."""
    kind: str = ""
    """The kind of the token that starts the enclosing block's statement."""
    begins: bool = True
    """False for a continuation line."""


class Layout:
    """Splits tokens into lines. `open` holds (bracket kind, block number, block kind) entries."""

    def __init__(self, text: str, tokens: Sequence[Token], comments: Iterable[Comment]) -> None:
        self.text = text
        self.tokens = tokens
        self.comments = [*comments][::-1]
        self.open: list[tuple[str, int, str]] = []
        self.done: list[Line] = []
        self.line: Line | None = None
        self.blocks = 0
        self.statement = ""
        """The kind of the first token of the current statement."""
        self.position = 0
        self.must_break = False
        self.hangs = True
        """Whether the current token gets a hanging indent if it starts a line."""
        self.after_statement = True

    def lines(self) -> list[Line]:
        """Return the lines. `blank_before` records the blank lines of the source."""
        for token, following in zip_longest(self.tokens, self.tokens[1:]):
            kind, start = token.kind, token.start
            if kind == "RBRACE" and self.open[-1][0] == "LBRACE":
                self._end_of_statement_before(start)
            self.hangs = kind not in ("ELSE", "LBRACE")
            if self.comments and self.comments[-1].span.start < start:
                self._comments_until(start)
            if kind == "_NL":
                self._end_statement()
                continue
            self._place(token, following)
            self.position = token.end
        self._end_of_statement_before(len(self.text))
        self._comments_until(len(self.text))
        self._flush()
        return self.done

    # --- comments ---

    def _end_of_statement_before(self, end: int) -> None:
        """End a block's last statement if comment lines follow it."""
        while self._comment_before_offset(end) and not self.comments[-1].own_line:
            self._comments_until(self.comments[-1].span.end)
        if self._comment_before_offset(end):
            self._end_statement()

    def _comments_until(self, end: int) -> None:
        while self.comments and self.comments[-1].span.start < end:
            comment = self.comments.pop()
            target = self.line or (self.done[-1] if self.done else None)
            if comment.own_line or target is None or target.comment:
                blank = self._blank_before(comment.span.start)
                self._flush()
                indent = self._indent(continued=not self.after_statement)
                if self.statement == "CASES" and not self.after_statement:
                    indent = self._indent() + 2
                self.done.append(Line(indent, [], comment.text, blank, *self._block, begins=False))
            else:
                target.comment = comment.text
            self.must_break = True
            self.position = comment.span.end

    def _blank_before(self, start: int) -> bool:
        return self.text.count("\n", self.position, start) > 1

    # --- tokens ---

    def _place(self, token: Token, following: Token | None) -> None:
        if token.kind in _CLOSING:
            opening = self.open.pop()
            if opening[0] == "LBRACE":
                self._close_block(token)
                return
        if self.after_statement:
            self._begin(token)
        elif token.kind == "_ROW":
            self._flush()
            self.line = Line(self._indent() + 2, [], "", False, *self._block, begins=False)
        elif self._breaks_before(token):
            self._flush()
            self.line = Line(
                self._indent(continued=True), [], "", False, *self._block, begins=False
            )
        self._add(token)
        if token.kind in _OPENING:
            self._open_bracket(token, following)

    def _begin(self, token: Token) -> None:
        self._flush()
        blank = self._blank_before(token.start)
        self.line = Line(self._indent(), [], "", blank, *self._block)
        self.statement = token.kind
        self.after_statement = False

    def _breaks_before(self, token: Token) -> bool:
        if self.line is None or self.must_break:
            return True
        return self.hangs and "\n" in self.text[self.position : token.start]

    def _add(self, token: Token) -> None:
        if self.line is None:
            self.line = Line(
                self._indent(continued=True), [], "", False, *self._block, begins=False
            )
        self.line.tokens.append(token)
        self.must_break = False

    def _open_bracket(self, token: Token, following: Token | None) -> None:
        if token.kind != "LBRACE":
            self.open.append((token.kind, *self._block))
            return
        self.blocks += 1
        self.open.append((token.kind, self.blocks, self.statement))
        self.after_statement = True
        empty = following is not None and following.kind == "RBRACE"
        if not (empty and not self._comment_before(following)):
            self.must_break = True

    def _comment_before(self, token: Token | None) -> bool:
        return token is not None and self._comment_before_offset(token.start)

    def _comment_before_offset(self, offset: int) -> bool:
        return bool(self.comments) and self.comments[-1].span.start < offset

    def _close_block(self, token: Token) -> None:
        line = self.line
        if line is None or self.must_break or line.tokens[-1].kind != "LBRACE":
            self._flush()
            self.line = Line(self._indent(), [], "", False, *self._block, begins=False)
        self._add(token)
        self.after_statement = False

    def _end_statement(self) -> None:
        self._flush()
        self.after_statement = True

    def _flush(self) -> None:
        if self.line is not None:
            self.done.append(self.line)
            self.line = None

    # --- indentation ---

    @property
    def _block(self) -> tuple[int, str]:
        return self.open[-1][1:] if self.open else (0, "")

    def _indent(self, *, continued: bool = False) -> int:
        blocks = sum(kind == "LBRACE" for kind, _, _ in self.open)
        brackets = len(self.open) - blocks
        if brackets:
            return 2 * blocks + 2 * brackets
        return 2 * blocks + (4 if continued and self.hangs else 0)
