"""Tests of each gate, and of the exit status that follows from the gates."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from tests.runtime.report.conftest import summary

from planc.config.schema import Gates
from planc.execution.gates.evaluation import evaluate, exit_status
from planc.execution.gates.input_collection import GateInputs, collect_inputs
from planc.project.project import Compiled, CompiledPlan, CompiledScenario
from planc_runtime.checkers.measures.baseline_comparison import compare
from planc_runtime.results.line_coverage import read_line_coverage
from planc_runtime.results.manifest import OmittedScenario
from planc_runtime.results.percentages import percent
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.quality_gate_results import Gate, GateVerdict
from planc_runtime.results.run_summary import RunSummary
from planc_runtime.results.trends import MeasureTrend


def outcome(verdict: str, test: str = "test_a") -> ScenarioResult:
    return ScenarioResult(f"m.py::{test}", "p", "t", "p.plan:1", verdict, "", 0.1, "f", "")


COMPILED = Compiled(
    (
        CompiledPlan(
            "p", "P", "plans/p.plan", Path("m.py"), (),
            (
                CompiledScenario("t", "test_a", 1, "high", covers=("a", "both")),
                CompiledScenario("u", "test_b", 2, "critical", covers=("b", "both")),
            ),
        ),
    )
)  # fmt: skip


def gate_of(
    outcomes: Sequence[ScenarioResult],
    tmp_path: Path,
    trends: Sequence[MeasureTrend] = (),
    **gates: Any,
) -> Gate:
    config = Gates.model_validate(gates)
    summary = RunSummary(verdict="passed", counts={}, plans=[], trends=list(trends))
    inputs = collect_inputs(config, outcomes, COMPILED, summary, reports=tmp_path, root=tmp_path)
    [only] = evaluate(config, inputs)
    return only


def status(
    config: Gates, gates: Sequence[Gate], outcomes: Sequence[ScenarioResult], otherwise: int
) -> int:
    return exit_status(config, gates, GateInputs(outcomes, COMPILED), otherwise)


def result(verdict: GateVerdict) -> Gate:
    return Gate(name="x", verdict=verdict, measured="", wanted="")


def measure(better: str, ratio: float, interval: Any) -> MeasureTrend:
    return MeasureTrend(
        plan="p", scenario="s", text="expect it", unit="s", runs=9, now=1, last=1,
        better=better, ratio=ratio, interval=interval,
    )  # fmt: skip


def test_a_severity_has_a_rate_of_its_own(tmp_path: Path) -> None:
    outcomes = [outcome("failed"), outcome("passed", "test_b")]
    assert gate_of(outcomes, tmp_path, critical="100%").verdict is GateVerdict.PASSED
    gate = gate_of(outcomes, tmp_path, high="100%")
    assert (gate.name, gate.verdict) == ("success rate, high", GateVerdict.FAILED)
    assert gate_of(outcomes, tmp_path, low="100%").measured == "none was selected"
    skipped = [outcome("skipped", "test_b")]
    assert gate_of(skipped, tmp_path, critical="100%").verdict is GateVerdict.INCONCLUSIVE


def test_a_severity_gate_lists_what_it_did_not_check(tmp_path: Path) -> None:
    outcomes = [outcome("passed", "test_b[1]"), outcome("skipped", "test_b[2]")]
    gate = gate_of(outcomes, tmp_path, critical="100%")
    assert gate.measured.endswith("; 1 skipped")
    assert gate.details == ["p.plan:1  t: skipped"]
    assert "1 of the scenarios" in gate_of(outcomes, tmp_path, high="100%").details[0]

    missed = [OmittedScenario(plan="p", line="p.plan:1", title="t", severity="high", because="x")]
    wanted = Gates.model_validate({"critical": "100%", "high": "100%"})
    gates = evaluate(wanted, GateInputs(outcomes, COMPILED, not_reached=missed))
    assert [gate.verdict for gate in gates] == [GateVerdict.PASSED, GateVerdict.INCONCLUSIVE]


@pytest.mark.parametrize(("gated", "expected"), [("high", 0), ("critical", 1)])
def test_failures_within_the_rate_of_their_severity_do_not_count(
    tmp_path: Path, gated: str, expected: int
) -> None:
    outcomes = [*runs("test_a", "failed", "passed", "passed"), outcome("passed", "test_b")]
    wanted, measured = (
        Gates.model_validate({gated: "60%"}),
        GateInputs(outcomes, COMPILED),
    )
    assert exit_status(wanted, evaluate(wanted, measured), measured, 1) == expected


@pytest.mark.parametrize(
    ("better", "interval", "verdict"),
    [
        ("lower", [1.2, 1.5], GateVerdict.FAILED),
        ("lower", [1.05, None], GateVerdict.PASSED),
        ("lower", [0.5, 0.6], GateVerdict.PASSED),
        ("higher", [0.5, 0.6], GateVerdict.FAILED),
        ("higher", [0.5, None], GateVerdict.PASSED),
        ("higher", None, GateVerdict.INCONCLUSIVE),
    ],
)
def test_a_trend_is_worse_where_that_is_certain(
    tmp_path: Path, better: str, interval: Any, verdict: GateVerdict
) -> None:
    trends = [measure(better, 1.3, interval)]
    assert gate_of([outcome("passed")], tmp_path, trends, trend="10%").verdict is verdict


@pytest.mark.parametrize(("better", "slow"), [("lower", 50), ("higher", 2)])
def test_one_good_run_among_far_worse_ones_passes_no_trend(tmp_path, better, slow):
    ratio = compare([10, 10, 10, 10], [10, slow, slow, slow, slow])
    trends = [measure(better, ratio.value, (ratio.low, ratio.high))]
    gate = gate_of([outcome("passed")], tmp_path, trends, trend="10%")
    assert gate.verdict is GateVerdict.INCONCLUSIVE
    assert f"{slow / 10:g} times" in gate.details[0]


def write_powers(folder: Path, *powers: tuple[int, int]) -> None:
    """Write a scenario's summary with one expectation for each pair (detected, injected)."""
    expectations = [
        {"line": f"p.plan:{line}", "text": "expect history is linearizable", "result": "passed",
         "data": {"power": {"kinds": {"stale reads": counts}}}}
        for line, counts in enumerate(powers, 5)
    ]  # fmt: skip
    rest = {"line": "p.plan:3", "text": "expect availability > 99%", "result": "passed"}
    summary(expectations=[rest, *expectations]).write(folder)


