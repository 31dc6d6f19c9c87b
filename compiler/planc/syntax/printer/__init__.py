"""The only writer of users' values as plan text. Whatever it prints parses back to the same value.

A command may join fixed words and declared names by itself. Everything else is a syntax node, which
`generated_nodes` builds and `node_printer` prints:

    f"env TITLE = {literal('a {b}')}"              env TITLE = "a {{b}}"
    printed(call("int", text("n-", name("n"))))    int("n-{n}")
"""

import re

from planc.source.load import HIDDEN
from planc.syntax.printer.generated_nodes import value_node
from planc.syntax.printer.node_printer import SyntaxPrinter
from planc_grammar.terminal_sets import REQUIREMENT_ID

__all__ = ["SyntaxPrinter", "comment", "literal", "printed", "requirement_id"]

_NOT_IN_COMMENT = re.compile(f"[\0\n\r\ud800-\udfff]|{HIDDEN.pattern}")

printed = SyntaxPrinter({}).text
"""Prints a node of which no part comes from a file."""


def literal(value: object) -> str:
    """Print a JSON value, such as `{ id: none }`. See `value_node`."""
    return printed(value_node(value))


def comment(line: str) -> str:
    """Print a comment. It has no escapes, so `?` replaces what would end it or be invisible."""
    return f"# {_NOT_IN_COMMENT.sub('?', line)}"


def requirement_id(row: str) -> str:
    """Print an ID for `covers`: `PROJ-12` needs no quotes, but `"a b"` does."""
    return row if re.fullmatch(REQUIREMENT_ID, row) else literal(row)
