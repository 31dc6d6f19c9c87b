"""The databases of a PostgreSQL server."""

import json
from collections.abc import Collection, Mapping
from functools import partial
from typing import Any

from planc.init.learning.stores.doubts import Doubt
from planc.init.learning.stores.sql_queries import PostgresQueries, server_reader
from planc.init.learning.stores.sql_store import SqlStore
from planc.init.learning.stores.store import Store
from planc.init.learning.stores.tables import Column, Kind, Opaque, Table
from planc_runtime.databases import postgres
from planc_runtime.databases import tables as catalog
from planc_runtime.databases.servers import Login, Server

_UNLOGGED = "select relname from pg_class where relpersistence = 'u'"
_PARTS = """select relname from pg_class t join pg_inherits on inhrelid = t.oid where not exists (
select from pg_attribute where attrelid = t.oid and attnum > 0 and attinhcount = 0)"""
"""A table that only inherits its columns may be one for each month, and missing in a later run."""
_DERIVED_TYPES = ("tsvector", "vector")


def stores_of(server: Server, login: Login) -> dict[str, Store]:
    return {
        each: PostgresStore(server, login, each) for each in postgres.database_names(server, login)
    }


class PostgresStore(SqlStore):
    dialect = PostgresQueries
    foreign_keys = """
    select s.nspname, t.relname, k.oid, c.attname, ps.nspname, p.relname, pc.attname
    from pg_constraint k cross join unnest(conkey, confkey) pair (own, target)
    join pg_class t on t.oid = conrelid join pg_namespace s on s.oid = t.relnamespace
    join pg_class p on p.oid = confrelid join pg_namespace ps on ps.oid = p.relnamespace
    join pg_attribute c on c.attrelid = t.oid and c.attnum = own
    join pg_attribute pc on pc.attrelid = p.oid and pc.attnum = target order by k.oid, own"""

    def __init__(self, server: Server, login: Login, database: str) -> None:
        target = server, login, database
        connect, reader = partial(postgres.connect, *target), server_reader(*target, "dbname")
        super().__init__(partial(postgres.PostgresDatabase, *target), connect, reader)

    def _describe(self, tables: Collection[catalog.Table]) -> Mapping[catalog.Table, Table]:
        passing = {name: Doubt.VOLATILE for (name,) in self._fetch(_UNLOGGED)}
        passing |= {name: Doubt.PARTITION for (name,) in self._fetch(_PARTS)}
        [(own_schema,)] = self._fetch("select current_schema()")
        return self._tables_with_keys(tables, passing, own_schema)

    def _value(self, column: Column, cell: Any) -> Any:
        """A query can descend only into a column whose type is JSON."""
        if column.type in _DERIVED_TYPES:
            return None
        if column.kind is Kind.JSON:
            return Opaque(cell) if isinstance(cell, str) else cell
        if isinstance(cell, list | dict):
            return Opaque(json.dumps(cell))
        return super()._value(column, cell) if column.kind is Kind.BINARY else cell
