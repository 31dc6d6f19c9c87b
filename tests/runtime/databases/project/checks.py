"""Program that runs `checks.plan`, whose steps from this module run inside the engine."""

import asyncio
import runpy
import sys
from dataclasses import replace
from pathlib import Path

from schemas import JAR_QUERIES, JAR_WRITES, JARS, SCHEMAS

from planc_runtime.databases.contents import DatabaseError
lazy from planc.cli.main import main as planc
lazy from planc_runtime.engine.options import Options, Test
lazy from planc_runtime.engine.run import run_scenario
lazy from planc_runtime.engine.usercode.dispatcher import UserCode
lazy from planc_runtime.engine.wiring import requests
lazy from planc_runtime.races.stack.database_access import open_databases

LOSS_IN_RESTART = "planc_runtime.databases.server_memory:loss_in_restart"


class System:
    def __init__(self, clients):
        self.clients = clients

    async def open(self):
        self.databases = await open_databases(self.clients)
        return self.databases

    async def run(self, script, session="main"):
        statements = script.strip().replace("\n  ", " ").split("\n")
        request = self.app, f"{session} {self.settings}", self.driver, self.settings, statements
        answer = await self.clients.user_code.call("application:send", request)
        assert isinstance(answer, list), answer
        return answer

    async def refusal(self, contents):
        try:
            await self.databases.restore(contents)
        except DatabaseError as error:
            return str(error)
        raise AssertionError("it was restored")


async def connect(system, apps, driver, settings):
    (system.app,), system.driver, system.settings = apps, driver, dict(settings)
    if driver == "sqlite3":
        system.settings |= {"isolation_level": None, "check_same_thread": False}
        system.settings["database"] = settings["database"].replace(
            "DATA", str(system.app.placement.data)
        )
    else:
        system.settings["host"] = system.clients.topology.nodes_of("db")[0].host
        system.settings["directConnection" if driver == "pymongo" else "autocommit"] = True


async def hold(system):
    config = system.clients.config
    held = replace(config, options=replace(config.options, hold_fd=-1))
    system.clients = replace(system.clients, config=held)


async def run(system, script):
    await system.run(script)


async def restores_exactly(system):
    schema, databases = SCHEMAS[system.driver], await system.open()
    await system.run(schema.create)
    await databases.discover()
    shown, first = await system.run(schema.show), await databases.read()
    assert (databases.restore_obstacle, databases.unread) == (None, []), databases._overview
    assert {each for each in first if not each.startswith("planc_")} == schema.names, [*first]
    row = first["o'd%s \"t"].rows[0]
    assert (row["twice"], row["b"], row["w"][:11]) == (2, "00ff", "2030-01-02T"), row

    await system.run(schema.write)
    written, second = await system.run(schema.show), await databases.read()
    assert second["still"] is first["still"]
    assert second["jars"] != first["jars"]
    for contents, expected in ((first, shown), (second, written), (first, shown)):
        await databases.restore(contents)
        assert (now := await system.run(schema.show)) == expected, (now, expected)
        assert await databases.read() == contents
    system.first = first


async def rewinds_sequences(system):
    name = '"Seq %s"'
    for options, seed, expected in (
        ("", "select 1", 1),
        ("", f"select setval('{name}', 21, false)", 21),
        ("", f"select setval('{name}', 21)", 22),
        ("increment 5", f"alter sequence {name} restart with 3", 3),
        ("increment -1", "select 1", -1),
        ("maxvalue 3 cycle", f"select setval('{name}', 3)", 1),
        ("start 7 cache 20", "select 1", 7),
    ):
        await system.run(f"create sequence {name} {options}\n{seed}")
        counters = await system.databases.counters()
        for _ in range(3):
            found = await system.run(f"select 1 where nextval('{name}') = {expected}")
            assert found != [[]], (options, seed)
            await system.databases.rewind(counters)
        await system.run(f"drop sequence {name}")


async def reads_huge_numbers(system):
    digits, power = "9" * 5000, "1e" + "9" * 30
    await system.run(f"create table huge as select {digits} a, '[{digits}, {power}]'::json b")
    assert (await system.databases.read())["huge"].rows == [{"a": digits, "b": [digits, power]}]
    await system.run("drop table huge")


async def knows_volatile_ids(system):
    nodes = system.clients.topology.nodes_of("db")
    table = "create table ids (id serial, a int)"
    for script, is_volatile in (
        ("create sequence ids", False),
        ("create sequence ids nocache\nselect nextval(ids)", False),
        ("create sequence ids\nselect nextval(ids)", True),
        (f"{table}\ninsert into ids (a) values (1), (2)", False),
        (f"{table}\ninsert into ids (a) select seq from seq_1_to_4", True),
    ):
        await system.run(script)
        loss = await system.clients.user_code.call(LOSS_IN_RESTART, list(nodes))
        assert loss == "keeps the next id of ids only in its memory" * is_volatile, (script, loss)
        await system.run("drop table ids")


