"""Tests of `find largest`: binary search, separate measurement of trials, and one verdict."""

import shutil
from pathlib import Path
from typing import Any

import pytest
from tests.acceptance.ground_truth.runner import SERVICES, run_plan

import planc_runtime.api as planc
from planc_runtime.engine.statements.expectation_kinds import is_invariant
from planc_runtime.report.case_comparison_tables import tables
from planc_runtime.report.results_reader import read_plan
from planc_runtime.results.summary import ScenarioSummary

pytestmark = pytest.mark.process


def tried(summary: ScenarioSummary) -> dict[float, str]:
    [search] = summary.expectations
    return {each["value"]: each["result"] for each in search.data["tried"]}


def search(condition: str, values: str = "planc.between(1, 64)") -> str:
    return f"""
async for n in s.find_largest("n", {values}):
    await s.expect({condition})
"""


@pytest.mark.parametrize("largest", [1, 2, 37, 63, 64])
def test_the_largest_that_holds_is_found_by_halving(play: Any, largest: int) -> None:
    summary = play(search(f"n <= {largest}"))
    assert summary.verdict == "passed"
    assert summary.expectations[0].data["value"] == largest
    assert len(tried(summary)) <= 7


def test_the_scenario_fails_if_no_value_passes(play: Any) -> None:
    summary = play(search("n > 100", "[4, 2, 8]"))
    assert summary.verdict == "failed"
    assert summary.expectations[0].measured == "none holds; at 2 n was 2"
    assert tried(summary) == {2: "failed", 4: "failed"}


def test_an_inconclusive_trial_is_not_a_limit(play: Any) -> None:
    """A measure without any operation is not evidence of a limit."""
    summary = play(search("planc.throughput() > 1", "[1, 2]"))
    assert summary.verdict == "inconclusive"
    assert summary.expectations[0].measured.startswith("inconclusive: at 1 ")


def test_each_value_is_measured_by_itself(play: Any, project: Any) -> None:
    """Over the whole run 80/s would pass for 60/s, after 40/s."""
    summary = play(
        """
async for rate in s.find_largest("rate", [10.0, 20.0, 40.0, 80.0, 160.0], unit="/s"):
    async with s.run(load, seconds=4.0, rate=rate):
        pass
    await s.expect(planc.throughput() < 70)
"""
    )
    assert summary.verdict == "passed", summary.because
    assert summary.expectations[0].data["value"] == 40.0
    assert tried(summary) == {40.0: "passed", 80.0: "failed"}

    plan = project.folder.parent.parent
    [table] = tables(read_plan(plan.parent, plan))
    lines = [[*line.params, line.row.verdict] for line in table.lines]
    assert lines == [["40/s", "passed"], ["80/s", "failed"]]


def test_a_safety_violation_in_a_trial_fails_the_scenario(play: Any) -> None:
    summary = play(
        """
async for n in s.find_largest("n", [1, 2, 3]):
    async with s.run(load, seconds=1.0):
        pass
    await s.expect(n <= 2)
    if await s.when(n == 3):
        await s.expect(planc.goodput() == 0)
"""
    )
    assert summary.verdict == "failed"
    [violation] = summary.expectations
    assert violation.measured.startswith("at n = 3: goodput was ")


@pytest.mark.parametrize(
    ("expectation", "expected"),
    [
        (planc.history().is_("linearizable"), True),
        (planc.no_acknowledged_write_is_lost(), True),
        (planc.no_log_line_matches("panic"), True),
        (planc.count(planc.history()) > 0, True),
        (planc.history().is_not("linearizable"), False),
        (planc.latency("p99") < 1, False),
        (planc.throughput() < 70, False),
    ],
)
def test_invariants_are_distinguished_from_thresholds(expectation: Any, expected: bool) -> None:
    assert is_invariant(expectation) is expected


AFTER_OVERLOAD = """
async for n in s.find_largest("n", [1, 2, 3]):
    if await s.when(n == 2):
        await s.do(planc.{fault}(planc.nodes_of(store)))
    async with s.run(load, seconds=2.0):
        pass
    await s.expect(planc.availability() >= 0.99)
"""


def test_a_trial_is_not_blamed_for_a_backlog_that_never_drained(play: Any) -> None:
    summary = play(
        "async with s.run(load, seconds=1.0): pass" + AFTER_OVERLOAD.format(fault="pause")
    )
    assert summary.verdict == "inconclusive"
    assert "had not recovered from the previous trial after 30 s" in summary.because


def test_a_service_that_never_served_has_no_backlog(play: Any) -> None:
    assert play(AFTER_OVERLOAD.format(fault="crash")).verdict == "failed"


QUEUEING = """
import asyncio

from reference import Service


class OneAtATime(Service):
    turn = asyncio.Lock()

    async def on_read(self, key):
        async with self.turn:
            await asyncio.sleep(0.05)


async def main(node):
    await OneAtATime(node).run()
"""
CAPACITY = """plan "A service that handles 20 requests a second"
service queueing {
  python "queueing:main"
  env    BEHAVIOUR = "healthy"
  ports  http 8000
}
client api over http on port http {
  read(k) GET "/read/{k}"
  timeout 500ms
}
cluster one { nodes 1 of queueing }
workload traffic on one {
  client  api
  clients 64
}
scenario "capacity" {
  for load in [5/s, 15/s, 100/s, 200/s, 400/s] find largest {
    run traffic for 2s at load
    expect max latency < 200ms
  }
}
"""


def test_the_backlog_of_a_trial_drains_before_the_next_one(tmp_path: Path) -> None:
    shutil.copytree(SERVICES, tmp_path / "plans")
    (tmp_path / "planc.yaml").write_text("plans: plans\n")
    (tmp_path / "plans/queueing.py").write_text(QUEUEING)
    summary = run_plan(tmp_path, CAPACITY).summary
    assert tried(summary) == {5: "passed", 15: "passed", 100: "failed"}
