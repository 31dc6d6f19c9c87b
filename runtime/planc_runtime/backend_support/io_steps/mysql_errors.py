"""What a failed statement of MySQL or MariaDB does to the transaction around it.

An error has no status. The next answer has one, but that of a `COMMIT` is the same whether or not
anything was left to commit. The SQLSTATE does not help either: 1020 has `HY000`, and a procedure
can signal `40001` without any rollback.
"""

from collections.abc import Sequence
from enum import Enum, auto

DEFINITIONS = frozenset(
    {"ALTER", "CREATE", "DROP", "FLUSH", "GRANT", "LOCK", "RENAME", "REVOKE", "TRUNCATE"}
)
"""The verbs before which the server commits, unless they concern a temporary table."""
_BEFORE_COMMIT = frozenset({1046, 1059, 1064, 1102, 1103, 1149, 1399})
"""The errors of the parser, and the refusal to commit within an XA transaction."""
_UNDO_ALL = frozenset({1020, 1180, 1206, 1213, 1402, 1613, 1614})
"""A changed row, a failed commit, a full table of locks, a deadlock, and the rollbacks of XA."""
_LOCK_TIMEOUT = 1205


class Ending(Enum):
    COMMIT = auto()
    ROLLBACK = auto()


def ending_of(words: Sequence[str], code: int, *, timeout_undoes_all: bool) -> Ending | None:
    """Return how a statement's error ends the transaction, or None if it undoes only itself."""
    is_definition = bool(words) and words[0].upper() in DEFINITIONS
    if is_definition and "temporary" not in words[:4] and code not in _BEFORE_COMMIT:
        return Ending.COMMIT
    if code in _UNDO_ALL or (code == _LOCK_TIMEOUT and timeout_undoes_all):
        return Ending.ROLLBACK
    return None
