"""The uncommitted writes of one SQL connection, which a commit keeps and a rollback undoes.

The server's protocol tells when a transaction ends. Only the text of a statement tells which
savepoint it means.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from planc_runtime.interfaces.sql_tokens import Token, TokenKind
from planc_vocabulary.sql_errors import Dialect

_WORD = re.compile(r"[\w$]+")


@dataclass(slots=True)
class Answered:
    """The part of a `SqlStatement` that an interceptor knows."""

    label: str
    sql: str = ""
    changes: bool = False
    commits: bool = False
    undoes: int = 0
    dialect: Dialect = Dialect.OTHER
    has_failed: bool = False


def words_of(statement: Sequence[Token], dialect: Dialect) -> tuple[str, ...]:
    """Return the words and names of a statement, in lower case where the server ignores case."""
    words = []
    for kind, text in statement:
        if kind is TokenKind.CODE:
            words += _WORD.findall(text.lower())
        elif kind is TokenKind.NAME:
            words.append(text[1:-1] if dialect is Dialect.POSTGRES else text[1:-1].lower())
    return tuple(words)


class Transaction:
    def __init__(self, reported: Callable[[str], Answered]) -> None:
        self._reported = reported
        """It returns the statement that is being answered, or reports one with the given verb."""
        self._writes = 0
        self._last_write: Answered | None = None
        self._savepoints: list[tuple[str, int]] = []
        """Their names, each with the number of writes before it."""

    def write(self, statement: Answered) -> None:
        """Count a statement as a write, once even if its text has several."""
        statement.changes = True
        if statement is not self._last_write:
            self._writes, self._last_write = self._writes + 1, statement

    def commit(self) -> None:
        if self._writes:
            self._reported("COMMIT").commits = True
        self._writes, self._last_write, self._savepoints = 0, None, []

    def roll_back(self, words: Sequence[str] = ()) -> None:
        """Undo all writes, or those after the savepoint that the words of a statement name."""
        kept = self._savepoints_up_to(words[-1]) if "to" in words else []
        self._savepoints, remaining = kept, kept[-1][1] if kept else 0
        if self._writes == remaining:
            return
        statement = self._reported("ROLLBACK")
        is_own = statement is self._last_write
        statement.undoes += self._writes - remaining - is_own
        if is_own and not statement.commits:
            statement.changes = False
        self._writes, self._last_write = remaining, None

    def follow_savepoints(self, words: Sequence[str]) -> None:
        """Take note of a successful statement, if it sets or releases a savepoint."""
        match words:
            case ["savepoint", name]:
                self._savepoints.append((name, self._writes))
            case ["release", *_, name]:
                self._savepoints = self._savepoints_up_to(name)[:-1]

    def _savepoints_up_to(self, name: str) -> list[tuple[str, int]]:
        """A name means its latest savepoint.

        An unknown one precedes all writes: in MariaDB, a savepoint alone begins no transaction.
        """
        ends = (end for end, (each, _) in enumerate(self._savepoints, 1) if each == name)
        return self._savepoints[: max(ends, default=0)]
