"""Wall clock faults reach all threads, children, later programs and later incarnations."""

import os
import signal
import subprocess
import sys
import time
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
from planc_runtime.interfaces.fault_rules import ClockRule
from planc_runtime.linux.host_faults.wall_clock import TreeClock
from planc_runtime.linux.process import procfs

pytestmark = [pytest.mark.system, pytest.mark.usefixtures("capable_host")]
CAPABILITIES = ("skew",)

HOUR = 3600.0
CLOSE = 60.0
"""Seconds that a busy host may take between two readings, which is far below an hour."""

TELL = "import time\nwhile True: print(time.time() - time.monotonic(), flush=True); time.sleep(.02)"
"""A node that prints its wall clock in a way that does not depend on when it is read."""


def truth() -> float:
    return time.time() - time.monotonic()


async def ahead(node: Any) -> float:
    """Return how far the node's clock is ahead, from the next line that it starts to write."""
    log = node.placement.log
    return float((await new_lines(log, len(lines(log)) + 1))[0]) - truth()


def test_the_clock_is_wrong_and_right_again(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.python("n1", TELL)
        lease = await stage.world.set_clock("n1", ClockRule(offset=-HOUR))
        assert lease.evidence.hold is InjectionStatus.INSTALLED
        assert "-3600.000 s, read back" in lease.evidence.proof
        assert abs(await ahead(node) + HOUR) < CLOSE
        assert "+0.000 s, read back" in (await lease.heal()).proof
        assert abs(await ahead(node)) < CLOSE

    run(main)


def test_offsets_add_up_and_each_heal_takes_its_own(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.python("n1", TELL)
        first = await stage.world.set_clock("n1", ClockRule(offset=HOUR))
        await stage.world.set_clock("n1", ClockRule(offset=5 * HOUR))
        assert abs(await ahead(node) - 6 * HOUR) < CLOSE
        await first.heal()
        await first.heal()
        assert abs(await ahead(node) - 5 * HOUR) < CLOSE

    run(main)


def test_a_program_is_wrong_from_its_first_instruction(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = stage.place("n1")
        lease = await stage.world.set_clock("n1", ClockRule(offset=HOUR))
        assert lease.evidence.hold is InjectionStatus.INSTALLED
        assert "is not running" in lease.evidence.proof
        await node.start(stage.launch("n1", sys.executable, "-S", "-c", TELL))
        first = float((await new_lines(node.placement.log, 0))[0])
        assert abs(first - truth() - HOUR) < CLOSE

    run(main)


FAMILY = f"""
import os, subprocess, sys, time
if os.fork():
    time.sleep(1000)
subprocess.run([sys.executable, "-c", {TELL!r}])
"""


def test_children_and_the_programs_they_execute_are_wrong_too(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.python("n1", FAMILY)
        await new_lines(node.placement.log, 0)
        lease = await stage.world.set_clock("n1", ClockRule(offset=HOUR))
        assert len(lease.evidence.data["pids"]) == 3
        assert abs(await ahead(node) - HOUR) < CLOSE

    run(main)


LATER = f"""
import os, sys, time
while not os.path.exists("go"): time.sleep(.01)
os.execv(sys.executable, [sys.executable, "-c", {TELL!r}])
"""


def test_a_program_that_is_executed_later_is_found(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.python("n1", LATER)
        await stage.world.set_clock("n1", ClockRule(offset=HOUR))
        (node.placement.data / "go").touch()
        log = node.placement.log
        await eventually(lambda: lines(log) and abs(float(lines(log)[-1]) - truth() - HOUR) < CLOSE)

    run(main)


DRIFTING = """
import time
last = time.time()
while True:
    now = time.time()
    if now < last: print("backwards", last - now, flush=True)
    if int(now * 20) != int(last * 20): print(now - time.monotonic(), flush=True)
    last = now
"""


@pytest.mark.parametrize("drift", [0.5, -0.5])
def test_a_drifting_clock_gains_or_loses_without_jumps_after_its_injection(
    run: Run, drift: float
) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.python("n1", DRIFTING)
        began = time.monotonic()
        lease = await stage.world.set_clock("n1", ClockRule(drift=drift))
        injection = time.monotonic() - began
        assert "timers are not affected" in lease.evidence.proof
        log = node.placement.log
        after = len(lines(log)) + 2
        first = (await new_lines(log, after))[0]
        last = (await new_lines(log, after + 20))[0]
        # The drift counts from the request, so a process gets the part until its patch in one step.
        steps = [float(line.split()[1]) for line in lines(log) if line.startswith("backwards")]
        assert len(steps) <= 1
        assert sum(steps) <= max(0.0, -drift) * injection
        assert (float(last) - float(first)) / drift > 0.2
        await lease.heal()
        await eventually(lambda: abs(float(lines(log)[-1]) - truth()) < 0.2)

    run(main)


SPINNING = r"""
#include <pthread.h>
#include <stdio.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
static void *spin(void *unused) {
    struct timespec now; struct timeval day;
    for (;;) {
        if (clock_gettime(CLOCK_REALTIME, &now) || now.tv_nsec < 0 || now.tv_nsec > 999999999)
            _exit(3);
        if (gettimeofday(&day, NULL) || day.tv_usec < 0 || day.tv_usec > 999999) _exit(4);
        if (time(NULL) < 1000) _exit(5);
        if (clock_gettime(CLOCK_MONOTONIC, &now) || now.tv_sec > 1000000000) _exit(6);
    }
    return unused;
}
int main(void) {
    pthread_t thread;
    for (int i = 0; i < 3; i++) pthread_create(&thread, NULL, spin, NULL);
    for (;;) {
        struct timespec now; struct timeval day;
        clock_gettime(CLOCK_REALTIME, &now); gettimeofday(&day, NULL);
        printf("%lld %lld %lld\n", (long long)now.tv_sec, (long long)day.tv_sec,
               (long long)time(NULL));
        fflush(stdout);
        usleep(20000);
    }
}
"""


@pytest.mark.nightly
def test_threads_that_read_the_clock_all_the_time_survive(run: Run, compiled: Compiled) -> None:
    async def main(stage: Stage) -> None:
        program = compiled(SPINNING)
        for round_ in range(10):
            name = f"n{round_}"
            node = await stage.program(name, program)
            await new_lines(node.placement.log, 0)
            for offset in (HOUR + 0.75, -HOUR - 0.25):
                lease = await stage.world.set_clock(name, ClockRule(offset=offset))
                assert lease.evidence.hold is InjectionStatus.INSTALLED
                after = len(lines(node.placement.log)) + 1
                clocks = (await new_lines(node.placement.log, after))[0].split()
                assert all(abs(int(clock) - time.time() - offset) < CLOSE for clock in clocks)
                await lease.heal()
            assert node.exit_status is None
            await node.kill()

    run(main)


def test_a_paused_node_gets_the_new_time_and_stays_paused(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.python("n1", TELL)
        await new_lines(node.placement.log, 0)
        pause = await stage.world.pause("n1")
        lease = await stage.world.set_clock("n1", ClockRule(offset=HOUR))
        assert lease.evidence.hold is InjectionStatus.INSTALLED
        assert procfs.is_stopped(node.incarnation.started.result().pid)
        await pause.heal()
        assert abs(await ahead(node) - HOUR) < CLOSE

    run(main)


def test_programs_may_end_while_their_clocks_are_set() -> None:
    script = "while :; do env env env true; done"
    with subprocess.Popen(["sh", "-c", script], start_new_session=True) as shell:
        try:
            clock = TreeClock(shell.pid)
            results: list[Any] = [clock.set((0, 0, 10**9)) for _ in range(300)]
            # On a busy host, the shell may not have run at all so far.
            while len(results) < 30_000 and not results[-1]["read"]:
                results.append(clock.set((0, 0, 10**9)))
        finally:
            os.killpg(shell.pid, signal.SIGKILL)

    assert {each for result in results for each in result["read"]} == {(0, 0, 10**9)}
