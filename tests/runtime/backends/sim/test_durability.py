"""Data loss after a failed sync, and behaviour that the disk model does not support."""

import asyncio
import os
import sqlite3
from contextlib import closing
from random import Random
from typing import Any

import pytest
from tests.runtime.backends.sim.test_disk import HEAD, after_power_cut

from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.fault_rules import DiskRule

RETRYING = """
    import asyncio, os

    async def main(node):
        file = os.open("f", os.O_RDWR | os.O_CREAT)
        os.write(file, b"old")
        os.fsync(file)
        await asyncio.sleep(1)
        {write}
        try:
            os.fsync(file)
        except OSError:
            await asyncio.sleep(2)
        {then}
        os.fsync(file)
        print(os.pread(file, 3, 0).decode())
"""
OVERWRITE = "os.pwrite(file, b'new', 0)"


def after_retry(stage: Any, write: str, then: str = "pass") -> bytes:
    async def scenario() -> bytes:
        node = await stage.start("n1", RETRYING.format(write=write, then=then))
        handle = await stage.world.set_disk("n1", DiskRule(fail_sync=True))
        await asyncio.sleep(2)
        await handle.heal()
        assert await node.wait_exit() == 0
        await stage.world.lose_unsynced("n1")
        return bytes((node.placement.data / "f").read_bytes())

    return bytes(stage.run(scenario))


def test_a_retried_sync_saves_nothing_although_reads_show_it(stage: Any) -> None:
    assert after_retry(stage, OVERWRITE) == b"old"
    assert stage.log("n1") == "new\n"


@pytest.mark.parametrize(
    ("write", "then", "left"),
    [
        (OVERWRITE, OVERWRITE, b"new"),
        ("os.write(file, b'+1')", "pass", b"old"),
        ("os.write(file, b'+1')", "os.write(file, b'+2')", b"old+1+2"),
        (OVERWRITE, "os.pwrite(file, b'far', 4096)", b"old".ljust(4096, b"\0") + b"far"),
        (f"os.ftruncate(file, 0); {OVERWRITE}", "pass", b""),
    ],
    ids=["written again", "appended", "same page", "other page", "truncated"],
)
def test_a_dropped_page_is_saved_only_when_it_is_written_again(
    stage: Any, write: str, then: str, left: bytes
) -> None:
    assert after_retry(stage, write, then) == left


def test_a_synchronous_write_fails_with_the_disk(stage: Any) -> None:
    async def scenario() -> None:
        stage.node("n1")
        await stage.world.set_disk("n1", DiskRule(fail_sync=True))
        write = "os.write(os.open('f', os.O_WRONLY | os.O_CREAT | os.O_DSYNC), b'x')"
        await stage.start("n1", f"{HEAD}        {write}")

    stage.run(scenario)
    assert "Input/output error" in stage.log("n1")


LIBC = "import ctypes; libc = ctypes.CDLL(None)"


@pytest.mark.parametrize(
    ("lines", "named"),
    [
        (["put('f', 'x', synced=False)", "libc.syncfs"], r"syncfs\(\) through ctypes"),
        (["libc.write(libc.creat(bytes(node.data / 'f'), 0o644), b'x', 1)"], r"write\(\) on f"),
        (["libc.write(os.open('f', os.O_WRONLY | os.O_CREAT), b'x', 1)"], r"write\(\) on f"),
    ],
)
def test_what_cannot_be_modelled_is_refused_by_name(
    stage: Any, lines: list[str], named: str
) -> None:
    with pytest.raises(NotSupported, match=named):
        after_power_cut(stage, LIBC, *lines)
    assert len(stage.world.refused) == 1


@pytest.mark.parametrize(
    "lines",
    [
        [LIBC, "n = os.open('f', 0o101); libc.write(n, b'x', 1); os.fsync(n)"],
        ["put('f', 'x', synced=False); os.sync(); put('f', 'y', synced=False)"],
        ["os.mkdir('d'); os.chdir('d'); put('../f', 'x', synced=True)"],
        [
            "n = os.open('.', os.O_TMPFILE | os.O_WRONLY); os.write(n, b'x'); os.fsync(n)",
            "os.link(f'/proc/self/fd/{n}', 'f', src_dir_fd=n); sync('.')",
        ],
        pytest.param(
            [
                "put('g', 'x', synced=False); n = os.open('f', os.O_WRONLY | os.O_CREAT)",
                "os.copy_file_range(os.open('g', 0), n, 1); os.fsync(n)",
            ],
            marks=pytest.mark.skipif(
                not hasattr(os, "copy_file_range"), reason="conda's Python is built without it"
            ),
        ),
        [
            "n = os.open('f', os.O_WRONLY | os.O_CREAT)",
            "with open(n, 'w', closefd=False) as file: file.write('x')",
            "os.fsync(n)",
        ],
    ],
    ids=["by C code", "sync", "chdir", "O_TMPFILE", "copy_file_range", "borrowed descriptor"],
)
def test_a_sync_saves_a_file_whoever_wrote_it(stage: Any, lines: list[str]) -> None:
    assert after_power_cut(stage, *lines) == {"f": "x"}


def test_what_the_scenario_writes_while_the_node_runs_is_durable(stage: Any) -> None:
    async def scenario() -> list[str]:
        node = await stage.start("n1", f"{HEAD}        put('f', 'node', synced=False)")
        files = [node.placement.data / name for name in ("f", "g")]
        for file in files:
            file.write_text("scenario")
        await stage.world.lose_unsynced("n1")
        return [file.read_text() for file in files]

    assert stage.run(scenario) == ["scenario", "scenario"]


def test_what_sqlite_of_the_scenario_writes_while_the_node_is_down_is_durable(stage: Any) -> None:
    create = "import sqlite3; sqlite3.connect('db').execute('create table first(a)')"

    async def scenario() -> int:
        path = (await stage.start("n1", f"{HEAD}        {create}")).placement.data / "db"
        await stage.world.lose_unsynced("n1")
        with closing(sqlite3.connect(path)) as database:
            database.execute("create table second(a)")
        await stage.world.lose_unsynced("n1")
        with closing(sqlite3.connect(path)) as database:
            return len(database.execute("select * from second").fetchall())

    assert stage.run(scenario) == 0


def test_damage_does_not_make_a_file_durable(stage: Any) -> None:
    source = (
        f"{HEAD}        put('f', 'old', synced=True); put('f', 'newer', synced=False, mode='a')"
    )

    async def scenario() -> str:
        node = await stage.start("n1", source)
        await stage.world.damage_files("n1", "f", lambda size, _: size - 1, Random(0))
        await stage.world.lose_unsynced("n1")
        return str((node.placement.data / "f").read_text())

    assert stage.run(scenario) == "old"
