"""Analysis of whether a rollback undoes everything that an SQL statement did.

A statement counts as atomic only if that is certain. Procedures, implicit commits and
non-transactional tables all keep their changes after an error.
"""

import re
from collections.abc import Callable, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

from planc_runtime.interfaces.sql_tokens import TokenKind, tokens
from planc_vocabulary.sql_errors import Dialect

Fetch = Callable[[str], Sequence[Sequence[Any]]]
"""Runs a query and returns its rows."""

_ENDS = re.compile(
    r"(?:^|;)\s*(?:commit|abort|prepare\s+transaction|rollback(?!(?:\s+\w+)?\s+to\b)"
    r"|end(?=(?:\s+(?:work|transaction))?\s*(?:;|$|and\b)))\b"
)
_BEGINS = re.compile(r"\s*(?:begin(?:\s+work)?|start\s+transaction\b[^;]*)\s*;?\s*")
_WORD = re.compile(r"\w+")
_READS = frozenset({"select", "values", "table", "show"})
_TRANSACTIONAL = _READS | {
    "insert", "update", "delete", "replace", "merge", "upsert", "with", "savepoint", "release",
    "rollback", "commit", "set",
}  # fmt: skip
"""First words of the statements that commit nothing implicitly in any database."""
_COMMITTING_SET = frozenset({"autocommit", "password", "role", "statement"})
_RUNS_CODE = frozenset({"call", "do", "execute", "begin", "if", "case", "loop", "repeat", "while"})
_POSTGRES_MAINTENANCE = frozenset({"vacuum", "reindex", "cluster", "analyze"})
"""Outside a transaction block these statements commit once for each table."""

_USER_SCHEMAS = "not in ('mysql', 'information_schema', 'performance_schema', 'sys')"
_NON_TRANSACTIONAL = (
    f"select table_name from information_schema.tables where table_schema {_USER_SCHEMAS} "
    "and engine not in (select engine from information_schema.engines where transactions = 'YES')"
)
_VIEWS_AND_TRIGGERS = (
    f"select table_name from information_schema.views where table_schema {_USER_SCHEMAS} union "
    "select event_object_table from information_schema.triggers "
    f"where event_object_schema {_USER_SCHEMAS}"
)
_ROUTINES = (
    f"select routine_name from information_schema.routines where routine_schema {_USER_SCHEMAS}"
)
_COMMITTING_PROCEDURES = (
    "select 1 from pg_proc p join pg_language l on l.oid = p.prolang "
    "where p.prokind = 'p' and not pg_is_in_recovery() "
    "and (l.lanname not in ('sql', 'plpgsql') or p.prosrc ~* 'commit') limit 1"
)


class QueryInfo(NamedTuple):
    """Transaction-related facts derived from the text of a query."""

    first: str
    """The first keyword, in lower case."""
    words: frozenset[str]
    """All words outside of quotes and comments."""
    several: bool
    """True if the text contains several statements."""
    begins: bool
    ends: bool
    """True if it commits or rolls back the transaction."""
    continues: bool
    """True if another statement follows the one that ends the transaction."""

    @property
    def runs_code(self) -> bool:
        """True if it executes other statements, each of which can fail after an earlier one."""
        return self.several or self.first in _RUNS_CODE

    @property
    def transactional(self) -> bool:
        """True if it is a single statement that commits nothing implicitly."""
        if self.first == "set" and self.words & _COMMITTING_SET:
            return False
        return self.first in _TRANSACTIONAL and not self.several


@lru_cache(maxsize=1024)
def analyze_query(query: str, dialect: Dialect = Dialect.OTHER) -> QueryInfo:
    text = "".join(e.text if e.kind is TokenKind.CODE else " " for e in tokens(query, dialect))
    # A mode of the server decides whether a backslash escapes a quote, so the text is taken whole.
    if "\\'" in query and dialect in (Dialect.MYSQL, Dialect.OTHER):
        text = query
    text = text.lower().rstrip("; \t\r\n")
    words, end = _WORD.findall(text), _ENDS.search(text)
    return QueryInfo(
        first=words[0] if words else "",
        words=frozenset(words),
        several=";" in text,
        begins=_BEGINS.fullmatch(text) is not None,
        ends=end is not None,
        continues=end is not None and ";" in text[end.end() :],
    )


class Atomicity(NamedTuple):
    """The limits of rollback in one database."""

    dialect: Dialect = Dialect.OTHER
    tables: tuple[str, ...] | None = ()
    """Tables without transactions, and the views and tables whose triggers can write to one.

    None means that the catalog could not be read.
    """
    routines: tuple[str, ...] = ()
    """Stored functions that can write to such a table."""

    def undoes(self, query: str) -> bool:
        """Return whether ROLLBACK undoes a query that was sent after BEGIN."""
        if self.dialect in (Dialect.POSTGRES, Dialect.SQLITE):
            return True
        shape = analyze_query(query, self.dialect)
        if self.tables is None or not shape.transactional:
            return False
        names = self.routines if shape.first in _READS else (*self.tables, *self.routines)
        return not any(re.search(rf"(?<!\w){re.escape(name)}(?!\w)", query, re.I) for name in names)


def read_atomicity(dialect: Dialect, fetch: Fetch) -> Atomicity:
    """Look up the tables without transactions; only MySQL and MariaDB have them."""
    if dialect is not Dialect.MYSQL:
        return Atomicity(dialect)

    def names(query: str) -> tuple[str, ...]:
        found = (row[0] for row in fetch(query))
        return tuple(name if isinstance(name, str) else bytes(name).decode() for name in found)

    try:
        if not (tables := names(_NON_TRANSACTIONAL)):
            return Atomicity(dialect)
        return Atomicity(dialect, tables + names(_VIEWS_AND_TRIGGERS), names(_ROUTINES))
    except Exception:
        return Atomicity(dialect, None)


def is_atomic_in_postgres(query: str, fetch: Fetch) -> bool:
    """Return whether PostgreSQL runs a query as one transaction when it is sent without BEGIN."""
    shape = analyze_query(query, Dialect.POSTGRES)
    if shape.first in _POSTGRES_MAINTENANCE or "concurrently" in shape.words:
        return False
    if shape.first not in ("call", "do"):
        return True
    if shape.first == "do" and "commit" in query.lower():
        return False
    try:
        return not fetch(_COMMITTING_PROCEDURES)
    except Exception:
        return False
