"""A write that is durable without a sync call makes a fault of the syncs indeterminate."""

import os
import sys
from pathlib import Path
from typing import Any

import pytest
from tests.runtime.linux.host_faults.conftest import Stage, line_in
from tests.runtime.linux.host_faults.intercepted_world import in_watched_world

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import DiskRule

pytestmark = pytest.mark.system

WRITING = r"""
import ctypes, errno, os, platform, struct
libc, context = ctypes.CDLL(None, use_errno=True), ctypes.c_long()
SETUP, SUBMIT, AWAIT = (206, 209, 208) if platform.machine() == "x86_64" else (0, 2, 4)
libc.syscall(SETUP, 8, ctypes.byref(context))
assert (libc.syscall(425, 0, None), ctypes.get_errno()) == (-1, errno.ENOSYS), "io_uring"
plain = os.open("plain", os.O_WRONLY | os.O_CREAT)
log = os.open("log", os.O_WRONLY | os.O_CREAT | os.O_DSYNC)
os.close(os.open("plain", os.O_WRONLY | os.O_SYNC))
reader = os.open("plain", os.O_RDONLY | os.O_SYNC)

def replace():
    file = os.open("new", os.O_WRONLY | os.O_CREAT | os.O_SYNC)
    os.write(file, b"x")
    os.close(file)
    os.rename("new", "state")

def write_with_flag():  # conda's Python lacks RWF_DSYNC.
    data, rwf_dsync = ctypes.create_string_buffer(b"x"), 2
    vector = (ctypes.c_size_t * 2)(ctypes.addressof(data), 1)
    assert ctypes.CDLL(None).pwritev2(plain, vector, 1, ctypes.c_long(0), rwf_dsync) == 1

def open_at2(flags):
    how = struct.pack("QQQ", os.O_WRONLY | flags, 0, 0)
    file = libc.syscall(437, -100, b"plain", how, ctypes.c_size_t(len(how)))
    os.write(file, b"x")
    os.close(file)

def submit(opcode, flags=0):
    data = ctypes.create_string_buffer(b"x")
    buffer = (ctypes.addressof(data), 1) if opcode == 1 else (0, 0)
    request = struct.pack("12xIH2xIQQq16x", flags, opcode, plain, *buffer, 0)
    assert libc.syscall(SUBMIT, context, 1, ctypes.byref(ctypes.c_char_p(request))) == 1
    libc.syscall(AWAIT, context, 1, 1, ctypes.create_string_buffer(32), None)

acts = {
    "openat2": lambda: open_at2(0),
    "synced-openat2": lambda: open_at2(os.O_DSYNC),
    "submit": lambda: submit(1),
    "synced-submit": lambda: submit(1, flags=2),
    "submit-sync": lambda: submit(3),
    "plain": lambda: os.write(plain, b"x"),
    "device": lambda: os.write(os.open("/dev/null", os.O_WRONLY | os.O_SYNC), b"x"),
    "log": lambda: os.write(log, b"x"),
    "replace": replace,
    "flag": write_with_flag,
}
# A write in the same tick of the kernel's clock would keep the time of the file.
os.utime(log, (0, 0))
print("ready", flush=True)
for line in os.fdopen(os.open("orders", os.O_RDWR)):
    acts[line.strip()]()
    print(line.strip(), "done", flush=True)
"""
IS_BYPASSED = {
    **dict.fromkeys(("plain", "device", "openat2"), False),
    **dict.fromkeys(("log", "replace", "flag", "synced-openat2"), True),
    **dict.fromkeys(("submit", "synced-submit", "submit-sync"), False),
}


@pytest.mark.parametrize(
    ("fault", "rule"),
    [("slow_disk", DiskRule(delay=0.01)), ("fail_fsync", DiskRule(fail_sync=True))],
)
def test_only_a_write_past_the_fault_makes_it_indeterminate(
    tmp_path: Path, mark: str, fault: str, rule: DiskRule
) -> None:
    async def scenario(world: Any) -> dict[str, bool]:
        stage, found = Stage(world, mark), {}
        node = stage.place("n1")
        os.mkfifo(orders := node.placement.data / "orders")
        await node.start(stage.launch("n1", sys.executable, "-c", WRITING))
        await line_in(node.placement.log, "ready")
        for act in IS_BYPASSED:
            lease = await world.set_disk("n1", rule)
            orders.write_text(f"{act}\n")
            await line_in(node.placement.log, f"{act} done")
            found[act] = (await lease.heal()).hold is InjectionStatus.INDETERMINATE
        return found

    assert in_watched_world(tmp_path, fault, scenario) == IS_BYPASSED
