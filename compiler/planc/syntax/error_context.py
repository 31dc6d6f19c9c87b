"""Data class that captures a syntax error's location, surrounding text and expected tokens for
error messages.
"""

import re

from planc.source.file import SourceFile
from planc.source.span import Span
from planc.syntax.expected_tokens import FLOW
from planc.syntax.foreign_syntax_rewrites import Line, is_in_flow, line_at
from planc.syntax.lalr import LalrParser
from planc.syntax.lexer import END
from planc_grammar.error_examples import ErrorFacts
from planc_vocabulary.phrases import shorten

_LAST_WORD = re.compile(r'("[^"\n]*"|[\w.%]+(?:/\w+)?|\S)$')
_FIRST_WORD = re.compile(r"[\s}]*(\w*)")
_BLANKS = re.compile(r"[ \t]+")
_TIMELINE_PREFIX = re.compile(r"(?:at (?:\d[\d._]*[a-z]+|[A-Za-z_]\w*)|weight \d+) (?=\S)")
"""A prefix such as `at 5s` or `weight 3` before a statement."""
_CONTEXT_CHARS = 200
"""The number of characters examined on each side of an error. A line can have millions."""


class ErrorContext:
    """The state of a parse that has rejected a token of kind `kind`."""

    def __init__(self, source: SourceFile, parser: LalrParser, kind: str) -> None:
        self.source = source
        self.parser = parser
        self.lexer = parser.lexer
        self.kind = kind
        self.start, self.end = self.lexer.start, self.lexer.end
        self.expected = parser.expected() - {"BROKEN"}
        self.facts = ErrorFacts(
            kind="_NL" if self.line_ends else kind,
            found="\n" if self.line_ends else self.lexer.value,
            before=_statement(self._before()),
            after=self._line_after(),
            inside=self._inside(),
            expected=self.expected,
        )

    @property
    def line_ends(self) -> bool:
        """Whether the line ended before its statement was complete."""
        if self.kind in ("_NL", END):
            return True
        in_bracket = bool(self.lexer.brackets) and self.lexer.brackets[-1][0] != "LBRACE"
        if in_bracket or "_NL" in self.expected or self.parser.at_block_start:
            return False
        text, end = self.source.text, self.lexer.previous_end
        if text[end - 1 : end] == "\n":
            return False  # The newline was consumed, so the rejected token starts a statement.
        return "\n" in text[end : self.start]

    def _before(self) -> str:
        text, end = self.source.text, self.lexer.previous_end
        return text[text.rfind("\n", 0, end) + 1 : end].strip()[-_CONTEXT_CHARS:]

    def _line_after(self) -> str:
        end = self.source.text.find("\n", self.end)
        return self.source.text[self.end : None if end < 0 else end][:_CONTEXT_CHARS].strip()

    def _inside(self) -> str:
        blocks = [place for kind, place in self.lexer.brackets if kind == "LBRACE"]
        if is_in_flow(self.source, blocks):
            return FLOW
        return self._head(blocks[-1]) if blocks else ""

    def _head(self, brace: int) -> str:
        """Return the first word of the line that opens a block."""
        text = self.source.text
        line = text[text.rfind("\n", 0, brace) + 1 : brace]
        first = _FIRST_WORD.match(line)
        return first[1] if first else ""

    @property
    def shown(self) -> str:
        """The rejected token, formatted for a message."""
        if self.line_ends:
            return "the file ends" if self.kind == END else "the line ends"
        return f"`{shorten(self.lexer.value, 40, '...')}`"

    @property
    def place(self) -> Span:
        """The span for the caret: the rejected token, or the end of an incomplete line."""
        if self.line_ends:
            end = self.lexer.previous_end
            return self.source.span(end, min(end + 1, len(self.source.text)))
        return self.source.span(self.start, self.end)

    @property
    def line(self) -> Line:
        """The invalid or incomplete line."""
        return line_at(self.source, self.lexer.previous_end if self.line_ends else self.start)

    @property
    def word_before(self) -> Span:
        end = self.lexer.previous_end
        match = _LAST_WORD.search(self._before())
        return self.source.span(end - len(match[1]) if match else end, end)


def _statement(before: str) -> str:
    """Return the text before an error with single spaces and without a timeline prefix."""
    line = _BLANKS.sub(" ", before)
    prefix = _TIMELINE_PREFIX.match(line)
    return line[prefix.end() :] if prefix else line
