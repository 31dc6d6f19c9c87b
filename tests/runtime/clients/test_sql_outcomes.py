"""SQL outcomes on real databases: a second connection reads back what each error left behind."""

import asyncio
import importlib
import itertools
import random
from collections import Counter
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import asynccontextmanager, closing
from dataclasses import dataclass
from typing import Any

import pytest
from tests.support import stores

from planc_runtime.clients import ClientSpec, Endpoint, OperationSpec, connect
from planc_runtime.clients.spec import Queries, Scope, Statement
from planc_runtime.interfaces.client import Connection, Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from support import loop_clock

pytestmark = [pytest.mark.process, pytest.mark.realtime]


@dataclass(frozen=True)
class Workload:
    """Queries for one database. `#` stands for a number that was never used before."""

    schema: Sequence[str]
    tables: Sequence[str]
    writes: Sequence[str]
    """A rollback undoes these."""
    errors: Sequence[str]
    """These raise an error after which the database has rolled back."""
    lasting_writes: Sequence[str]
    """These keep their own changes, or commit those of earlier queries."""
    lasting_errors: Sequence[str]
    """These raise an error, and may keep changes all the same."""


TABLES = ["create table t (n int primary key check (n >= 0))", "insert into t values (0)"]
WRITES = ["insert into t values (#)", "/* commit */ insert into t select # where ';' <> 'commit'"]
ERRORS = [
    "insert into t values (#), (0)",
    "insert into t values (#), (-1)",
    "insert into nowhere values (#)",
    "selct #",
]
POSTGRES = Workload(
    [
        *TABLES,
        "create table child (n int, parent int references t deferrable initially deferred)",
        "create function raises(a int, state text) returns int language plpgsql as $$ begin "
        "insert into t values (a); raise exception using errcode = state; end $$",
        "create procedure commits(a int, state text) language plpgsql as $$ begin "
        "insert into t values (a); commit; raise exception using errcode = state; end $$",
    ],
    ["t", "child"],
    [*WRITES, "create table if not exists later (n int)"],
    [
        *ERRORS,
        "insert into child values (#, -5)",
        "insert into t values (#) returning 1 / (n - n)",
        *(f"select raises(#, '{state}')" for state in ("40001", "40P01", "P0001", "57014")),
    ],
    ["commit", "end", "select 1; commit", "rollback"],
    [
        "insert into t values (#) returning 'infinity'::timestamp",
        "call commits(#, '40001')",
        "call commits(#, '42601')",
        "select pg_terminate_backend(pg_backend_pid())",
        "do $$ begin call commits(#, '23505'); end $$",
        "do $$ begin insert into t values (#); commit; insert into t values (0); end $$",
        "begin; insert into t values (#); commit; insert into t values (0)",
        "insert into t values (#); end; selct",
        "insert into t values (#); end; insert into t values (0)",
    ],
)
MARIADB = Workload(
    [
        *TABLES,
        *(
            f"create table {engine}_t (n int primary key) engine={engine}"
            for engine in ("aria", "myisam", "memory")
        ),
        *(f"insert into {engine}_t values (0)" for engine in ("aria", "myisam", "memory")),
        "create view window_t as select n from myisam_t",
        "create table audited (n int primary key)",
        "insert into audited values (0)",
        "create trigger audit before insert on audited for each row "
        "insert into myisam_t select max(n) + 1000000 from myisam_t",
        "create function leaks(a int) returns int "
        "begin insert into aria_t values (a); return 0; end",
        "create procedure commits(a int) begin insert into t values (a); commit; "
        "insert into t values (0); end",
        "create procedure misspells(a int) begin insert into t values (a); commit; "
        "execute immediate 'selct'; end",
    ],
    ["t", "aria_t", "myisam_t", "memory_t", "audited"],
    [*WRITES, "select count(*) from aria_t", "set @n = #"],
    [*ERRORS, "insert into t values (#), (null)", "insert into t values (#), ('text')"],
    [
        *(f"insert into {table} values (#)" for table in ("aria_t", "`myisam_t`", "test.memory_t")),
        "insert into window_t values (#)",
        "insert into audited values (#)",
        "select leaks(#)",
        "create table if not exists later (n int)",
        "/*! create table if not exists later (n int) */",
        "analyze table t",
        "begin",
        "commit",
    ],
    [
        *(f"insert into {table} values (#), (0)" for table in ("aria_t", "myisam_t", "window_t")),
        "insert into audited values (0)",
        "insert into t values (leaks(#))",
        "call commits(#)",
        "call misspells(#)",
        "kill connection_id()",
        "create table t (n int)",
        "begin not atomic insert into t values (#); insert into t values (0); end",
    ],
)
SQLITE = Workload(
    [
        *TABLES,
        "create table lenient (n int primary key on conflict fail)",
        "insert into lenient values (0)",
        "create table guarded (n int)",
        "create trigger guard after insert on guarded begin select raise(fail, 'no'); end",
    ],
    ["t", "lenient", "guarded"],
    [*WRITES, "with new(n) as (select #) insert into t select n from new"],
    [*ERRORS, "insert or rollback into t values (#), (0)"],
    ["commit", "end transaction"],
    [
        "insert or fail into t values (#), (0)",
        "insert into lenient values (#), (0)",
        "insert into guarded values (#)",
        "insert into t values (#) returning cast(x'ff' as text)",
    ],
)
_numbers = itertools.count(10)


