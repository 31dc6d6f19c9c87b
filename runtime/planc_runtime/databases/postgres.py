"""The databases of a PostgreSQL server. A row's handle is its place and its transaction."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from typing import Any

import psycopg
from psycopg.sql import Literal

from planc_runtime.clients.sql.driver_addresses import pinned
from planc_runtime.databases.contents import Counters, Row
from planc_runtime.databases.database import LOCK_TIMEOUT, Handles, Records, ServerDatabase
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
    quoted,
)

_DATABASES = """select datname from pg_database where datallowconn and not datistemplate
and has_database_privilege(oid, 'connect') and not pg_is_in_recovery() order by oid"""
_REFUSALS = ("password", "authenticat", "does not exist", "pg_hba", "not permitted", "denied")
"""The driver has no code for an error of a new connection."""
# GMT is the only time zone that a server without zone files knows.
_SETTINGS = f"""set local lock_timeout = '{LOCK_TIMEOUT}s'; set local jit = off;
set local statement_timeout = '{TIMEOUT}s'; set local max_parallel_workers_per_gather = 0;
set local extra_float_digits = 3; set local bytea_output = hex; set local datestyle = iso;
set local timezone = gmt"""
"""They are local to a transaction, because a pooler may give the session to the service."""
_HAS_OBJECTS = "exists (select from pg_largeobject_metadata)"
_VERSION = f"""select {_HAS_OBJECTS}, count(*), sum(hashtext(xmin::text)) from (
select xmin from pg_class where oid >= 16384 and relpersistence <> 't' union all
select xmin from pg_attribute where attrelid >= 16384 and attnum > 0) entries"""
_CATALOG = """select s.nspname, t.relname, t.relkind = 'p',
(select json_agg(json_build_array(attname, atttypid::regtype, attgenerated <> '') order by attnum)
  from pg_attribute where attrelid = t.oid and attnum > 0 and not attisdropped),
array(select attname::text from pg_constraint join pg_attribute on attrelid = conrelid
  and attnum = any(conkey) where conrelid = t.oid and contype = 'p'
  order by array_position(conkey, attnum)),
case when exists (select from pg_foreign_table where t.oid in (ftrelid, pg_partition_root(ftrelid)))
  then 'FOREIGN'
when t.relkind = 'm' or exists (select from pg_depend
  where classid = 'pg_class'::regclass and objid = t.oid and deptype = 'e') then 'MANAGED'
when not has_schema_privilege(s.oid, 'usage') or not has_table_privilege(t.oid, 'select')
  or row_security_active(t.oid) then 'FORBIDDEN' end,
