"""The keywords of a plan or a fragment. A word counts only where the parser takes it as one."""

from collections.abc import Iterable
from contextlib import suppress

from planc.source.file import SourceFile
from planc.syntax.complete_tree_builder import TreeBuilder
from planc.syntax.lalr import LalrParser
from planc.syntax.lexer import LITERALS
from planc.syntax.string_scanner import scan_string
from planc.syntax.token_recorder import RecordingLexer, Token
from support.tokens import read_tokens

_SCENARIO = 'scenario "s" {\n'
_CONTEXTS = (
    "",
    'plan "p" {\n',
    'use "compose.yaml" ',
    "extend s {\n",
    "cluster c {\n",
    "client c over http {\n",
    'client c over http {\no() GET "/" ',
    "workload w on c {\n",
    _SCENARIO,
    f"{_SCENARIO}expect ",
    f"{_SCENARIO}expect availability ",
    f"{_SCENARIO}crash ",
    f"{_SCENARIO}crash n1 ",
)
"""The texts that can precede a fragment."""


def keywords_in(plan: str) -> set[str]:
    """Return the keywords of a whole file. Raises ValueError if it does not parse."""
    return _keywords(read_tokens(SourceFile("x.plan", plan))[0])


def keywords_in_fragment(fragment: str) -> set[str]:
    """Return the keywords of a text in each place where it can start a form. Prose has none."""
    found: set[str] = set()
    for before in _CONTEXTS:
        tokens = tokens_of_beginning(before + fragment) or ()
        found |= _keywords(each for each in tokens if each.start >= len(before))
    return found


def tokens_of_beginning(text: str) -> list[Token] | None:
    """Return the tokens of a text with which a file can begin, and None for any other text."""
    source = SourceFile("x.plan", text)
    lexer = RecordingLexer(source, 0, len(text))
    with suppress(_Stopped):
        LalrParser(lexer, TreeBuilder(source, []), "file").run(_stop)
    return lexer.tokens if lexer.start >= len(text) else None


class _Stopped(Exception):
    """The parser met an error, which may be just the end of a fragment."""


def _stop(parser: LalrParser, kind: str) -> str:
    raise _Stopped


def _keywords(tokens: Iterable[Token]) -> set[str]:
    found = set()
    for token in tokens:
        if token.text.isalpha() and LITERALS.get(token.text) == token.kind:
            found.add(token.text)
        elif token.kind == "TEXT":
            for start, end in scan_string(token.text, 0, len(token.text)).interpolations:
                found |= _interpolated(SourceFile("x.plan", token.text), start, end)
    return found


def _interpolated(source: SourceFile, start: int, end: int) -> set[str]:
    lexer = RecordingLexer(source, start, end, inside_text=True)
    with suppress(_Stopped):
        LalrParser(lexer, TreeBuilder(source, []), "interpolation").run(_stop)
    return _keywords(lexer.tokens)
