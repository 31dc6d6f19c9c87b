"""Reply classes of the error statuses of HTTP, gRPC, SQL and Redis.

The tables are side by side, because the same behaviour of a service must get the same class in
every protocol.
"""

from collections.abc import Set

from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import BUSY_STATUSES, ReplyClass

_HTTP_UNKNOWN = {
    202: ReplyClass.ACCEPTED,
    304: ReplyClass.NOT_MODIFIED,
    **dict.fromkeys(range(300, 304), ReplyClass.REDIRECTED),
}
_FAILED: dict[int | str, ReplyClass] = {
    **dict.fromkeys(
        (409, 412, "ALREADY_EXISTS", "FAILED_PRECONDITION", "ABORTED"), ReplyClass.REJECTED
    ),
    **dict.fromkeys((404, 410, "NOT_FOUND"), ReplyClass.NOT_FOUND),
    **dict.fromkeys((401, 408, 421, 429, *range(500, 600)), ReplyClass.ERROR),
    **dict.fromkeys(
        (
            "UNAUTHENTICATED", "CANCELLED", "RESOURCE_EXHAUSTED", "INTERNAL", "UNIMPLEMENTED",
            "UNAVAILABLE", "DEADLINE_EXCEEDED", "DATA_LOSS", "UNKNOWN",
        ),
        ReplyClass.ERROR,
    ),
}  # fmt: skip

_SQL_ABORTS = frozenset({"40001", "40P01", "1213"})
_SQL_CONFLICTS = frozenset(
    {
        "23001", "23503", "23505", "23514", "23P01", "1062", "1451", "1452", "3819", "4025",
        "SQLITE_CONSTRAINT_CHECK", "SQLITE_CONSTRAINT_FOREIGNKEY", "SQLITE_CONSTRAINT_PRIMARYKEY",
        "SQLITE_CONSTRAINT_ROWID", "SQLITE_CONSTRAINT_UNIQUE",
    }
)  # fmt: skip
"""Violations of unique, foreign key, exclusion and check constraints."""
_SQL_UNAVAILABLE = frozenset(
    {"08", "25006", "53", "55", "57", "58", "1047", "1205", "1290", "1792", "1836"}
    | {"SQLITE_BUSY", "SQLITE_LOCKED", "SQLITE_READONLY"}
)
"""Errors that concern the state of the server and not the query."""

_REDIS_CONFLICTS = frozenset({"BUSYGROUP", "BUSYKEY"})
_REDIS_UNAVAILABLE = frozenset(
    {
        "ASK", "BUSY", "CLUSTERDOWN", "LOADING", "MASTERDOWN", "MISCONF", "MOVED", "NOAUTH",
        "NOREPLICAS", "OOM", "READONLY", "TRYAGAIN", "WRONGPASS",
    }
)  # fmt: skip


def class_of_status(status: int | str, outcome: Outcome) -> ReplyClass:
    """Return the class of an HTTP or gRPC status that has the outcome fail or unknown."""
    if outcome is Outcome.FAIL:
        return _FAILED.get(status, ReplyClass.DENIED)
    return (
        _HTTP_UNKNOWN.get(status, ReplyClass.ERROR) if isinstance(status, int) else ReplyClass.ERROR
    )


def class_of_declared_failure(status: int | str) -> ReplyClass:
    """Return the class of a response that `fails when` singles out. An error stays an error."""
    if status in BUSY_STATUSES:
        return ReplyClass.SHED
    is_error = _FAILED.get(status) is ReplyClass.ERROR
    return ReplyClass.ERROR if is_error else ReplyClass.REJECTED


def class_of_sql_error(names: Set[str], outcome: Outcome) -> ReplyClass:
    """Return the class of an SQL error, given its codes and their families."""
    if outcome is not Outcome.FAIL or names & _SQL_UNAVAILABLE:
        return ReplyClass.ERROR
    if names & _SQL_ABORTS:
        return ReplyClass.ABORTED
    return ReplyClass.REJECTED if names & _SQL_CONFLICTS else ReplyClass.DENIED


def class_of_redis_error(code: str, outcome: Outcome) -> ReplyClass:
    if outcome is not Outcome.FAIL or code in _REDIS_UNAVAILABLE:
        return ReplyClass.ERROR
    return ReplyClass.REJECTED if code in _REDIS_CONFLICTS else ReplyClass.DENIED
