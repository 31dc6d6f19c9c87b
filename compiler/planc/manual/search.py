"""Full-text search of the manual, with SQLite's FTS5, which stems words and ranks by BM25."""

from __future__ import annotations

import re
import sqlite3
from contextlib import closing
from typing import NamedTuple

from planc.errors import UsageError
from planc.manual.pages import Section, all_pages, all_sections
from planc.manual.plain_text import without_markup

_MAX_WORDS = 30
"""Further words of a query are left out."""
_FILLERS = frozenset({
    "a", "an", "and", "are", "be", "can", "do", "does", "for", "how", "i", "if", "in", "is", "it",
    "me", "my", "of", "on", "or", "planc", "that", "the", "this", "to", "what", "when", "where",
    "which", "why", "with",
})  # fmt: skip
"""The words of a question that say nothing about its subject."""
_CREATE = "CREATE VIRTUAL TABLE manual USING fts5(title, heading, body, tokenize = 'porter')"
_SEARCH = """
    SELECT rowid, snippet(manual, 2, '', '', '...', 14) FROM manual
    WHERE manual MATCH ? ORDER BY bm25(manual, 3, 8, 1) LIMIT ?
"""
"""A word counts most in the heading of a section, and then in the title of its page."""


class Hit(NamedTuple):
    section: Section
    excerpt: str


def search(query: str, most: int) -> list[Hit]:
    """Return the sections that best match the words of a query. Raises UsageError.

    A name such as `unavailable-rate` or `planc/redis` must occur as a whole.
    """
    words = query.lower().split()[:_MAX_WORDS]
    words = [each for each in words if each.strip("?") not in _FILLERS] or words
    # Only letters and digits are passed on, so no part of the query is syntax of FTS5.
    phrases = [" ".join(re.findall(r"[^\W_]+", each)) for each in words]
    if not any(phrases):
        return []
    sections = [each for each in all_sections() if each.page != "index.md"]
    with closing(sqlite3.connect(":memory:")) as index:
        try:
            index.execute(_CREATE)
        except sqlite3.OperationalError:
            raise UsageError(
                "this Python's SQLite cannot search text, because it lacks FTS5",
                "`planc explain` lists the topics",
            ) from None
        index.executemany("INSERT INTO manual VALUES (?, ?, ?)", map(_row, sections))
        match = " OR ".join(f'"{each}"' for each in phrases if each)
        found = index.execute(_SEARCH, (match, most)).fetchall()
    return [Hit(sections[number - 1], " ".join(excerpt.split())) for number, excerpt in found]


def _row(section: Section) -> tuple[str, str, str]:
    title = all_pages()[section.page][0].heading
    return title, section.heading, without_markup(section.body)
