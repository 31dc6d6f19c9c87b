"""An SQLite file of a node. It is read from a copy, as the plan will read it."""

import os
from collections import defaultdict
from collections.abc import Collection, Mapping
from dataclasses import replace
from functools import partial
from pathlib import PurePosixPath

from planc.init.learning.stores.doubts import Doubt
from planc.init.learning.stores.footprints import Reader
from planc.init.learning.stores.sql_queries import (
    SqliteQueries,
)
from planc.init.learning.stores.sql_store import SqlStore, column_of
from planc.init.learning.stores.tables import Column, Table
from planc.syntax.printer import literal, printed
from planc.syntax.printer.generated_nodes import text, verbatim
from planc_libraries import sqlite_copy
from planc_runtime.databases import tables as catalog
from planc_runtime.databases.servers import Host
from planc_runtime.databases.sqlite import SqliteDatabase

_TYPES = """select t.name, c.name, c.type from sqlite_master t, pragma_table_info(t.name) c
where t.type = 'table' and t.rootpage > 0"""
"""A virtual table has no page, and may need an extension."""


class SqliteStore(SqlStore):
    fix = "use a smaller database without extensions"
    dialect = SqliteQueries
    # A key without a target refers to the primary key.
    foreign_keys = """select '', t.name, k.id, k."from", '', p.name, c.name
    from sqlite_master t, pragma_foreign_key_list(t.name) k,
    sqlite_master p, pragma_table_info(p.name) c
    where t.type = 'table' and p.rootpage > 0 and lower(p.name) = lower(k."table")
    and coalesce(lower(c.name) = lower(k."to"), c.pk = k.seq + 1)"""

    def __init__(self, host: Host, path: str) -> None:
        setting = f"connect files node.files, database {_portable(host, path)}"
        reader = Reader(host.service, "tables", f'sql "{sqlite_copy.__name__}"', (setting,))
        connect = partial(sqlite_copy.Connection, host.inspector, path)
        super().__init__(partial(SqliteDatabase, host, path), connect, reader)

    def _describe(self, tables: Collection[catalog.Table]) -> Mapping[catalog.Table, Table]:
        columns = defaultdict[str, dict[str, Column]](dict)
        for name, column, type_name in self._fetch(_TYPES):
            columns[name][column] = column_of(type_name)
        return {
            entry: replace(
                table, columns=columns[table.name], doubt=Doubt.INDEX if entry.part_of else None
            )
            for entry, table in self._tables_with_keys(tables, {}).items()
        }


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
