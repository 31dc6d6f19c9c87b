"""The databases of a MySQL or MariaDB server. A row's handle is a digest of its cells."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from typing import Any

import pymysql

from planc_runtime.databases.contents import Counters, DatabaseError, Row
from planc_runtime.databases.database import LOCK_TIMEOUT, Handles, Records, ServerDatabase
from planc_runtime.databases.innodb_purge import (
    await_purge_of_mariadb,
    await_purge_of_mysql,
)
from planc_runtime.databases.servers import (
    TIMEOUT,
    Login,
    RefusedLogin,
    Server,
    Unreadable,
)
from planc_runtime.databases.tables import (
    MAX_ROWS,
    Change,
    Column,
    Handle,
    Omission,
    Record,
    Table,
    exact_json,
    exact_number,
    quoted,
)

# The variable is a word since MariaDB 12.
_DATABASES = """select schema_name from information_schema.schemata
where concat(@@read_only) in ('0', 'OFF')
and schema_name not in ('mysql', 'sys', 'information_schema', 'performance_schema')"""
_ACCESS_DENIED = (1044, 1045, 1130, 1698)
_SETTINGS = f"""set names utf8mb4, sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES',
time_zone = '+00:00', foreign_key_checks = 0, sql_safe_updates = 0, group_concat_max_len = 1 << 26,
lock_wait_timeout = {LOCK_TIMEOUT}, innodb_lock_wait_timeout = {LOCK_TIMEOUT}"""
_ROLLBACK_ON_TIMEOUT = """show global variables
where variable_name = 'innodb_rollback_on_timeout' and value = 'ON'"""
_DEFINITIONS = """show global status where variable_name
in ('Com_alter_table', 'Com_drop_table', 'Com_rename_table', 'Com_create_table')"""
_CREATION_TIMES = """select table_name, create_time, engine, create_time > now() - interval 2 second
from information_schema.tables where table_schema = database() order by 1"""
_TABLES = """select table_name, data_length, create_options not like '%DIRECTORY%'
and engine in ('InnoDB', 'MyISAM', 'Aria', 'MEMORY', 'ROCKSDB') from information_schema.tables
where table_schema = database() and table_type in ('BASE TABLE', 'SYSTEM VERSIONED') order by 1"""
_COLUMNS = """select table_name, column_name, data_type, coalesce(generation_expression, ''),
column_key = 'PRI', privileges like '%select%' from information_schema.columns
where table_schema = database() order by ordinal_position"""
_TRIGGERS = """select trigger_name, definer from information_schema.triggers
where event_object_schema = database() and event_object_table = %s order by action_order"""
_LOCK_WAITS = """select 1 from information_schema.processlist
where state = 'User lock' or state like 'Waiting for % lock'"""
_BINARY = (
    "binary",
    "blob",
    "bit",
    "geometry",
    "point",
    "linestring",
    "polygon",
    "collection",
    "vector",
)
"""The ends of the names of the types that have no exact text."""


def database_names(server: Server, login: Login) -> list[str]:
    """Raises Unreadable."""
    try:
        with closing(connect(server, login, "")) as connection, connection.cursor() as cursor:
            cursor.execute(
                "select database()" if server.is_declared and connection.db else _DATABASES
            )
            return [name for (name,) in cursor.fetchall()]
    except (pymysql.Error, RuntimeError, TypeError) as error:
        is_refusal = bool(error.args) and error.args[0] in _ACCESS_DENIED
        raise (RefusedLogin if is_refusal else Unreadable)(str(error)) from None


def connect(server: Server, login: Login, database: str) -> Any:
    settings = server.settings(login)
    if database:
        settings["database"] = database
    settings |= {"connect_timeout": 3, "read_timeout": TIMEOUT, "autocommit": True}
    return pymysql.connect(**settings)


class MysqlDatabase(ServerDatabase):
    errors = (pymysql.Error,)

    def _connect(self) -> Any:
        self._bytes: dict[Table, int] = {}
        self._digests: dict[Table, str] = {}
        self._creations: str | None = None
        self._creation_times: list[Any] = []
        self._connection = connect(self._server, self._login, self.name)
        self._fetch(_SETTINGS)
        self.timeout_undoes_all = bool(self._fetch(_ROLLBACK_ON_TIMEOUT))
        # At the level `serializable`, a read would lock the application's rows.
        self._fetch("set session transaction isolation level repeatable read")
        self._connection.autocommit(False)
        return self._connection

    def _client_address(self) -> str:
        query = "select host from information_schema.processlist where id = connection_id()"
        return next((str(host) for (host,) in self._fetch(query)), "")

    @contextmanager
    def _transaction(self, *, writes: bool) -> Iterator[object]:
        if self._version is None and self._doubt is None:
            self._repair_tables()
        self._fetch(f"start transaction read {'write' if writes else 'only'}")
        yield self._catalog_version()
        self._fetch("commit")

    def _catalog_version(self) -> object:
        """Some services send `create table if not exists` with each request, to no effect."""
        counts = dict(self._fetch(_DEFINITIONS))
        if (creations := counts.pop("Com_create_table", None)) != self._creations:
            self._creations, self._creation_times = creations, self._fetch(_CREATION_TIMES)
        # A table that is replaced within a second of its creation keeps its time.
        if any(is_recent for *_, is_recent in self._creation_times):
            counts["Com_create_table"] = creations
        return counts, self._creation_times, self._fetch("show tables")

    def _repair_tables(self) -> None:
        # After a crash, a query repairs a MyISAM table, but not in a read-only transaction.
        for name in (name for name, _, is_local in self._fetch(_TABLES) if is_local is None):
            with suppress(pymysql.Error):
                self._fetch(f"select 1 from {_quoted(name)} limit 1")

    def _catalog(self) -> Iterator[Table]:
        columns, keys, forbidden = defaultdict(list), defaultdict[str, list[str]](list), set()
        for name, column, type_name, expression, is_key, is_readable in self._fetch(_COLUMNS):
            # The period of a versioned row begins again with a restore.
            if expression not in ("ROW START", "ROW END"):
                columns[name].append(Column(column, type_name, bool(expression)))
                keys[name] += [column] if is_key else []
            if not is_readable:
                forbidden.add(name)
        for name, size, is_local in self._fetch(_TABLES):
            omission = Omission.FORBIDDEN if name in forbidden or not columns[name] else None
            omission = omission if is_local else Omission.FOREIGN
            table = Table("", name, tuple(columns[name]), tuple(keys[name]), omission)
            self._bytes[table], self._digests[table] = size or 0, _digest(table)
            yield table

    def _size(self, table: Table) -> tuple[int, int]:
        some = f"select 1 from {_quoted(table.name)} limit {MAX_ROWS + 1}"
        return self._fetch(f"select count(*) from ({some}) t")[0][0], self._bytes[table]

    def _stamps(self, tables: Sequence[Table]) -> Sequence[object]:
        parts = (
            f"(select coalesce(sum(cast(conv({self._digests[each]}, 16, 10) as unsigned)), 0) "
            f"from {_quoted(each.name)})"
            for each in tables
        )
        return list(self._fetch(f"select concat_ws(' ', {', '.join(parts)})")[0][0].split())

    def _handles(self, tables: Sequence[Table]) -> Sequence[Sequence[Handle]]:
        return [self._handles_of(each) for each in tables]

    def _handles_of(self, table: Table) -> Sequence[Handle]:
        digests = f"group_concat({self._digests[table]} separator ' ')"
        return (self._fetch(f"select {digests} from {_quoted(table.name)}")[0][0] or "").split()

    def _records(self, wanted: Handles) -> Records:
        return {table: self._records_of(table, handles) for table, handles in wanted.items()}

    def _records_of(
        self, table: Table, handles: Collection[Handle]
    ) -> Iterable[tuple[Handle, Record]]:
        digest, cells = self._digests[table], ", ".join(map(_cell, table.columns))
        wanted = f"{digest} in {self._constants(handles)}"
        rows = self._fetch(f"select {digest}, {cells} from {_quoted(table.name)} where {wanted}")
        return ((each[0], each[1:]) for each in rows)

    def _row(self, table: Table, record: Record) -> Row:
        return {e.name: _value(e.type, cell) for e, cell in zip(table.columns, record, strict=True)}

    def _write(self, changes: Sequence[Change], verify: Callable[[], None]) -> None:
        with self._without_triggers([each.table.name for each in changes]):
            for table, removed, added in changes:
                for handle, record in removed:
                    self._delete(table, handle, record)
                target = f"{_quoted(table.name)} ({', '.join(map(_quoted, table.written))})"
                for record in added:
                    cells = zip(table.columns, record, strict=True)
                    values = self._constants(cell for e, cell in cells if not e.is_generated)
                    self._fetch(f"insert into {target} values {values}")
            # The catalog hides triggers from a login that may not change them.
            if self._login.user != self._server.product.default_login.user:
                verify()
            self._fetch("commit")

    def _one_row(self, table: Table, handle: Handle, record: Record) -> str:
        """Return the end of a statement about one row. The key spares a scan, and its locks."""
        conditions = [f"{self._digests[table]} = '{handle}'"]
        for column, cell in zip(table.columns, record, strict=True):
            if column.name in table.key and column.type != "bit":
                conditions.append(f"{_quoted(column.name)} = {self._constants([cell])}")
        return f"from {_quoted(table.name)} where {' and '.join(conditions)} limit 1"

    def _delete(self, table: Table, handle: Handle, record: Record) -> None:
        self._fetch(f"delete {self._one_row(table, handle, record)}")
        if not self._connection.affected_rows():
            raise DatabaseError(f"another transaction has changed {table.name} meanwhile")

    @contextmanager
    def _without_triggers(self, tables: Sequence[str]) -> Iterator[None]:
        """Drop triggers, which cannot be disabled. A lock keeps the service out meanwhile."""
        triggers = [(table, *each) for table in tables for each in self._fetch(_TRIGGERS, table)]
        with ExitStack() as undo:
            if triggers:
                locks = (
                    f"{_quoted(e.name)} {'write' if e.name in tables else 'read'}"
                    for e in self._scans
                )
                self._fetch(f"lock tables {', '.join(locks)}")
                undo.callback(self._fetch, "unlock tables")
            for table, name, definer in reversed(triggers):
                # A login may be allowed to drop a trigger, but not to create it again.
                account = "@".join(map(_quoted, definer.rsplit("@", 1)))
                event = f"before insert on {_quoted(table)} for each row"
                self._fetch(f"create definer = {account} trigger planc_probe {event} begin end")
                self._fetch("drop trigger planc_probe")
                definition = self._fetch(f"show create trigger {_quoted(name)}")[0]
                self._fetch(f"drop trigger {_quoted(name)}")
                undo.callback(self._create_trigger, definition)
            # Creating a trigger would commit a restore that has failed half-way.
            undo.callback(self._fetch, "rollback")
            yield

    def _create_trigger(self, definition: Sequence[str]) -> None:
        _, mode, statement, _, collation, *_ = definition
        self._fetch("set sql_mode = %s, collation_connection = %s", mode, collation)
        self._fetch(statement)
        self._fetch(_SETTINGS)

    def _lock_waits(self) -> int:
        rows = self._fetch("show global status like 'Innodb_row_lock_current_waits'")
        return sum(int(count) for _, count in rows) + len(self._fetch(_LOCK_WAITS))

    def _lock(self, table: Table, rows: Sequence[tuple[Handle, Record]]) -> bool:
        self._fetch("start transaction")
        for handle, record in rows:
            self._fetch(f"select 1 {self._one_row(table, handle, record)} for update")
        return bool(rows)

    def _await_purge(self) -> None:
        is_mariadb = "MariaDB" in self._connection.get_server_info()
        # The login may lack the privilege, and the trial is still worth its other findings.
        with suppress(pymysql.Error):
            (await_purge_of_mariadb if is_mariadb else await_purge_of_mysql)(self._fetch)

    def _constants(self, cells: Iterable[str | bytes | None]) -> str:
        escape = self._connection.escape
        texts = (f"x'{each.hex()}'" if isinstance(each, bytes) else escape(each) for each in cells)
        return f"({', '.join(texts)})"

    def _counters(self) -> Counters:
        # MySQL 8 would answer from a cache. MariaDB skips a comment with its version.
        self._fetch("set @planc = 0 /*!80003 , information_schema_stats_expiry = 0 */")
        return dict(
            self._fetch(
                "select table_name, auto_increment from information_schema.tables "
                "where table_schema = database() and auto_increment > 1"
            )
        )

    def _set_counters(self, counters: Counters) -> None:
        for name, next_id in counters.items():
            self._fetch(f"alter table {_quoted(name)} auto_increment = {next_id or 1}")

    def _fetch(self, query: str, *values: str) -> list[Any]:
        with self._connection.cursor() as cursor:
            cursor.execute(query, values or None)
            return list(cursor.fetchall())


DATABASE = MysqlDatabase


def _quoted(name: str) -> str:
    return quoted(name, "`")


def _cell(column: Column) -> str:
    # The text of a `float` has only six digits.
    exact = _quoted(column.name) + (" + 0e0" if column.type == "float" else "")
    return f"cast({exact} as {'binary' if column.type.endswith(_BINARY) else 'char'})"


def _digest(table: Table) -> str:
    cells = (f"{'hex' if e.type.endswith(_BINARY) else ''}({_cell(e)})" for e in table.columns)
    return f"left(sha2(concat_ws(',', {', '.join(f'quote({e})' for e in cells)}), 256), 15)"


def _value(type_name: str, cell: str | bytes | None) -> Any:
    if cell is None:
        return None
    if isinstance(cell, bytes):
        return int.from_bytes(cell) if type_name == "bit" else cell.hex()
    if type_name.endswith(("int", "year")):
        return int(cell)
    if type_name in ("decimal", "float", "double"):
        return exact_number(cell)
    if type_name == "json":
        return exact_json(cell)
    return cell.replace(" ", "T") if type_name in ("datetime", "timestamp") else cell
