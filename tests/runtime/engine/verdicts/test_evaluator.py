"""Tests of measures, windows, known weaknesses, final reads and inconclusive runs."""

from array import array
from typing import Any

import pytest

from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.judge.run_doubts import RunDoubts
from planc_runtime.engine.record.claims import Heading
from planc_runtime.engine.record.facts import BlockFacts, LoadFacts
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.engine.state.fact_collector import lag_p99
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.results.summary import ScenarioVerdict
from planc_runtime.workloads import LoadStats

pytestmark = pytest.mark.process

RUN = """
async with s.run(load, seconds=12.0) as run:
    run.at(4.0, planc.slow(planc.links_of(planc.node(store, "n1")), 0.05, seconds=2.0))
    run.at(1.0, planc.do_mark("a"))
    run.at(3.0, planc.do_mark("b"))
"""


def judged(play: Any, *expectations: str) -> dict[str, Any]:
    body = RUN + "".join(f"await s.expect({text})\n" for text in expectations)
    return dict(zip(expectations, play(body).expectations, strict=True))


def test_measures_are_compared_in_their_windows(play: Any) -> None:
    wanted = {
        'planc.latency("p99", window=planc.outside_faults()) < 0.01': "passed",
        'planc.latency("p99", window=planc.during_faults()) > 0.05': "passed",
        'planc.latency("max", of="read") < 0.01': "failed",
        '0.01 > planc.latency("max", of="read")': "failed",
        "planc.availability() == 1.0": "passed",
        "planc.throughput() > 49.0": "passed",
        "planc.near(planc.throughput(), 50.0, 0.05)": "passed",
        "planc.near(planc.throughput(), 100.0, 0.05)": "failed",
        'planc.error_rate(window=planc.between_marks("a", "b")) <= 0.0': "passed",
        'planc.error_rate(window=planc.between_marks("a", "z")) <= 0.0': "inconclusive",
        "planc.recovery() < 1.0": "passed",
        'planc.not_slower_than_baseline(planc.latency("mean", window=planc.after_heal()), 0.2)': (
            "passed"
        ),
        'planc.not_slower_than_baseline(planc.latency("p90", window=planc.during_faults()))': (
            "failed"
        ),
        'planc.negate(planc.latency("max") < 0.01)': "passed",
        'planc.both(planc.latency("max") < 0.01, planc.availability() > 0.5)': "failed",
        'planc.either(planc.latency("max") < 0.01, planc.availability() > 0.5)': "passed",
        'planc.latency("p99.99") < 1.0': "inconclusive",
    }
    found = judged(play, *wanted)
    assert {text: verdict.result.value for text, verdict in found.items()} == wanted


def test_an_empty_window_is_inconclusive(play: Any) -> None:
    lines = 'planc.no_log_line_matches("panic", window=planc.{}())'
    wanted = {
        lines.format("during_faults"): "inconclusive",
        lines.format("after_heal"): "inconclusive",
        lines.format("before_faults"): "passed",
        "planc.availability(window=planc.after_heal()) == 1.0": "inconclusive",
        "planc.availability(window=planc.during_faults()) == 1.0": "inconclusive",
        "planc.recovery() < 1.0": "inconclusive",
    }
    body = "async with s.run(load, seconds=2.0):\n    pass\n"
    body += "".join(f"await s.expect({text})\n" for text in wanted)
    found = [verdict.result.value for verdict in play(body).expectations]
    assert found == list(wanted.values())


def test_a_failed_measure_says_what_was_measured_and_wanted(play: Any) -> None:
    text = 'planc.latency("max", of="read") < 0.01'
    verdict = judged(play, text)[text]
    assert verdict.measured.startswith("max latency of read was ")
    assert verdict.measured.endswith(" ms")
    assert verdict.wanted == "< 10 ms"
    assert verdict.evidence
    assert verdict.data["unit"] == "s"


def test_a_known_weakness_must_show(play: Any) -> None:
    body = """
async with s.run(load, seconds=4.0) as run:
    run.at(2.0, planc.crash(planc.leader(store), seconds=0.2))
await s.expect(planc.history().is_not("linearizable"))
"""
    assert play(body).expectations[0].result.value == "failed"
    planted = play(body, {"plant": "forgets"})
    assert planted.expectations[0].result.value == "passed"
    assert planted.expectations[0].evidence


def test_a_write_that_was_lost_for_good_is_found_by_the_final_reads(project: Any) -> None:
    path = project.scenario(
        """
        async with s.run(load, seconds=1.0) as run:
            run.always(True)
        await s.do(planc.crash(planc.all_of(store), seconds=0.2))
        await s.expect(planc.{}())
        """.format("{}")
    )
    text = path.read_text()
    results = {}
    for expectation in ("no_acknowledged_write_is_lost", "some_acknowledged_write_is_lost"):
        for plant in (None, "forgets"):
            path.write_text(text.replace("planc.{}()", f"planc.{expectation}()"))
            summary = project.run(path, plant=plant)
            results[expectation.split("_")[0], plant] = summary.expectations[-1].result.value
    assert results == {
        ("no", None): "passed",
        ("no", "forgets"): "failed",
        ("some", None): "failed",
        ("some", "forgets"): "passed",
    }