def test_the_weakest_expectation_decides_the_power(tmp_path: Path) -> None:
    write_powers(tmp_path / "f", (50, 50), (41, 50))
    gate = gate_of([outcome("passed")], tmp_path, power="80%")
    assert gate.verdict is GateVerdict.PASSED
    assert gate.measured.startswith("82 %, 41 of 50 (95 % interval 69.2 % to 90.2 %)")
    gate = gate_of([outcome("passed")], tmp_path, power="90%")
    assert gate.verdict is GateVerdict.FAILED
    [detail] = gate.details
    assert detail.startswith("p.plan:6  expect history is linearizable: 82 %, 41 of 50")


def test_a_check_that_cannot_fail_has_no_power(tmp_path: Path) -> None:
    assert gate_of([outcome("passed")], tmp_path, power="0%").verdict is GateVerdict.INCONCLUSIVE
    write_powers(tmp_path / "f", (0, 0))
    gate = gate_of([outcome("inconclusive")], tmp_path, power="10%")
    assert gate.verdict is GateVerdict.FAILED
    assert "no anomaly could be injected" in gate.measured


@pytest.mark.parametrize(
    ("passed", "ran", "share", "verdict"),
    [
        (49, 50, "98%", GateVerdict.PASSED),
        (48, 50, "98%", GateVerdict.FAILED),
        (19, 20, "95%", GateVerdict.PASSED),
        (199, 200, "99.5%", GateVerdict.PASSED),
        (198, 200, "99.5%", GateVerdict.FAILED),
        (0, 0, "0%", GateVerdict.INCONCLUSIVE),
    ],
)
def test_success_rates(
    tmp_path: Path, passed: int, ran: int, share: str, verdict: GateVerdict
) -> None:
    outcomes = [outcome("passed")] * passed + [outcome("error")] * (ran - passed)
    gate = gate_of([*outcomes, outcome("skipped")], tmp_path, **{"success-rate": share})
    assert gate.verdict is verdict


def runs(test: str, *verdicts: str) -> list[ScenarioResult]:
    """Return the repetitions of one scenario."""
    return [outcome(verdict, f"{test}[planc_repeat{i}]") for i, verdict in enumerate(verdicts)]


@pytest.mark.parametrize(
    ("failing", "share", "each", "total"),
    [
        (["failed"] * 3, "95%", GateVerdict.FAILED, GateVerdict.PASSED),
        (["error"], "90%", GateVerdict.FAILED, GateVerdict.PASSED),
        (["failed"], "60%", GateVerdict.PASSED, GateVerdict.PASSED),
        (["failed", *["passed"] * 4], "95%", GateVerdict.PASSED, GateVerdict.PASSED),
        (["failed"] * 12, "95%", GateVerdict.FAILED, GateVerdict.FAILED),
    ],
)
def test_many_passing_scenarios_do_not_hide_a_failing_one(
    tmp_path: Path, failing: Sequence[str], share: str, each: GateVerdict, total: GateVerdict
) -> None:
    passing = [one for n in range(20) for one in runs(f"test_a[{n}]", *["passed"] * 5)]
    outcomes = [*passing, *runs("test_b", *failing)]

    gate = gate_of(outcomes, tmp_path, **{"success-rate": share})
    assert gate.verdict is each
    assert bool(gate.details) is (each is GateVerdict.FAILED)
    assert gate_of(outcomes, tmp_path, **{"total-success-rate": share}).verdict is total


