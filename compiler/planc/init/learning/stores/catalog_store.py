"""A database whose tables and rows come from the runtime, as those of `explore together` do."""

from abc import abstractmethod
from collections.abc import Callable, Collection, Mapping

from planc.init.learning.stores.store import Store
from planc.init.learning.stores.tables import LARGE, SMALL, Row, Table
from planc_runtime.databases import contents
from planc_runtime.databases import tables as catalog
from planc_runtime.databases.database import Database
from planc_runtime.databases.ownership import Ownership
from planc_runtime.databases.servers import LOGIN_FIX, Unreadable

OpenDatabase = Callable[[catalog.RowPool, Ownership], Database]
_READ_ONLY = Ownership("", veto="the learner only reads")
_CURABLE = (catalog.Omission.LARGE, catalog.Omission.FORBIDDEN)


class CatalogStore(Store):
    fix = LOGIN_FIX
    """What probably helps if it cannot be read."""

    def __init__(self, open_database: OpenDatabase) -> None:
        self._pool = catalog.RowPool()
        self._database = open_database(self._pool, _READ_ONLY)
        super().__init__(self._database.host.service)
        self._tables: Mapping[catalog.Table, Table] = {}
        self._seeded: set[int] | None = None
        """The positions of the first rows of long tables, which would slow every search down."""
        self._large: set[Table] = set()

    @abstractmethod
    def _describe(self, tables: Collection[catalog.Table]) -> Mapping[catalog.Table, Table]:
        """Add what the runtime has no need for, such as the foreign keys."""

    @abstractmethod
    def _row(self, table: Table, cells: contents.Row) -> Row:
        """Return a row as the queries of a plan see it."""

    def read(self) -> list[Row]:
        errors: tuple[type[Exception], ...] = (contents.DatabaseError, *self._database.errors)
        try:
            return self._read()
        except errors as error:
            raise Unreadable(str(error), self.fix) from None

    def close(self) -> None:
        self._database.close()

    def _read(self) -> list[Row]:
        states = self._database.read()
        self.omitted = {
            table.name: omission
            for table, omission in self._database.omitted.items()
            if omission in _CURABLE
        }
        if not states and catalog.Omission.FORBIDDEN in self.omitted.values():
            raise Unreadable("the user may read none of its tables in full", self.fix)
        if states.keys() != self._tables.keys():
            self._tables = self._describe(states)
        positions = {self._tables[table]: [*catalog.unpacked(states[table])] for table in states}
        if self._seeded is None:
            self._seeded = set().union(*(rows for rows in positions.values() if len(rows) > SMALL))
            self._large = {table for table, rows in positions.items() if len(rows) >= LARGE}
        return [
            self._row(table, cells)
            for table, rows in positions.items()
            for position in rows
            if position not in self._seeded and (cells := self._pool.rows[position]) is not None
        ]
