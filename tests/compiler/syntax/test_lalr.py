"""The cached parser with planc's callbacks, compared with a newly built, unmodified Lark parser.

Both parsers receive the tokens of planc's lexer, so the comparison does not involve Lark's lexer.
"""

import random
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from tests.support.plans import plan_texts
lazy from lark import Token, UnexpectedToken

from planc.source.load import from_text
from planc.syntax.lalr import LalrParser
from planc.syntax.lexer import END, Lexer
from planc_grammar.build import build_parser

PLANS = sorted((Path(__file__).parents[3] / "plans").rglob("*.plan"))
MANY = settings(max_examples=60, deadline=None, suppress_health_check=list(HealthCheck))

Terminals = list[tuple[str, str]]


class Rejected(Exception):
    """The tokens are not a sentence of the grammar."""


class PlainBuilder:
    """A builder whose nodes are plain data: the method's name and the children."""

    def method(self, name: str) -> Any:
        return lambda span, children: (name, [_plain(child) for child in children])

    def span(self, start: int, end: int) -> Any:
        return None


class ReplayLexer:
    """A lexer that returns the tokens of a list."""

    def __init__(self, terminals: Terminals) -> None:
        self.rest = iter(terminals)
        self.start = self.end = 0
        self.value = ""

    def next(self, row: dict[str, int]) -> str:
        kind, self.value = next(self.rest, (END, ""))
        return kind

    def is_next_apart(self) -> bool:
        return False

    def as_name(self) -> bool:
        return False


def parse_with_adapter(terminals: Terminals) -> Any:
    def reject(parser: LalrParser, kind: str) -> str:
        raise Rejected(kind)

    parser = LalrParser(ReplayLexer(terminals), PlainBuilder(), "file")  # type: ignore[arg-type]
    return _plain(parser.run(reject))


@cache
def lark() -> Any:
    return build_parser()


def parse_with_lark(terminals: Terminals) -> Any:
    parser = lark().parse_interactive("", start="file")
    try:
        for kind, value in terminals:
            parser.feed_token(Token(kind, value))
        return _plain(parser.feed_eof())
    except UnexpectedToken as error:
        raise Rejected(error.token.type) from error


def _plain(value: Any) -> Any:
    if hasattr(value, "children"):
        return (str(value.data), [_plain(child) for child in value.children])
    if isinstance(value, list):
        return [_plain(child) for child in value]
    return str(value) if isinstance(value, str) else value


def terminals_of(text: str) -> Terminals:
    """Return the terminals of a text without errors."""
    found: Terminals = []

    class Recorder(Lexer):
        def next(self, row: Any) -> str:
            kind = super().next(row)
            if kind != END:
                found.append((kind, str(self.value)))
            return kind

    def reject(parser: LalrParser, kind: str) -> str:
        raise AssertionError(f"{kind} at {parser.lexer.start}")

    source = from_text(text)
    LalrParser(Recorder(source, 0, len(source.text)), PlainBuilder(), "file").run(reject)
    return found


def assert_same_result(terminals: Terminals) -> None:
    assert outcome(parse_with_adapter, terminals) == outcome(parse_with_lark, terminals)


def outcome(parse: Callable[[Terminals], Any], terminals: Terminals) -> Any:
    try:
        return parse(terminals)
    except Rejected as rejected:
        return f"stopped at {rejected}"


@pytest.mark.sampled(40)
@pytest.mark.parametrize("path", PLANS, ids=lambda path: path.stem)
def test_a_plan_gives_the_tree_that_lark_gives(path: Path) -> None:
    assert_same_result(terminals_of(path.read_text("utf-8")))


@pytest.mark.nightly
@MANY
@given(plan_texts(), st.randoms(use_true_random=False))
def test_a_plan_with_moved_tokens_is_rejected_where_lark_rejects_it(
    text: str, rng: random.Random
) -> None:
    terminals = terminals_of(text)
    assert_same_result(terminals)
    for _ in range(rng.randrange(3)):
        terminals.insert(rng.randrange(len(terminals) + 1), rng.choice(terminals))
    if len(terminals) > 1 and rng.random() < 0.5:
        del terminals[rng.randrange(len(terminals))]
    assert_same_result(terminals)
