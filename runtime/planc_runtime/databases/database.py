"""Reading and restoring one database, with transfers and writes only for the rows that changed.

A read narrows down in four steps: whether anything has been committed, a stamp for each table, the
handles of the rows of each table with a new stamp, and the records of the new handles. Each step
gets all of its tables at once, because a round trip can cost more than a small table.
"""

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.databases.contents import Counters, DatabaseError, Row
from planc_runtime.databases.ownership import Ownership
from planc_runtime.databases.servers import Host, Login, Server
from planc_runtime.databases.tables import (
    MAX_BYTES,
    MAX_ROWS,
    Change,
    Handle,
    Omission,
    Record,
    RowPool,
    Table,
    packed,
    unpacked,
)

LOCK_TIMEOUT = 2
"""Seconds for each of two attempts."""

Handles = Mapping[Table, Collection[Handle]]
Records = Mapping[Table, Iterable[tuple[Handle, Record]]]


@dataclass
class _Scan:
    """The rows of a table at the last read."""

    stamp: object = None
    handles: Sequence[Handle] = ()
    positions: dict[Handle, int] = field(default_factory=dict)
    state: bytes = b""


class Database(ABC):
    errors: tuple[type[Exception], ...]
    """The base classes of the driver's errors."""
    timeout_undoes_all = False
    """Whether the server has `innodb_rollback_on_timeout`."""

    def __init__(self, host: Host, name: str, pool: RowPool, ownership: Ownership) -> None:
        self.host, self.name = host, name
        self.omitted: dict[Table, Omission] = {}
        self._pool, self._ownership = pool, ownership
        self._connection: Any = None
        self._doubt: str | None = "it has not answered"
        self._version: object = None
        self._mark: object = None
        """The commit mark just before the last read on this connection."""
        self._scans: dict[Table, _Scan] = {}
        self._positions: dict[Table, dict[Record, int]] = {}

    def __str__(self) -> str:
        return f"the database {self.name} of {self.host.service}"

    @abstractmethod
    def _connect(self) -> Any: ...

    @abstractmethod
    def _ownership_doubt(self) -> str | None:
        """Return why the new connection may lead to data that outlasts the scenario."""

    @abstractmethod
    def _transaction(self, *, writes: bool) -> AbstractContextManager[object]:
        """Show one state, and yield a value that changes with the catalog.

        After an error, closing the connection rolls it back.
        """

    def _commit_mark(self) -> object:
        """Return a value that stays the same only while nothing is committed, or else None."""
        return None

    @abstractmethod
    def _catalog(self) -> Iterable[Table]: ...

    @abstractmethod
    def _size(self, table: Table) -> tuple[int, int]:
        """Return the rows and the bytes of a table, without counting far beyond the limit."""

    @abstractmethod
    def _stamps(self, tables: Sequence[Table]) -> Sequence[object]:
        """Return a value for each table that changes with its rows."""

    @abstractmethod
    def _handles(self, tables: Sequence[Table]) -> Sequence[Sequence[Handle]]: ...

    def _records(self, wanted: Handles) -> Records:
        return {table: zip(each, each, strict=True) for table, each in wanted.items()}

    @abstractmethod
    def _row(self, table: Table, record: Record) -> Row | None: ...

    @abstractmethod
    def _write(self, changes: Sequence[Change], verify: Callable[[], None]) -> None:
        """Apply changes. Where they may have side effects, call `verify` before the commit."""

    def _counters(self) -> Counters:
        return {}

    def _set_counters(self, counters: Counters) -> None:
        raise DatabaseError("it has no sequences")

    def _lock_waits(self) -> int:
        return 0

    def _lock(self, table: Table, rows: Sequence[tuple[Handle, Record]]) -> bool:
        """Begin a transaction that locks some rows, and return whether it has."""
        return False

    def _await_purge(self) -> None:
        return

    @property
    def is_disposable(self) -> bool:
        return self._doubt is None or self.restore_obstacle is None

    @property
    def restore_obstacle(self) -> str | None:
        if self._doubt is not None:
            return f"planc may not have created {self}: {self._doubt}"
        for table, omission in self.omitted.items():
            # Its rows would refer to rows that a restore has removed.
            if omission in (Omission.LARGE, Omission.FORBIDDEN, Omission.OBJECTS):
                return f"{table.name} in {self} is not read, because {omission.value[0]}"
        return None

    def read(self) -> dict[Table, bytes]:
        """Return the state of each table. Like the other requests, it raises DatabaseError."""
        return self._attempt("read", self._read)

    def restore(self, states: Mapping[Table, bytes]) -> None:
        self._attempt("restore", lambda: self._restore(states))

    def counters(self) -> Counters:
        def read() -> Counters:
            with self._transaction(writes=False):
                return self._counters()

        return self._attempt("read", read)

    def rewind(self, counters: Counters) -> None:
        present = self.counters()
        moved = {
            name: counters.get(name)
            for name in {**present, **counters}
            if present.get(name) != counters.get(name)
        }

        def write() -> None:
            if self._doubt is not None:
                raise DatabaseError(self._doubt)
            with self._transaction(writes=True):
                self._set_counters(moved)

        if moved:
            self._attempt("rewind", write)

    def lock_waits(self) -> int:
        return self._attempt("ask", self._lock_waits)

    def lock_rows(self, table: Table, rows: Sequence[Row]) -> bool:
        """The locks end with the connection at the latest."""

        def lock() -> bool:
            self._read()
            if self._doubt is not None or (scan := self._scans.get(table)) is None:
                return False
            positions = ((each, scan.positions[each]) for each in scan.handles)
            pool = self._pool
            found = [(each, pool.records[at]) for each, at in positions if pool.rows[at] in rows]
            return self._lock(table, found)

        return self._attempt("lock rows of", lock)

    def await_purge(self) -> None:
        if self._doubt is None:
            self._attempt("ask", self._await_purge)

    def unlock_rows(self) -> None:
        """Only a server can have locks of planc."""
        return

    def close(self) -> None:
        connection, self._connection, self._version = self._connection, None, None
        self._mark = None
        if connection is not None:
            with suppress(*self.errors):
                connection.close()

    def _attempt[T](self, verb: str, request: Callable[[], T]) -> T:
        errors: tuple[type[Exception], ...] = (*self.errors, OSError, DatabaseError)
        # The server may have been restarted, or another transaction may have interfered.
        for _ in range(2):
            try:
                if self._connection is None:
                    self._connection = self._connect()
                    self._doubt = self._ownership_doubt()
                return request()
            except errors as error:
                self.close()
                reason = str(error).partition("\n")[0]
        raise DatabaseError(f"cannot {verb} {self}: {reason}")

    def _read(self) -> dict[Table, bytes]:
        if not self._has_read(mark := self._commit_mark()):
            with self._transaction(writes=False) as version:
                self._scan(version)
            self._mark = mark
        return self._states()

    def _has_read(self, mark: object) -> bool:
        return mark is not None and mark == self._mark

    def _states(self) -> dict[Table, bytes]:
        return {table: each.state for table, each in self._scans.items()}

    def _restore(self, states: Mapping[Table, bytes]) -> None:
        def verify() -> None:
            self._scan(version)
            if others := self._changes(states):
                raise DatabaseError(f"a trigger or a foreign key changes {others[0].table.name}")

        with self._transaction(writes=self._doubt is None) as version:
            if not self._has_read(self._commit_mark()):
                self._scan(version)
            if changes := self._changes(states):
                if self._doubt is not None or self.restore_obstacle:
                    raise DatabaseError(self.restore_obstacle)
                self._write(changes, verify)

    def _changes(self, states: Mapping[Table, bytes]) -> list[Change]:
        present, records, found = self._states(), self._pool.records, []
        if gone := [each for each, state in states.items() if state and each not in present]:
            raise DatabaseError(f"the table {gone[0].name} was altered or dropped")
        for table in (each for each, state in present.items() if state != states.get(each, b"")):
            scan, missing = self._scans[table], Counter(unpacked(states.get(table, b"")))
            removed = []
            for handle in scan.handles:
                if missing[position := scan.positions[handle]]:
                    missing[position] -= 1
                else:
                    removed.append((handle, records[position]))
            found.append(Change(table, removed, [records[each] for each in missing.elements()]))
        return found

    def _scan(self, version: object) -> None:
        if version != self._version:
            self._select_tables()
            self._version = version
        stamps = self._stamps(list(self._scans)) if self._scans else ()
        found = zip(self._scans.items(), stamps, strict=True)
        if changed := {table: stamp for (table, scan), stamp in found if stamp != scan.stamp}:
            self._scan_tables(changed)

    def _select_tables(self) -> None:
        tables = list(self._catalog())
        # A table stays out, because a restore of an earlier state would otherwise empty it.
        self.omitted |= {each: each.omission for each in tables if each.omission}
        names = {(each.schema, each.name) for each in self.omitted}
        sizes = {each: self._size(each) for each in tables if (each.schema, each.name) not in names}
        for measure, limit in enumerate((MAX_ROWS, MAX_BYTES)):
            amounts = Counter({table: each[measure] for table, each in sizes.items()})
            while amounts.total() > limit:
                ((largest, _),) = amounts.most_common(1)
                self.omitted[largest] = Omission.LARGE
                del amounts[largest], sizes[largest]
        self._scans = {each: _Scan() for each in sizes}

    def _scan_tables(self, stamps: Mapping[Table, object]) -> None:
        scans, wanted = {table: self._scans[table] for table in stamps}, {}
        for (table, scan), handles in zip(scans.items(), self._handles(list(scans)), strict=True):
            scan.stamp, scan.handles = stamps[table], handles
            if new := [each for each in handles if each not in scan.positions]:
                wanted[table] = new
        for table, records in self._records(wanted).items() if wanted else ():
            positions, known = scans[table].positions, self._positions.setdefault(table, {})
            for handle, record in records:
                if record not in known:
                    known[record] = self._pool.add(record, self._row(table, record))
                positions[handle] = known[record]
        for table, scan in scans.items():
            if not all(each in scan.positions for each in wanted.get(table, ())):
                raise DatabaseError(f"{table.name} changed while it was read")
            scan.state = packed(map(scan.positions.__getitem__, scan.handles))


class ServerDatabase(Database):
    def __init__(
        self, server: Server, login: Login, name: str, pool: RowPool, ownership: Ownership
    ) -> None:
        super().__init__(server.host, name, pool, ownership)
        self._server, self._login = server, login

    @abstractmethod
    def _client_address(self) -> str:
        """Ask the server from where this connection comes, and return that as `HOST:PORT`."""

    def unlock_rows(self) -> None:
        if self._connection is not None:
            self._attempt("unlock rows of", lambda: self._connection.rollback())

    def _ownership_doubt(self) -> str | None:
        return self._ownership.doubt_about_server(self._server, self._client_address)
