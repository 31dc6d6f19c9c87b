"""An SQLite file of a node. It is read from a copy, which no lock of the service can delay."""

import marshal
import re
import sqlite3
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from pathlib import PurePosixPath
from typing import Any

from planc_libraries import sqlite_copy
from planc_runtime.databases.contents import Counters, DatabaseError, Row
from planc_runtime.databases.database import LOCK_TIMEOUT, Database
from planc_runtime.databases.ownership import Ownership
from planc_runtime.databases.servers import Host
from planc_runtime.databases.tables import (
    MAX_BYTES,
    Change,
    Column,
    Handle,
    Omission,
    Record,
    RowPool,
    Table,
    quoted,
)

TABLES = "select name, sql from sqlite_master where type = 'table' and name not glob 'sqlite_*'"
_SHADOW = re.compile(
    r"(.+)_(content|data|idx|docsize|config|segments|segdir|stat|node|parent|rowid)"
)
_ROWID = Column("_rowid_", "rowid")
_FORMAT = 2
"""The last format of `marshal` in which equal values have equal bytes. It tells 1 from 1.0."""


def is_virtual(definition: str) -> bool:
    return definition.upper().startswith("CREATE VIRTUAL")


def shadow_tables(definitions: Mapping[str, str]) -> dict[str, str]:
    """Return the full-text or spatial index for each table in which SQLite stores one."""
    found = filter(None, map(_SHADOW.fullmatch, definitions))
    return {each[0]: each[1] for each in found if is_virtual(definitions.get(each[1], ""))}


class SqliteDatabase(Database):
    errors = (sqlite3.Error,)

    def __init__(self, host: Host, path: str, pool: RowPool, ownership: Ownership) -> None:
        super().__init__(host, PurePosixPath(path).name, pool, ownership)
        self.path = path
        self._first_stamp: object = None
        self._has_changed = False

    @property
    def restore_obstacle(self) -> str | None:
        # A project may have files that the service only reads, or does not use at all.
        return super().restore_obstacle if self._has_changed else None

    def _connect(self) -> Any:
        self._stamped: tuple[object, Sequence[object]] = None, ()
        return sqlite_copy.Connection(self.host.inspector, self.path)

    def _ownership_doubt(self) -> str | None:
        return self._ownership.doubt_about_path(self.host, self.path)

    @contextmanager
    def _transaction(self, *, writes: bool) -> Iterator[object]:
        with closing(self._connection.cursor()) as cursor:
            self._copy: sqlite3.Connection = cursor.connection
        stamp = self._connection.stamp
        self._first_stamp = self._first_stamp or stamp
        self._has_changed |= stamp is None or stamp != self._first_stamp
        yield self._fetch(TABLES)

    def _catalog(self) -> Iterator[Table]:
        size = self._fetch("pragma page_count")[0][0] * self._fetch("pragma page_size")[0][0]
        if size > MAX_BYTES:
            raise DatabaseError(Omission.LARGE.value[0])
        definitions = dict(self._fetch(TABLES))
        shadows = shadow_tables(definitions)
        for name, definition in definitions.items():
            if is_virtual(definition):
                if name not in shadows.values():
                    yield Table("", name, (), (), Omission.MANAGED)
                continue
            cells = self._fetch("select name, hidden, pk from pragma_table_xinfo(?)", name)
            columns = [Column(column, "", bool(hidden)) for column, hidden, _ in cells]
            key = tuple(each[0] for each in sorted(cells, key=lambda each: each[2]) if each[2])
            # Only a table without a rowid is an index itself.
            if not self._fetch("select 1 from pragma_index_info(?)", name):
                columns.insert(0, _ROWID)
            yield Table("", name, tuple(columns), key, part_of=shadows.get(name, ""))

    def _size(self, table: Table) -> tuple[int, int]:
        return self._fetch(f"select count(*) from {quoted(table.name)}")[0][0], 0

    def _stamps(self, tables: Sequence[Table]) -> Sequence[object]:
        if self._stamped[0] is not self._copy:
            self._stamped = self._copy, [marshal.dumps(self._all(e), _FORMAT) for e in tables]
        return self._stamped[1]

    def _handles(self, tables: Sequence[Table]) -> Sequence[Sequence[Handle]]:
        return [[marshal.dumps(row, _FORMAT) for row in self._all(each)] for each in tables]

    def _all(self, table: Table) -> list[Any]:
        rowid = f"{_ROWID.name}, " if _ROWID in table.columns else ""
        return self._fetch(f"select {rowid}* from {quoted(table.name)}")

    def _row(self, table: Table, record: Record) -> Row | None:
        # The texts of a full-text table may be stored nowhere else, unlike its index.
        if table.part_of and table.name != f"{table.part_of}_content":
            return None
        return {k: _value(cell) for k, cell in _cells(table, record).items() if k != _ROWID.name}

    def _write(self, changes: Sequence[Change], verify: Callable[[], None]) -> None:
        statements = []
        for table, removed, added in changes:
            name, key = quoted(table.name), [_ROWID.name] if _ROWID in table.columns else table.key
            for _, record in removed:
                columns, marks, values = _bound(key, _cells(table, record))
                statements.append((f"delete from {name} where ({columns}) = ({marks})", values))
            for record in added:
                columns, marks, values = _bound(table.written, _cells(table, record))
                statements.append((f"insert into {name} ({columns}) values ({marks})", values))
        self._execute([each.table.name for each in changes], statements)

    def _counters(self) -> Counters:
        exists = self._fetch("select 1 from sqlite_master where name = 'sqlite_sequence'")
        return (
            dict(self._fetch("select name, seq from sqlite_sequence where seq")) if exists else {}
        )

    def _set_counters(self, counters: Counters) -> None:
        update = "update sqlite_sequence set seq = ? where name = ?"
        self._execute([], [(update, [last or 0, name]) for name, last in counters.items()])

    def _execute(self, tables: list[str], statements: list[tuple[str, list[Any]]]) -> None:
        request = marshal.dumps((LOCK_TIMEOUT, tables, statements))
        self.host.inspector.write_database(
            self.path, self._ownership.folders_of(self.host), request
        )

    def _fetch(self, query: str, *values: str) -> list[Any]:
        try:
            self._copy.text_factory = str
            return self._copy.execute(query, values).fetchall()
        except sqlite3.OperationalError:
            # SQLite accepts any bytes as a text. This decoder keeps them, but is slower.
            self._copy.text_factory = lambda data: data.decode(errors="surrogateescape")
            return self._copy.execute(query, values).fetchall()


def _cells(table: Table, record: Record) -> dict[str, Any]:
    return dict(zip((each.name for each in table.columns), marshal.loads(record), strict=True))


def _bound(columns: Sequence[str], cells: Mapping[str, Any]) -> tuple[str, str, list[Any]]:
    """Return the names, the placeholders and the parameters for some cells."""
    marks, values = [], []
    for cell in map(cells.__getitem__, columns):
        is_invalid = isinstance(cell, str) and _value(cell) != cell
        marks.append("cast(? as text)" if is_invalid else "?")
        values.append(cell.encode(errors="surrogateescape") if is_invalid else cell)
    return ", ".join(map(quoted, columns)), ", ".join(marks), values


def _value(cell: Any) -> Any:
    if isinstance(cell, str):
        return cell.encode(errors="backslashreplace").decode()
    return cell.hex() if isinstance(cell, bytes) else cell
