"""Tests of the selection of scenarios by severity and by `--changed-since`."""

import json
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from planc.execution.runner.filter_expressions import may_select
from planc.execution.runner.selection import Selection, at_least
from planc.project.project import Compiled, CompiledPlan, CompiledScenario

pytestmark = pytest.mark.process

Planc = Callable[..., Any]

SEVERE = """
scenario "all is lost" {
  severity critical
  python "helping:help"()
}
"""


def git(*words: str) -> None:
    identity = ["-c", "user.name=x", "-c", "user.email=x@y"]
    subprocess.run(["git", *identity, *words], check=True, capture_output=True)


@pytest.fixture
def committed(project: Path) -> Path:
    """Three scenarios, one of which is critical and calls a module of the project."""
    plan = project / "plans/small.plan"
    plan.write_text(plan.read_text() + SEVERE)
    (project / "helping.py").write_text("def help():\n    return 1\n")
    git("init", "-b", "main")
    git("add", ".")
    git("commit", "-m", "x")
    return project


def chosen(out: str) -> set[str]:
    """Return the first words of the scenarios that got a verdict."""
    table = "\n".join(line for line in out.splitlines() if line.startswith("["))
    return {title for title in ("a moment", "this is so", "all is lost") if f"  {title}" in table}


def test_only_severe_scenarios_run(committed: Path, planc: Planc) -> None:
    done = planc("run", "--severity", "high")
    assert done.status == 0
    assert chosen(done.out) == {"all is lost"}
    assert "did you mean `high`" in planc("run", "--severity", "hihg").err


def test_a_severity_that_nothing_has(project: Path, planc: Planc) -> None:
    done = planc("run", "--severity", "critical")
    assert done.status == 2
    assert "no scenario of these plans is of severity critical or worse" in done.err


def test_nothing_has_changed(committed: Path, planc: Planc) -> None:
    plan = committed / "plans/small.plan"
    plan.write_text(plan.read_text().replace("wait 10ms", "wait 10ms  # a moment"))
    done = planc("run", "--changed-since", "main")
    assert done.status == 0
    assert "0 of 3 scenarios can be affected; left out: 3" in done.out
    summary = json.loads((committed / "reports/summary.json").read_text())
    assert summary["verdict"] == "did not run"
    reasons = [each["spared"] for each in summary["did_not_run"]]
    assert reasons == ["none of its dependencies has changed"] * 3


def test_a_deleted_plan_is_checked_by_the_weakening_gate(committed: Path, planc: Planc) -> None:
    (committed / "planc.yaml").write_text("gates: {weakening: main}\n")
    (committed / "plans/other.plan").write_text('plan "x"\nscenario "y" { wait 1s }\n')
    git("add", ".")
    git("commit", "-m", "y")
    git("checkout", "-b", "work")
    git("rm", "plans/other.plan")
    git("commit", "-m", "z")
    done = planc("run", "--changed-since", "main")
    assert "0 of 3 scenarios" in done.out
    assert done.status == 1


SHOP = """plan "A shop"
service shop { python "shop:main" }
cluster shops { nodes 1 of shop }
scenario "it opens" { expect n1.running }
"""
NODE = """import asyncio
def idle():
    return 1
async def main(node):
    await asyncio.Event().wait()
"""


def test_line_coverage_of_a_service_outside_its_plans_folder(committed: Path, planc: Planc) -> None:
    (committed / "plans/shop.plan").write_text(SHOP)
    (committed / "shop.py").write_text(NODE)
    git("add", ".")
    git("commit", "-m", "y")
    assert planc("run", "plans/shop.plan", "--coverage").status == 0
    assert "shop.py:3  idle" in planc("gaps").out
    (committed / "shop.py").write_text(NODE.replace("return 1", "return 2"))
    assert "its nodes ran none of the changed lines" in planc("run", "--changed-since", "main").out


def test_what_a_change_can_affect(committed: Path, planc: Planc) -> None:
    plan = committed / "plans/small.plan"
    plan.write_text(plan.read_text().replace("wait 10ms", "wait 20ms"))
    done = planc("run", "--changed-since", "main")
    assert "1 of 3 scenarios can be affected; left out: 2" in done.out
    assert "none of its dependencies has changed:\n  plans/small.plan:11  this is so" in done.out
    assert chosen(done.out) == {"a moment"}


def test_a_change_of_python_that_a_scenario_calls(committed: Path, planc: Planc) -> None:
    (committed / "helping.py").write_text("def help():\n    return 2\n")
    assert chosen(planc("run", "--changed-since", "main").out) == {"all is lost"}


def test_a_commit_that_is_not_there(committed: Path, planc: Planc) -> None:
    done = planc("run", "--changed-since", "maim")
    assert done.status == 2
    assert "there is no commit `maim`" in done.err


def test_what_was_named_is_narrowed() -> None:
    scenarios = tuple(CompiledScenario(name, name, 1, name) for name in ("low", "high"))
    plans = tuple(CompiledPlan(k, k, f"{k}.plan", Path(k), (), scenarios) for k in "ab")
    named = Selection(Compiled(plans), ("a.plan::low[1]", "a.plan::high[2]"))

    found = named.narrowed(at_least("medium"))
    assert found.only == ("a.plan::high[2]", "b.plan::high")
    assert len(found.scenarios()) == 2
    assert named.narrowed(at_least("low")) == named


@pytest.mark.parametrize(
    ("names", "tags", "meant"),
    [
        (None, "quick", True),
        (None, "quik", False),
        ("CRASH", "not (slow or disk) and quick", True),
        ("crash and not leader", None, False),
    ],
)
def test_filters_that_match_only_unaffected_scenarios(
    names: str | None, tags: str | None, meant: bool
) -> None:
    scenario = CompiledScenario("", "test_a_leader_crashes", 1, tags=("quick",))
    plan = CompiledPlan("a", "a", "a.plan", Path("test_a.py"), (), (scenario,))
    assert may_select(plan, scenario, names, tags) is meant
