"""What the statements of a call say about the tables that it uses."""

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from functools import lru_cache

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.interfaces.sql_tokens import TokenKind, tokens
from planc_vocabulary.sql_errors import Dialect

_NUMBER = re.compile(r"\b\d+\b")
_WORD = re.compile(r"\w+")
_DOLLAR_QUOTE = re.compile(r"\$\w*\$")


class _Code:
    """A text without its comments, which may hold the id of a trace, and its strings."""

    def __init__(self, sql: str, dialect: Dialect) -> None:
        placeholders = {TokenKind.STRING: "?", TokenKind.COMMENT: " "}
        text = "".join(placeholders.get(kind, text) for kind, text in tokens(sql, dialect))
        self.without_literals = _NUMBER.sub("?", text)
        self.words = frozenset(_WORD.findall(self.without_literals))
        self._lowered = text.lower()
        self._lowered_words = frozenset(_WORD.findall(self._lowered))

    def names(self, table: str) -> bool:
        words, pattern = _name_of(table)
        return words <= self._lowered_words and bool(pattern.search(self._lowered))


@lru_cache(maxsize=4096)
def _name_of(table: str) -> tuple[frozenset[str], re.Pattern[str]]:
    """Return the words that a text needs to name a table, and the slower pattern that decides."""
    name = table.rpartition(".")[2].lower()
    # With the name first, the search skips to its occurrences.
    pattern = rf"{re.escape(name)}(?<!\w{re.escape(name)})(?!\w)"
    return frozenset(_WORD.findall(name)), re.compile(pattern)


_parsed = lru_cache(maxsize=4096)(_Code)
"""Each trial repeats the same texts, and each is asked about many tables."""


def _code_of(statement: SqlStatement) -> _Code:
    # The body of a `DO` is code, although it is written as a string.
    sql = _DOLLAR_QUOTE.sub(" ", statement.sql) if statement.label == "DO" else statement.sql
    return _parsed(sql, statement.dialect)


def without_literals(statement: SqlStatement) -> str:
    return _code_of(statement).without_literals


def words_in(statement: SqlStatement) -> frozenset[str]:
    """Return the words of a statement that are no literals."""
    return _code_of(statement).words


def mentions(statement: SqlStatement, tables: Collection[str]) -> bool:
    """Return whether a statement names one of some tables. One without a text may name any."""
    if not (tables and statement.sql):
        return bool(tables)
    return any(map(_code_of(statement).names, tables))


def named_in(statements: Iterable[SqlStatement], tables: Iterable[str]) -> set[str]:
    """Return those of some tables that the texts of some statements name."""
    texts = {_code_of(each) for each in statements if each.sql}
    return {table for table in tables if any(each.names(table) for each in texts)}


def queried_in(statements: Iterable[SqlStatement], tables: Iterable[str]) -> set[str]:
    return named_in((each for each in statements if not each.changes), tables)


def nests_connections(statements: Iterable[SqlStatement], workers: Collection[str]) -> bool:
    """Return whether a node uses a second connection while a transaction has its first."""
    in_transaction: dict[str, str] = {}
    for each in (e for e in statements if e.sql and e.sender not in workers):
        if in_transaction.get(each.sender, each.connection) != each.connection:
            return True
        if each.commits or each.label in ("COMMIT", "END", "ROLLBACK"):
            in_transaction.pop(each.sender, None)
        elif each.changes or each.label in ("BEGIN", "START"):
            in_transaction[each.sender] = each.connection
    return False


def interpreted(
    statements: Sequence[SqlStatement], tables: Collection[str], changed: Collection[str]
) -> list[SqlStatement]:
    """Remove each text that hides its tables behind a view or a function, as `select save(1)`.

    Such a statement may be a write if no other one explains why a table has changed.
    """
    writes = [each for each in statements if each.changes]
    is_explained = named_in(writes, changed) == set(changed)
    found = []
    for each in statements:
        is_query = each.label.partition(" ")[0] == "SELECT"
        is_hidden = (is_query or each.changes) and not mentions(each, tables)
        if is_query and not is_explained and (is_hidden or not writes):
            found.append(replace(each, sql="", changes=True))
        elif each.label in ("COMMIT", "END") and not is_explained:
            found.append(replace(each, commits=True))
        else:
            found.append(replace(each, sql="") if is_hidden else each)
    if found and found[-1].is_embedded and not writes:
        # SQLite shows no commit for a transaction that has stored the same values again.
        found.append(replace(found[-1], label="COMMIT", changes=True, commits=True))
    return found
