"""Lexer, parser and syntax tree of the plan language."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from planc.diagnostics.diagnostic import Diagnostic
    from planc.source.file import SourceFile
    from planc.syntax.lexer import Lexer
    from planc.syntax.nodes import File

__all__ = ["parse"]


def parse(source: SourceFile, lexer: Lexer | None = None) -> tuple[File, list[Diagnostic]]:
    """Call `planc.syntax.parser.parse`. Code that needs only the node classes never loads Lark."""
    from planc.syntax import parser

    return parser.parse(source, lexer)
