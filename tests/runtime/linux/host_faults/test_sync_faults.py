"""Slow and failing disks affect every sync call of every process of a node, and nothing else."""

import os
import signal
import sys
from typing import Any

import pytest
from tests.runtime.linux.host_faults.conftest import (
    Compiled,
    Run,
    Stage,
    eventually,
    lines,
    new_lines,
)

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.fault_rules import DiskRule
from planc_runtime.linux.process import procfs
from planc_runtime.linux.syscalls import seccomp

pytestmark = [pytest.mark.system, pytest.mark.usefixtures("capable_host")]
CAPABILITIES = ("slow_disk",)

FOREVER = 1000.0
"""A delay in seconds that a released call never waits out."""

SYNCING = r"""
import errno, mmap, os, subprocess, sys, time
file = os.open("f", os.O_RDWR | os.O_CREAT)
os.ftruncate(file, 4096)
page = mmap.mmap(file, 4096)
child = [sys.executable, "-c", "import os; os.fsync(os.open('f', os.O_RDWR))"]
acts = {
    "fsync": lambda: os.fsync(file),
    "fdatasync": lambda: os.fdatasync(file),
    "msync": page.flush,
    "child": lambda: subprocess.run(child, check=True, stderr=subprocess.DEVNULL),
    "write": lambda: os.write(file, b"x"),
}
print("ready", flush=True)
done = 0
while True:
    orders = open("orders").read().split("\n")[:-1] if os.path.exists("orders") else []
    for name in orders[done:]:
        print(name, "begins", flush=True)
        try:
            acts[name]()
            print(name, "done", flush=True)
        except OSError as error:
            print(name, errno.errorcode[error.errno], flush=True)
        except subprocess.CalledProcessError:
            print(name, "failed", flush=True)
        done += 1
    time.sleep(0.01)
"""


async def order(node: Any, *acts: str) -> list[str]:
    """Make a node perform actions, and return the result of each."""
    log = node.placement.log
    # Count before the first command, whose result can appear immediately.
    before = len(lines(log))
    for act in acts:
        with (node.placement.data / "orders").open("a") as file:
            file.write(act + "\n")
    return (await new_lines(log, before + 2 * len(acts) - 1))[-1:] if acts else []


async def syncing(stage: Stage, name: str = "n1") -> Any:
    node = await stage.python(name, SYNCING)
    await new_lines(node.placement.log, 0)
    return node


async def outcome(node: Any, act: str) -> str:
    return (await order(node, act))[0].removeprefix(f"{act} ")


