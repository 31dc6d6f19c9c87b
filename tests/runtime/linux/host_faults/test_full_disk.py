"""The disk-full fault on real processes refuses exactly the calls that need space."""

import asyncio
import os
import sys
from pathlib import Path
from typing import Any

import pytest
from tests.runtime.linux.host_faults.conftest import Stage, line_in, lines
from tests.runtime.linux.host_faults.intercepted_world import in_watched_world
from tests.runtime.linux.host_faults.redis_server import NEEDS_REDIS, Redis

from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus
from planc_runtime.interfaces.fault_rules import DiskRule

pytestmark = pytest.mark.system

WRITING = r"""
import ctypes, errno, os, sys, tempfile, time

def copy_file_range(source, target, count):  # conda's Python lacks it.
    if ctypes.CDLL(None, use_errno=True).copy_file_range(source, None, target, None, count, 0) < 0:
        raise OSError(ctypes.get_errno(), "copy_file_range")
open("f", "w").write("x" * 100)
os.posix_fallocate(os.open("room", os.O_RDWR | os.O_CREAT), 0, 100)
other = tempfile.TemporaryFile()

def patch():
    with open("f", "r+b", 0) as file:
        return file.write(b"y" * 100)

def append():
    with open("f", "ab", 0) as file:
        return file.write(b"y")

acts = {
    "append": append,
    "patch": patch,
    "beyond": lambda: os.pwrite(os.open("f", os.O_RDWR), b"yy", 99),
    "reserved": lambda: os.pwrite(os.open("room", os.O_RDWR), b"y" * 100, 0),
    "reserve": lambda: os.posix_fallocate(os.open("room", os.O_RDWR), 0, 1000),
    "hole": lambda: os.truncate("f", 5000),
    "vector": lambda: os.writev(os.open("v", os.O_RDWR | os.O_CREAT), [b"y", b"y"]),
    "copy": lambda: copy_file_range(os.open("f", 0), os.open("c", os.O_RDWR | os.O_CREAT), 9),
    "send": lambda: os.sendfile(os.open("s", os.O_RDWR | os.O_CREAT), os.open("f", 0), 0, 9),
    "mkdir": lambda: os.mkdir(f"d{time.monotonic_ns()}"),
    "sync": lambda: os.fsync(os.open("f", os.O_RDWR)),
    "elsewhere": lambda: os.write(other.fileno(), b"y"),
}

def tell(name):
    try:
        acts[name]()
        return "done"
    except OSError as error:
        return errno.errorcode[error.errno]

print("ready", flush=True)
for line in os.fdopen(os.open("orders", os.O_RDWR)):
    print(line.strip(), *(f"{name}:{tell(name)}" for name in acts), flush=True)
"""
FULL = {
    "append": "ENOSPC", "patch": "done", "beyond": "ENOSPC", "reserved": "done",
    "reserve": "ENOSPC", "hole": "done", "vector": "ENOSPC", "copy": "ENOSPC",
    "send": "ENOSPC", "mkdir": "ENOSPC", "sync": "done", "elsewhere": "done",
}  # fmt: skip


async def _order(node: Any, word: str) -> dict[str, str]:
    """Make the node try every operation, and return the results."""
    with (node.placement.data / "orders").open("w") as orders:
        orders.write(f"{word}\n")
    await line_in(node.placement.log, f"{word} append")
    found = next(line for line in lines(node.placement.log) if line.startswith(word))
    return dict(act.split(":") for act in found.split()[1:])


def test_calls_that_need_space_are_refused_until_healed(tmp_path: Path, mark: str) -> None:
    async def scenario(world: Any) -> tuple[dict[str, str], dict[str, str], Evidence]:
        stage = Stage(world, mark)
        node = stage.place("n1")
        os.mkfifo(node.placement.data / "orders")
        await node.start(stage.launch("n1", sys.executable, "-c", WRITING))
        await line_in(node.placement.log, "ready")
        lease = await world.set_disk("n1", DiskRule(full=True))
        assert lease.evidence.hold is InjectionStatus.INSTALLED
        during = await _order(node, "during")
        healed = await lease.heal()
        return during, await _order(node, "after"), healed

    during, after, healed = in_watched_world(tmp_path, "fill_disk", scenario)
    assert during == FULL
    assert set(after.values()) == {"done"}
    assert (healed.hold, healed.data["refused"]) == (InjectionStatus.INSTALLED, 7)


def test_a_full_disk_without_writes_has_no_effect(tmp_path: Path, mark: str) -> None:
    async def scenario(world: Any) -> Evidence:
        await Stage(world, mark).program("n1", "sleep", "1000")
        lease = await world.set_disk("n1", DiskRule(full=True))
        return await lease.heal()

    effect = in_watched_world(tmp_path, "fill_disk", scenario).effect
    assert effect is not None
    assert effect.count == 0


def test_a_node_may_begin_on_a_full_disk(tmp_path: Path, mark: str) -> None:
    async def scenario(world: Any) -> tuple[int, Evidence]:
        stage = Stage(world, mark)
        node = stage.place("n1")
        lease = await world.set_disk("n1", DiskRule(full=True))
        await node.start(stage.launch("n1", "sh", "-c", "echo words > f || exit 7"))
        return await node.wait_exit(), await lease.heal()

    status, healed = in_watched_world(tmp_path, "fill_disk", scenario)
    assert status == 7
    assert healed.data["refused"] == 1


