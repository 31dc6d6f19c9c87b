"""Tests of the gate `trend` on series of runs, from the scenarios' summaries to its verdict."""

import random
import sqlite3
from collections.abc import Iterable
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from tests.runtime.report.conftest import summary

from planc.execution.gates.performance_trend_gate import trend
from planc_runtime.report import trend_store
from planc_runtime.report.model import PlanReport, RunReport, ScenarioReport
from planc_runtime.report.regressions import measure_trends
from planc_runtime.results.quality_gate_results import Gate, GateVerdict

P99 = "expect p99 latency < 1s"


class Runs:
    """A series of runs of one plan, of which only trends.sqlite is written."""

    def __init__(self, reports: Path) -> None:
        self.reports = reports
        self.number = 0

    def add(self, values: Iterable[Any], *, new_baseline: bool = False, **fields: Any) -> Gate:
        """Add a run for each value, or for each list of values, and evaluate the last run."""
        plans = [self._plan(value, **fields) for value in values]
        trend_store.record_runs(self.reports, plans[:1], new_baseline=new_baseline)
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(trend_store, "_trend", lambda db, plan: None)
            trend_store.record_runs(self.reports, plans)
        known = trend_store.record_runs(self.reports, plans[-1:])
        run = RunReport(self.reports, (plans[-1],))
        return trend(list(measure_trends(run, known)), 0.1, trend_store.store_error(known))

    def _plan(
        self, value: Any, text: str = P99, better: str = "lower", times: int = 1, **fields: Any
    ) -> PlanReport:
        self.number += 1
        expectations = [
            {"line": "a.plan:3", "text": text, "result": "passed",
             "data": {"value": each, "unit": "s", "better": better}}
            for each in (value if isinstance(value, list) else [value])
        ]  # fmt: skip
        scenarios = [
            ScenarioReport(
                summary(expectations=expectations, repeat=repeat, **fields),
                self.reports / f"{self.number}+{repeat}",
            )
            for repeat in range(times)
        ]
        return PlanReport("p", self.reports, tuple(scenarios))


@pytest.fixture
def runs(tmp_path: Path) -> Runs:
    return Runs(tmp_path)


@pytest.mark.parametrize(
    ("values", "better", "verdict"),
    [
        pytest.param([1] * 10 + [1.3] * 5, "lower", GateVerdict.FAILED, id="a step"),
        pytest.param([1] * 6 + [2] * 3, "lower", GateVerdict.INCONCLUSIVE, id="a step just now"),
        pytest.param([1] * 10 + [1.3] * 50, "lower", GateVerdict.FAILED, id="a step long ago"),
        pytest.param([1.003**n for n in range(60)], "lower", GateVerdict.FAILED, id="creep"),
        pytest.param([1] * 10 + [1.3] * 9 + [1] * 3, "lower", GateVerdict.PASSED, id="fixed"),
        pytest.param([1] * 10 + [0.5] * 5, "lower", GateVerdict.PASSED, id="faster"),
        pytest.param([1] * 10 + [0.5] * 5, "higher", GateVerdict.FAILED, id="less throughput"),
        pytest.param([0] * 10 + [0.5] * 5, "lower", GateVerdict.FAILED, id="from nothing"),
        pytest.param(
            [[1, 5]] * 5 + [[2, 5]] * 5, "lower", GateVerdict.FAILED, id="the first of two"
        ),
    ],
)
def test_series(runs: Runs, values: list[Any], better: str, verdict: GateVerdict) -> None:
    assert runs.add(values, better=better).verdict is verdict


def test_noise_is_no_trend(runs: Runs) -> None:
    noise = random.Random(1)
    for _ in range(8):
        values = [noise.lognormvariate(0, 0.15) for _ in range(9)]
        assert runs.add(values, backend="local").verdict is GateVerdict.PASSED


@pytest.mark.parametrize(
    ("newest", "better"),
    [([4.6], "lower"), ([4.6] * 2, "lower"), ([1.2], "lower"), ([0.8], "higher")],
)
def test_the_first_slow_run_does_not_pass(runs: Runs, newest: list[float], better: str) -> None:
    gate = runs.add([1] * 10 + newest, better=better)
    assert gate.verdict is GateVerdict.INCONCLUSIVE
    assert f"p99 latency < 1s: {newest[0]} times what it was before in this run" in gate.details[0]


def test_a_slow_run_is_forgotten_when_the_next_one_is_fast(runs: Runs) -> None:
    assert runs.add([1] * 10 + [4.6, 1]).verdict is GateVerdict.PASSED


def test_a_looser_limit_hides_nothing(runs: Runs) -> None:
    runs.add([0.5] * 9)
    gate = runs.add([1.5] * 5, text="expect p99 latency <= 2s")
    assert gate.verdict is GateVerdict.FAILED
    assert gate.details[0].endswith("3 times what it was before, from 500 ms to 1.5 s")


def test_a_new_baseline_accepts_what_is_slower(runs: Runs) -> None:
    assert "--new-baseline" in runs.add([1] * 9 + [2] * 5).details[-1]
    runs.add([1], test="test_other", new_baseline=True)
    assert runs.add([2]).verdict is GateVerdict.FAILED
    assert runs.add([2], new_baseline=True).measured == "1 run is too few to compare"
    assert runs.add([2] * 8).verdict is GateVerdict.PASSED


@pytest.mark.parametrize(
    "other",
    [
        {"replay": "planc run a.plan::test_kept --on sim --seed 7 --stretch 10"},
        {"backend": "local"},
        {"planted": "slow"},
        {"test": "test_other"},
    ],
)
def test_runs_of_another_kind_neither_count_nor_crowd_out(runs: Runs, other: Any) -> None:
    runs.add([1] * 8)
    runs.add([5] * 41, **other)
    gate = runs.add([1])
    assert (gate.verdict, gate.details) == (GateVerdict.PASSED, [])


def test_a_planted_bug_is_set_against_healthy_runs(runs: Runs) -> None:
    runs.add([1] * 5)
    assert runs.add([2] * 5, planted="slow").verdict is GateVerdict.FAILED


def test_repetitions_are_one_measure(runs: Runs) -> None:
    assert runs.add([1] * 9, times=3).measured == "none of 1 measure certainly worse"


def test_a_replayed_seed_is_one_sample(runs: Runs) -> None:
    runs.add([1] * 9, seed=0)
    gate = runs.add([1.5] * 5, seed=7)
    assert gate.verdict is GateVerdict.INCONCLUSIVE
    assert "the seed may be the cause" in gate.details[0]
    assert runs.add([1.5] * 5, seed=0).verdict is GateVerdict.FAILED


def test_runs_of_an_earlier_release_count(runs: Runs) -> None:
    runs.add([1] * 5)
    with closing(sqlite3.connect(runs.reports / trend_store.FILE)) as db:
        db.execute("DROP TABLE ways")
    assert runs.add([2] * 5).verdict is GateVerdict.FAILED


def test_a_damaged_file_is_named(runs: Runs) -> None:
    (runs.reports / trend_store.FILE).write_text("no database")
    gate = runs.add([1])
    assert gate.verdict is GateVerdict.INCONCLUSIVE
    assert "delete it to start over" in gate.details[0]
