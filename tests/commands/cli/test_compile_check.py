"""Tests of `planc compile --check`: each kind of drift is reported with the command that fixes
it.
"""

import json
import os
import shlex
from pathlib import Path

import pytest
from tests.support.schemas import require_gitlab, require_sarif

from .conftest import PLAN, Planc

MODULE = Path("generated/test_small.py")


def reported(planc: Planc, *arguments: str) -> list[tuple[str, str]]:
    """Return the names of the findings, and where each is shown."""
    done = planc("compile", "--check", "--output-format", "json", *arguments)
    rows = json.loads(done.out)["diagnostics"]
    assert done.status == int(bool(rows))
    return [(row["name"], row["path"]) for row in rows]


def run_fixes(planc: Planc, *arguments: str) -> None:
    """Run the command that each finding proposes."""
    done = planc("compile", "--check", "--output-format", "json", *arguments)
    for row in json.loads(done.out)["diagnostics"]:
        command = shlex.split(row["help"].split("`")[1])
        assert command[0] == "planc"
        assert planc(*command[1:]).status == 0


def test_current_modules_pass(project: Path, planc: Planc) -> None:
    planc("compile")
    done = planc("compile", "--check")
    assert (done.status, done.out) == (0, "1 module up to date\n")


def test_a_module_that_is_missing(project: Path, planc: Planc) -> None:
    assert reported(planc) == [("missing-module", "plans/small.plan")]
    assert not MODULE.exists()
    done = planc("compile", "--check")
    assert "`generated/test_small.py` is missing" in done.out
    assert "`planc compile plans/small.plan` writes it" in done.out
    run_fixes(planc)
    assert reported(planc) == []


def test_a_module_that_is_stale(project: Path, planc: Planc) -> None:
    planc("compile")
    MODULE.write_text(MODULE.read_text() + "# touched\n")
    assert reported(planc) == [("stale-module", str(MODULE))]
    done = planc("compile", "--diff")
    assert done.status == 1
    assert "-# touched\n" in done.out
    run_fixes(planc)
    assert reported(planc) == []


def test_a_module_whose_plan_is_gone(project: Path, planc: Planc) -> None:
    planc("compile")
    (project / "plans/small.plan").rename(project / "plans/tiny.plan")
    assert reported(planc) == [
        ("orphaned-module", str(MODULE)),
        ("missing-module", "plans/tiny.plan"),
    ]
    assert "`plans/small.plan` no longer exists" in planc("compile", "--check").out
    run_fixes(planc)
    assert reported(planc) == []
    assert not MODULE.exists()


def test_a_module_whose_plan_has_become_a_library(project: Path, planc: Planc) -> None:
    planc("compile")
    (project / "plans/small.plan").write_text('library "small"\n\nlet a = 1\n')
    library = ("missing-module", "plans/small.plan")
    assert sorted(reported(planc)) == [library, ("orphaned-module", str(MODULE))]
    assert "no longer compiles to it" in planc("compile", "--check").out
    run_fixes(planc)
    assert reported(planc) == []


def test_a_file_that_planc_did_not_generate(project: Path, planc: Planc) -> None:
    MODULE.parent.mkdir()
    MODULE.write_text("mine\n")
    assert reported(planc) == [("module-not-generated", str(MODULE))]
    assert "move or delete it" in planc("compile", "--check").out


def test_a_changed_library_makes_its_module_and_its_users_stale(
    project: Path, planc: Planc
) -> None:
    (project / "plans/wait.plan").write_text('library "waits"\n\nlet pause = 10ms\n')
    plan = project / "plans/small.plan"
    plan.write_text(PLAN.replace("\nscenario", '\nuse "wait.plan"\n\nscenario', 1).replace(
        "wait 10ms", "wait pause"
    ))  # fmt: skip
    (project / "plans/other.plan").write_text('plan "other"\n\nscenario "s" {\n  wait 1ms\n}\n')
    planc("compile")
    assert reported(planc) == []
    (project / "plans/wait.plan").write_text('library "waits"\n\nlet pause = 20ms\n')
    stale = [("stale-module", str(MODULE)), ("stale-module", "generated/wait.py")]
    assert sorted(reported(planc)) == stale


def test_the_command_works_from_the_working_directory(
    project: Path, planc: Planc, tmp_path_factory: pytest.TempPathFactory
) -> None:
    planc("compile")
    (project / "plans/my small.plan").write_text(PLAN)
    (project / "plans/small.plan").unlink()
    os.chdir(tmp_path_factory.mktemp("elsewhere"))
    plans = os.path.relpath(project / "plans")
    run_fixes(planc, plans)
    assert reported(planc, plans) == []
    assert (project / "generated/test_my_small.py").exists()


def test_errors_are_reported_instead_of_drift(project: Path, planc: Planc) -> None:
    plan = project / "plans/small.plan"
    plan.write_text(plan.read_text().replace("wait 10ms", "wiat 10ms"))
    assert [path for _, path in reported(planc)] == ["plans/small.plan"]


def test_ci_formats_report_drift(project: Path, planc: Planc) -> None:
    arguments = ("compile", "--check", "--output-format")
    (run,) = require_sarif(planc(*arguments, "sarif").out)["runs"]
    assert [each["ruleId"] for each in run["results"]] == ["PLC0705"]
    (row,) = require_gitlab(planc(*arguments, "gitlab").out)
    assert row["location"]["path"] == "plans/small.plan"
    assert planc(*arguments, "github").out.startswith("::error file=plans/small.plan,line=1")


@pytest.mark.parametrize("output_format", ["json", "sarif", "gitlab"])
def test_a_document_format_prints_nothing_else(
    project: Path, planc: Planc, output_format: str
) -> None:
    done = planc("compile", "--output-format", output_format)
    assert done.status == 0
    json.loads(done.out)
    assert MODULE.exists()