async def follows_the_schema(system):
    databases = system.databases
    await system.run("create table later (a int)\ninsert into later values (1)")
    assert (later := await databases.read())["later"].rows == [{"a": 1}]
    await databases.restore(system.first)
    assert await system.run("select * from later") == [[]]
    await system.run("alter table later add b int")
    assert "later was altered" in await system.refusal(later)
    await system.run("create table if not exists later (c int)\ninsert into later values (1, 2)")
    assert (await databases.read())["later"].rows == [{"a": 1, "b": 2}]
    await system.run("drop table later\ncreate table later (a int, b int, c int)")
    await system.run("insert into later values (1, 2, 3)")
    assert (await databases.read())["later"].rows == [{"a": 1, "b": 2, "c": 3}]
    if system.driver == "pymysql" and "MariaDB" in str(await system.run("select version()")):
        await system.run("create or replace table later select 1 a, 2 b, 3 c, 4 d")
        assert (await databases.read())["later"].rows == [{"a": 1, "b": 2, "c": 3, "d": 4}]
    await system.run("drop table later")


async def meets_locks(system):
    databases, update = system.databases, "update jars set label = '{}' where id = 1"
    await system.run(update.format("committed"))
    committed = await databases.read()
    begin = "begin exclusive" if system.driver == "sqlite3" else "begin"
    await system.run(f"{begin}\n{update.format('held')}", "holder")
    assert await databases.read() == committed
    assert not await databases.has_lock_wait()
    assert "lock" in (await system.refusal(system.first)).lower()
    waiter = asyncio.create_task(system.run(update.format("waiting")))
    while databases.servers and not await databases.has_lock_wait():
        pass
    await system.run("commit", "holder")
    await waiter


async def locks_only_some_rows(system):
    databases, update = system.databases, "update jars set label = label where id = {}"
    rows = [each for each in (await databases.read())["jars"].rows if each["id"] == 1]
    assert await databases.lock_rows("jars", rows)
    await system.run(update.format(3))
    waiters = [asyncio.create_task(system.run(update.format(1), each)) for each in "ab"]
    while await databases.lock_waits() < 2:
        assert not any(each.done() for each in waiters)
    await databases.unlock_rows()
    await asyncio.gather(*waiters)


async def restores_again(system):
    assert await system.databases.read() != system.first
    assert not system.databases.unread, system.databases.unread
    await system.databases.restore(system.first)
    assert await system.databases.read() == system.first


async def leaves_out(system, phrase, is_obstacle):
    await system.databases.read()
    assert phrase in " ".join(system.databases.unread), system.databases.unread
    assert bool(system.databases.restore_obstacle) == is_obstacle


async def only_reads(system, reason):
    await system.run(JARS)
    databases = await system.open()
    first = await databases.read()
    await system.run(JAR_WRITES)
    written = await system.run(JAR_QUERIES)
    assert reason in (refusal := await system.refusal(first)), refusal
    assert await databases.read() != first, databases.unread
    assert reason in databases.restore_obstacle
    assert not await databases.lock_rows("jars", (await databases.read())["jars"].rows)
    assert await system.run(JAR_QUERIES) == written
    await databases.close()


async def is_named_by_init(system, phrase):
    nodes = {name: list(each) for name, each in system.clients.topology.clusters.items()}
    notes = await system.clients.user_code.call("application:notes_of_init", [nodes])
    assert phrase in " ".join(notes), notes


def main(backend):
    systems, factory, call = [], requests.ClientFactory, UserCode.call

    def kept_factory(*parts):
        systems.append(System(factory(*parts)))
        return systems[-1].clients

    async def call_here(self, reference, arguments, *others, **named):
        if not reference.startswith("checks:"):
            return await call(self, reference, arguments, *others, **named)
        await globals()[reference.removeprefix("checks:")](systems[-1], *arguments)
        return True

    requests.ClientFactory, UserCode.call = kept_factory, call_here
    assert planc(["compile", "checks.plan"]) == 0
    options = Options(
        backend=backend, reports=Path("reports").absolute(), allow_hosts=("127.0.0.1",)
    )
    for name, test in runpy.run_path(str(Path("generated/test_checks.py").absolute())).items():
        if name.startswith("test_"):
            summary, _ = run_scenario(test.planc_scenario, {}, options, Test(name))
            print("verdict:", summary.skip or summary.verdict, summary.because, summary.stacks)


if __name__ == "__main__":
    main(sys.argv[1])