class Database:
    def __init__(self, driver: str, given: dict[str, Any], workload: Workload) -> None:
        self.driver, self.given, self.workload = driver, given, workload
        self.observer = self.session()
        for query in workload.schema:
            self.observer.cursor().execute(query)

    def session(self) -> Any:
        """Return a connection of the driver itself, in autocommit mode."""
        mode = {"isolation_level": None} if self.driver == "sqlite3" else {"autocommit": True}
        return importlib.import_module(self.driver).connect(**self.given, **mode)

    def rows(self, query: str) -> list[Any]:
        cursor = self.observer.cursor()
        cursor.execute(query)
        return list(cursor.fetchall())

    async def wait_for_rows(self, query: str, operation: asyncio.Future[Reply]) -> list[Any]:
        """Repeat a query until it has rows, or until the operation that it watches has ended."""
        while not ((rows := self.rows(query)) or operation.done()):  # noqa: ASYNC110
            await asyncio.sleep(0.005)
        return rows

    def state(self) -> list[Any]:
        return [self.rows(f"select count(*) from {table}") for table in self.workload.tables]

    @asynccontextmanager
    async def client(self, **settings: Any) -> AsyncIterator[Connection]:
        def build(names: Scope) -> Queries:
            return Queries(tuple(map(_statement, names["queries"])))

        def is_marked(names: Scope) -> bool:
            return [row[0] for row in names["rows"]] == ["refused"]

        run = OperationSpec("run", ("queries",), build, lambda names: names["changed"], is_marked)
        spec = ClientSpec(
            "db", "sql", {"run": run}, driver=self.driver, connect=lambda _: self.given,
            **{"timeout": 30.0, **settings},
        )  # fmt: skip
        where = [Endpoint("n1", "127.0.0.1", 1)]
        connection = connect(spec, where, clock=loop_clock.now, rng=random.Random(1))
        await connection.prepare()
        try:
            yield connection
        finally:
            await connection.close()

    def run(self, *queries: str, **settings: Any) -> Reply:
        async def once() -> Reply:
            async with self.client(**settings) as client:
                return await client.invoke("run", (queries,))

        return asyncio.run(once())


def _statement(query: str) -> Any:
    return lambda names: Statement((query.replace("#", str(next(_numbers))),))


@pytest.fixture(scope="module")
def postgres() -> Iterator[Database]:
    with (
        stores.postgres() as given,
        closing((made := Database("psycopg", given, POSTGRES)).observer),
    ):
        yield made


