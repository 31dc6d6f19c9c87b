"""Tokens of a plan as the parser reads them, with which tests compare the highlighters."""

from planc.source.file import SourceFile
from planc.syntax.complete_tree_builder import TreeBuilder
from planc.syntax.lalr import LalrParser
from planc.syntax.nodes import Comment
from planc.syntax.token_recorder import RecordingLexer, Token


def read_tokens(source: SourceFile) -> tuple[list[Token], tuple[Comment, ...]]:
    """Return the tokens and comments of a file that has no syntax errors."""
    lexer = RecordingLexer(source, 0, len(source.text))
    LalrParser(lexer, TreeBuilder(source, []), "file").run(_no_errors)
    return lexer.tokens, tuple(lexer.comments)


def _no_errors(parser: LalrParser, kind: str) -> str:
    raise ValueError(f"the file does not parse: {kind} at {parser.lexer.start}")
