"""The Pygments lexer: lossless tokenization and keyword classification."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from pygments import highlight
from pygments.formatters import HtmlFormatter
from pygments.lexers import get_lexer_by_name, get_lexer_for_filename
from pygments.token import Operator, Token

from planc.highlight import PlanLexer
from planc.source.load import from_text
from planc.syntax.lexer import LITERALS
from planc_grammar.terminal_sets import SOFT_NAMES
from support.tokens import read_tokens

ROOT = Path(__file__).parents[2]
PLANS = sorted((ROOT / "plans").rglob("*.plan"))
KEYWORDS = {kind for word, kind in LITERALS.items() if word.isalpha()}
PIECES = ["plan", "covers", "a-b", "{", "}", '"', '"""', "\\", "#", "5ms", "/s", "at", "\n", " "]


def tokens(text: str) -> list[tuple[str, str]]:
    return [
        (str(kind).removeprefix("Token."), value) for kind, value in PlanLexer().get_tokens(text)
    ]


@pytest.mark.parametrize("file", PLANS, ids=lambda file: file.name)
def test_plans_have_no_error_tokens(file: Path) -> None:
    text = file.read_text("utf-8")
    found = list(PlanLexer(stripnl=False).get_tokens(text))
    assert "".join(value for _, value in found) == text
    assert [value for kind, value in found if kind in Token.Error] == []


@settings(max_examples=200, deadline=None)
@given(st.one_of(st.text(), st.lists(st.sampled_from(PIECES)).map("".join)))
def test_tokenization_is_lossless(text: str) -> None:
    lexer = PlanLexer(stripnl=False, ensurenl=False)
    wanted = text.removeprefix("\ufeff").replace("\r\n", "\n").replace("\r", "\n")
    assert "".join(value for _, value in lexer.get_tokens(text)) == wanted


def test_kinds() -> None:
    found = tokens('  covers con-a\n  at 5s crash leader(store)  # why\n  let rate = "x {rate}"\n')
    assert ("Keyword.Reserved", "covers") in found
    assert ("Name.Label", "con-a") in found
    assert ("Keyword", "at") in found
    assert ("Keyword.Pseudo", "crash") in found
    assert ("Name.Function", "leader") in found
    assert ("Comment.Single", "# why") in found
    assert ("Name.Variable", "rate") in found
    assert ("Name", "rate") in found
    assert ("Literal.Number", "5") in found


def test_highlighting_agrees_with_the_parser() -> None:
    """Patterns can only guess contextual keywords, but the guess must work on real plans."""
    found = [each for file in PLANS for each in _guesses(file.read_text("utf-8"))]
    wrong = [word for word, is_right in found if not is_right]
    assert len(wrong) < 0.01 * len(found), wrong


def _guesses(text: str) -> Iterator[tuple[str, bool]]:
    """Yield each word and whether the lexer and the parser agree that it is a keyword."""
    tokens = PlanLexer().get_tokens_unprocessed(text)
    coloured = {at for at, kind, _ in tokens if kind in Token.Keyword or kind is Operator.Word}
    for word in read_tokens(from_text(text))[0]:
        if word.text.isidentifier() and word.kind not in SOFT_NAMES:
            yield word.text, (word.start in coloured) == (word.kind in KEYWORDS)


def test_pygments_finds_the_lexer() -> None:
    assert isinstance(get_lexer_by_name("plan"), PlanLexer)
    assert isinstance(get_lexer_for_filename("x.plan"), PlanLexer)
    html = highlight('plan "x"\n', PlanLexer(), HtmlFormatter())
    assert '<span class="kd">plan</span>' in html
