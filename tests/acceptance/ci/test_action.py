"""Tests of action.yml: it is valid for GitHub, and each of its scripts works in a project."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from tests.support.schemas import require_sarif

from .conftest import ROOT, commit, git
from .workflow import ACTION, Action, Step

pytestmark = [pytest.mark.system, pytest.mark.deterministic]

RUNS = {step["id"]: step["run"] for step in ACTION["runs"]["steps"] if "run" in step}


@pytest.fixture
def action(repository: Path, tmp_path: Path) -> Action:
    scratch = tmp_path / "runner"
    scratch.mkdir()
    return Action(repository, scratch)


def change(project: Path, before: str, after: str) -> None:
    plan = project / "plans/small.plan"
    text = plan.read_text()
    assert before in text
    plan.write_text(text.replace(before, after))


@pytest.mark.parametrize(
    ("schema", "path"),
    [
        ("vendor.github-actions", "action.yml"),
        ("vendor.github-workflows", "docs/ci/plans.github-workflow.yml"),
        ("vendor.github-workflows", ".github/workflows/release.yml"),
        ("vendor.github-workflows", ".github/workflows/site.yml"),
    ],
)
def test_github_accepts_it(schema: str, path: str) -> None:
    command = [sys.executable, "-m", "check_jsonschema", "--builtin-schema", schema]
    subprocess.run([*command, str(ROOT / path)], check=True)


def test_the_example_uses_only_existing_inputs() -> None:
    text = (ROOT / "docs/ci/plans.github-workflow.yml").read_text()
    steps = yaml.safe_load(text)["jobs"]["plans"]["steps"]
    (used,) = [step for step in steps if step.get("id") == "planc"]
    assert set(used["with"]) <= set(ACTION["inputs"])
    assert set(re.findall(r"steps\.planc\.outputs\.(\w+)", text)) <= set(ACTION["outputs"])


@pytest.mark.parametrize("name", RUNS)
def test_no_script_interpolates_untrusted_input(name: str) -> None:
    assert "${{" not in RUNS[name]


def test_every_input_is_used_and_every_output_is_made() -> None:
    text = (ROOT / "action.yml").read_text()
    steps = text.partition("\nruns:")[2]
    for name in ACTION["inputs"]:
        assert re.search(rf"inputs\.{re.escape(str(name))}\b", steps), name
    for output in ACTION["outputs"].values():
        step, name = re.findall(r"steps\.(\w+)\.outputs\.(\w+)", output["value"])[0]
        assert f'echo "{name}=' in RUNS[step]


def test_a_clean_project(action: Action) -> None:
    for name in ("check", "drift", "lint", "diff"):
        step = action.run(name)
        assert (step.status, step.out) == (0, ""), name
    folder = Path(action.steps["check"].outputs["sarif"])
    for file in ("check.sarif", "lint.sarif"):
        assert require_sarif((folder / file).read_text())["runs"][0]["results"] == []
    assert "comment" not in action.steps["diff"].outputs


def test_errors_become_annotations(action: Action) -> None:
    change(action.project, "wait 10ms", "wait 10")
    step = action.run("check")
    assert step.status == 1
    assert step.out.startswith("::error file=plans/small.plan,line=5,")
    sarif = require_sarif((Path(step.outputs["sarif"]) / "check.sarif").read_text())
    assert len(sarif["runs"][0]["results"]) == 1


def test_a_project_in_a_folder_is_annotated_there(action: Action) -> None:
    change(action.project, "wait 10ms", "wait 10")
    action.inputs = {"working-directory": "project"}
    (action.project / ".git").rename(action.project.parent / ".git")
    action.project = action.project.parent
    step = action.run("check")
    assert step.out.startswith("::error file=project/plans/small.plan,line=5,")
    sarif = require_sarif((Path(step.outputs["sarif"]) / "check.sarif").read_text())
    (result,) = sarif["runs"][0]["results"]
    place = result["locations"][0]["physicalLocation"]["artifactLocation"]
    assert place["uri"] == "project/plans/small.plan"


def test_every_kind_of_drift_is_reported(action: Action) -> None:
    change(action.project, "  wait 10ms", "      wait 20ms")
    step = action.run("drift")
    assert step.status == 1
    assert "file=plans/small.plan,line=5" in step.out
    assert "file=generated/test_small.py" in step.out


@pytest.mark.nightly
def test_lint_fails_the_job(action: Action) -> None:
    change(action.project, "let one = 1", "let one = 1\n  let two = 2")
    action.run("check")
    step = action.run("lint")
    assert step.status == 1
    assert "::warning file=plans/small.plan" in step.out


def test_a_pull_request_gets_a_comment(action: Action) -> None:
    """From a clone of depth 1, as actions/checkout makes it: the base is fetched."""
    change(action.project, "  expect one == 1\n", "")
    git(action.project, "checkout", "-q", "-b", "topic")
    commit(action.project)
    clone = action.scratch / "clone"
    source = action.project.as_uri()
    git(action.scratch, "clone", "-q", "--depth", "1", "--branch", "topic", source, str(clone))
    action.project = clone
    action.environment = {"GITHUB_BASE_REF": "main"}
    step = action.run("diff")
    assert step.status == 0, step.out
    comment = Path(step.outputs["comment"]).read_text()
    assert "plans/small.plan" in comment
    assert "weaker" in comment
    assert comment in action.summary
    assert "::warning file=plans/small.plan,line=8," in step.out


@pytest.mark.nightly
def test_a_comparison_that_fails_the_job_still_comments(action: Action) -> None:
    change(action.project, "\n  expect one == 1", "")
    action.inputs = {"against": "main", "fail-on": "weaker"}
    step = action.run("diff")
    assert step.status == 1
    assert "weaker" in action.summary
    assert "comment" in step.outputs


def test_a_missing_base_is_reported(action: Action) -> None:
    action.inputs = {"against": "nowhere"}
    step = action.run("diff")
    assert step.status == 2
    assert "nowhere" in step.out
    assert "comment" not in step.outputs


def test_a_run_leaves_reports_and_a_summary(action: Action) -> None:
    action.inputs = {"on": "sim", "paths": "plans/small.plan", "arguments": "--seed 7"}
    step = action.run("run")
    assert step.status == 0, step.out
    assert step.outputs["status"] == "passed"
    assert (Path(step.outputs["reports"]) / "summary.json").exists()
    assert "a moment passes" in action.summary


def test_a_run_that_fails(action: Action) -> None:
    change(action.project, "expect one == 1", "expect one == 2")
    step = action.run("run")
    assert (step.status, step.outputs["status"]) == (1, "failed")
    assert "this is so" in action.summary


def test_untrusted_input_is_not_executed(action: Action) -> None:
    action.inputs = {"paths": "$(touch owned) `touch owned` plans; touch owned"}
    for name in ("check", "drift", "run"):
        assert action.run(name).status != 0
    assert not (action.project / "owned").exists()


@pytest.mark.parametrize(
    ("runner", "restricted", "sudo_status", "asks", "warns"),
    [
        ("github-hosted", "1", 0, True, False),
        ("github-hosted", "1", 1, True, True),
        ("github-hosted", "", 0, False, False),
        ("self-hosted", "1", 0, False, True),
    ],
)
def test_namespaces_are_allowed_only_on_a_disposable_runner(
    tmp_path: Path, runner: str, restricted: str, sudo_status: int, asks: bool, warns: bool
) -> None:
    (stubs := tmp_path / "stubs.sh").write_text(
        f'sysctl() {{ echo {restricted}; }}\nsudo() {{ echo "asked $*"; return {sudo_status}; }}\n'
    )
    variables = {"BASH_ENV": str(stubs), "RUNNER_ENVIRONMENT": runner}
    step = Action(tmp_path, tmp_path, environment=variables).run("network")
    request = "asked -n sysctl -w kernel.apparmor_restrict_unprivileged_userns=0"
    assert (step.status, request in step.out, "::warning" in step.out) == (0, asks, warns)


@pytest.mark.parametrize("is_suitable", [True, False])
def test_planc_gets_the_sql_drivers_and_leaves_the_python_of_the_job(
    action: Action, tmp_path: Path, is_suitable: bool
) -> None:
    python, added = tmp_path / "python", tmp_path / "path"
    python.write_text('#!/bin/sh\nif [ "$1" = -m ]; then echo "$*"; else echo /scripts; fi\n')
    python.chmod(0o755)
    added.touch()
    action.environment = {"GITHUB_PATH": str(added)}
    assert action.run("python").outputs["suitable"] in ("true", "false")
    action.steps["python"].outputs["suitable"] = str(is_suitable).lower()
    action.steps["setup"] = Step(0, "", {"python-path": str(python)})

    assert action.run("install").out.split()[-1] == f"{ROOT}[sql]"
    programs = [name for folder in added.read_text().splitlines() for name in os.listdir(folder)]
    assert programs == ([] if is_suitable else ["planc"])


@pytest.mark.skipif(not shutil.which("jq"), reason="needs jq")
@pytest.mark.parametrize(
    ("author", "change"),
    [("Bot", "PATCH repos/us/shop/issues/comments/1 "), ("User", "POST repos/us/shop/issues/7/")],
)
def test_the_workflow_edits_only_its_own_comment(tmp_path: Path, author: str, change: str) -> None:
    workflow = yaml.safe_load((ROOT / "docs/ci/plans.github-workflow.yml").read_text())
    [step] = [each for each in workflow["jobs"]["plans"]["steps"] if "MARK" in each.get("env", {})]
    mark = step["env"]["MARK"]
    existing = [
        {"id": 1, "user": {"type": author}, "body": f"{mark}\nold"},
        {"id": 2, "user": {"type": "Bot"}, "body": "The preview is deployed."},
    ]
    (tmp_path / "new.md").write_text("new")
    variables = {
        "PATH": f"{Path(__file__).with_name('runners')}{os.pathsep}{os.environ['PATH']}",
        "GITHUB_REPOSITORY": "us/shop",
        "NUMBER": "7",
        "MARK": mark,
        "COMMENT": "new.md",
        "EXISTING": json.dumps(existing),
        "RUNNER_TEMP": ".",
        "KEEP": ".",
    }

    subprocess.run(["bash", "-ec", step["run"]], cwd=tmp_path, env=variables, check=True)

    assert change in (tmp_path / "gh.txt").read_text()
    assert (tmp_path / "comment.md").read_text() == f"{mark}\n\nnew"
