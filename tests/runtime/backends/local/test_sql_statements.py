"""The statements of real drivers are reported, and their answers held, at real databases."""

import asyncio
import os
import random
import re
import shutil
import sys
import tempfile
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from itertools import product
from pathlib import Path

import pytest

from planc_runtime.engine.startup.backend_registry import find_backend
from planc_runtime.interfaces.backend import Settings, World
from planc_runtime.interfaces.sql_statements import StatementWatch, WatchesStatements
from planc_runtime.races.record.commits import Commits
from planc_runtime.testing.cluster_fixture import ClusterFixture, NoResponse
from planc_vocabulary.io_steps import AT_STEP, SQL_STATEMENTS
from support.docker import require_engine
from support.stores import program

pytestmark = pytest.mark.system

CLIENT = (sys.executable, "-c", Path(__file__).with_name("sql_client.py").read_text())
CERTIFICATE = """openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db \
    -keyout key -out cert"""
POSTGRES = """$0 -D pg -U postgres -N -E UTF8 --no-locale
    echo host all all all trust > pg/pg_hba.conf
    exec $1 -D pg -F -h $2 -k '' -l --ssl_cert_file=../cert --ssl_key_file=../key \
    --max_prepared_transactions=9"""
MARIADB = """mkdir -p db/test
    exec $0 --no-defaults --datadir=$PWD/db --socket=socket --bind-address=$1 --skip-grant-tables \
    --skip-name-resolve --innodb-log-file-size=4M --ssl-cert=$PWD/cert --ssl-key=$PWD/key"""
BATCHES = "autocommit=True, ssl_disabled=True, client_flag=1 << 16"
INSERT = "insert into jars values ({0})"
VARIANTS = pytest.mark.parametrize(
    ("backend", "faults"),
    [
        ("local", set()),
        pytest.param("local", {AT_STEP}, marks=pytest.mark.nightly),
        pytest.param("docker", set(), marks=pytest.mark.nightly),
    ],
)


class System(ClusterFixture):
    """The node `web` with the cursors `a` and `b`, and perhaps the server `db`."""

    watch: StatementWatch

    async def serve(self, user: str, script: str, *programs: str) -> str:
        await self.create("db")
        node = self.node("db")
        address = node.placement.address
        argv = ("sh", "-ec", f"{CERTIFICATE}\n{script}", *map(program, programs), address)
        if os.geteuid() == 0:
            shutil.chown(self.data("db"), user)
            argv = ("setpriv", "--reuid", user, *argv)
        await node.start(replace(self.launch("db"), argv=argv, entry=None))
        return address

    async def connect(self, expression: str) -> None:
        cursors = f"(a := {expression}.cursor()), (b := {expression}.cursor())"
        while (answer := await self.request("web", cursors)) != "done":
            assert answer.startswith("OperationalError"), answer
            assert self.node("db").exit_status is None, self.node("db").log.read()
            await asyncio.sleep(0.1)

    async def begin_watch(self, *servers: str, undoing_timeouts: Sequence[str] = ()) -> None:
        assert isinstance(self.world, WatchesStatements)
        self.watch = await self.world.watch_statements(servers, undoing_timeouts)

    async def do(self, expression: str) -> None:
        assert await self.request("web", expression) == "done"

    def send(self, sql: str, cursor: str = "a") -> asyncio.Future[str]:
        return asyncio.ensure_future(self.request("web", f"{cursor}.execute({sql!r})"))

    async def seen(self, *texts: str) -> str:
        """Execute texts, and list all new labels, with + for a change and ! for a commit."""
        for sql in texts:
            await self.send(sql)
        found = [s.label + "+" * s.changes + "!" * s.commits for s in self.watch.statements]
        self.watch.clear()
        return ", ".join(found)


def run(backend: str, faults: set[str], test: Callable[[System], Awaitable[None]]) -> None:
    async def main(world: World) -> bool:
        if AT_STEP in world.capabilities:
            async with asyncio.timeout(90):
                system = System(world)
                await system.start("web", argv=CLIENT, entry=None)
                await test(system)
        return AT_STEP in world.capabilities

    if backend == "docker":
        require_engine()
    # The server's user cannot enter pytest's folders.
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        settings = Settings(1, Path(folder), faults=frozenset({SQL_STATEMENTS, *faults}))
        if not find_backend(backend).execute(settings, main):
            pytest.skip("this host cannot intercept statements")


