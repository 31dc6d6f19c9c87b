"""What of the plans is run: by severity, and by what has changed since a commit."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from planc.cli.project import Compiled, CompiledPlan, CompiledScenario, Project
from planc.cli.running.affected import affected
from planc.cli.running.selecting import Selection, at_least
from planc_vocabulary.blobs import blob_of

Planc = Callable[..., Any]

SEVERE = """
scenario "all is lost" {
  severity critical
  python "helping:help"()
}
"""
COVERAGE = """<coverage><sources><source>{root}</source></sources><classes>
<class filename="node.py"><lines><line number="1" hits="1"/><line number="2" hits="0"/></lines>
</class></classes></coverage>"""


def git(*words: str) -> None:
    identity = ["-c", "user.name=x", "-c", "user.email=x@y"]
    subprocess.run(["git", *identity, *words], check=True, capture_output=True)


@pytest.fixture
def committed(project: Path) -> Path:
    """Three scenarios, one of which is critical and calls a module of the project."""
    plan = project / "plans/small.plan"
    plan.write_text(plan.read_text() + SEVERE)
    (project / "helping.py").write_text("def help():\n    return 1\n")
    (project / "node.py").write_text("print(1)\nprint(2)\n")
    git("init", "-b", "main")
    git("add", ".")
    git("commit", "-m", "x")
    return project


def chosen(out: str) -> set[str]:
    """Return the first words of the scenarios in a run's table."""
    return {title for title in ("a moment", "this is so", "all is lost") if f"  {title}" in out}


def test_the_severe_ones_alone(committed: Path, planc: Planc) -> None:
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
    assert not (committed / "reports").exists()


def test_what_a_change_can_affect(committed: Path, planc: Planc) -> None:
    plan = committed / "plans/small.plan"
    plan.write_text(plan.read_text().replace("wait 10ms", "wait 20ms"))
    done = planc("run", "--changed-since", "main")
    assert "1 of 3 scenarios can be affected; left out: 2" in done.out
    assert chosen(done.out) == {"a moment"}


def test_a_change_of_python_that_a_scenario_calls(committed: Path, planc: Planc) -> None:
    (committed / "helping.py").write_text("def help():\n    return 2\n")
    assert chosen(planc("run", "--changed-since", "main").out) == {"all is lost"}


def test_a_commit_that_is_not_there(committed: Path, planc: Planc) -> None:
    done = planc("run", "--changed-since", "maim")
    assert done.status == 2
    assert "there is no commit `maim`" in done.err


@pytest.mark.parametrize(
    ("text", "known", "reason"),
    [
        ("print(3)\nprint(2)\n", True, "node.py, which its nodes ran"),
        ("print(1)\nprint(3)\n", True, ""),
        ("print(1)\nprint(3)\n", False, "node.py, which its nodes ran"),
        ("print(1)\nprint(2)\n", True, ""),
    ],
)
def test_lines_that_nodes_ran(committed: Path, text: str, known: bool, reason: str) -> None:
    measured = committed / "reports/small"
    (measured / "coverage").mkdir(parents=True)
    (measured / "coverage.xml").write_text(COVERAGE.format(root=committed))
    node = committed / "node.py"
    versions = {str(node): blob_of(node)} if known else {}
    (measured / "coverage/sources.json").write_text(json.dumps(versions))
    node.write_text(text)

    plan = CompiledPlan("small", "", "plans/small.plan", Path("x"), (), ())
    found = affected(Project.find(committed), "main", [plan])
    assert found.why("plans/small.plan", "a moment passes") == reason


def test_what_was_named_is_narrowed() -> None:
    scenarios = tuple(CompiledScenario(name, name, 1, name) for name in ("low", "high"))
    plans = tuple(CompiledPlan(k, k, f"{k}.plan", Path(k), (), scenarios) for k in "ab")
    named = Selection(Compiled(plans), ("a.plan::low[1]", "a.plan::high[2]"))

    found = named.narrowed(at_least("medium"))
    assert found.only == ("a.plan::high[2]", "b.plan::high")
    assert found.count() == 2
    assert named.narrowed(at_least("low")) == named


COPYING = """
service server {
  command "sleep 1"
  file "conf" from "server.conf"
}
cluster servers { nodes 1 of server }
scenario "it runs" { expect n1.running }
"""


@pytest.mark.parametrize("place", ["plans/server.conf", "server.conf"])
def test_a_file_that_nodes_are_given(committed: Path, place: str) -> None:
    plan = committed / "plans/small.plan"
    plan.write_text(plan.read_text() + COPYING)
    (committed / place).write_text("# sync\n")
    git("add", ".")
    git("commit", "-m", "y")

    def why() -> str:
        return affected(Project.find(committed), "main", []).why("plans/small.plan", "it runs")

    (committed / place).write_text("# nosync\n")
    assert f"the file {place}" in why()
    git("checkout", place)
    plan.write_text(plan.read_text().replace("wait 10ms", "wait 20ms"))
    assert why() == ""


@pytest.mark.parametrize(
    ("changed", "matters"),
    [("main.go", True), ("go.mod", True), ("new.go", True), ("main_test.go", False)],
)
def test_a_module_of_go_that_nodes_ran(
    committed: Path, changed: str, matters: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    module = committed / "server"
    module.mkdir()
    (module / "go.mod").write_text("module server\n")
    (module / "main.go").write_text("package main\n")
    git("add", ".")
    git("commit", "-m", "y")
    ran = {str(module / "main.go"): {1: True}}
    monkeypatch.setattr("planc.cli.gaps.go.lines_of_go", lambda root, reports: ran)
    (module / changed).write_text("module other\n")

    plan = CompiledPlan("small", "", "plans/small.plan", Path("x"), (), ())
    why = affected(Project.find(committed), "main", [plan]).why(plan.source, "this is so")
    assert why == (f"server/{changed}, of a module that its nodes ran" if matters else "")
