"""What the statements of a call say about the tables that it uses."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from functools import lru_cache

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.interfaces.sql_tokens import TokenKind, tokens
from planc_vocabulary.sql_errors import Dialect

_NUMBER = re.compile(r"\b\d+\b")
_DOLLAR_QUOTE = re.compile(r"\$\w*\$")


def without_literals(statement: SqlStatement) -> str:
    return _NUMBER.sub("?", _code_of(statement))


def _code_of(statement: SqlStatement) -> str:
    """Return a text without its comments, which may hold the id of a trace, and its strings."""
    # The body of a `DO` is code, although it is written as a string.
    sql = _DOLLAR_QUOTE.sub(" ", statement.sql) if statement.label == "DO" else statement.sql
    return _without_strings(sql, statement.dialect)


@lru_cache(maxsize=4096)
def _without_strings(sql: str, dialect: Dialect) -> str:
    placeholders = {TokenKind.STRING: "?", TokenKind.COMMENT: " "}
    return "".join(placeholders.get(kind, text) for kind, text in tokens(sql, dialect))


def mentions(statement: SqlStatement, tables: Collection[str]) -> bool:
    """Return whether a statement names one of some tables. One without a text may name any."""
    if not (tables and statement.sql):
        return bool(tables)
    text = _code_of(statement).lower()
    names = (table.rpartition(".")[2].lower() for table in tables)
    # The first test spares most of the searches, which cost seconds in a wide schema.
    return any(
        name in text and re.search(rf"(?<!\w){re.escape(name)}(?!\w)", text) for name in names
    )


def named_in(statements: Iterable[SqlStatement], tables: Iterable[str]) -> set[str]:
    """Return those of some tables that the texts of some statements name."""
    readable = [each for each in statements if each.sql]
    return {table for table in tables if any(mentions(each, [table]) for each in readable)}


def queried_in(statements: Iterable[SqlStatement], tables: Iterable[str]) -> set[str]:
    return named_in((each for each in statements if not each.changes), tables)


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
