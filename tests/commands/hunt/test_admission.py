"""Tests of the admission of a hunt's runs, against a host whose load and clock are scripted."""

import os
import threading
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import pytest

from planc.hunt.trials.admission import Admission
from planc.hunt.trials.trial import PlanFile
from planc.hunt.trials.trial_executor import _line_of
from planc.hunt.trials.trial_result import NOT_STARTED, TrialResult, TrialViolation
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import walk
from planc_host import host_admission as module
from planc_host.host_admission import Priority, Slot
from planc_host.host_load import HostLoad, Reading

GIB = 1 << 30


class Host:
    """A host on which each reading takes a quarter of a second, and each run has a fixed cost."""

    def __init__(self, cpu: float, memory: float = 0.0, other: float = 0.0) -> None:
        self.cpu, self.memory, self.other = cpu, memory, other
        self.runs, self.time, self.busy = 0, 0.0, 0.0

    def read(self) -> Reading:
        self.time += 0.25
        self.busy += 0.25 * min(1.0, self.other + self.runs * self.cpu)
        return Reading(self.time, self.busy, 8 * GIB - self.runs * self.memory)

    def start(
        self, admission: Admission, stack: ExitStack, *, alone=False, priority=Priority.NORMAL
    ) -> Slot | None:
        """Start a run, or give up after 40 attempts."""
        attempts = iter(range(40))
        slot = stack.enter_context(
            admission.slot(
                alone=alone, priority=priority, cancelled=lambda: next(attempts, None) is None
            )
        )
        if slot is not None:
            self.runs += 1
            stack.callback(lambda: setattr(self, "runs", self.runs - 1))
        return slot

    def fill(self, admission: Admission, stack: ExitStack) -> int:
        while self.runs < 20 and self.start(admission, stack):
            pass
        return self.runs


@pytest.fixture(autouse=True)
def short_waits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "PERIOD", 0.0001)


@pytest.mark.parametrize(
    ("host", "runs"),
    [
        (Host(cpu=0.16), 5),
        (Host(cpu=0.5), 2),
        (Host(cpu=0.1, other=0.9), 1),
        (Host(cpu=0.01, memory=2 * GIB), 2),
    ],
    ids=["light runs", "heavy runs", "a busy host", "little memory"],
)
def test_runs_start_only_while_the_host_has_room(host: Host, runs: int) -> None:
    with ExitStack() as stack:
        assert host.fill(Admission(host.read), stack) == runs


def test_one_trial_at_a_point_runs_beside_a_schedule_on_a_busy_host() -> None:
    host = Host(cpu=0.1, other=0.9)
    admission = Admission(host.read)
    with ExitStack() as stack:
        assert host.fill(admission, stack) == 1
        assert host.start(admission, stack, priority=Priority.POINTS)
        assert not host.start(admission, stack, priority=Priority.POINTS)


@pytest.mark.parametrize(("is_overloaded", "runs"), [(False, 4), (True, 3)])
def test_an_observed_overload_lowers_the_number_of_runs(is_overloaded: bool, runs: int) -> None:
    host = Host(cpu=0.2)
    admission = Admission(host.read)
    with ExitStack() as stack:

        def start() -> TrialResult:
            host.runs += 1
            assert host.fill(admission, stack) == 4
            return TrialResult("inconclusive", is_overloaded=is_overloaded)

        admission.run(start, lambda: False, alone=False, may_repeat=False)
    host.runs = 0
    with ExitStack() as stack:
        assert host.fill(admission, stack) == runs


@pytest.mark.parametrize("by_load", [True, False])
@pytest.mark.parametrize(("cpu", "shares"), [(0.01, True), (0.5, False)])
def test_a_replay_shares_only_a_host_that_is_mostly_idle(by_load, cpu, shares) -> None:
    host = Host(cpu=cpu)
    admission = Admission(host.read, by_load=by_load)
    for first, second in ((False, True), (True, False), (True, True)):
        with ExitStack() as stack:
            assert host.start(admission, stack, alone=first)
            assert bool(host.start(admission, stack, alone=second)) == shares