async def query_as_planc(address: str) -> None:
    reader, writer = await asyncio.open_connection(address, 5432)
    writer.write(b"\0\0\0\x17\0\3\0\0user\0postgres\0\0" + b"Q\0\0\0\x0ftable jars\0")
    await reader.readuntil(b"SELECT 0")
    writer.close()


async def check_transactions(system: System) -> None:
    seen, insert = system.seen, "/* why */ insert into jars values ({})".format
    assert await seen("select 1", insert(1), insert(1)) == "INSERT jars+!, INSERT jars"
    assert await seen("begin", insert(2), "rollback") == "BEGIN, INSERT jars+, ROLLBACK"
    assert await seen("begin", "select * from jars", "commit") == "BEGIN, SELECT jars, COMMIT"
    assert await seen("begin", insert(2), "savepoint s", insert(2), "rollback to s", "commit") == (
        "BEGIN, INSERT jars+, SAVEPOINT, INSERT jars, ROLLBACK, COMMIT!"
    )
    await system.do("a.execute('select * from jars where md5(%s) is null', ['x' * 3000000])")
    assert await seen("delete from jars returning repeat('x', 99999)") == (
        "SELECT jars, DELETE jars+!"
    )


async def check_ledger(system: System, *own: str) -> None:
    """Whatever statements are sent, the writes that count as committed are the stored rows."""
    draw = random.Random(1)
    texts = ["begin", "commit", "commit and chain", "rollback and chain", "ROLLBACK WORK", *own]
    texts += ["/* to */ rollback -- to a", "savepoint a", "savepoint B", "release savepoint a"]
    texts += ["rollback to A", "rollback work to savepoint b", "wrong", *[INSERT] * 8]
    blocks = [draw.choice(texts).format(row) for row in range(1000, 1600)]
    script = [sql for each in [*blocks, "rollback"] for sql in each.split("|")]
    await system.do(f"[attempt(execute_all, a, sql) for sql in {script!r}]")
    rows = await check_committed_rows(system)
    assert 50 < len(rows) < sum("insert" in each for each in script) - 50


async def check_errors(system: System) -> None:
    """A write before a changed or a locked row counts as committed only if it is stored."""
    await system.seen("create table lids (id int primary key, n int)", "insert lids values (1, 0)")
    await system.seen("set innodb_snapshot_isolation = on", "set innodb_lock_wait_timeout = 0")
    for autocommit, rival, later in product((0, 1), ("commit", "do 2"), ("do 2", INSERT.format(2))):
        await system.seen(f"set autocommit = {autocommit}")
        for sql in ("begin", "select * from lids", INSERT.format(1)):
            await system.send(sql)
        for sql in ("begin", "update lids set n = n + 1", rival):
            await system.send(sql, "b")
        assert re.search("1020|1205", await system.send("update lids set n = n + 1"))
        await system.send("rollback", "b")
        await system.send(later)
        await system.send("commit")
        await check_committed_rows(system)
    await system.seen("set autocommit = 1")


async def check_committed_rows(system: System) -> list[int]:
    writes = Commits().new_in(system.watch.statements)
    rows = sorted(int(row) for each in writes for row in re.findall(r"values \((\d+)", each.sql))
    stored = "(a.execute('select id from jars order by id'), [id for id, in a.fetchall()])[1]"
    assert await system.request("web", f"report({stored})") == f"Report '{rows}'"
    await system.seen("delete from jars", "commit")
    return rows


async def check_pipeline(system: System) -> None:
    """A result that the client asks for before the Sync is not yet committed."""
    for end, expected in [("select 2", "SELECT, COMMIT!"), ("wrong", "WRONG, ROLLBACK")]:
        await system.do("(pipeline := a.connection.pipeline()).__enter__()")
        for sql in ("delete from jars returning id", end):
            await system.request("web", f"a.execute({sql!r}).fetchall()")
        await system.request("web", "pipeline.__exit__(None, None, None)")
        commits = Commits()
        assert len(commits.new_in(system.watch.statements)) == ("!" in expected)
        assert not commits.uncommitted
        assert await system.seen() == f"DELETE jars+, {expected}"


