"""The generated language reference, which must be up to date and have valid examples."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from planc.source.load import from_text
from planc.syntax import parse
from planc.syntax.lexer import LITERALS
from planc_grammar.reference import Entry, read_pages, render_all

FOLDER = Path(__file__).parents[2] / "docs" / "reference"
MARK = "python -m planc_grammar.reference -->"
ENTRIES = [entry for page in read_pages() for entry in page.entries]


@pytest.mark.parametrize("entry", ENTRIES, ids=lambda entry: entry.title)
def test_example_parses(entry: Entry) -> None:
    assert entry.example
    _, found = parse(from_text(entry.plan))

    assert found == [], entry.plan


def test_pages_are_up_to_date() -> None:
    expected = render_all()

    made = [path.name for path in FOLDER.glob("*.md") if MARK in path.read_text("utf-8")]
    assert sorted(expected) == sorted(made)
    for name, text in expected.items():
        assert (FOLDER / name).read_text("utf-8") == text, "python -m planc_grammar.reference"


def test_every_keyword_appears_in_an_example() -> None:
    examples = " ".join(entry.plan for entry in ENTRIES)
    words = {word for word in LITERALS if word.isalpha()} - {"library"}

    assert words - set(re.findall(r"[a-z]+", examples)) == set()