def test_all_ways_to_sync_fail_and_writing_does_not(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await syncing(stage)
        lease = await stage.world.set_disk("n1", DiskRule(fail_sync=True))
        assert [await outcome(node, act) for act in ("fsync", "fdatasync", "msync")] == ["EIO"] * 3
        assert await outcome(node, "child") == "failed"
        assert await outcome(node, "write") == "done"
        healed = await lease.heal()
        assert (healed.hold, healed.data["failed"]) == (InjectionStatus.INSTALLED, 4)
        assert await outcome(node, "fsync") == "done"

    run(main)


def test_healing_releases_pending_calls(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await syncing(stage)
        lease = await stage.world.set_disk("n1", DiskRule(delay=FOREVER))
        (node.placement.data / "orders").write_text("fsync\n")
        log = node.placement.log
        await eventually(lambda: "fsync begins" in lines(log))
        probe = await stage.world.set_disk("n1", DiskRule(delay=0.001))
        await probe.heal()
        healed = await lease.heal()
        assert healed.data["delayed"] == 1
        await eventually(lambda: "fsync done" in lines(log))

    run(main)


def test_a_fault_without_syncs_reports_no_effect(run: Run) -> None:
    async def main(stage: Stage) -> None:
        await syncing(stage)
        lease = await stage.world.set_disk("n1", DiskRule(delay=0.01))
        healed = await lease.heal()
        assert healed.hold is InjectionStatus.INSTALLED
        assert "0 syncs of n1" in healed.proof
        assert healed.effect is not None
        assert healed.effect.count == 0

    run(main)


def test_delays_are_counted_and_add_up(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await syncing(stage)
        first = await stage.world.set_disk("n1", DiskRule(delay=0.1))
        await stage.world.set_disk("n1", DiskRule(delay=0.2))
        assert node.host_rules.disk()["delay"] == pytest.approx(0.3)
        assert await outcome(node, "fsync") == "done"
        healed = await first.heal()
        assert (healed.data["seen"], healed.data["delayed"]) == (1, 1)

    run(main)


def test_an_active_fault_applies_to_a_new_program(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = stage.place("n1")
        lease = await stage.world.set_disk("n1", DiskRule(fail_sync=True))
        await node.start(stage.launch("n1", sys.executable, "-c", SYNCING))
        await new_lines(node.placement.log, 0)
        assert await outcome(node, "fsync") == "EIO"
        assert (await lease.heal()).data["failed"] == 1

    run(main)


def test_effect_counters_are_known_after_the_node_exits(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.python(
            "n1",
            "import os, time\nwhile not os.path.exists('go'): time.sleep(.01)\n"
            "os.fsync(os.open('f', os.O_RDWR | os.O_CREAT))",
        )
        lease = await stage.world.set_disk("n1", DiskRule(fail_sync=True))
        (node.placement.data / "go").touch()
        assert await node.wait_exit() == 1
        healed = await lease.heal()
        assert (healed.hold, healed.data["failed"]) == (InjectionStatus.INSTALLED, 1)

    run(main)


def test_a_call_in_which_the_node_died_counts_as_delayed(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await syncing(stage)
        lease = await stage.world.set_disk("n1", DiskRule(delay=FOREVER))
        (node.placement.data / "orders").write_text("fsync\n")
        await eventually(lambda: "fsync begins" in lines(node.placement.log))
        pid = node.incarnation.started.result().pid
        # The wait is interruptible until the node supervisor has received the call.
        await eventually(lambda: getattr(procfs.read(pid), "state", "") in ("S", "D"))
        # After two more round trips, the node supervisor has handled everything before them.
        await (await stage.world.pause("n1")).heal()
        await node.kill()
        healed = await lease.heal()
        assert healed.hold is InjectionStatus.INSTALLED
        assert (healed.data["seen"], healed.data["delayed"]) == (1, 1)

    run(main)


INTERRUPTED = r"""
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>
static void tick(int number) { (void)number; }
int main(void) {
    struct sigaction action; struct itimerval often = {{0, 30000}, {0, 30000}};
    memset(&action, 0, sizeof action);
    action.sa_handler = tick;
    action.sa_flags = SA_RESTART;
    sigaction(SIGALRM, &action, NULL);
    int file = open("f", O_RDWR | O_CREAT, 0600);
    while (access("go", F_OK)) usleep(10000);
    setitimer(ITIMER_REAL, &often, NULL);
    int result = fsync(file);
    often.it_value.tv_usec = often.it_interval.tv_usec = 0;
    setitimer(ITIMER_REAL, &often, NULL);
    printf("%d\n", result);
    fflush(stdout);
    for (;;) pause();
}
"""


def test_signals_do_not_restart_the_delay(run: Run, compiled: Compiled) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.program("n1", compiled(INTERRUPTED))
        lease = await stage.world.set_disk("n1", DiskRule(delay=0.3))
        (node.placement.data / "go").touch()
        assert await new_lines(node.placement.log, 0) == ["0"]
        healed = await lease.heal()
        assert (healed.data["seen"], healed.data["delayed"]) == (1, 1)

    run(main)


@pytest.mark.parametrize("run", [("crash",)], indirect=True)
def test_no_call_is_interrupted_without_a_disk_fault(run: Run, compiled: Compiled) -> None:
    source = INTERRUPTED.replace("SA_RESTART", "0").replace("30000", "100")
    source = source.replace("fsync(file);", "0; for (int n = 200; n--;) result |= fsync(file);")

    async def main(stage: Stage) -> None:
        node = await stage.program("n1", compiled(source))
        (node.placement.data / "go").touch()
        assert await new_lines(node.placement.log, 0) == ["0"]

    run(main)


@pytest.mark.parametrize("run", [("slow_disk",)], indirect=True)
def test_a_signal_waits_for_a_slow_sync(run: Run, compiled: Compiled) -> None:
    if seccomp.filter_flags(True) == seccomp.filter_flags(False):
        pytest.skip("needs Linux 5.19")
    source = INTERRUPTED.replace("SA_RESTART", "0").replace("30000", "0")

    async def main(stage: Stage) -> None:
        node = await stage.program("n1", compiled(source))
        lease = await stage.world.set_disk("n1", DiskRule(delay=FOREVER))
        (node.placement.data / "go").touch()
        send, pid = stage.world._host_faults._send_state, node._pid()
        while not (await send(node, {"what": "account"}))["met"]["seen"]:
            pass
        os.kill(pid, signal.SIGALRM)
        await eventually(lambda: procfs.read(pid).state == "D" or lines(node.placement.log))
        await lease.heal()
        assert await new_lines(node.placement.log, 0) == ["0"]

    run(main)


def test_a_node_that_waits_for_its_disk_can_be_paused_and_killed(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await syncing(stage)
        await stage.world.set_disk("n1", DiskRule(delay=FOREVER))
        (node.placement.data / "orders").write_text("fsync\n")
        await eventually(lambda: "fsync begins" in lines(node.placement.log))
        pause = await stage.world.pause("n1")
        assert pause.evidence.hold is InjectionStatus.INSTALLED
        assert (await pause.heal()).hold is InjectionStatus.INSTALLED
        assert (await node.kill()).hold is InjectionStatus.INSTALLED

    run(main)


def test_other_nodes_are_not_affected(run: Run) -> None:
    async def main(stage: Stage) -> None:
        await syncing(stage)
        other = await syncing(stage, "n2")
        await stage.world.set_disk("n1", DiskRule(fail_sync=True, delay=FOREVER))
        assert await outcome(other, "fsync") == "done"

    run(main)
