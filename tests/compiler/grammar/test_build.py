"""Consistency of the grammar with LALR(1) and with the tree builder."""

import pytest

from planc.syntax.lalr import builder_method
from planc.syntax.parser_cache import load_parser
from planc.syntax.tree_builder.declarations import Declarations
from planc_grammar import build


def test_the_grammar_has_no_conflicts() -> None:
    assert build.find_conflicts() == []


def test_a_conflict_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    ambiguous = 'file: sum\nsum: sum "+" sum | "1"\ninterpolation: "2"'
    monkeypatch.setattr(build, "grammar", lambda: ambiguous)

    assert "conflict" in build.find_conflicts()[0]


def test_every_rule_has_a_builder_method() -> None:
    methods = {name for rule in load_parser().rules if (name := builder_method(rule))}

    explicit = {name for name in methods if not name.startswith("setting_")}
    assert {name for name in explicit if not hasattr(Declarations, name)} == set()
