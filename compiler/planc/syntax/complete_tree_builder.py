"""The tree builder for whole files, which also parses the expressions inside strings."""

from typing import cast

from planc.diagnostics.diagnostic import Diagnostic
from planc.source.file import SourceFile
from planc.syntax.lalr import LalrParser
from planc.syntax.lexer import Lexer
from planc.syntax.nodes import Expr
from planc.syntax.tree_builder.declarations import Declarations
lazy from planc.syntax.error_messages import explain


class TreeBuilder(Declarations):
    """The complete tree builder. It runs a separate parser for each string interpolation."""

    def __init__(self, source: SourceFile, found: list[Diagnostic]) -> None:
        super().__init__(source, found)
        self.long_texts = False

    def parse_interpolation(self, start: int, end: int) -> Expr | None:
        lexer = Lexer(self.source, start, end, inside_text=True)
        self.long_texts |= end - start > 150
        parser = LalrParser(lexer, self, "interpolation")
        try:
            return cast(Expr, parser.run(self._on_interpolation_error))
        except _InterpolationError as error:
            self.found.append(error.diagnostic)
            return None

    def _on_interpolation_error(self, parser: LalrParser, kind: str) -> str:
        raise _InterpolationError(explain(self.source, parser, kind)[0])


class _InterpolationError(Exception):
    def __init__(self, diagnostic: Diagnostic) -> None:
        self.diagnostic = diagnostic