BYPASSING = r"""
import mmap, os, sys

file = os.open("f", os.O_RDWR | os.O_CREAT)
os.write(file, b"x" * 8192)
os.truncate(file, 1 << 20)
pages = mmap.mmap(file, 0)

def store(offset):
    pages[offset] = 1

store(1 << 18)
print("ready", flush=True)
for line in os.fdopen(os.open("orders", os.O_RDWR)):
    store(int(sys.argv[1]))
    print(line.strip(), "append:done", flush=True)
"""


@pytest.mark.parametrize(
    ("offset", "way"),
    [
        ((1 << 20) - 1, "mapped"),
        (0, None),
    ],
)
def test_a_write_that_takes_space_unrefused_makes_the_fault_indeterminate(
    tmp_path: Path, mark: str, offset: int, way: str | None
) -> None:
    async def scenario(world: Any) -> Evidence:
        stage = Stage(world, mark)
        node = stage.place("n1")
        os.mkfifo(node.placement.data / "orders")
        await node.start(stage.launch("n1", sys.executable, "-c", BYPASSING, str(offset)))
        await line_in(node.placement.log, "ready")
        lease = await world.set_disk("n1", DiskRule(full=True))
        await _order(node, "during")
        return await lease.heal()

    healed = in_watched_world(tmp_path, "fill_disk", scenario)
    assert healed.hold is (InjectionStatus.INDETERMINATE if way else InjectionStatus.INSTALLED)
    assert (way or "refused") in healed.proof


ASKING = r"""
import ctypes, os
os.mkdir("sub")
file = os.open("f", os.O_RDWR | os.O_CREAT)

def raw(way):
    buffer = ctypes.create_string_buffer(b"\xaa" * 200, 200)
    assert ctypes.CDLL(None).statfs(way.encode(), buffer) == 0
    return buffer.raw[120:] == b"\xaa" * 80

asked = {
    "path": lambda: os.statvfs("f").f_bavail,
    "folder": lambda: os.statvfs(".").f_bfree,
    "below": lambda: os.statvfs(os.path.abspath("sub")).f_bavail,
    "descriptor": lambda: os.fstatvfs(file).f_bavail,
    "size": lambda: os.statvfs("f").f_blocks,
    "root": lambda: os.statvfs("/").f_bavail,
    "nothing beyond": lambda: raw("f"),
    "missing": lambda: os.path.exists("no") or not os.access("no", os.F_OK),
}

print("ready", flush=True)
for line in os.fdopen(os.open("orders", os.O_RDWR)):
    found = [name for name in asked if asked[name]()]
    print(line.strip(), "append", ",".join(found).replace(" ", "_"), flush=True)
"""


def test_statfs_reports_no_free_space(tmp_path: Path, mark: str) -> None:
    async def scenario(world: Any) -> tuple[list[set[str]], Evidence]:
        stage = Stage(world, mark)
        node = stage.place("n1")
        os.mkfifo(node.placement.data / "orders")
        await node.start(stage.launch("n1", sys.executable, "-c", ASKING))
        await line_in(node.placement.log, "ready")
        said = [await _asked(node, "before")]
        lease = await world.set_disk("n1", DiskRule(full=True))
        said.append(await _asked(node, "during"))
        healed = await lease.heal()
        return [*said, await _asked(node, "after")], healed

    (before, during, after), healed = in_watched_world(tmp_path, "fill_disk", scenario)
    true = {"size", "root", "nothing_beyond", "missing"}
    assert before == after == true | {"path", "folder", "below", "descriptor"}
    assert during == true
    # The queries above, the size, and the check for an overrun of the result buffer.
    assert (healed.hold, healed.data["asked"]) == (InjectionStatus.INSTALLED, 6)
    assert "found no free space" in healed.proof
    assert healed.effect is not None
    assert healed.effect.count == 0
    assert "allow idle-faults" in healed.effect.summary


async def _asked(node: Any, word: str) -> set[str]:
    with (node.placement.data / "orders").open("w") as orders:
        orders.write(f"{word}\n")
    await line_in(node.placement.log, f"{word} append")
    found = next(line for line in lines(node.placement.log) if line.startswith(word))
    return set(found.split()[2].split(","))


@NEEDS_REDIS
def test_redis_on_a_full_disk_takes_no_writes_until_healed(tmp_path: Path) -> None:

    async def scenario(world: Any) -> tuple[list[str], list[str] | None]:
        redis = Redis(world, "everysec")
        await redis.start()
        assert await redis.request("SET k 1") == ["+OK"]
        lease = await world.set_disk("r1", DiskRule(full=True))
        # Redis postpones its write to the log while an earlier fsync is running.
        async with asyncio.timeout(20):
            while (answers := await redis.request("SET k 2")) == ["+OK"]:  # noqa: ASYNC110
                await asyncio.sleep(0.05)
        assert answers is not None
        assert (await lease.heal()).hold is InjectionStatus.INSTALLED
        async with asyncio.timeout(20):
            while (found := await redis.request("SET k 4")) != ["+OK"]:  # noqa: ASYNC110
                await asyncio.sleep(0.05)
        return answers, found

    answers, found = in_watched_world(tmp_path, "fill_disk", scenario)
    assert any(answer.startswith("-MISCONF") for answer in answers), answers
    assert found == ["+OK"]
