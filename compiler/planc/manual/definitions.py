"""The sections of the manual that define a word.

A section defines the words that its heading lists, as `job, restart` does, and those with which
the rows of its tables begin.
"""

import re
from collections.abc import Iterator

from planc.manual.pages import Section, all_sections, lines_outside_code
from planc.manual.plain_text import sections_linked_in

_LIST_SEPARATOR = re.compile(r", |: ")
_CODE = re.compile(r"`([^`]+)`")
_GLOSSARY = "Glossary"
_WITHOUT_DEFINITIONS = (
    "how-to/",
    "index.md",
    "language.md",
    "tutorial.md",
    "verdicts.md",
    "evidence.md",
)


def sections_named(word: str) -> list[Section]:
    """Return the sections whose heading lists the word, or a phrase that begins with it."""
    exact, longer = [], []
    for section in _defining_sections():
        heading = section.heading.lower().replace("`", "").removeprefix("the ")
        names = [heading, *_LIST_SEPARATOR.split(heading)]
        if word in names:
            exact.append(section)
        elif section.heading[0].islower() and any(_begins_with(each, word) for each in names):
            longer.append(section)  # A heading in lower case has keywords: `build command`.
    return exact + longer


def sections_about(word: str) -> list[Section]:
    """Return the sections whose heading has the word anywhere, as `macOS and Windows` does."""
    has_word = re.compile(rf"(?<![\w-]){re.escape(word)}(?![\w-])", re.IGNORECASE).search
    return [each for each in _defining_sections() if has_word(each.heading)]


def sections_with_row(word: str) -> Iterator[Section]:
    """Yield the sections that have a row for the word. A row's link leads to its own section."""
    for section in _defining_sections():
        for cell in _first_cells(section):
            terms = [cell] if section.heading == _GLOSSARY else _CODE.findall(cell)
            if any(_begins_with(term, word) for term in terms):
                yield next(sections_linked_in(cell, section.page), section)


def _defining_sections() -> Iterator[Section]:
    return (each for each in all_sections() if not each.page.startswith(_WITHOUT_DEFINITIONS))


def _first_cells(section: Section) -> Iterator[str]:
    for line, is_prose in lines_outside_code(section.body):
        if is_prose and line.startswith("| "):
            yield line.removeprefix("| ").partition(" | ")[0]


def _begins_with(phrase: str, word: str) -> bool:
    return f"{phrase.lower()} ".startswith((f"{word} ", f"{word}("))
