"""SQLite in simulated nodes uses the node's files, locks, clock and randomness."""

import asyncio
from typing import Any

import pytest

from planc_runtime.backends.sim.sqlite import connect
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import ClockRule, DiskRule

HEAD = """
    import asyncio, sqlite3

    async def main(node):
        db = sqlite3.connect("state.db", isolation_level=None)
"""


def program(*lines: str) -> str:
    return HEAD + "".join(f"        {line}\n" for line in lines)


def test_relative_paths_begin_in_the_nodes_folder(stage: Any) -> None:
    lines = [
        "db.execute('create table t (v)')",
        "print(db.execute('pragma database_list').fetchall())",
    ]

    async def scenario() -> None:
        for name in ("n1", "n2"):
            await stage.start(name, program(*lines))
            assert (stage.node(name).placement.data / "state.db").stat().st_size
            assert f"data/{name}/state.db" in stage.log(name)

    stage.run(scenario)


def test_sqlite_uses_the_nodes_clock_and_randomness(stage: Any) -> None:
    lines = [
        "print(db.execute(\"select datetime('now'), random(), hex(randomblob(4))\").fetchone())"
    ]

    async def scenario() -> str:
        stage.node("n1")
        handle = await stage.world.set_clock("n1", ClockRule(offset=3600))
        await stage.start("n1", program(*lines))
        await handle.heal()
        return str(stage.log("n1"))

    first = stage.run(scenario)
    assert first.startswith("('2026-01-01 01:00:00', ")
    assert stage.run(scenario) == first
    assert stage.run(scenario, seed=8) != first


WRITING = [
    "db.execute('pragma synchronous=' + node.params['sync'])",
    "db.execute('pragma journal_mode=' + node.params['journal'])",
    "db.execute('create table if not exists t (v)')",
    "print(len(db.execute('select * from t').fetchall()))",
    "for v in range(300): db.execute('insert into t values (zeroblob(500))')",
    "await asyncio.Event().wait()",
]


def test_a_power_cut_takes_what_was_not_synced(stage: Any) -> None:
    async def scenario() -> list[str]:
        results = []
        # A commit unlinks the journal, and only `extra` syncs that.
        for journal, sync in (
            ("delete", "off"),
            ("delete", "full"),
            ("delete", "extra"),
            ("wal", "off"),
            ("wal", "full"),
        ):
            name = f"{journal}{sync}"
            params = {"sync": sync, "journal": journal}
            await stage.start(name, program(*WRITING), params=params)
            await stage.node(name).kill()
            await stage.world.lose_unsynced(name)
            await stage.start(name, program(*WRITING), params=params)
            results.append(stage.log(name).split()[-1])
        return results

    assert stage.run(scenario) == ["0", "299", "300", "0", "300"]


def test_a_power_cut_that_cannot_reach_sqlite_is_indeterminate(
    stage: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(connect, "installed", lambda: None)
    lines = ["db.execute('create table if not exists t (v)')"]

    async def scenario() -> None:
        await stage.start("n1", program(*lines))
        assert (stage.node("n1").placement.data / "state.db").stat().st_size
        await stage.node("n1").kill()
        proof = await stage.world.lose_unsynced("n1")
        assert proof.hold is InjectionStatus.INDETERMINATE
        assert "did not reach state.db" in proof.proof

    stage.run(scenario)


def test_a_full_disk_and_a_failing_disk_raise_errors(stage: Any) -> None:
    lines = [
        "db.execute('create table t (v)')",
        "await asyncio.sleep(1)",
        "try: db.execute('insert into t values (zeroblob(100000))')",
        "except sqlite3.Error as error: print(error)",
    ]

    async def scenario() -> list[str]:
        results = []
        for name, rule in (("n1", DiskRule(full=True)), ("n2", DiskRule(fail_sync=True))):
            await stage.start(name, program(*lines))
            await stage.world.set_disk(name, rule)
            await asyncio.sleep(2)
            results.append(stage.log(name))
        return results

    assert stage.run(scenario) == ["database or disk is full\n", "disk I/O error\n"]


def test_the_locks_of_a_dead_node_die_with_it(stage: Any) -> None:
    for journal in ("delete", "wal"):
        lines = [
            f"db.execute('pragma journal_mode={journal}')",
            "db.execute('create table if not exists t (v)')",
            "db.execute('begin immediate')",
            "db.execute('insert into t values (1)')",
            "print(db.execute('select count(*) from t').fetchone()[0])",
            "await asyncio.Event().wait()",
        ]

        async def scenario(source: str = program(*lines)) -> str:
            await stage.start("n1", source)
            await stage.node("n1").kill()
            await stage.start("n1", source)
            return str(stage.log("n1"))

        assert stage.run(scenario) == "1\n1\n"


def test_writers_are_serialized_and_honour_the_busy_timeout(stage: Any) -> None:
    lines = [
        "db.execute('create table t (v)')",
        "db.execute('begin immediate')",
        "other = sqlite3.connect('state.db', timeout=2, isolation_level=None)",
        "print(other.execute('select * from t').fetchall())",
        "before = asyncio.get_running_loop().time()",
        "try: other.execute('insert into t values (1)')",
        "except sqlite3.Error as error: print(error)",
        "print(round(asyncio.get_running_loop().time() - before))",
        "db.execute('commit')",
        "other.execute('insert into t values (1)')",
    ]

    async def scenario() -> str:
        await stage.start("n1", program(*lines))
        await asyncio.sleep(3)
        return str(stage.log("n1"))

    assert stage.run(scenario) == "[]\ndatabase is locked\n2\n"


def test_a_shared_database_in_memory_is_shared_in_the_node(stage: Any) -> None:
    lines = [
        "one = sqlite3.connect('file::memory:?cache=shared', uri=True)",
        "two = sqlite3.connect('file::memory:?cache=shared', uri=True)",
        "one.execute('create table t (v)')",
        "print(two.execute('select * from t').fetchall())",
        "await asyncio.Event().wait()",
    ]

    async def scenario() -> None:
        for name in ("n1", "n2", "n1"):
            await stage.start(name, program(*lines))
            assert stage.log(name).endswith("[]\n")
            if name == "n2":
                await stage.node("n1").kill()
        assert stage.log("n1") == "[]\n[]\n"

    stage.run(scenario)
