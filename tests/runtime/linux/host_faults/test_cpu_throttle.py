"""CPU throttling grants the requested share, including in combination with other faults."""

import asyncio
import os
import time
from pathlib import Path

import pytest
from tests.runtime.linux.host_faults.conftest import Compiled, Run, Stage, eventually

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import ResourceRule
from planc_runtime.linux.process import procfs

pytestmark = [pytest.mark.quiet, pytest.mark.system, pytest.mark.usefixtures("capable_host")]
CAPABILITIES = ("throttle_cpu",)

BUSY = "while True: pass"
THREADS = r"""
#include <pthread.h>
static void *spin(void *unused) { for (volatile long i = 0;; i++); return unused; }
int main(void) {
    pthread_t thread;
    for (int i = 0; i < 3; i++) pthread_create(&thread, NULL, spin, NULL);
    spin(0);
}
"""


@pytest.mark.parametrize("share", [0.05, 0.2])
def test_a_busy_node_gets_its_share_and_no_more(run: Run, compiled: Compiled, share: float) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.program("n1", compiled(THREADS))
        pid = node.incarnation.started.result().pid
        lease = await stage.world.set_resources("n1", ResourceRule(cpu=share))
        began, used_before = time.monotonic(), _cpu_seconds(pid)

        def has_its_share() -> bool:
            seconds = time.monotonic() - began
            used = _cpu_seconds(pid) - used_before
            return seconds >= 2.0 and 0.5 * share < used / seconds < 1.5 * share

        # A node supervisor that waits for a CPU lets the node run on meanwhile. The excess is
        # deducted later, so the overall share is correct.
        async with asyncio.timeout(60.0):
            while not has_its_share():  # noqa: ASYNC110
                await asyncio.sleep(0.1)
        healed = await lease.heal()
        assert healed.hold is InjectionStatus.INSTALLED
        assert healed.data["stops"] > 3

    run(main)


def _cpu_seconds(pid: int) -> float:
    """Return the kernel's own account of a process: its `utime` and `stime` in proc(5)."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def test_a_node_that_wants_little_is_never_stopped(run: Run) -> None:
    async def main(stage: Stage) -> None:
        await stage.shell("n1", "exec sleep 1000")
        lease = await stage.world.set_resources("n1", ResourceRule(cpu=0.5))
        await asyncio.sleep(0.5)
        healed = await lease.heal()
        assert (healed.hold, healed.data["stops"]) == (InjectionStatus.INSTALLED, 0)
        assert healed.effect is not None
        assert healed.effect.count == 0

    run(main)


def test_a_pause_holds_although_the_node_has_cpu_budget(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.python("n1", BUSY)
        pid = node.incarnation.started.result().pid
        throttle = await stage.world.set_resources("n1", ResourceRule(cpu=0.2))
        pause = await stage.world.pause("n1")
        for _ in range(50):
            assert procfs.is_stopped(pid)
            await asyncio.sleep(0.01)
        await throttle.heal()
        assert procfs.is_stopped(pid)
        assert (await pause.heal()).hold is InjectionStatus.INSTALLED
        assert not procfs.is_stopped(pid)

    run(main)


def test_a_node_that_goes_on_after_a_pause_is_throttled_as_before(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.python("n1", BUSY)
        pid = node.incarnation.started.result().pid
        await stage.world.set_resources("n1", ResourceRule(cpu=0.02))
        for _ in range(3):
            await eventually(lambda: procfs.is_stopped(pid))
            pause = await stage.world.pause("n1")
            await pause.heal()
        await eventually(lambda: procfs.is_stopped(pid))
        await eventually(lambda: not procfs.is_stopped(pid))

    run(main)


def test_a_healed_node_is_not_left_stopped(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.python("n1", BUSY)
        pid = node.incarnation.started.result().pid
        for _ in range(5):
            lease = await stage.world.set_resources("n1", ResourceRule(cpu=0.01))
            await eventually(lambda: procfs.is_stopped(pid))
            await lease.heal()
            await eventually(lambda: not procfs.is_stopped(pid))

    run(main)


def test_a_throttled_node_can_be_stopped_gracefully(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.python("n1", BUSY)
        await stage.world.set_resources("n1", ResourceRule(cpu=0.05))
        assert (await node.stop()).data["signal"] == "SIGTERM"

    run(main)
