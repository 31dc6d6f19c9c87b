"""One mistake in a plan is waited for once, and no other scenario is left out because of it."""

import linecache
import runpy
import shutil

import pytest

from planc.cli.main import main
from planc_runtime.engine.options import Options
from planc_runtime.engine.options import Test as Identity
from planc_runtime.engine.run import run_scenario
from planc_runtime.results.summary import ScenarioSummary

from .conftest import Project

SERVER = """
import asyncio, os

async def main(node):
    if os.environ["MODE"] != "deaf":
        await asyncio.start_server(lambda *_: None, node.address, node.ports["line"])
    if os.environ["MODE"] == "exits":
        raise SystemExit(1)
    await asyncio.Event().wait()
"""
SYSTEM = """plan "Mistakes"
service db {{; python "db:main"; env MODE = "{mode}"; ports line 7000
  ready tcp on line within 5s; }}
cluster store {{; nodes 2 of db; {more}; }}
"""
WRONG = "wait until count(store) == 3 within 5s"
CHECK = "expect n1.running"


class Session:
    """Simulated scenarios with the memory that those of a real backend have."""

    def __init__(self, project: Project, *bodies: str, mode: str = "up", more: str = "") -> None:
        self.root = project.root
        (self.root / "plans/db.py").write_text(SERVER)
        scenarios = "".join(f'scenario "s{i}" {{; {e}; }}\n' for i, e in enumerate(bodies))
        text = SYSTEM.format(mode=mode, more=more) + scenarios
        (self.root / "plans/small.plan").write_text(text.replace("; ", "\n"))
        assert main(["compile"]) == 0
        linecache.clearcache()
        self.tests = runpy.run_path(str(self.root / "generated/test_small.py"))
        self.count = len(bodies)

    def run(self, number: int, **parameters: object) -> ScenarioSummary:
        options = Options("sim", reports=self.root / "reports", broken_loads=self.root / "seen")
        name = f"test_s{number}"
        identity = Identity(name + "".join(f"[{each}]" for each in parameters.values()))
        return run_scenario(self.tests[name].planc_scenario, parameters, options, identity)[0]

    def outcomes(self) -> list[str]:
        return [outcome_of(self.run(number)) for number in range(self.count)]


def outcome_of(summary: ScenarioSummary) -> str:
    if summary.nodes:
        return summary.verdict.value
    assert summary.verdict == "inconclusive"
    assert "which has waited in vain" in summary.because
    return "not started"


def test_only_the_scenarios_that_begin_with_the_same_wait_are_left_out(project: Project) -> None:
    session = Session(
        project,
        f"{WRONG}; {CHECK}",
        f"always ready(store); {WRONG}; crash n1 for 1s; {CHECK}",
        f"wait 1s; {WRONG}; {CHECK}",
        f"{WRONG.replace('5s', '9s')}; {CHECK}",
        "expect not n1.running",
        CHECK,
    )
    assert session.outcomes() == ["failed", "not started", "failed", "failed", "failed", "passed"]


@pytest.mark.parametrize(
    ("system", "expected"),
    [
        ({"mode": "deaf"}, ["error", "not started"]),
        ({"more": f"after ready {{; {WRONG}; }}"}, ["error", "not started"]),
        ({"mode": "exits"}, ["error", "error"]),
    ],
)
def test_a_start_that_timed_out_is_not_tried_again(
    project: Project, system: dict[str, str], expected: list[str]
) -> None:
    assert Session(project, CHECK, "expect n2.running", **system).outcomes() == expected


@pytest.mark.parametrize(
    "first", [f"crash n1 for 1s; {WRONG}", f'xfail "known"; {WRONG}', "expect not n1.running"]
)
def test_a_failure_that_is_no_mistake_leaves_nothing_out(project: Project, first: str) -> None:
    assert Session(project, first, first).outcomes() == ["failed", "failed"]


def test_a_start_that_was_prepared_for_a_fault_speaks_only_for_that_fault(project: Project) -> None:
    skew = f"skew n1 by 1s; {CHECK}"
    session = Session(
        project, skew, skew, CHECK, f"lose unsynced writes of n1; {CHECK}", mode="deaf"
    )
    assert session.outcomes() == ["error", "not started", "error", "not started"]


def test_a_start_that_has_once_worked_is_no_mistake(project: Project) -> None:
    assert outcome_of(Session(project, CHECK).run(0)) == "passed"
    assert Session(project, CHECK, CHECK, mode="deaf").outcomes() == ["error", "error"]


def test_rows_share_a_wait_unless_it_depends_on_them(project: Project) -> None:
    rows = "cases; | size |; | 3 |; | 4 |"
    session = Session(
        project,
        f"{rows}; {WRONG}; expect size > 0",
        f"{rows}; {WRONG.replace('3', 'size')}; {CHECK}",
    )
    found = [outcome_of(session.run(number, size=size)) for number in (0, 1) for size in (3, 4)]
    assert found == ["failed", "not started", "failed", "failed"]


def test_a_repetition_waits_again_and_a_discarded_run_counts_for_nothing(project: Project) -> None:
    session = Session(project, WRONG, WRONG)
    assert [outcome_of(session.run(0)) for _ in range(2)] == ["failed", "failed"]
    shutil.rmtree(project.root / "reports")
    assert outcome_of(session.run(1)) == "failed"