async def check_delay(system: System) -> None:
    """The answer arrives, but another connection overtakes the next statement."""
    hold = await system.watch.hold(lambda statement: statement.label == "SELECT jars")
    first = system.send("select * from jars")
    await hold.reached()
    await hold.release(delay=3.0)
    assert await first == "done"
    commit = system.send("commit")
    for _ in range(3):
        await system.send("select * from jars", "b")
    assert await commit == "done"
    assert await system.seen() == f"{'SELECT jars, ' * 4}COMMIT"


async def check_holds(system: System, label: str) -> None:
    for lose in (False, True):
        hold = await system.watch.hold(lambda statement: statement.label == label)
        first = system.send("select repeat('x', 99999), count(*) from jars")
        assert (await hold.reached()).sender == "web"
        assert await system.send("select * from jars", "b") == "done"
        assert not first.done()
        await hold.release(lose=lose)
        assert (await first).split()[0] == ("OperationalError" if lose else "done")
        assert [each.label for each in system.watch.statements] == [label, label]
        system.watch.clear()
    await check_kill(system, label)


async def check_kill(system: System, label: str, sql: str = "select * from jars") -> None:
    hold = await system.watch.hold(lambda statement: statement.label == label)
    request = system.send(sql, "b")
    await hold.reached()
    await system.node("web").kill()
    await hold.release()
    with pytest.raises(NoResponse):
        await request
    await system.restart("web", argv=CLIENT, entry=None)
    system.watch.clear()


async def check_tls(system: System, connect: str) -> None:
    assert not system.watch.blind_spots
    await system.connect(connect)
    system.watch.clear()
    await check_holds(system, "TLS")
    assert system.watch.blind_spots == ["web reaches db over TLS"]


@VARIANTS
def test_postgres(backend: str, faults: set[str]) -> None:
    async def test(system: System) -> None:
        address = await system.serve("postgres", POSTGRES, "initdb", "postgres")
        connect = f"load('psycopg').connect('host={address} user=postgres %s', autocommit=True)"
        prepared = "a.execute('delete from jars where id = %s', [1], prepare=True)"
        await system.connect(connect % "sslmode=disable")
        await system.send("create table jars (id int primary key)")
        await system.do(prepared)
        await system.begin_watch("db")

        await system.as_client(query_as_planc(address))
        await query_as_planc(address)
        await system.do(prepared)
        assert system.watch.statements[0].sql == "delete from jars where id = $1"
        await system.do(prepared.replace("a.", "b."))
        assert await system.seen() == "DELETE jars+!, DELETE jars+!"
        await check_transactions(system)
        await check_pipeline(system)
        await check_ledger(
            system,
            "abort",
            f"create or replace procedure p() begin atomic select 2; {INSERT}; end",
            "end",
            f"do $$ begin {INSERT}; end $$",
            f"{INSERT} /* /* */ ; commit */; select $x$; rollback $x$",
            f"rollback; {INSERT}",
            f"begin; {INSERT}; abort",
            f"{INSERT} returning repeat('x', 99999)",
            f"begin|{INSERT}|prepare transaction 'x'|commit prepared 'x'",
            f"begin|{INSERT}|prepare transaction 'x'|rollback prepared 'x'",
        )
        assert await system.seen("with d as (delete from jars) select 2") == "DELETE jars+!"
        assert await system.seen("begin; delete from jars; commit") == "DELETE jars+!"
        assert "!" not in await system.seen("begin", "delete from jars", "wrong", "commit")
        await system.send("begin")
        await system.do("a.executemany('insert into jars values (%s)', zip(range(2000)))")
        assert await system.seen("commit") == f"BEGIN, {'INSERT jars+, ' * 2000}COMMIT!"
        await check_delay(system)
        await check_holds(system, "SELECT jars")
        await check_tls(system, connect % "sslmode=require")

    run(backend, faults, test)


