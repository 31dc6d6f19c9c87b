"""The watchdog of a job does not blame a simulated run for the load of the host."""

import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from planc.execution.runner import run_watchdog


@pytest.mark.parametrize(("backend", "counted"), [("sim", 40.0), ("local", 400.0)])
def test_waiting_for_a_cpu_counts_only_in_real_time(monkeypatch, backend, counted) -> None:
    clock = iter((1.0, 401.0))
    monkeypatch.setattr(run_watchdog, "time", SimpleNamespace(monotonic=lambda: next(clock)))
    monkeypatch.setattr(run_watchdog, "seconds_waiting_for_cpu", lambda pid: 360.0)
    seen: list[float] = []
    session = SimpleNamespace(stops=0, pid=1, request=SimpleNamespace(backend=backend))
    watchdog = run_watchdog.RunWatchdog(session, seen.append)
    for _ in range(2):
        watchdog.tick()
    assert seen == [0.0, counted]


def test_the_waiting_time_is_the_run_queue_delay_of_the_kernel() -> None:
    if not (path := Path("/proc/self/schedstat")).exists():
        pytest.skip("this kernel keeps no scheduler statistics")
    before = int(path.read_text().split()[1]) / 1e9
    waited = run_watchdog.seconds_waiting_for_cpu(os.getpid())
    assert before <= waited <= int(path.read_text().split()[1]) / 1e9
    assert run_watchdog.seconds_waiting_for_cpu(None) == 0
