"""The generated language reference, which must be up to date and have valid examples."""

import re
from pathlib import Path

import pytest

from planc.source.load import from_text
from planc.syntax import parse
from planc.syntax.lexer import LITERALS
from planc_grammar.reference import ReferenceEntry, marked_pages, read_pages, render, renewed
from support.example_plans import plan_of_entry

FOLDER = Path(__file__).parents[3] / "docs" / "reference"
WRITTEN_BY_HAND = {"cookies", "flow", "dialogue", "subscribers", "measures"}
"""Entries that only summarize a topic which the manual describes in full."""
ENTRIES = [entry for page in read_pages() for entry in page.entries]


@pytest.mark.parametrize("entry", ENTRIES, ids=lambda entry: entry.title)
def test_example_parses(entry: ReferenceEntry) -> None:
    assert entry.example
    _, found = parse(from_text(plan_of_entry(entry)))

    assert found == [], plan_of_entry(entry)


def test_pages_are_up_to_date() -> None:
    for path, text in marked_pages(FOLDER).items():
        assert text == renewed(text), f"{path.name}: make renew"


def test_every_entry_is_in_the_manual_once() -> None:
    manual = "".join(marked_pages(FOLDER).values())

    counts = {entry.title: manual.count(render(entry)) for entry in ENTRIES}

    assert counts == {title: int(title not in WRITTEN_BY_HAND) for title in counts}


def test_the_core_comes_first_on_each_page() -> None:
    pages = {path.name: text for path, text in marked_pages(FOLDER).items()}
    for name, text in pages.items():
        places = {text.find(render(entry)): entry for entry in ENTRIES if render(entry) in text}
        in_extension = [places[each].extension is not None for each in sorted(places)]

        assert in_extension == sorted(in_extension), name


def test_a_section_names_its_extension_or_its_words_outside_the_core() -> None:
    rendered = {entry.title: render(entry) for entry in ENTRIES}

    assert rendered["mock"].startswith("*Extension: mocks*\n")
    assert rendered["wait, mark, together"].endswith("\n*Outside the core:* `mark`")
    assert "*" not in rendered["let"]


def test_every_keyword_appears_in_an_example() -> None:
    examples = " ".join(plan_of_entry(entry) for entry in ENTRIES)
    words = {word for word in LITERALS if word.isalpha()} - {"library"}

    assert words - set(re.findall(r"[a-z]+", examples)) == set()


def test_a_comment_between_rules_is_not_documentation() -> None:
    grammar = """// --- statements ---
// doc: wait [statement]
// `wait` pauses.
//
//     wait 1s
wait: "wait" operand

// The parser ends it at a space.
?operand: range
"""

    ((entry,),) = (page.entries for page in read_pages(grammar))

    assert entry.paragraphs == ["`wait` pauses."]
