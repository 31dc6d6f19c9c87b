"""Panic-mode error recovery, which resumes parsing at the next statement.

The grammar accepts the terminal `BROKEN` wherever a statement, setting or declaration can start.
Recovery pops the stacks to the innermost such position and feeds `BROKEN`. It then skips to the end
of the line, or to the end of the block that the line opens.

Two cases lose less input. If the line ends with a `{` that the parser can accept, possibly after
one placeholder token, recovery skips to that brace so that the block is still parsed. Braces that
are open at the end of a file or declaration are closed.
"""

import re
from collections.abc import Callable

from planc.source.span import Span
from planc.syntax.lalr import LalrParser
from planc.syntax.lexer import UNCLOSED, Lexer
from planc.syntax.nodes import Broken
from planc.syntax.string_scanner import scan_string

_WORD = re.compile(r'[ \t]*(?:(?P<comment>\#[^\n]*)|(?P<text>")|(?P<sign>[{}\n]))|[^"#{}\n]+|.')
_ROW = re.compile(r"[ \t]*\|")
_PLACEHOLDER_TOKENS = (("TEXT", '""'), ("QUANTITY", "0s"), ("NUMBER", "0"))
"""Placeholders for a missing token before a block. A name would cause a follow-on lookup error."""


class Recovery:
    """Repairs the parser's stacks after an error. `span` creates the spans of `Broken` nodes."""

    def __init__(self, span: Callable[[int, int], Span]) -> None:
        self.span = span
        self.latest = -1
        """The offset of the last error. A second error at this offset discards its token."""

    def resume(self, parser: LalrParser, kind: str) -> str:
        """Move the parser to a state in which it can continue. Return the next token's kind."""
        if kind == UNCLOSED:
            return self.close_braces(parser)
        lexer = parser.lexer
        is_repeated = lexer.start <= self.latest
        self.latest = max(lexer.start, self.latest)
        in_bracket = bool(lexer.brackets) and lexer.brackets[-1][0] != "LBRACE"
        lexer.position = lexer.start
        if kind == "RBRACE" and not parser.open_blocks and parser.accepts("_NL", "BROKEN"):
            # The input before an unmatched brace is complete, so only the brace is marked as
            # broken.
            parser.feed("_NL", "", lexer.start, lexer.start)
        if is_repeated or (kind == "RBRACE" and not parser.open_blocks):
            lexer.position = max(lexer.end, lexer.start + 1)
        elif in_bracket and self.first_in_line(lexer):
            lexer.position = lexer.text.rfind("\n", 0, lexer.start)
            del lexer.brackets[parser.open_blocks :]
        elif not in_bracket and self.reach_block(parser):
            return lexer.next(parser.row)
        self.break_statement(parser)
        return lexer.next(parser.row)

    def first_in_line(self, lexer: Lexer) -> bool:
        """Return whether the rejected token is on a later line than the previous token."""
        return "\n" in lexer.text[lexer.previous_end : lexer.start]

    def reach_block(self, parser: LalrParser) -> bool:
        """Skip to the `{` at the end of this line, if the parser accepts a block there."""
        lexer = parser.lexer
        position = self.block_in_line(lexer)
        if position is None or self.lacks_name(parser):
            return False
        if not parser.accepts("LBRACE"):
            for kind, value in _PLACEHOLDER_TOKENS:
                if parser.accepts(kind, "LBRACE"):
                    parser.feed(kind, value, lexer.previous_end, lexer.previous_end)
                    break
            else:
                return False
        lexer.position = position
        lexer.end = position
        return True

    def lacks_name(self, parser: LalrParser) -> bool:
        """Return whether a declaration's next keyword was read as its name, as in `workload on c`.

        Keeping that declaration would cause a lookup error for each use of the intended name.
        """
        last = parser.symbols[-1]
        word = parser.lexer.text[last.start : last.end]
        return not parser.open_blocks and word.upper() in parser.expected()

    def block_in_line(self, lexer: Lexer) -> int | None:
        """Return the offset of the `{` that ends the current line, if there is one."""
        text = lexer.text
        end = text.find("\n", lexer.start, lexer.limit)
        line = text[lexer.start : lexer.limit if end < 0 else end]
        code = re.sub(r'"[^"]*"', lambda found: "_" * len(found.group()), line).partition("#")[0]
        code = code.rstrip()
        return lexer.start + len(code) - 1 if code.endswith("{") else None

    def break_statement(self, parser: LalrParser) -> None:
        """Pop the stacks to the start of a statement, feed BROKEN, and skip the statement."""
        lexer = parser.lexer
        braces = 0
        while not parser.can_start_item():
            if parser.at_block_start:
                braces += 1
            parser.pop()
        start = parser.symbols[-1].end
        braces += sum(kind == "_RECORD" for kind, _ in lexer.brackets)
        del lexer.brackets[parser.open_blocks :]
        self.skip(lexer, braces)
        span = self.span(min(start, lexer.position), lexer.position)
        parser.feed("BROKEN", Broken(span), span.start, span.end)

    def skip(self, lexer: Lexer, braces: int) -> None:
        """Advance the lexer to the end of a statement that has `braces` open braces."""
        position = lexer.position
        in_table = bool(_ROW.match(lexer.text, lexer.text.rfind("\n", 0, lexer.previous_end) + 1))
        while position < lexer.limit:
            match = _WORD.match(lexer.text, position, lexer.limit)
            if match is None:
                break
            delimiter = match["sign"]
            if delimiter == "{":
                braces += 1
            elif delimiter == "}":
                if braces == 0:
                    break
                braces -= 1
            elif delimiter == "\n" and braces <= 0:
                if in_table and _ROW.match(lexer.text, match.end(), lexer.limit):
                    position = match.end()  # Later rows would have no table to belong to.
                    continue
                break
            position = match.end()
            if match["text"]:
                position = scan_string(lexer.text, position - 1, lexer.limit).end
        lexer.position = position
        lexer.end = position
        lexer.kind = "BROKEN"

    def close_braces(self, parser: LalrParser) -> str:
        """Close all open blocks. An incomplete last statement is marked as broken."""
        lexer = parser.lexer
        position = lexer.start
        if not parser.accepts("RBRACE"):
            lexer.position = position
            self.break_statement(parser)
        while parser.accepts("RBRACE"):
            parser.feed("RBRACE", "}", position, position)
        lexer.brackets.clear()
        lexer.position = lexer.end = position
        lexer.kind = "RBRACE"
        return lexer.next(parser.row)
