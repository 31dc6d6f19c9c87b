"""Lexer, parser and syntax tree of the plan language."""

lazy from planc.diagnostics.diagnostic import Diagnostic
lazy from planc.source.file import SourceFile
lazy from planc.syntax import parser
lazy from planc.syntax.lexer import Lexer
lazy from planc.syntax.nodes import File

__all__ = ["parse"]


def parse(source: SourceFile, lexer: Lexer | None = None) -> tuple[File, list[Diagnostic]]:
    """Call `planc.syntax.parser.parse`. Code that needs only the node classes never loads Lark."""
    return parser.parse(source, lexer)
