"""The syntax error examples, each of which must produce its declared diagnostic."""

import pytest

from planc.diagnostics import all_codes
from planc.source.load import from_text
from planc.syntax import parse
from planc_grammar.error_examples import ErrorExample, load_error_examples

SYNTAX = [mistake for name in ("source", "syntax") for mistake in load_error_examples(name)]


@pytest.mark.parametrize(
    "mistake", SYNTAX, ids=[f"{each.code}-{number}" for number, each in enumerate(SYNTAX)]
)
def test_example_gives_its_diagnostic(mistake: ErrorExample) -> None:
    _, found = parse(from_text(mistake.plan.lstrip("\n"), "example.plan"))

    reported = [(each.code, each.span.line, each.message) for each in found]
    assert mistake.code in [code for code, _, _ in reported], reported
    each = next(each for each in found if each.code == mistake.code)
    assert each.span.line == mistake.line, reported
    if mistake.column is not None:
        assert each.span.column == mistake.column
    assert mistake.contains in f"{each.message}\n{each.label}\n{each.help}"
    if mistake.only:
        assert len(found) == 1, reported


def test_every_code_has_an_example() -> None:
    codes = {code.code for code in all_codes().values() if code.range in ("syntax",)}
    shown = {mistake.code for mistake in SYNTAX}

    assert codes - shown == {"PLC0125"}  # The analysis reports it, and has its example.
    assert shown - set(all_codes()) == set()
