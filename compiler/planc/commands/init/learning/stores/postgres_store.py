"""The databases of a PostgreSQL server."""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Mapping
from typing import Any

import psycopg

from planc.commands.init.learning.stores.footprints import Reader
from planc.commands.init.learning.stores.sql_store import SqlStore, binary_value, connect_setting
from planc.commands.init.learning.stores.store import Store
from planc.commands.init.learning.stores.tables import (
    Column,
    ForeignKey,
    Kind,
    Opaque,
    Place,
    Row,
    Table,
)
from planc_runtime.databases import postgres
from planc_runtime.databases.servers import TIMEOUT, Login, RefusedLogin, Server

_TABLES = """from pg_class t join pg_namespace s on s.oid = t.relnamespace
join pg_attribute a on a.attrelid = t.oid and a.attnum > 0 and not a.attisdropped
{}
where t.relkind in ('r', 'p') and t.relpersistence <> 't'
and s.nspname !~ '^(pg_|information_schema$|_timescaledb)'
and exists (select from pg_attribute where attrelid = t.oid and attnum > 0 and attinhcount = 0
  and not attisdropped) and not row_security_active(t.oid)
and has_schema_privilege(s.oid, 'usage') and has_table_privilege(t.oid, 'select')"""
"""A table without a column of its own, such as a partition, is read through its parent."""
_FORBIDDEN = """select relname from pg_stat_user_tables where schemaname !~ '^(pg_|_timescaledb)'
and relid not in (select inhrelid from pg_inherits)
and (row_security_active(relid) or not has_table_privilege(relid, 'select')) order by 1"""
_VERSION = "select count(*), sum(t.oid::bigint) " + _TABLES.format("")
_COLUMNS = """select t.oid, s.nspname, t.relname, t.relpersistence = 'u', a.attname, y.typname,
y.typcategory::text, pg_get_expr(d.adbin, d.adrelid) {} order by t.oid, a.attnum""".format(
    _TABLES.format("""join pg_type y on y.oid = a.atttypid
left join pg_attrdef d on d.adrelid = t.oid and d.adnum = a.attnum""")
)
_NAMES = """array(select attname::text from unnest({}) with ordinality k (number, place)
join pg_attribute on attrelid = {} and attnum = number order by place)"""
_KEYS = f"""select conrelid, confrelid, {_NAMES.format("conkey", "conrelid")},
{_NAMES.format("confkey", "confrelid")}
from pg_constraint where contype in ('p', 'f') order by oid"""
_KINDS = {"json": Kind.JSON, "jsonb": Kind.JSON, "bytea": Kind.BINARY, "bool": Kind.BOOLEAN}
_KINDS |= dict.fromkeys(("int2", "int4", "int8"), Kind.INTEGER)
_DERIVED_TYPES = ("tsvector", "vector")


def stores_of(server: Server, login: Login) -> dict[str, Store]:
    return {
        each: PostgresStore(server, login, each) for each in postgres.database_names(server, login)
    }


