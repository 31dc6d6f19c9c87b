"""An SQLite file of a node. It is read from a copy, as the plan will read it."""

from __future__ import annotations

import os
import sqlite3
from collections import defaultdict
from collections.abc import Collection
from contextlib import closing
from pathlib import PurePosixPath
from typing import Any

from planc.commands.init.learning.stores.footprints import Reader
from planc.commands.init.learning.stores.sql_store import SqlStore, json_path
from planc.commands.init.learning.stores.tables import Column, ForeignKey, Kind, Place, Row, Table
from planc.syntax.printer import literal, printed
from planc.syntax.printer.generated_nodes import text, verbatim
from planc_libraries import sqlite_copy
from planc_runtime.databases.servers import Host
from planc_runtime.databases.sqlite import TABLES, is_virtual, shadow_tables

_INDEX = "a full-text index"


class SqliteStore(SqlStore):
    error = sqlite3.Error
    fix = "use a smaller database without extensions"

    def __init__(self, host: Host, path: str) -> None:
        setting = f"connect files node.files, database {_portable(host, path)}"
        super().__init__(
            Reader(host.service, "tables", f'sql "{sqlite_copy.__name__}"', (setting,))
        )
        self.path = path
        self._files = sqlite_copy.Connection(host.inspector, path)

    def read(self, numbers: Collection[int]) -> list[Row]:
        # Each read gets one copy for all of its queries.
        self._connection = None
        return super().read(numbers)

    def close(self) -> None:
        self._connection = None
        self._files.close()

    def _connect(self) -> Any:
        with closing(self._files.cursor()) as cursor:
            return cursor.connection

    def _begin(self) -> object:
        return self._fetch(TABLES)

    def _catalog(self) -> list[Table]:
        declared = dict(self._fetch(TABLES))
        # A virtual table may need an extension. Other tables with its name hold its contents.
        shadows = shadow_tables(declared)
        described = {e: self._columns(e) for e, sql in declared.items() if not is_virtual(sql)}
        keys = {
            name: tuple(each[1] for each in sorted(rows, key=lambda e: e[5]) if each[5])
            for name, rows in described.items()
        }
        return [
            Table(
                self.serial,
                "",
                name,
                _INDEX if name in shadows and not name.endswith("_content") else "",
                {each[1]: Column(_kind(each[2].upper()), each[4]) for each in rows},
                keys[name],
                self._foreign_keys(name, keys),
                doubt=_INDEX if name in shadows else "",
            )
            for name, rows in described.items()
        ]

    def _columns(self, table: str) -> list[Any]:
        return self._fetch(f"pragma table_info({self._quoted(table)})")

    def _foreign_keys(self, table: str, keys: dict[str, tuple[str, ...]]) -> tuple[ForeignKey, ...]:
        names, pairs = {each.lower(): each for each in keys}, defaultdict(list)
        for number, _, parent, column, target, *_ in self._fetch(
            f"pragma foreign_key_list({self._quoted(table)})"
        ):
            if parent.lower() in names:
                pairs[number, names[parent.lower()]].append((column, target))
        found = []
        for (_, parent), columns in pairs.items():
            spelled = {each[1].lower(): each[1] for each in self._columns(parent)}
            targets = tuple(spelled.get(e.lower(), "") for _, e in columns if e) or keys[parent]
            if targets and all(targets):
                found.append(ForeignKey(tuple(each for each, _ in columns), "", parent, targets))
        return tuple(found)

    def _watermark(self, table: Table) -> str | None:
        name = self._full_name(table)
        try:
            highest, count = self._fetch(f"select max(_rowid_), count(*) from {name}")[0]
        except sqlite3.OperationalError:
            return None
        # An integer key is the rowid. If the application draws those at random, they are sparse.
        return f"_rowid_ > {highest}" if highest <= count * 100 else None

    def _json(self, table: Table, column: str, place: Place) -> str:
        # One row that is not JSON would make the query fail.
        return f"json_extract(iif(json_valid({column}), {column}, null), {json_path(place)})"

    def _json_as_text(self, cell: str, *, is_number: bool) -> str:
        return f"cast({cell} as text)" if is_number else cell

    def _json_constant(self, value: str | int | bool) -> str:
        return super()._json_constant(value) if isinstance(value, str) else str(int(value))


def _portable(host: Host, path: str) -> str:
    """Write a path as a string that holds in each run and in each checkout of the project."""
    folders = [("node.data", host.data)]
    if (sandbox := host.node.launch.sandbox) is not None:
        folders.append(("project", str(sandbox.project)))
    for name, folder in folders:
        for spelling in (folder, os.path.realpath(folder)):
            if (file := PurePosixPath(path)).is_relative_to(spelling):
                return printed(text(verbatim(name), f"/{file.relative_to(spelling)}"))
    return literal(path)


def _kind(declared: str) -> Kind:
    if "INT" in declared:
        return Kind.INTEGER
    if any(each in declared for each in ("CHAR", "CLOB", "TEXT")):
        return Kind.TEXT
    return Kind.BINARY if "BLOB" in declared else Kind.OTHER