def test_an_unreadable_key_is_not_a_lost_write(play: Any) -> None:
    summary = play(
        """
        async with s.run(load, seconds=1.0) as run:
            run.always(True)
        await s.do(planc.crash(planc.all_of(store)))
        await s.expect(planc.no_acknowledged_write_is_lost())
        """
    )
    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE
    assert "did not serve again within 60 s: `write` ended with " in summary.because


def test_a_cluster_that_acknowledges_but_stores_nothing_loses_writes(project: Any) -> None:
    tiny = project.plans / "systems" / "tiny.py"
    forgetful = tiny.read_text().replace("self.values[key] = body", "pass")
    assert forgetful != tiny.read_text()
    tiny.write_text(forgetful)
    path = project.scenario(
        """
        async with s.run(load, seconds=1.0): pass
        await s.expect(planc.no_acknowledged_write_is_lost())
        """
    )
    summary = project.run(path)
    assert summary.verdict is ScenarioVerdict.FAILED
    assert "acknowledged writes lost" in summary.because


def test_a_cluster_that_takes_numbers_only_serves(project: Any) -> None:
    tiny = project.plans / "systems" / "tiny.py"
    typed = tiny.read_text().replace(
        'case ["PUT", "kv", key]:', 'case ["PUT", "kv", key] if body.isdigit():'
    )
    assert typed != tiny.read_text()
    tiny.write_text(typed)
    path = project.scenario(
        """
        async with s.run(load, seconds=1.0) as run:
            run.always(True)
        await s.expect(planc.no_acknowledged_write_is_lost())
        """
    )

    assert project.run(path).verdict is ScenarioVerdict.PASSED


def test_illegal_transitions_without_an_exploration_are_inconclusive(play: Any) -> None:
    summary = play("await s.expect(planc.every_illegal_transition_is_refused())")
    assert summary.expectations[0].result.value == "inconclusive"


def test_a_fault_under_load_without_an_operation_is_inconclusive(play: Any, project: Any) -> None:
    path = project.scenario(
        """
        async with s.run(load, seconds=9.0) as run:
            run.at(5.0, planc.pause(planc.node(store, "n2"), seconds=0.1))
        """
    )
    path.write_text(path.read_text().replace("rate=50.0", "rate=0.15"))
    summary = project.run(path)
    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE
    assert "no operation was attempted during `pause n2" in summary.because


@pytest.mark.parametrize(
    ("late", "concern", "doubtful"),
    [
        (0.001, Concern.SERVICE, False),
        (0.5, Concern.SERVICE, True),
        (0.5, Concern.SAFETY, False),
        (1.5, Concern.SAFETY, True),
    ],
)
def test_a_lagging_load_generator_is_inconclusive(
    late: float, concern: Concern, doubtful: bool
) -> None:
    """The tolerated lag is smaller for service levels than for safety properties."""

    lag = lag_p99(LoadStats("load", lags=array("d", [0.0] * 90 + [late] * 10)))
    block = BlockFacts(0, 0.0, 1.0, (LoadFacts("load", 1.0, 100, 100, 0, lag, False, ()),), True)
    finding = Finding(0, Heading("", "", concern), Verdict(Result.PASSED, ""), None)
    found = list(RunDoubts(RunRecord(), [finding]).slow_generators([block]))
    assert bool(found) is doubtful
    assert lag == late


def test_a_system_that_never_serves_again_is_waited_for_once(project: Any) -> None:
    """It is not awaited once per key, although the client cannot make a probe write."""
    path = project.module(
        """
        appending = planc.client(
            "appending",
            over="http",
            port="http",
            operations=[
                planc.operation(
                    "read",
                    ["k"],
                    planc.http("GET", planc.text("/kv/", planc.var("k"))),
                    returns=planc.var("json")["value"],
                ),
                planc.operation(
                    "append",
                    ["k", "v"],
                    planc.http("PUT", planc.text("/kv/", planc.var("k")), body=planc.var("v")),
                ),
            ],
            timeout=1.0,
        )
        lists = planc.workload(
            "lists", on=store, client=appending, clients=2, think=0.01, keys=planc.keys(8)
        )


        @planc.scenario(PLAN, "it works", clusters=[store])  # tiny.plan:10
        async def test_it_works(s: planc.Scenario) -> None:
            async with s.run(lists, seconds=1.0):  # tiny.plan:11
                pass
            await s.do(planc.crash(planc.all_of(store)))  # tiny.plan:12
            await s.expect(planc.no_acknowledged_write_is_lost())  # tiny.plan:13
        """
    )
    summary = project.run(path)
    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE, summary.because
    assert 60 < summary.duration < 60 + 15
