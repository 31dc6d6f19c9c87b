"""What the search for footprints needs to know of an SQL database beyond its rows."""

import re
from collections import defaultdict
from collections.abc import Callable, Collection, Mapping
from contextlib import closing, suppress
from functools import cache
from typing import Any

from planc.init.learning.stores.catalog_store import CatalogStore, OpenDatabase
from planc.init.learning.stores.doubts import Doubt
from planc.init.learning.stores.footprints import Query, Reader
from planc.init.learning.stores.selections import Selection
from planc.init.learning.stores.sql_queries import (
    SqlQueries,
)
from planc.init.learning.stores.tables import Column, ForeignKey, Kind, Opaque, Row, Table
from planc_libraries.record_queries import decoded
from planc_runtime.databases import contents
from planc_runtime.databases import tables as catalog

_KINDS = {
    Kind.INTEGER: r"(tiny|small|medium|big)?int(eger)?\b[^\[]*",
    Kind.TEXT: r"\w*(char|text|clob)[^\[]*",
    Kind.JSON: r"jsonb?",
    Kind.BINARY: r"bytea|\w*(binary|blob).*",
}
_BINARY_ID_BYTES = 16


class SqlStore(CatalogStore):
    dialect: type[SqlQueries]
    foreign_keys: str
    """The query for each column of a key: schema, table, key, column, and what it refers to."""

    def __init__(
        self, open_database: OpenDatabase, connect: Callable[[], Any], reader: Reader
    ) -> None:
        super().__init__(open_database)
        self._connect, self._printer = connect, self.dialect(reader, cache(self._spelled))

    def queries(self, selection: Selection) -> tuple[Query, Query] | None:
        return self._printer.queries(selection, is_large=selection.anchor.table in self._large)

    def _fetch(self, query: str) -> list[Any]:
        with closing(self._connect()) as connection, closing(connection.cursor()) as cursor:
            cursor.execute(query)
            return list(cursor.fetchall())

    def _tables_with_keys(
        self, tables: Collection[catalog.Table], passing: Mapping[str, Doubt], own_schema: str = ""
    ) -> dict[catalog.Table, Table]:
        """A table of `own_schema` gets none, because a query need not name it."""
        keys = defaultdict[tuple[str, str], dict[object, ForeignKey]](dict)
        for schema, name, key, column, home, parent, target in self._fetch(self.foreign_keys):
            empty = ForeignKey("" if home == own_schema else home, parent, {})
            keys[schema, name].setdefault(key, empty).targets[column] = target
        found = {}
        for table in tables:
            schema = "" if table.schema == own_schema else table.schema
            columns = {column.name: column_of(column.type) for column in table.columns}
            doubt, links = passing.get(table.name), tuple(keys[table.schema, table.name].values())
            found[table] = Table(self.serial, schema, table.name, doubt, columns, table.key, links)
        return found

    def _row(self, table: Table, cells: contents.Row) -> Row:
        columns = table.columns.items()
        return Row(table, {name: self._value(column, cells[name]) for name, column in columns})

    def _value(self, column: Column, cell: Any) -> Any:
        if column.kind is Kind.BINARY and isinstance(cell, str):
            # SQLite may keep a text in such a column.
            with suppress(ValueError):
                data = bytes.fromhex(cell)
                return cell if len(data) == _BINARY_ID_BYTES else Opaque(data.decode("latin-1"))
        return decoded(cell) if isinstance(cell, str) else cell

    def _spelled(self, name: str) -> str:
        """Return a name without quotes, if the server shows that it reads it in the same way."""
        quoted = catalog.quoted(name, self.dialect.quote)
        source = f"(select 4711 as {quoted}) {quoted}"
        query = f"select {name}, {name}.{name} from {source} where {name} = 4711 group by {name}"
        with suppress(*self._database.errors):
            if name.isascii() and name.isidentifier() and self._fetch(query) == [(4711, 4711)]:
                return name
        return quoted


def column_of(type_name: str) -> Column:
    kinds = (kind for kind, pattern in _KINDS.items() if re.fullmatch(pattern, type_name.lower()))
    return Column(next(kinds, Kind.OTHER), type_name)
