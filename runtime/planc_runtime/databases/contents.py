"""The whole contents of a database, in one form for all products. A collection is a table too."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol

Row = Mapping[str, Any]
"""The cells by column, as JSON values. A time is in ISO 8601, and bytes are hexadecimal."""


@dataclass(frozen=True, slots=True)
class TableRows:
    key: tuple[str, ...]
    """The columns of the primary key, if it has one."""
    rows: Sequence[Row]
    stored: Any = field(default=None, compare=False, repr=False)
    """What the database needs to restore the rows exactly."""


Contents = Mapping[str, TableRows]
"""The tables by name. A table that has not changed since the last read is the same object."""


class DatabaseError(Exception):
    """A database did not answer, or refused a request."""


Counters = Mapping[str, int | None]
"""The position of each sequence of one database. None stands for its declared start."""


class Databases(Protocol):
    """All databases of a scenario. A name has its schema or database only where it needs one."""

    @property
    def servers(self) -> Sequence[str]:
        """The nodes that run PostgreSQL, MySQL or MariaDB."""

    @property
    def nodes(self) -> Sequence[str]:
        """The nodes that run any known database, cache or broker."""

    @property
    def unread(self) -> Sequence[str]:
        """A sentence for each store or table that is not compared, with the reason and the fix."""

    @property
    def unread_tables(self) -> Sequence[str]:
        """The tables that a call can write, and that are not compared."""

    @property
    def has_unread_database(self) -> bool:
        """Whether a whole database of a supported product could not be read."""

    @property
    def has_other_store(self) -> bool:
        """Whether there is a cache or a broker, whose data planc cannot compare."""

    @property
    def undoing_timeouts(self) -> Sequence[str]:
        """The servers that say that the timeout of a lock undoes the whole transaction."""

    @property
    def is_disposable(self) -> bool:
        """Whether all data ends with the scenario, even if it cannot be restored."""

    @property
    def restore_obstacle(self) -> str | None:
        """Why `restore` is refused, as for a database that planc has not created."""

    async def discover(self) -> bool:
        """Add the databases that have appeared, and return whether there were any."""

    async def read(self) -> Contents:
        """Return the committed rows. Raises DatabaseError."""

    async def restore(self, contents: Contents) -> None:
        """Bring back what `read` returned. Sequences do not go back. Raises DatabaseError."""

    async def counters(self) -> Sequence[Counters]:
        """Return the states of the sequences of each database. Raises DatabaseError."""

    async def rewind(self, counters: Sequence[Counters]) -> None:
        """After a restore, let new rows get the same ids again. Raises DatabaseError."""

    async def has_lock_wait(self) -> bool:
        """Return whether a statement waits for a lock."""

    async def lock_waits(self) -> int:
        """Return how many statements wait for a lock."""

    async def lock_rows(self, table: str, rows: Sequence[Row]) -> bool:
        """Lock some of the present rows until `unlock_rows`, and return whether that is possible.

        It is only in an SQL server that planc has created. Raises DatabaseError.
        """

    async def unlock_rows(self) -> None: ...

    async def await_purge(self) -> None:
        """Wait until no index has an entry for a row that a restore has deleted.

        InnoDB locks such an entry instead of its gap, which hides a deadlock of two insertions.
        """

    async def close(self) -> None: ...
