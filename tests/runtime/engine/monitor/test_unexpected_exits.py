"""Tests that an unexpected exit fails the scenario unless the plan caused or allows it."""

from collections.abc import Callable
from typing import Any

import pytest
from tests.runtime.engine.conftest import HEAD

from planc_runtime.engine.monitor.unexpected_exits import describe_exit
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict

FRAIL = """
import sys
import tiny

class Frail(tiny.Tiny):
    def store(self):
        try:
            super().store()
        except OSError as error:
            print(f"cannot store: {error}", flush=True)
            sys.exit(4)

async def main(node):
    tiny.Tiny = Frail
    await tiny.main(node)
"""
DIES = (
    'await s.http("POST", planc.text(planc.url(planc.node(store, "n2"), "http"), "/die"))\n'
    "await s.wait(1.0)\n"
)
Play = Callable[..., ScenarioSummary]


@pytest.fixture
def frail(project: Any) -> Play:
    """Run a scenario with a service that exits when it cannot write."""
    (project.plans / "systems" / "frail.py").write_text(FRAIL)

    def run(body: str, head: str = HEAD) -> ScenarioSummary:
        lines = "".join(f"    {line}\n" for line in body.splitlines())
        text = '@planc.scenario(PLAN, "it works", clusters=[store])  # tiny.plan:10\n'
        text += f"async def test_it_works(s: planc.Scenario) -> None:\n{lines}"
        return project.run(project.module(text, head.replace("tiny:main", "frail:main")))

    return run


def test_an_unexpected_exit_fails_the_scenario(play: Play) -> None:
    summary = play(f"{DIES}await s.expect(planc.count(planc.leaders(store)) == 1)")
    assert summary.verdict is ScenarioVerdict.FAILED
    death, other = summary.expectations
    assert (death.line, death.text) == ("tiny.plan:10", "no node ends by itself")
    assert death.measured.startswith("n2 exited unexpectedly, with exit status 3 (seen at ")
    assert death.evidence[-1] == "n2 serves"
    assert other.result.value == "passed"


def test_an_exit_is_detected_although_the_plan_restarts_the_node_at_once(play: Play) -> None:
    summary = play(
        f"""
        {DIES.splitlines()[0]}
        await s.wait(0.101)
        await s.do(planc.start(planc.node(store, "n2")))
        """
    )
    assert summary.verdict is ScenarioVerdict.FAILED
    assert "exit status 3" in summary.because


def test_mortal_allows_an_exit(play: Play, frail: Play) -> None:
    assert play(DIES, mortal=True).verdict is ScenarioVerdict.PASSED
    service = HEAD.replace(
        '    folder="plans/demo/systems",', '    folder="plans/demo/systems", mortal=True,'
    )
    assert frail(DIES, service).verdict is ScenarioVerdict.PASSED


@pytest.mark.parametrize("how", ["crash", "stop", "restart"])
def test_a_node_that_the_plan_stopped_has_not_exited_unexpectedly(play: Play, how: str) -> None:
    summary = play(f'await s.do(planc.{how}(planc.node(store, "n2"), seconds=0.5))')
    assert summary.verdict is ScenarioVerdict.PASSED


def test_an_exit_under_a_fatal_fault_is_allowed(frail: Play) -> None:
    summary = frail(
        """
async with s.run(load, seconds=3.0) as run:
    run.at(1.0, planc.fail_fsync(planc.node(store, "n1"), seconds=1.0))
await s.expect(planc.count(planc.running(store)) == 2)
"""
    )
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because


def test_an_exit_long_after_a_fault_is_not_explained_by_it(frail: Play) -> None:
    summary = frail(
        f"""
await s.do(planc.fail_fsync(planc.node(store, "n2"), seconds=0.5))
await s.wait(3.0)
{DIES}"""
    )
    assert summary.verdict is ScenarioVerdict.FAILED


def test_exit_statuses_are_described() -> None:
    assert [
        describe_exit(0),
        describe_exit(3),
        describe_exit(-11),
        describe_exit(-99),
        describe_exit(None),
    ] == [
        "exit status 0",
        "exit status 3",
        "signal 11 (SIGSEGV)",
        "signal 99",
        "an unknown status",
    ]


def test_an_exit_on_an_unhandled_signal_fails_the_scenario(play: Play) -> None:
    summary = play('await s.do(planc.inject("signal", planc.node(store, "n2"), "HUP"))')
    assert summary.verdict is ScenarioVerdict.FAILED
    assert "n2 exited unexpectedly, with signal 1 (SIGHUP)" in summary.because
