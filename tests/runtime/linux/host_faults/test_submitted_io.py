"""The requests of `io_submit` meet the disk faults as ordinary calls do, or the fault says so."""

import os
import sys
from pathlib import Path
from typing import Any

import pytest
from tests.runtime.linux.host_faults.conftest import Stage, line_in, lines
from tests.runtime.linux.host_faults.intercepted_world import in_watched_world

from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus
from planc_runtime.interfaces.fault_rules import DiskRule

pytestmark = pytest.mark.system

SUBMITTING = r"""
import ctypes, errno, os, platform, struct, threading, time
libc, context = ctypes.CDLL(None), ctypes.c_long()
SETUP, SUBMIT, COLLECT = (206, 209, 208) if platform.machine() == "x86_64" else (0, 2, 4)
libc.syscall(SETUP, 8, ctypes.byref(context))
file, signal = os.open("f", os.O_RDWR | os.O_CREAT), os.eventfd(0)
os.write(file, b"x")
data = ctypes.create_string_buffer(b"y")
REQUESTS = {"read": (0, 0), "patch": (1, 0), "append": (1, 1), "sync": (2, 0)}

def request(name):
    opcode, offset = REQUESTS[name]
    buffer = (0, 0) if name == "sync" else (ctypes.addressof(data), 1)
    fields = 77, opcode, file, *buffer, offset, 1, signal
    return ctypes.create_string_buffer(struct.pack("Q8xH2xIQQq8xII", *fields))

def collect(requests, results):
    for _ in requests:
        event = ctypes.create_string_buffer(32)
        assert libc.syscall(COLLECT, context, 1, 1, event, None) == 1
        value, address, result, _ = struct.unpack("QQqq", event.raw)
        assert value == 77 and address in map(ctypes.addressof, requests)
        results.append(errno.errorcode[-result] if result < 0 else "done")

def run(names):
    requests, results = [request(e) for e in names if e != "thread"], []
    collector = threading.Thread(target=collect, args=(requests, results))
    if "thread" in names:
        collector.start()
        while not open(f"/proc/self/task/{collector.native_id}/syscall").read().startswith(f"{COLLECT} "):
            time.sleep(0.01)
    pointers = (ctypes.c_void_p * len(requests))(*map(ctypes.addressof, requests))
    assert libc.syscall(SUBMIT, context, len(requests), pointers) == len(requests)
    collector.join() if "thread" in names else collect(requests, results)
    announced = 0
    while announced < len(requests):
        announced += os.eventfd_read(signal)
    return results

print("ready", flush=True)
for line in os.fdopen(os.open("orders", os.O_RDWR)):
    step, *names = line.split()
    print(step, *run(names), flush=True)
"""  # noqa: E501


async def _order(node: Any, step: str, requests: str) -> str:
    (node.placement.data / "orders").write_text(f"{step} {requests}\n")
    await line_in(node.placement.log, f"{step} ")
    return next(e for e in lines(node.placement.log) if e.startswith(step)).partition(" ")[2]


async def _started(world: Any, mark: str) -> Any:
    stage = Stage(world, mark)
    node = stage.place("n1")
    os.mkfifo(node.placement.data / "orders")
    await node.start(stage.launch("n1", sys.executable, "-c", SUBMITTING))
    await line_in(node.placement.log, "ready")
    return node


@pytest.mark.parametrize(
    ("rule", "requests", "results", "count"),
    [
        (DiskRule(full=True), "append append", "ENOSPC ENOSPC", 2),
        (DiskRule(full=True), "patch read", "done done", 0),
        (DiskRule(read_only=True), "patch sync", "EROFS EROFS", 2),
        (DiskRule(fail_sync=True), "sync", "EIO", 1),
        (DiskRule(delay=0.01), "sync", "done", 1),
        (DiskRule(read_delay=0.01), "read", "done", 1),
        (DiskRule(write_delay=0.01), "read", "done", 0),
        (DiskRule(write_delay=0.01), "patch", "done", 1),
        (DiskRule(full=True), "patch append", "done done", None),
        (DiskRule(full=True), "append thread", "done", None),
    ],
)
def test_a_request_meets_the_fault_or_makes_it_indeterminate(
    tmp_path: Path, mark: str, rule: DiskRule, requests: str, results: str, count: int | None
) -> None:
    async def scenario(world: Any) -> tuple[str, Evidence, str]:
        node = await _started(world, mark)
        lease = await world.set_disk("n1", rule)
        during = await _order(node, "during", requests)
        return during, await lease.heal(), await _order(node, "after", "append sync read")

    during, healed, after = in_watched_world(tmp_path, rule.capabilities[0], scenario)

    assert (during, after) == (results, "done done done")
    assert healed.effect is not None
    assert (healed.effect.count if healed.hold is InjectionStatus.INSTALLED else None) == count


@pytest.mark.parametrize(("last", "left"), [("sync", b"xy"), ("read", b"x")])
def test_a_power_cut_keeps_only_a_synced_request(
    tmp_path: Path, mark: str, last: str, left: bytes
) -> None:
    async def scenario(world: Any) -> tuple[InjectionStatus, bytes]:
        node = await _started(world, mark)
        for step, requests in (("first", "sync"), ("second", "append"), ("third", last)):
            await _order(node, step, requests)
        await node.kill()
        cut = await world.lose_unsynced("n1")
        return cut.hold, (node.placement.data / "f").read_bytes()

    assert in_watched_world(tmp_path, "lose_unsynced", scenario) == (
        InjectionStatus.INSTALLED,
        left,
    )
