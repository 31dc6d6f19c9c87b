"""Source formatter for `.plan` files, with one style and no options.

Apart from writing a few lines in their standard form, it changes only whitespace between tokens, so
comments keep their position and the meaning cannot change. The style has two spaces per block
level, one statement per line, aligned settings and tables, and at most one consecutive blank line.
"""

from planc.diagnostics.diagnostic import Diagnostic
from planc.source.file import SourceFile
from planc.source.load import from_text
from planc.syntax.parser import OtherSpellings, parse, parse_as_written
from planc.syntax.token_recorder import RecordingLexer
from planc.tools.format.per_declaration_formatter import ChunkLayout, join_chunks

__all__ = ["ChunkLayout", "NotFormatted", "format_file", "format_source", "join_chunks"]


class NotFormatted(ValueError):
    """The file cannot be formatted because of the syntax errors in `diagnostics`."""

    def __init__(self, diagnostics: list[Diagnostic]) -> None:
        super().__init__(f"{len(diagnostics)} errors")
        self.diagnostics = diagnostics


def format_file(source: SourceFile) -> str:
    """Return the formatted text of a plan. Raise NotFormatted if it has syntax errors."""
    lexer = RecordingLexer(source, 0, len(source.text))
    try:
        tree, errors = parse_as_written(source, lexer)
    except OtherSpellings as other:
        if errors := parse(source)[1]:
            raise NotFormatted(errors) from None
        return format_file(other.standard.source)
    if errors:
        raise NotFormatted(errors)
    items = tuple(filter(None, (tree.header, *tree.declarations)))
    layout = ChunkLayout(source.text, lexer.tokens, items, lexer.comments)
    return "".join(join_chunks([layout]))


def format_source(text: str) -> str:
    """Format a plan given as a string. See `format_file`."""
    return format_file(from_text(text))