has_table_privilege(t.oid, 'update, delete')
from pg_class t join pg_namespace s on s.oid = t.relnamespace
where t.relkind in ('r', 'p', 'f', 'm') and not t.relispartition
and s.nspname !~ '^(pg_|information_schema$)' order by not pg_table_is_visible(t.oid), 1, 2"""
_TRIGGERS = """select tgrelid::regclass::text, quote_ident(tgname),
case tgenabled when 'A' then 'always' when 'R' then 'replica' else '' end from pg_trigger
where (not tgisinternal or tgconstraint = 0) and tgenabled in ('A', '{}')
and coalesce(pg_partition_root(tgrelid), tgrelid) = any({}::regclass[])"""
_SEQUENCES = """select format('%s.%I', relnamespace::regnamespace, relname), seqincrement
from pg_sequence join pg_class on oid = seqrelid where relpersistence <> 't'
and has_schema_privilege(relnamespace, 'usage') and has_table_privilege(seqrelid, 'select')"""
_HANDLE = "concat(t.ctid, '/', t.xmin, '/', t.tableoid)"


def database_names(server: Server, login: Login) -> list[str]:
    """Raises Unreadable."""
    errors = []
    known = (
        [] if login.settings else [server.own.database, *server.mentioned_databases(), "postgres"]
    )
    query = "select current_database()" if server.is_declared else _DATABASES
    for database in dict.fromkeys(known or [""]):
        try:
            with closing(connect(server, login, database)) as connection:
                return [name for (name,) in connection.execute(query)]
        except psycopg.Error as error:
            if not any(each in str(error) for each in _REFUSALS):
                raise Unreadable(str(error)) from None
            errors.append(str(error).rpartition("FATAL:")[2].strip())
    raise RefusedLogin(errors[0])


def connect(server: Server, login: Login, database: str) -> psycopg.Connection[Any]:
    settings = server.settings(login)
    if database and not server.is_declared:
        settings["dbname"] = database
    settings |= {"connect_timeout": 3, "autocommit": True, "prepare_threshold": None}
    settings["client_encoding"] = "utf8"
    return psycopg.connect(**pinned("psycopg", settings))


class PostgresDatabase(ServerDatabase):
    errors = (psycopg.Error,)

    def _connect(self) -> Any:
        self._sources: dict[Table, str] = {}
        """How a query names each table: with its partitions, but without tables that inherit."""
        self._writable: list[Table] = []
        return connect(self._server, self._login, self.name)

    def _client_address(self) -> str:
        ((text,),) = self._fetch("select concat(host(inet_client_addr()), ':', inet_client_port())")
        return str(text)

    @contextmanager
    def _transaction(self, *, writes: bool) -> Iterator[object]:
        if writes and self._version is None:
            self._read()
        mode = "read write" if writes else "read only"
        steps = [f"begin isolation level repeatable read {mode}", _SETTINGS]
        if writes and self._writable:
            # This waits for the transactions that have written, and lets readers go on.
            tables = ", ".join(self._sources[each] for each in self._writable)
            steps.append(f"lock {tables} in share row exclusive mode")
        yield self._fetch(*steps, _VERSION)
        self._fetch("commit")

    def _commit_mark(self) -> object:
        # Each commit changes the snapshot, except on a standby or behind a proxy of many servers.
        query = "select txid_current_snapshot()::text where not pg_is_in_recovery()"
        return None if self._doubt else self._fetch(query) or None

    def _catalog(self) -> Iterable[Table]:
        self._sources, self._writable = {}, []
        for schema, name, has_parts, cells, key, omission, is_writable in self._fetch(_CATALOG):
            columns = tuple(Column(*each) for each in cells or ())
            table = Table(schema, name, columns, tuple(key), omission and Omission[omission])
            self._sources[table] = _name(table) if has_parts else f"only {_name(table)}"
            if is_writable and not omission:
                self._writable.append(table)
        if self._fetch(f"select 1 where {_HAS_OBJECTS}"):
            return [*self._sources, Table("pg_catalog", "pg_largeobject", (), (), Omission.OBJECTS)]
        return self._sources

    def _size(self, table: Table) -> tuple[int, int]:
        name = self._constant(_name(table))
        parts = f"select sum(pg_table_size(relid))::bigint from pg_partition_tree({name})"
        ((rows, size),) = self._fetch(
            f"select count(*), coalesce(({parts}), pg_table_size({name})) "
            f"from (select from {self._sources[table]} limit {MAX_ROWS + 1}) t"
        )
        return rows, size

    def _stamps(self, tables: Sequence[Table]) -> Sequence[object]:
        stamp = "concat(count(*), ' ', sum(hashtext(xmin::text)))"
        parts = ", ".join(f"(select {stamp} from {self._sources[each]})" for each in tables)
        # Planning takes longer than running. Behind a pooler, nothing can be prepared.
        self._connection.prepare_threshold = None if self._doubt else 0
        return list(self._connection.execute(f"select array[{parts}]").fetchone()[0])

    def _handles(self, tables: Sequence[Table]) -> Sequence[Sequence[Handle]]:
        queries = (f"select string_agg({_HANDLE}, ' ') from {self._sources[e]} t" for e in tables)
        return [(text or "").split() for ((text,),) in self._fetch_each(queries)]

    def _records(self, wanted: Handles) -> Records:
        # Only the text is exact. JSON confuses its own null with that of SQL, for example.
        results = self._fetch_each(
            f"select {_HANDLE}, (t.*)::text, row_to_json(t.*)::text "
            f"from {self._sources[table]} t where {_among(handles)}"
            for table, handles in wanted.items()
        )
        return {
            table: [(handle, (text, cells)) for handle, text, cells in rows]
            for table, rows in zip(wanted, results, strict=True)
        }

    def _row(self, table: Table, record: Record) -> Row:
        row: dict[str, Any] = exact_json(record[1])
        binary = (e.name for e in table.columns if e.type == "bytea" and row[e.name])
        return row | {each: row[each].removeprefix("\\x") for each in binary}

    def _write(self, changes: Sequence[Change], verify: Callable[[], None]) -> None:
        is_superuser = self._connection.info.parameter_status("is_superuser") == "on"
        names = self._constant([_name(each.table) for each in changes])
        triggers = self._fetch(_TRIGGERS.format("R" if is_superuser else "O", names))
        steps = (self._steps(e, n, updates=not is_superuser) for n, e in enumerate(changes))
        self._fetch(
            # Each change of the role discards the prepared plans. No pooler is in between here.
            "set session_replication_role = replica" if is_superuser else "",
            *(f"alter table only {table} disable trigger {name}" for table, name, _ in triggers),
            # Foreign keys are checked at the end of a statement, so the tables need no order.
            f"with {', '.join(steps)} select",
            "set constraints all immediate",
            *(f"alter table only {e} enable {mode} trigger {name}" for e, name, mode in triggers),
        )
        if not is_superuser:
            verify()

    def _steps(self, change: Change, number: int, *, updates: bool) -> str:
        """Return the parts of a `with` that change a table. Each counts the last, to run after it.

        `updates` is for a login that cannot turn off foreign keys, along which a deletion cascades.
        """
        table, source = change.table, self._sources[change.table]
        wanted, deleted, updated = (f"{each}_{number}" for each in ("wanted", "deleted", "updated"))
        same, update = "false", f"select from {deleted}"
        if updates and (columns := self._updated_columns(change)):
            same = " and ".join(f"t.{each} = w.{each}" for each in map(quoted, table.key))
            update = f"""update {source} t set {", ".join(f"{e} = w.{e}" for e in columns)}
            from {wanted} w where {same} and (select count(*) from {deleted}) >= 0 returning 1"""
        texts = self._constant([text for text, _ in change.added])
        written = ", ".join(map(quoted, table.written))
        return f"""{wanted} as (select * from unnest({texts}::text[]::{_name(table)}[])),
        {deleted} as (delete from {source} t where {_among([each for each, _ in change.removed])}
          and not exists (select from {wanted} w where {same}) returning 1),
        {updated} as ({update}),
        inserted_{number} as (insert into {_name(table)} ({written}) overriding system value
          select {written} from {wanted} w where not exists (select from {source} t where {same})
          and (select count(*) from {deleted}) + (select count(*) from {updated}) >= 0)"""

    def _updated_columns(self, change: Change) -> list[str]:
        table = change.table
        fixed = self._fetch(
            "select attname from pg_attribute where attidentity = 'a' "
            f"and attrelid = {self._constant(_name(table))}::regclass"
        )
        return [quoted(each) for each in table.written if table.key and (each,) not in fixed]

    def _lock_waits(self) -> int:
        return len(self._fetch("select distinct pid from pg_locks where not granted"))

    def _lock(self, table: Table, rows: Sequence[tuple[Handle, Record]]) -> bool:
        # A stronger lock would stop the service too early, at the check of a foreign key.
        wanted = f"{self._sources[table]} t where {_among([handle for handle, _ in rows])}"
        return bool(self._fetch("begin", _SETTINGS, f"select 1 from {wanted} for no key update"))

    def _constant(self, value: object) -> str:
        return Literal(value).as_string(self._connection)

    def _counters(self) -> Counters:
        # `pg_sequences` hides the position that `setval(..., false)` or `restart with` has set.
        queries = [
            f"select {self._constant(name)}, "
            f"last_value::numeric - case when is_called then 0 else {step} end from {name}"
            for name, step in self._fetch(_SEQUENCES)
        ]
        return {name: int(last) for name, last in self._fetch(" union all ".join(queries))}

    def _set_counters(self, counters: Counters) -> None:
        for name, last in counters.items():
            sequence = f"{self._constant(name)}::regclass"
            ((start, step, lowest, highest, cache),) = self._fetch(
                "select seqstart, seqincrement, seqmin, seqmax, seqcache "
                f"from pg_sequence where seqrelid = {sequence}"
            )
            position = start - step if last is None else last
            # The position before the first id can lie outside the sequence's range.
            is_called = lowest <= position <= highest
            value = position if is_called else position + step
            self._fetch(
                # Only this makes the sessions of the service drop the ids that they have reserved.
                f"alter sequence {name} restart" if cache > 1 else "",
                f"select setval({sequence}, {value}, {is_called})",
            )

    def _fetch(self, *statements: str) -> list[Any]:
        """Send statements in one round trip, and return the rows of the last."""
        return self._fetch_each(statements)[-1]

    def _fetch_each(self, statements: Iterable[str]) -> list[list[Any]]:
        cursor = self._connection.execute("; ".join(statements), prepare=False)
        results: list[list[Any]] = []
        while not results or cursor.nextset():
            results.append(cursor.fetchall() if cursor.rownumber is not None else [])
        return results


DATABASE = PostgresDatabase


def _name(table: Table) -> str:
    return f"{quoted(table.schema)}.{quoted(table.name)}"


def _among(handles: Collection[Handle]) -> str:
    places = " ".join(each.partition("/")[0] for each in handles)
    return (
        f"t.ctid in (select unnest(string_to_array('{places}', ' ')::tid[])) "
        f"and {_HANDLE} in (select unnest(string_to_array('{' '.join(handles)}', ' ')))"
    )
