"""Full-text search of the manual, with SQLite's FTS5, which stems words and ranks by BM25."""

import re
import sqlite3
from collections import defaultdict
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
_SCORES = "SELECT rowid, -bm25(manual, 3, 8, 1) FROM manual WHERE manual MATCH ?"
"""A word counts most in the heading of a section, and then in the title of its page."""
_EXCERPT = """
    SELECT snippet(manual, 2, '', '', '...', 14) FROM manual WHERE manual MATCH ? AND rowid = ?
"""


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
        terms = [f'"{each}"' for each in dict.fromkeys(phrases) if each]
        best = _ranked_rows(index, terms)[:most]
        return [Hit(sections[row - 1], _excerpt(index, terms, row)) for row in best]


def _ranked_rows(index: sqlite3.Connection, terms: list[str]) -> list[int]:
    """Return the rows that have any of the terms, with the best first.

    BM25 alone prefers a short section whose heading has one word of a question to a long section
    that has them all, so a row's score is multiplied by the number of terms that it has.
    """
    scores: defaultdict[int, list[float]] = defaultdict(list)
    for term in terms:
        for row, score in index.execute(_SCORES, (term,)):
            scores[row].append(score)
    return sorted(scores, key=lambda row: sum(scores[row]) * len(scores[row]), reverse=True)


def _excerpt(index: sqlite3.Connection, terms: list[str], row: int) -> str:
    (excerpt,) = index.execute(_EXCERPT, (" OR ".join(terms), row)).fetchone()
    return " ".join(excerpt.split())


def _row(section: Section) -> tuple[str, str, str]:
    title = all_pages()[section.page][0].heading
    return title, section.heading, without_markup(section.body)
