"""The databases of a MySQL or MariaDB server."""

from collections.abc import Collection, Mapping
from functools import partial

from planc.init.learning.stores.doubts import Doubt
from planc.init.learning.stores.sql_queries import MysqlQueries, server_reader
from planc.init.learning.stores.sql_store import SqlStore
from planc.init.learning.stores.store import Store
from planc.init.learning.stores.tables import Table
from planc_runtime.databases import mysql
from planc_runtime.databases import tables as catalog
from planc_runtime.databases.servers import Login, Server

_IN_MEMORY = """select table_name from information_schema.tables
where table_schema = database() and engine = 'MEMORY'"""


def stores_of(server: Server, login: Login) -> dict[str, Store]:
    return {each: MysqlStore(server, login, each) for each in mysql.database_names(server, login)}


class MysqlStore(SqlStore):
    dialect = MysqlQueries
    foreign_keys = """select '', table_name, constraint_name, column_name,
    '', referenced_table_name, referenced_column_name from information_schema.key_column_usage
    where table_schema = database() and referenced_table_schema = database()
    order by ordinal_position"""

    def __init__(self, server: Server, login: Login, database: str) -> None:
        target = server, login, database
        connect, reader = partial(mysql.connect, *target), server_reader(*target, "database")
        super().__init__(partial(mysql.MysqlDatabase, *target), connect, reader)

    def _describe(self, tables: Collection[catalog.Table]) -> Mapping[catalog.Table, Table]:
        passing = {name: Doubt.VOLATILE for (name,) in self._fetch(_IN_MEMORY)}
        return self._tables_with_keys(tables, passing)
