"""Tests that delays caused by an overloaded planc are not attributed to the system."""

import asyncio
import itertools
from typing import Any

import pytest

from planc_runtime.engine.judge.overload_correction import DISCOUNT, OverloadCorrection
from planc_runtime.engine.overload.cpu_waits import STARVED_ERRORS, Period
from planc_runtime.engine.overload.detector import PERIOD, OverloadMonitor
from planc_runtime.engine.wiring import state
from planc_runtime.history import Outcome, Timeline
from planc_runtime.results.summary import ScenarioVerdict
from support.histories import history, op

pytestmark = pytest.mark.process

OVERLOADED = (0.0, 1000.0)


@pytest.fixture
def overloaded(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make planc overloaded throughout every scenario."""

    class Always(OverloadMonitor):
        def __init__(self, clock: Any) -> None:
            super().__init__(clock)
            self.spans = [OVERLOADED]

    monkeypatch.setattr(state, "OverloadMonitor", Always)


TWO_LEADERS = "await s.eventually(planc.count(planc.leaders(store)) == 2, within=1.0)"
ASKED = """
async with s.run(load, seconds=4.0): pass
await s.expect({})
"""


@pytest.mark.parametrize(
    ("expected", "alone", "under_overload"),
    [
        ('planc.latency("p99") < 0.0001', "failed", "inconclusive"),
        ('planc.latency("p99") < 1.0', "passed", "passed"),
        ('planc.latency("p50") > 0.0001', "passed", "inconclusive"),
        ("planc.throughput() >= 100.0", "failed", "inconclusive"),
        ("planc.throughput() >= 40.0", "passed", "passed"),
        ("planc.throughput() <= 60.0", "passed", "inconclusive"),
        ('planc.near(planc.latency("p50"), 1.0, 0.1)', "failed", "failed"),
        ("planc.availability() >= 1.0", "passed", "passed"),
    ],
)
def test_only_failures_that_overload_may_explain_are_inconclusive(
    play: Any, request: pytest.FixtureRequest, expected: str, alone: str, under_overload: str
) -> None:
    recorded = play(ASKED.format(expected)).expectations[-1]
    assert recorded.result.value == alone
    request.getfixturevalue("overloaded")
    found = play(ASKED.format(expected)).expectations[-1]
    assert found.result.value == under_overload, found.measured
    assert recorded.measured in found.measured
    assert found.data == recorded.data
    if under_overload == "inconclusive":
        assert found.measured.startswith("inconclusive: ")
        assert "planc itself was overloaded for 100% of that time" in found.measured


@pytest.mark.parametrize(
    ("pace", "result"), [("rate=50.0", "passed"), ("think=0.1", "inconclusive")]
)
def test_an_open_loop_would_not_have_sent_more(play, overloaded, monkeypatch, pace, result):
    monkeypatch.setitem(globals(), "OVERLOADED", (2.0, 3.2))
    summary = play(
        f"""
        five = planc.workload("five", on=store, client=kv, clients=5, {pace}, mix={{"read": 1}})
        async with s.run(five, seconds=4.0): pass
        await s.expect(planc.throughput() <= 55.0)
        """
    )
    assert summary.expectations[-1].result.value == result, summary.because


def test_the_achieved_and_the_requested_rate_are_reported(play: Any, overloaded: None) -> None:
    """One client, each of whose operations takes long, cannot send a hundred a second."""
    summary = play(
        """
        one = planc.workload("one", on=store, client=kv, clients=1, rate=2000.0, mix={"read": 1})
        async with s.run(one, seconds=3.0): pass
        await s.expect(planc.throughput() >= 1990.0)
        await s.expect(planc.throughput() >= 10.0)
        """
    )
    assert "of the requested 2,000/s" in summary.expectations[0].measured
    assert summary.expectations[1].result.value == "passed"
    assert "the load generator of one could not keep up: it reached " in summary.because
    assert "lower the workload's `rate`" in summary.because


def test_a_system_that_answers_with_errors_is_not_excused(play: Any, overloaded: None) -> None:
    summary = play(
        """
        async with s.run(load, seconds=4.0) as run:
            run.at(1.0, planc.crash(planc.nodes_of(store), seconds=2.0))
        await s.expect(planc.availability() >= 0.99)
        """
    )
    assert summary.expectations[-1].result.value == "failed"


def test_the_timeout_of_a_scenario_under_overload_is_inconclusive(
    play: Any, request: pytest.FixtureRequest
) -> None:
    step = "await s.wait(100.0)"
    assert play(step, timeout=20.0).verdict is ScenarioVerdict.FAILED
    request.getfixturevalue("overloaded")
    summary = play(step, timeout=20.0)
    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE
    assert "but planc itself was overloaded for 100% of that time" in summary.because


def test_overloaded_time_is_discounted() -> None:
    lens = OverloadCorrection([(2.0, 3.0), (5.0, 7.0)])
    slow = op(0, "read", "k", at=(1.0, 8.0), value=1)
    late = op(1, "read", "k", at=(4.0, 6.0), outcome=Outcome.UNKNOWN, error="timeout")
    silent = op(2, "read", "k", at=(7.5, 9.0), outcome=Outcome.UNKNOWN, error="timeout")
    seen = list(lens.history(history(slow, late, silent)))
    assert [each.index for each in seen] == [0, 2]
    assert seen[0].latency == pytest.approx(7.0 - 3.0 * DISCOUNT)
    assert seen[1].latency == pytest.approx(1.5)
    timeline = lens.timeline(Timeline(1.0, 8.0, marks={"a": 6.0}))
    assert timeline.end - timeline.start == pytest.approx(7.0 - 3.0 * DISCOUNT)
    assert timeline.marks["a"] == pytest.approx(6.0 - 2.0 * DISCOUNT)


@pytest.mark.parametrize(
    ("step", "busy", "spans"),
    [
        (PERIOD, 0.0, []),
        (PERIOD, 0.5 * PERIOD, []),
        (PERIOD, PERIOD, [(0.0, PERIOD), (PERIOD, 2 * PERIOD)]),
        (4 * PERIOD, 0.0, [(PERIOD, 4 * PERIOD), (5 * PERIOD, 8 * PERIOD)]),
    ],
)
@pytest.mark.quiet
def test_a_saturated_or_late_event_loop_is_overloaded(
    step: float, busy: float, spans: list[tuple[float, float]]
) -> None:
    found = asyncio.run(watched(step, busy))
    assert found == [pytest.approx(span) for span in spans]


async def watched(step: float, busy: float) -> list[tuple[float, float]]:
    """Return the spans after two checks that are `step` seconds apart and `busy` for that long."""
    times, used = (n * step for n in range(100)), (n * busy for n in range(100))
    looks, enough = itertools.count(), asyncio.Event()

    def clock() -> float:
        if next(looks) == 2:
            enough.set()
        return next(times)

    strain = OverloadMonitor(clock, lambda: next(used))
    strain.begin()
    await enough.wait()
    await strain.close()
    return strain.spans


@pytest.mark.parametrize(
    ("waited", "step", "verdict"),
    [
        (0.003, ASKED.format('planc.latency("p50") < 0.0001'), "inconclusive"),
        (0.00005, ASKED.format('planc.latency("p50") < 0.0001'), "failed"),
        (0.06, ASKED.format("planc.throughput() >= 100.0"), "inconclusive"),
        (0.03, ASKED.format("planc.throughput() >= 100.0"), "inconclusive"),
        (0.003, ASKED.format("planc.throughput() >= 100.0"), "failed"),
        (0.06, ASKED.format('planc.latency("p50") > 0.0001'), "passed"),
        (0.06, TWO_LEADERS, "failed"),
        (0.003, TWO_LEADERS, "failed"),
    ],
)
def test_a_wait_for_a_cpu_excuses_only_what_it_explains(
    play: Any, monkeypatch: pytest.MonkeyPatch, waited: float, step: str, verdict: str
) -> None:
    class Contended(OverloadMonitor):
        def __init__(self, clock: Any) -> None:
            super().__init__(clock)
            self.nodes.periods = [Period(n / 10, (n + 1) / 10, waited) for n in range(100)]

    monkeypatch.setattr(state, "OverloadMonitor", Contended)
    summary = play(step)
    assert summary.verdict == verdict, summary.because
    assert ("the nodes waited for a CPU" in summary.because) == (verdict == "inconclusive")


@pytest.mark.parametrize(("start", "is_marked"), [(2.0, True), (6.0, False)])
def test_a_failure_is_marked_if_its_errors_met_a_lack_of_cpu(
    play: Any, monkeypatch: pytest.MonkeyPatch, start: float, is_marked: bool
) -> None:
    class Contended(OverloadMonitor):
        def __init__(self, clock: Any) -> None:
            super().__init__(clock)
            self.nodes.periods = [Period(start, start + 2.5, 1.5)]

    monkeypatch.setattr(state, "OverloadMonitor", Contended)
    summary = play(
        """
        async with s.run(load, seconds=8.0) as run:
            run.at(2.0, planc.crash(planc.nodes_of(store), seconds=2.0))
        await s.expect(planc.availability() >= 0.99)
        """
    )
    found = summary.expectations[-1]
    assert (found.result.value, STARVED_ERRORS in found.data) == ("failed", is_marked)
