"""The statements that nodes send to their databases, and the capability to hold one's answer.

Only the answer waits, and no thread of the service, so an event loop serves other requests:

    hold = await watch.hold(lambda statement: statement.label == "SELECT jars")
    try:
        await hold.reached()
        await second_request()
    finally:
        await hold.release()

SQLite runs inside the service, so its SQL is not visible. Each of its write transactions appears as
a `BEGIN`, which can be held before it has the lock, and a `COMMIT` that changes and commits.
"""

import re
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from typing import Protocol, runtime_checkable

from planc_vocabulary.sql_errors import Dialect

COLUMN_LIST = re.compile(r"(?is)(?<=^select ).{24,}?(?= from )")
"""The long list of columns in a query, which evidence folds. It decides nothing."""


@dataclass(frozen=True, slots=True)
class SqlStatement:
    """One round trip that executes SQL. Logins, pings and mere preparations are none.

    A transaction that ends without a statement, as at the end of a pipeline, appears as a `COMMIT`
    or a `ROLLBACK`. MySQL answers each statement of a batch separately, so each of them is one.
    """

    sender: str
    """The node that sent it."""
    connection: str
    """A name that no other open connection has."""
    label: str
    """The verb and the first table, which are the same in every run: `UPDATE jars`."""
    sql: str
    """Its text, also if it was prepared earlier. It is empty for SQLite."""
    time: float
    """The time of the answer on the world's clock."""
    changes: bool = False
    """Whether it inserts, updates or deletes rows."""
    commits: bool = False
    """Whether it makes changes durable, as a `COMMIT` after a change or with autocommit."""
    is_embedded: bool = False
    """True for SQLite, whose answers cannot be lost."""
    undoes: int = 0
    """The number of its connection's latest uncommitted writes that it rolls back."""
    dialect: Dialect = Dialect.OTHER
    has_failed: bool = False
    """Whether its answer is an error. Only evidence shows this."""


class AnswerHold(Protocol):
    """A hold of at most one answer. It must be released, whether or not it was reached."""

    async def reached(self) -> SqlStatement:
        """Wait, without a time limit, until an answer is held. It can be cancelled."""

    async def release(self, *, lose: bool = False, delay: float = 0.0) -> None:
        """Deliver the answer, or with `lose` end only its connection instead.

        A server then reads nothing from that connection for `delay` seconds.
        A second call does nothing.
        """


class StatementWatch(Protocol):
    """A record of the nodes' statements, which continues across restarts. It omits planc's own."""

    @property
    def statements(self) -> Sequence[SqlStatement]:
        """Those since the last `clear`, in order. The list grows as their answers are reported."""

    @property
    def blind_spots(self) -> Sequence[str]:
        """Why statements cannot be seen, such as "web reaches db over TLS"."""

    def clear(self) -> None: ...

    async def hold(self, is_wanted: Callable[[SqlStatement], bool]) -> AnswerHold:
        """Hold the first later answer that is wanted. Several holds can be active at once.

        Until then, `is_wanted` is called once for each statement, in order.
        """

    async def close(self) -> None: ...


@runtime_checkable
class WatchesStatements(Protocol):
    """A world with real processes. `Settings.faults` has to contain `SQL_STATEMENTS`."""

    async def watch_statements(
        self, servers: Collection[str], undoing_timeouts: Collection[str] = ()
    ) -> StatementWatch:
        """Watch the answers of the nodes `servers`, and the SQLite files of all nodes.

        At the servers in `undoing_timeouts`, the timeout of a lock undoes the whole transaction.
        """