@pytest.fixture(scope="module")
def mariadb() -> Iterator[Database]:
    with stores.mariadb() as given, closing((made := Database("pymysql", given, MARIADB)).observer):
        yield made


@pytest.fixture(scope="module")
def sqlite(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Database]:
    given = {"database": str(tmp_path_factory.mktemp("sqlite") / "a.db"), "timeout": 0}
    with closing((made := Database("sqlite3", given, SQLITE)).observer):
        yield made


@pytest.fixture(params=["postgres", "mariadb", "sqlite"])
def database(request: pytest.FixtureRequest) -> Database:
    found: Database = request.getfixturevalue(request.param)
    return found


def operations(workload: Workload, rng: random.Random) -> Iterator[list[str]]:
    """Yield every error alone and after every kind of write, and then random transactions."""
    writes = [*workload.writes, *workload.lasting_writes]
    errors = [*workload.errors, *workload.lasting_errors]
    for error in errors:
        yield [error]
        yield [WRITES[0], error]
    for write in writes:
        yield [WRITES[0], write, ERRORS[0]]
        yield [WRITES[0], write, "select 'refused'"]
    for _ in range(60):
        queries = rng.choices(
            writes if rng.random() < 0.6 else workload.writes, k=rng.randint(1, 3)
        )
        yield [*queries, rng.choice(errors)]


@pytest.mark.system
def test_fail_leaves_nothing_behind_and_rollbacks_stay_fail(database: Database) -> None:
    workload, seen = database.workload, Counter[tuple[Outcome, bool]]()
    atomic = {*workload.writes, *workload.errors, "select 'refused'"}

    async def run() -> None:
        async with database.client() as client:
            for queries in operations(workload, random.Random(23)):
                before = database.state()
                reply = await client.invoke("run", (queries,))
                changed = database.state() != before
                assert not (changed and reply.outcome is Outcome.FAIL), (queries, reply.error)
                if atomic.issuperset(queries):
                    assert reply.outcome is Outcome.FAIL, (queries, reply.error)
                seen[reply.outcome, changed] += 1

    asyncio.run(run())
    assert seen[Outcome.UNKNOWN, True] >= 4
    assert seen[Outcome.FAIL, False] > 20


@pytest.mark.parametrize(("name", "code"), [("postgres", "40P01"), ("mariadb", "1213")])
@pytest.mark.parametrize("override", [False, True])
def test_the_victim_of_a_real_deadlock(
    request: pytest.FixtureRequest, name: str, code: str, override: bool
) -> None:
    database: Database = request.getfixturevalue(name)
    first, second = next(_numbers), next(_numbers)
    waiting = {
        "postgres": "select 1 from pg_locks where not granted",
        "mariadb": "select 1 from information_schema.processlist "
        f"where info = 'insert into t values ({second})'",
    }[name]

    async def run() -> Reply:
        with closing(database.session()) as rival:
            execute = rival.cursor().execute
            # PostgreSQL aborts the session that checks first, MariaDB the one that wrote less.
            execute("set deadlock_timeout = '1h'" if name == "postgres" else "select 1")
            execute("begin")
            for number in (second, *itertools.islice(_numbers, 5)):
                execute(f"insert into t values ({number})")
            queries = [f"insert into t values ({number})" for number in (first, second)]
            if name == "postgres":
                # It checks only once, so the victim is held back until the rival waits for it.
                database.rows("select pg_advisory_lock(1)")
                gate = ["select pg_advisory_xact_lock(1)", "set local deadlock_timeout = '10ms'"]
                queries[1:1] = gate
            async with database.client(unknown_on=frozenset([code] * override)) as client:
                victim = asyncio.ensure_future(client.invoke("run", (queries,)))
                await database.wait_for_rows(waiting, victim)
                insert = asyncio.to_thread(execute, f"insert into t values ({first})")
                blocked = asyncio.ensure_future(insert)
                if name == "postgres":
                    await database.wait_for_rows(f"{waiting} offset 1", victim)
                    database.rows("select pg_advisory_unlock(1)")
                await blocked
                return await victim

    before, reply = database.state(), asyncio.run(run())
    assert "deadlock" in str(reply.error).lower()
    assert reply.outcome is (Outcome.UNKNOWN if override else Outcome.FAIL)
    assert database.state() == before


