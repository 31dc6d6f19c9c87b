"""The databases of a MySQL or MariaDB server."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from typing import Any

import pymysql

from planc.commands.init.learning.stores.footprints import Reader
from planc.commands.init.learning.stores.sql_store import SqlStore, connect_setting, json_path
from planc.commands.init.learning.stores.store import Store
from planc.commands.init.learning.stores.tables import Column, ForeignKey, Kind, Place, Table
from planc_runtime.databases import mysql
from planc_runtime.databases.servers import Login, Server

_TABLES = """select table_name, engine from information_schema.tables
where table_schema = database() and table_type in ('BASE TABLE', 'SYSTEM VERSIONED') order by 1"""
_COLUMNS = """select table_name, column_name, data_type, column_default, extra
from information_schema.columns where table_schema = database() and privileges like '%select%'
order by ordinal_position"""
_KEYS = """select table_name, constraint_name, column_name, referenced_table_name,
referenced_column_name from information_schema.key_column_usage where table_schema = database()
and (constraint_name = 'PRIMARY' or referenced_table_schema = database())
order by ordinal_position"""
_KINDS = {"int": Kind.INTEGER, "char": Kind.TEXT, "text": Kind.TEXT, "json": Kind.JSON}
_KINDS |= {"binary": Kind.BINARY, "blob": Kind.BINARY, "point": Kind.OTHER}
"""By the end of a type's name. The last match counts."""


def stores_of(server: Server, login: Login) -> dict[str, Store]:
    return {each: MysqlStore(server, login, each) for each in mysql.database_names(server, login)}


class MysqlStore(SqlStore):
    error = pymysql.Error
    quote = "`"
    text_type = "char"

    def __init__(self, server: Server, login: Login, database: str) -> None:
        setting = connect_setting(server, login, "database", database)
        protocol = f'sql "pymysql" on port {server.port}'
        super().__init__(Reader(server.service, "tables", protocol, (setting,)))
        self._target = server, login, database
        self._counted: set[tuple[str, str]] = set()
        """The columns with `auto_increment`."""
        self._is_mariadb = False

    def _connect(self) -> Any:
        return mysql.connect(*self._target)

    def _begin(self) -> object:
        # At the level `serializable`, a read would lock the application's rows.
        self._fetch("set transaction isolation level repeatable read")
        self._fetch("start transaction with consistent snapshot, read only")
        return self._fetch("show tables")

    def _catalog(self) -> list[Table]:
        self._is_mariadb = "MariaDB" in self._fetch("select version()")[0][0]
        columns = defaultdict[str, dict[str, Column]](dict)
        for table, name, type_name, default, extra in self._fetch(_COLUMNS):
            kinds = [kind for end, kind in _KINDS.items() if type_name.endswith(end)]
            columns[table][name] = Column(kinds[-1] if kinds else Kind.OTHER, default, type_name)
            self._counted |= {(table, name)} if "auto_increment" in extra else set()
        keys = defaultdict[str, dict[tuple[str, str | None], list[Any]]](dict)
        for table, constraint, column, parent, target in self._fetch(_KEYS):
            keys[table].setdefault((constraint, parent), []).append((column, target))
        return [
            Table(
                self.serial,
                "",
                name,
                "it is kept only in memory" * (engine == "MEMORY"),
                columns[name],
                tuple(each for each, _ in keys[name].get(("PRIMARY", None), ())),
                tuple(
                    ForeignKey(tuple(e for e, _ in pairs), "", parent, tuple(e for _, e in pairs))
                    for (_, parent), pairs in keys[name].items()
                    if parent
                ),
            )
            for name, engine in self._fetch(_TABLES)
            if columns[name] and engine
        ]

    def _watermark(self, table: Table) -> str | None:
        for name in (each for each in table.columns if (table.name, each) in self._counted):
            column = self._quoted(name)
            highest = self._fetch(f"select max({column}) from {self._full_name(table)}")[0][0]
            return f"{column} > {highest}"
        return None

    def _contains(self, table: Table, numbers: Collection[int]) -> str:
        cells = ", ".join(f"cast({self._quoted(each)} as binary)" for each in table.columns)
        # The first digits, which the numbers share, rule out most rows in a few comparisons.
        text = f"concat_ws(' ', {cells})"
        starts, wholes = (
            " or ".join(f"instr({text}, '{each}')" for each in sorted(texts))
            for texts in ({str(each)[:4] for each in numbers}, set(map(str, numbers)))
        )
        return f"({starts}) and ({wholes})"

    def _json(self, table: Table, column: str, place: Place) -> str:
        if table.columns[str(place[0])].kind is not Kind.JSON and not self._is_mariadb:
            # In MySQL, one row that is not JSON would make the query fail.
            column = f"if(json_valid({column}), {column}, null)"
        return f"nullif(json_unquote(json_extract({column}, {json_path(place)})), 'null')"

    def _differs(self, constant: str) -> str:
        return f" <=> {constant} is false"

    def _binary_text(self, column: str, *, is_id: bool) -> str:
        return f"lower(hex({column}))" if is_id else f"convert({column} using latin1)"