@VARIANTS
def test_mariadb(backend: str, faults: set[str]) -> None:
    async def test(system: System) -> None:
        address = await system.serve("mysql", MARIADB, "mariadbd")
        connect = f"load('pymysql').connect(host='{address}', user='u', database='test', %s)"
        await system.connect(connect % BATCHES)
        await system.send("create table jars (id int primary key)")
        await system.begin_watch("db")

        await check_transactions(system)
        await check_errors(system)
        await check_ledger(
            system,
            "set autocommit = 0",
            "set autocommit = 1",
            "drop table if exists other",
            "drop table missing",
            "drop temporary table missing",
            "create table wrong syntax",
            "signal sqlstate '40001'",
            f"{INSERT}; wrong; commit",
            f"begin; {INSERT}; select * from seq_1_to_300; select * from missing; commit",
            f"select 2; {INSERT}; rollback",
            f"{INSERT} returning id; drop table missing",
            f"{INSERT}, ({{0}}) returning id",
            f"begin not atomic {INSERT}; end",
            f"create or replace procedure p() begin select 2; {INSERT}; end",
            f"/*!50000 {INSERT} */",
            f"execute immediate '{INSERT}'",
            *(
                f"commit|xa start 'x'|{INSERT}|xa end 'x'|xa prepare 'x'|xa {end} 'x'"
                for end in ("commit", "rollback")
            ),
        )
        await system.seen("commit", "set autocommit = 1")
        # The packets of one of these results end with the number 0.
        long = [f"select * from seq_1_to_{rows}" for rows in range(250, 256)]
        assert (await system.seen(*long)).count("SELECT") == len(long)
        insert = "insert into jars values (1) returning id"
        assert await system.seen("set autocommit = 0", insert, "commit") == (
            "SET, INSERT jars+, COMMIT!"
        )
        await check_delay(system)
        await check_holds(system, "SELECT jars")
        await check_tls(system, connect % "ssl={'verify_mode': False}")

    run(backend, faults, test)


def test_mariadb_with_rollback_on_timeout() -> None:
    async def test(system: System) -> None:
        address = await system.serve("mysql", f"{MARIADB} --innodb-rollback-on-timeout", "mariadbd")
        await system.connect(
            f"load('pymysql').connect(host='{address}', user='u', database='test', {BATCHES})"
        )
        await system.send("create table jars (id int primary key)")
        await system.begin_watch("db", undoing_timeouts=["db"])
        await check_errors(system)

        # Without the server's setting, the status of the next answer shows the rollback.
        await system.watch.close()
        await system.begin_watch("db")
        for sql in ("begin", "select * from lids for update"):
            await system.send(sql, "b")
        await system.seen("begin", INSERT.format(1))
        assert await system.seen("delete from lids", "select 2", "commit") == (
            "DELETE lids, SELECT, COMMIT"
        )

    run("local", set(), test)


@VARIANTS
@pytest.mark.parametrize("journal", ["delete", "wal"])
def test_sqlite(backend: str, faults: set[str], journal: str) -> None:
    async def test(system: System) -> None:
        connect = "load('sqlite3').connect('db', timeout=60, isolation_level=None, %s)"
        connect %= "check_same_thread=False"
        await system.connect(connect)
        await system.send(f"pragma journal_mode = {journal}")
        await system.send("create table jars (id int primary key)")
        await system.begin_watch()

        hold = await system.watch.hold(lambda statement: True)
        first = system.send("insert into jars values (1)")
        assert (await hold.reached()).is_embedded
        assert await system.send("insert into jars values (1)", "b") == "done"
        assert not first.done()
        await hold.release()
        assert (await first).startswith("IntegrityError")
        assert await system.seen("select * from jars where id = 0") == "BEGIN, BEGIN, COMMIT+!"

        await system.send("pragma busy_timeout = 0")
        await system.do("(pool := load('concurrent.futures').ThreadPoolExecutor(1))")
        in_one_thread = "pool.submit(a.execute, 'delete from jars').result()"
        hold = await system.watch.hold(lambda statement: True)
        assert "locked" in await system.request("web", in_one_thread)
        await hold.release()
        system.watch.clear()
        await (await system.watch.hold(lambda statement: False)).release()
        await system.do(in_one_thread)
        assert await system.seen() == "BEGIN, COMMIT+!"

        await check_kill(system, "COMMIT", "insert into jars values (2)")
        await system.connect(connect)
        assert await system.seen("select * from jars where id = 0") == ""
        assert await system.seen("delete from jars where id = 2") == "BEGIN, COMMIT+!"

    run(backend, faults, test)