class PostgresStore(SqlStore):
    error = psycopg.Error

    def __init__(self, server: Server, login: Login, database: str) -> None:
        setting = connect_setting(server, login, "dbname", database)
        protocol = f'sql "psycopg" on port {server.port}'
        super().__init__(Reader(server.service, "tables", protocol, (setting,)))
        self._target = server, login, database
        self._visible: set[tuple[str, str]] = set()

    def _connect(self) -> Any:
        return postgres.connect(*self._target)

    def _begin(self) -> object:
        settings = f"set local statement_timeout = '{TIMEOUT}s'; set local jit = off"
        self._fetch(f"begin isolation level repeatable read read only; {settings}")
        return self._fetch(_VERSION)

    def _catalog(self) -> list[Table]:
        names, columns = {}, defaultdict[int, dict[str, Column]](dict)
        for oid, *table, column, type_name, category, default in self._fetch(_COLUMNS):
            names[oid] = table
            kind = _KINDS.get(type_name, Kind.TEXT if category == "S" else Kind.OTHER)
            if type_name not in _DERIVED_TYPES:
                columns[oid][column] = Column(kind, default, type_name)
        if not names and self._fetch("select 1 from pg_stat_user_tables limit 1"):
            raise RefusedLogin("the user may read none of its tables in full")
        self.forbidden = [name for (name,) in self._fetch(_FORBIDDEN)]
        keys, foreign_keys = {}, defaultdict(list)
        for oid, parent, own, targets in self._fetch(_KEYS):
            if not parent:
                keys[oid] = tuple(own)
            elif parent in names:
                schema, name, _ = names[parent]
                foreign_keys[oid].append(ForeignKey(tuple(own), schema, name, tuple(targets)))
        visible = self._fetch("select oid from pg_class where pg_table_is_visible(oid)")
        self._visible = {(names[oid][0], names[oid][1]) for (oid,) in visible if oid in names}
        return [
            Table(
                self.serial,
                schema,
                name,
                "it is unlogged, so a crash empties it" * is_unlogged,
                columns[oid],
                keys.get(oid, ()),
                tuple(foreign_keys[oid]),
            )
            for oid, (schema, name, is_unlogged) in names.items()
        ]

    def _watermark(self, table: Table) -> str:
        if (by_key := self._above_key(table)) is not None:
            return by_key
        # This includes the rows of all transactions that this one does not see.
        oldest = self._fetch("select txid_snapshot_xmin(txid_current_snapshot())")[0][0]
        return f"age(xmin) <= age('{oldest % 2**32}'::xid)"

    def _above_key(self, table: Table) -> str | None:
        """Return a condition that an index can answer, if a sequence supplies the keys."""
        if len(table.key) != 1 or table.columns[table.key[0]].kind is not Kind.INTEGER:
            return None
        name, key = self._full_name(table), self._quoted(table.key[0])
        of_key = "pg_get_serial_sequence(%s, %s)::regclass"
        readable = f"has_sequence_privilege({of_key}, 'select, usage')"
        query = f"select case when {readable} then pg_sequence_last_value({of_key}) end"
        last = self._connection.execute(query, [name, table.key[0]] * 2).fetchone()[0]
        highest = self._fetch(f"select max({key}) from {name}")[0][0]
        return None if last is None or last < highest else f"{key} > {highest}"

    def _select(self, conditions: Mapping[Table, str]) -> list[Row]:
        tables = list(conditions)
        # As JSON, all tables fit into one query, and no type needs a decoder.
        parts = (
            f"select {index}, row_to_json(whole_row.*)::text "
            f"from {self._full_name(table)} whole_row where {conditions[table]}"
            for index, table in enumerate(tables)
        )
        rows = self._fetch(" union all ".join(parts)) if tables else []
        return [_row(tables[index], json.loads(text)) for index, text in rows]

    def _json(self, table: Table, column: str, place: Place) -> str:
        *steps, last = (f"'{e}'" if isinstance(e, str) else str(e) for e in place[1:])
        return f"{'->'.join((column, *steps))}->>{last}"

    def _binary_text(self, column: str, *, is_id: bool) -> str:
        return f"encode({column}, '{'hex' if is_id else 'escape'}')"

    def _differs(self, constant: str) -> str:
        return f" is distinct from {constant}"

    def _table_name(self, table: Table) -> str:
        is_visible = (table.schema, table.name) in self._visible
        return self._name(table.name) if is_visible else super()._table_name(table)


def _row(table: Table, cells: Mapping[str, Any]) -> Row:
    values = {}
    for name, column in table.columns.items():
        value = cells.get(name)
        if column.kind is Kind.BINARY and value is not None:
            value = binary_value(bytes.fromhex(value[2:]))
        elif column.kind is Kind.OTHER and isinstance(value, list | dict):
            value = Opaque(json.dumps(value))
        elif column.kind is Kind.JSON and isinstance(value, str):
            value = Opaque(value)
        values[name] = value
    return Row(table, values)