def test_a_scenario_that_is_always_inconclusive_misses_the_rate(tmp_path: Path) -> None:
    outcomes = [*runs("test_a", *["passed"] * 60), *runs("test_b", *["inconclusive"] * 3)]

    assert gate_of(outcomes, tmp_path, **{"inconclusive-rate": "10%"}).verdict is GateVerdict.FAILED
    assert (
        gate_of(outcomes, tmp_path, **{"total-inconclusive-rate": "10%"}).verdict
        is GateVerdict.PASSED
    )


def test_removed_rows_still_count(tmp_path: Path) -> None:
    wanted = Gates.model_validate({"plan-coverage": "100%"})
    outcomes = [outcome("passed")]
    gone = {"c": "rows.yaml at main"}
    looked = GateInputs(outcomes, COMPILED, catalogue=["a", "b", "4.1"], removed_rows=gone)

    [gate] = evaluate(wanted, looked)
    assert (gate.verdict, gate.measured) == (GateVerdict.FAILED, "25 %, 1 of 4 rows")
    assert gate.details == [
        "4.1: no scenario covers it",
        "b: did not run",
        "c: it was removed from rows.yaml at main",
    ]


def test_a_row_is_covered_only_if_all_its_runs_pass(tmp_path: Path) -> None:
    outcomes = [outcome("passed"), outcome("passed", "test_b"), outcome("failed", "test_b")]
    gate = gate_of(outcomes, tmp_path, **{"plan-coverage": "100%"})
    assert (gate.verdict, gate.measured) == (GateVerdict.FAILED, "33.3 %, 1 of 3 rows")
    assert gate.details == ["b: not passed", "both: not passed"]


def test_lines_count_once_over_all_plans(tmp_path: Path) -> None:
    def file(name: str, hits: Sequence[int]) -> Path:
        lines = "".join(f'<line number="{n}" hits="{h}"/>' for n, h in enumerate(hits, 1))
        path = tmp_path / name
        path.write_text(
            "<coverage><sources><source>/src</source></sources><packages><package><classes>"
            f'<class filename="a.py"><lines>{lines}</lines></class>'
            "</classes></package></packages></coverage>"
        )
        return path

    covered = read_line_coverage(
        [file("1.xml", [1, 0, 0, 0]), file("2.xml", [1, 1, 0, 0]), tmp_path / "none.xml"]
    )
    assert covered == {"/src/a.py": {1: True, 2: True, 3: False, 4: False}}


def test_an_inconclusive_gate_never_hides_a_failure() -> None:
    unknown = [result(GateVerdict.INCONCLUSIVE)]
    assert status(Gates(), unknown, [], otherwise=0) == 3
    assert status(Gates(), unknown, [outcome("failed")], otherwise=1) == 1
    assert status(Gates(), [result(GateVerdict.FAILED)], [], otherwise=3) == 1
    assert status(Gates(), [], [], otherwise=3) == 3


def test_a_run_that_skipped_everything_has_a_status_of_its_own() -> None:
    skipped = [outcome("skipped"), outcome("skipped")]
    unknown = [result(GateVerdict.INCONCLUSIVE)]
    assert status(Gates(), [], skipped, otherwise=0) == 4
    assert status(Gates(), unknown, skipped, otherwise=0) == 4
    assert status(Gates(), [result(GateVerdict.FAILED)], skipped, otherwise=0) == 1
    assert status(Gates(), [], [*skipped, outcome("passed")], otherwise=0) == 0


def test_no_rate_excuses_what_failed_besides_the_scenarios() -> None:
    passing = [outcome("passed"), outcome("skipped")]
    for rate in ("success-rate", "inconclusive-rate"):
        wanted = Gates.model_validate({rate: "95%"})
        passed = [result(GateVerdict.PASSED)]
        assert status(wanted, passed, passing, otherwise=1) == 1
        assert status(wanted, passed, passing, otherwise=0) == 0


def test_rare_inconclusive_runs_can_be_tolerated(tmp_path: Path) -> None:
    outcomes = [outcome("inconclusive"), *[outcome("passed")] * 3]
    gates = Gates.model_validate({"inconclusive-rate": "25%"})
    [gate] = found = evaluate(gates, GateInputs(outcomes, COMPILED))
    assert (gate.verdict, gate.measured[:12]) == (GateVerdict.PASSED, "25 %, 1 of 4")
    assert status(gates, found, outcomes, otherwise=3) == 0
    assert status(gates, found, [*outcomes, outcome("failed")], otherwise=1) == 1
    assert gate_of(outcomes, tmp_path, **{"inconclusive-rate": "24%"}).verdict is GateVerdict.FAILED


@pytest.mark.parametrize(
    ("share", "text"),
    [(1, "100 %"), (0, "0 %"), (0.98, "98 %"), (0.995, "99.5 %"), (0.99999, "99.999 %"),
     (0.00001, "0.001 %"), (2 / 3, "66.7 %")],
)  # fmt: skip
def test_shares_are_never_rounded_to_all_or_nothing(share: float, text: str) -> None:
    assert percent(share) == text
