"""The wait of nodes for a CPU counts only as far as other work caused it."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from planc_runtime.linux.process import cpu_contention_meter
from planc_runtime.linux.process.cpu_contention_meter import CpuWaitMeter

SUPERVISOR, NODE, STRANGER = 10, 11, 12


def write_proc(root: Path, ran: float, waited: float, others: float) -> None:
    cpu, ticks = min(os.sched_getaffinity(0)), round((ran + others) * os.sysconf("SC_CLK_TCK"))
    (root / "stat").write_text(f"cpu 1 1 1 1\ncpu{cpu} {ticks} 0 0 999 999 0 0 0 0 0\n")
    for pid, parent, times in ((NODE, SUPERVISOR, (ran, waited)), (STRANGER, 1, (others, others))):
        task = root / f"{pid}/task/{pid}"
        task.mkdir(parents=True, exist_ok=True)
        (root / f"{pid}/stat").write_text(f"{pid} (a) b) S {parent} 0")
        (task / "schedstat").write_text(f"{times[0] * 1e9:.0f} {times[1] * 1e9:.0f} 1")


@pytest.mark.parametrize(
    ("ran", "waited", "others", "expected"),
    [
        pytest.param(0.5, 0.4, 1.5, 0.3, id="a busy machine"),
        pytest.param(2.0, 6.0, 0.0, 0.0, id="a node that competes with itself"),
        pytest.param(1.8, 6.0, 0.2, 0.1, id="the same beside a load generator"),
        pytest.param(0.1, 0.0, 1.9, 0.0, id="a node that sleeps"),
    ],
)
def test_the_wait_is_attributed_by_who_used_the_cpus(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    ran: float,
    waited: float,
    others: float,
    expected: float,
) -> None:
    meter = CpuWaitMeter(tmp_path)
    with monkeypatch.context() as patch:
        patch.setattr(cpu_contention_meter.time, "monotonic", iter([0.0, 1.0]).__next__)
        write_proc(tmp_path, 0, 0, 0)
        first = meter.read([SUPERVISOR])
        write_proc(tmp_path, ran, waited, others)
        second = meter.read([SUPERVISOR])
    assert (first, second) == (0, pytest.approx(expected))


BURN = """
import os, sys, time
os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
while time.process_time() < 0.2: pass
print(flush=True)
sys.stdin.read()
"""


@pytest.mark.system
@pytest.mark.skipif(not Path("/proc/self/schedstat").exists(), reason="no scheduler statistics")
@pytest.mark.quiet
def test_linux_reports_the_wait_of_a_process_that_shares_its_cpu() -> None:
    meter, allowed = CpuWaitMeter(), os.sched_getaffinity(0)
    meter.read([os.getpid()])
    command = [sys.executable, "-S", "-c", BURN]
    os.sched_setaffinity(0, {min(allowed)})
    try:
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as node:
            assert node.stdout is not None
            os.set_blocking(node.stdout.fileno(), False)
            while not node.stdout.read(1) and node.poll() is None:
                pass  # This process is the other work.
            os.sched_setaffinity(0, allowed)
            assert meter.read([os.getpid()]) > 0
    finally:
        os.sched_setaffinity(0, allowed)