def test_no_run_overtakes_a_waiting_replay() -> None:
    host, waits, done = Host(cpu=0.5), threading.Event(), threading.Event()
    admission = Admission(host.read, by_load=False)

    def replay() -> None:
        with admission.slot(alone=True, cancelled=lambda: waits.set() or done.is_set()):
            pass

    thread = threading.Thread(target=replay)
    with ExitStack() as stack:
        assert host.start(admission, stack)
        thread.start()
        waits.wait()
        overtaking = host.start(admission, stack)
        done.set()
    thread.join()
    assert overtaking is None


PASSED = TrialResult("passed")
LOST = TrialResult("failed", (TrialViolation("no write is lost", "one was lost"),))
LATE = TrialResult("failed", (TrialViolation("eventually", "too late", concern="liveness"),))
SLOWED = TrialResult("inconclusive", is_overloaded=True)


@pytest.mark.parametrize(
    ("results", "verdict"),
    [
        ([PASSED], "passed"),
        ([LATE], "failed"),
        ([SLOWED, PASSED], "passed"),
        ([SLOWED, LATE], "failed"),
        ([replace(LOST, is_overloaded=True)], "failed"),
        ([replace(LATE, is_overloaded=True), LATE], "failed"),
        ([replace(LATE, is_overloaded=True), PASSED], "inconclusive"),
        ([SLOWED, TrialResult(NOT_STARTED)], "inconclusive"),
    ],
)
def test_only_an_observed_overload_excuses_a_failure_and_never_a_loss(
    results: list[TrialResult], verdict: str
) -> None:
    host, pending = Host(cpu=0.0, other=1.0), list(results)
    admission = Admission(host.read, by_load=False)

    def start() -> TrialResult:
        with ExitStack() as stack:
            is_first = len(pending) == len(results)
            if is_first:
                assert host.start(admission, stack)
            admission.sample()
        return pending.pop(0)

    result = admission.run(start, lambda: False, alone=False)
    assert (result.verdict, pending) == (verdict, [])
    assert bool(result.violations) == (verdict == "failed")
    assert result.is_overloaded or verdict != "inconclusive"


@pytest.mark.only_on("Linux")
def test_the_limits_of_a_container_count(tmp_path: Path) -> None:
    def write(idle_seconds: int, used_seconds: int) -> None:
        idle = idle_seconds * os.sysconf("SC_CLK_TCK")
        rows = (f"cpu{number} 1 0 1 {idle} 0\n" for number in os.sched_getaffinity(0))
        (tmp_path / "stat").write_text("".join(rows))
        (tmp_path / "cpu.stat").write_text(f"usage_usec {used_seconds}000000\n")

    (tmp_path / "meminfo").write_text("MemTotal: 9000 kB\nMemAvailable: 8000 kB\n")
    (tmp_path / "memory.stat").write_text("anon 1000\nfile 5000\n")
    for quota, memory, expected in (("max", "max", (0, 8_192_000)), ("50", "9000", (60, 8000))):
        (tmp_path / "cpu.max").write_text(f"{quota} 100\n")
        (tmp_path / "memory.max").write_text(f"{memory}\n")
        meter = HostLoad(tmp_path, tmp_path)
        write(0, 0)
        meter.read()
        write(1000, 30)
        assert meter.read()[1:] == expected


def test_a_check_is_found_on_its_line_in_another_plan() -> None:
    def plan(*steps: str) -> PlanFile:
        body = "".join(f"  {step}\n" for step in steps)
        return PlanFile("a.plan", f'plan "a"\n\nscenario "b" {{\n{body}}}\n')

    tree, _ = parse(from_text(plan("expect 1 < 2").text, "a.plan"))
    check = next(node for node in walk(tree) if isinstance(node, n.Expect))
    assert _line_of(check, plan("expect 1 < 3", "expect 1 < 2")) == 5
    assert _line_of(check, plan("expect 1 < 2", "expect 1 < 2")) is None