def test_a_real_sqlite_busy_is_fail(sqlite: Database) -> None:
    with closing(sqlite.session()) as reader:
        reader.execute("begin")
        reader.execute("select * from t").fetchall()
        replies = [sqlite.run(*[WRITES[0]] * count) for count in (1, 2)]
        overridden = sqlite.run(WRITES[0], unknown_on=frozenset({"SQLITE_BUSY"}))
    assert [(each.outcome, each.fields["status"]) for each in replies] == [
        (Outcome.FAIL, "SQLITE_BUSY")
    ] * 2
    assert overridden.outcome is Outcome.UNKNOWN


@pytest.mark.parametrize(
    ("name", "query", "setting", "code"),
    [
        ("postgres", ERRORS[0], "unknown_on", "23505"),
        ("postgres", ERRORS[0], "unknown_on", "23"),
        ("postgres", "call commits(#, '40001')", "fail_on", "40"),
        ("mariadb", ERRORS[0], "unknown_on", "1062"),
        ("mariadb", ERRORS[0], "unknown_on", "23000"),
        ("mariadb", "signal sqlstate 'HY000' set mysql_errno = 1180", "fail_on", "1180"),
        ("sqlite", ERRORS[0], "unknown_on", "SQLITE_CONSTRAINT"),
        ("sqlite", ERRORS[0], "unknown_on", "SQLITE_CONSTRAINT_PRIMARYKEY"),
    ],
)
def test_an_override_changes_the_outcome(
    request: pytest.FixtureRequest, name: str, query: str, setting: str, code: str
) -> None:
    database: Database = request.getfixturevalue(name)
    outcomes = [
        database.run(query, **{setting: frozenset({each})}).outcome for each in ("10", code)
    ]
    expected = [Outcome.FAIL, Outcome.UNKNOWN]
    assert outcomes == (expected if setting == "unknown_on" else expected[::-1])


@pytest.mark.parametrize("table", ["t", "aria_t"])
def test_a_timeout_before_commit(mariadb: Database, table: str) -> None:
    before = mariadb.state()
    queries = [f"insert into {table} values (#)", "select sleep(600)"]
    sleeping = "select id from information_schema.processlist where info = 'select sleep(600)'"

    async def run() -> Reply:
        async with mariadb.client(timeout=30.0) as client:
            operation = asyncio.ensure_future(client.invoke("run", (queries,)))
            [(session,)] = await mariadb.wait_for_rows(sleeping, operation)
            loop_clock.advance(30.0)
            try:
                return await operation
            finally:
                mariadb.rows(f"kill query {session}")

    reply = asyncio.run(run())
    assert reply.error == "timeout"
    assert reply.outcome is (Outcome.FAIL if mariadb.state() == before else Outcome.UNKNOWN)


def test_a_procedure_that_cannot_commit_has_rolled_back(postgres: Database) -> None:
    call = "do $$ begin perform raises(#, '40001'); end $$"
    execute = postgres.observer.execute
    execute("drop procedure commits")
    try:
        assert postgres.run(call).outcome is Outcome.FAIL
    finally:
        execute(POSTGRES.schema[-1])
    assert postgres.run(call).outcome is Outcome.UNKNOWN


def test_changed_counts_the_rows_of_a_statement_that_begins_with_with(sqlite: Database) -> None:
    update = "with one(n) as (select {}) update t set n = n where n in one"
    assert [sqlite.run(update.format(n)).value for n in (0, -1)] == [1, 0]
