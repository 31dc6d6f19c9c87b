"""End-to-end tests of the action and the template, on local runners for GitHub and GitLab.

`act` runs the workflow in docs/ci unchanged, including the whole action, which installs planc and
works in a clone. Short stubs in tests/acceptance/ci/runners replace GitHub's own actions and `gh`.
`gitlab-ci-local` runs the jobs of the template. The tests take a minute or two, so they run only
after tests/acceptance/ci/runners/install.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import sysconfig
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml
from lxml import etree
from tests.support.schemas import require_gitlab, require_sarif

from .conftest import ROOT, commit, environment, git
from .workflow import FAILING_HUNT

pytestmark = [pytest.mark.system, pytest.mark.deterministic]

RUNNERS = Path(__file__).parent / "runners"
ACT = RUNNERS / "bin/act"
GITLAB = RUNNERS / "node_modules/.bin/gitlab-ci-local"
WORKFLOW = ROOT / "docs/ci/plans.github-workflow.yml"
TEMPLATE = ROOT / "docs/ci/planc.gitlab-ci.yml"


@pytest.fixture(scope="module")
def source(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A repository with only the sources, for pip and the `uses:` line of the workflow."""
    folder = tmp_path_factory.mktemp("sources")
    for name in ("compiler", "grammar", "runtime"):
        shutil.copytree(ROOT / name, folder / name, ignore=shutil.ignore_patterns("node_modules"))
    for name in ("pyproject.toml", "README.md", "LICENSE", "action.yml"):
        shutil.copy(ROOT / name, folder / name)
    return folder


@pytest.fixture(scope="module")
def programs(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A Python environment without planc that borrows planc's dependencies from this one."""
    folder = tmp_path_factory.mktemp("python") / "env"
    subprocess.run([sys.executable, "-m", "venv", str(folder)], check=True)
    version = f"python{sys.version_info.major}.{sys.version_info.minor}"
    site = folder / "lib" / version / "site-packages"
    (site / "borrowed.pth").write_text(sysconfig.get_path("purelib") + "\n")
    return folder / "bin"


def change(project: Path, before: str, after: str) -> None:
    """Commit a change of the plan on a branch of its own."""
    plan = project / "plans/small.plan"
    text = plan.read_text()
    assert before in text
    plan.write_text(text.replace(before, after))
    git(project, "checkout", "-q", "-B", "topic")
    commit(project, "a change")


# --- GitHub -------------------------------------------------------------------------------------


@dataclass(frozen=True)
class Job:
    status: int
    log: str
    kept: Path

    @property
    def comment(self) -> str:
        return (self.kept / "comment.md").read_text()

    def ended(self, step: str) -> str:
        """Return how a step of the action ended: Success, Failure; empty when it was left out."""
        found = re.search(rf"(Success|Failure) - Main {re.escape(step)} \[", self.log)
        return found[1] if found else ""


def act(
    project: Path,
    scratch: Path,
    source: Path,
    programs: Path,
    text: str = "",
    *,
    head: str = "us/shop",
    private: bool = False,
    hunt: str = "",
) -> Job:
    """Run the documented workflow for a pull request, in a clone that the runner makes."""
    workflow = scratch / "plans.yml"
    workflow.write_text((text or WORKFLOW.read_text()).replace("hunt: 5m", f"hunt: '{hunt}'"))
    request = {"number": 7, "base": {"ref": "main"}, "head": {"repo": {"full_name": head}}}
    event = {"number": 7, "pull_request": request, "repository": {"private": private}}
    (scratch / "event.json").write_text(json.dumps(event))
    kept = scratch / "kept"
    kept.mkdir()
    replaced = {
        "actions/checkout@v7": RUNNERS / "actions/checkout",
        "actions/cache@v5": RUNNERS / "actions/cache",
        "actions/setup-python@v6": RUNNERS / "actions/setup-python",
        "actions/upload-artifact@v7": RUNNERS / "actions/upload-artifact",
        "mikepenz/action-junit-report@v5": RUNNERS / "actions/junit-report",
        "github/codeql-action@v4": RUNNERS / "actions",
        "OWNER/planc@main": source,
    }
    command = [str(ACT), "pull_request", "-W", str(workflow), "-e", str(scratch / "event.json")]
    command += ["-P", "ubuntu-24.04=-self-hosted", "--no-skip-checkout", "--no-cache-server"]
    command += [f"--local-repository={name}={path}" for name, path in replaced.items()]
    command += ["--env", "GITHUB_REPOSITORY=us/shop", "--secret", "GITHUB_TOKEN=none"]
    command += ["--env", f"KEEP={kept}", "--env", f"SOURCE={project}"]
    path = os.pathsep.join([str(programs), str(RUNNERS), os.environ.get("PATH", os.defpath)])
    done = subprocess.run(
        command,
        cwd=project,
        env=environment(ACT_DISABLE_VERSION_CHECK="1")
        | {"PATH": path, "XDG_CACHE_HOME": str(scratch / "cache")},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    return Job(done.returncode, done.stdout, kept)


needs_act = pytest.mark.skipif(
    not ACT.exists(), reason="needs act: tests/acceptance/ci/runners/install"
)


@needs_act
def test_a_pull_request_that_may_be_merged(
    repository: Path, tmp_path: Path, source: Path, programs: Path
) -> None:
    change(repository, "wait 10ms", "wait 30ms")
    subprocess.run(["planc", "compile"], cwd=repository, env=environment(), check=True)
    commit(repository, "compiled")
    job = act(repository, tmp_path, source, programs)
    assert job.status == 0, job.log
    assert "different" in job.comment
    assert "POST repos/us/shop/issues/7/comments" in (job.kept / "gh.txt").read_text()
    for name in ("check", "lint"):
        text = (job.kept / f"sarif/{name}.sarif").read_text()
        assert require_sarif(text)["runs"][0]["results"] == []
    assert (job.kept / "artifact/index.html").exists()
    assert len(etree.parse(job.kept / "artifact/small/junit.xml").findall(".//testcase")) == 2
    assert "Summary - " in job.log
    assert "## planc: 2 passed" in job.log
    assert "::set-output:: status=passed" in job.log
    assert "::error" not in job.log
    # A CI server logs every frame of a live display.
    assert "\x1b[2K" not in job.log


@needs_act
def test_a_pull_request_that_must_not_be_merged(
    repository: Path, tmp_path: Path, source: Path, programs: Path
) -> None:
    """The plan is weaker and unformatted, has a lint finding and fails. Each is reported."""
    change(repository, "  covers small-truth\n  let one = 1\n  expect one == 1", "  expect 2 == 1")
    job = act(repository, tmp_path, source, programs)
    assert job.status == 1, job.log
    ends = {
        "Check the plans": "Success",
        "Formatting and generated modules": "Failure",
        "Lint the plans": "Failure",
        "Compare the plans": "Failure",
        "Run the plans": "Failure",
    }
    assert {step: job.ended(step) for step in ends} == ends
    assert "::error file=generated/test_small.py" in job.log
    assert "::warning file=plans/small.plan,line=8,endLine=8" in job.log
    assert re.search(r"::error file=plans/small\.plan,.*title=planc PLC0801::weaker", job.log)
    assert "weaker" in job.comment
    assert "## planc: 1 failed, 1 passed" in job.log
    assert "::set-output:: status=failed" in job.log
    assert (job.kept / "artifact/index.html").exists()
    assert require_sarif((job.kept / "sarif/lint.sarif").read_text())["runs"][0]["results"] != []


@needs_act
@pytest.mark.parametrize(
    ("head", "private", "published"),
    [("fork/shop", False, {"sarif"}), ("us/shop", True, {"check", "gh.txt"})],
)
def test_only_permitted_results_are_published(
    repository: Path, tmp_path: Path, source: Path, head: str, private: bool, published: set[str]
) -> None:
    change(repository, "wait 10ms", "wait 30ms")
    # This environment has planc already, so pip gets nothing to install.
    (tmp_path / "python").symlink_to("/bin/true")
    (tmp_path / "planc").symlink_to(Path(sys.executable).with_name("planc"))
    text = WORKFLOW.read_text().replace("fail-on: weaker", "drift: 'false'")
    job = act(repository, tmp_path, source, tmp_path, text, head=head, private=private)
    assert job.status == 0, job.log
    assert {"check", "gh.txt", "sarif"} & set(os.listdir(job.kept)) == published


@needs_act
def test_a_hunt_that_fails_saves_its_corpus(repository: Path, tmp_path: Path, source: Path) -> None:
    change(repository, "wait 10ms", "wait 30ms")
    (tmp_path / "python").symlink_to("/bin/true")
    real = Path(sys.executable).with_name("planc")
    (tmp_path / "planc").write_text(
        f'#!/bin/bash\nif [ "$1" != hunt ]; then exec "{real}" "$@"; fi\n{FAILING_HUNT}\n'
    )
    (tmp_path / "planc").chmod(0o755)
    text = WORKFLOW.read_text().replace("fail-on: weaker", "drift: 'false'")
    job = act(repository, tmp_path, source, tmp_path, text, hunt="5m")
    assert (job.status, job.ended("Hunt for bugs")) == (1, "Failure"), job.log
    assert (job.kept / "cache/progress").exists()
    key, prefix = (job.kept / "cache-keys.txt").read_text().split()
    assert key.startswith(prefix)
    assert key != prefix
    assert (job.kept / "cache-saved.txt").read_text().split() == [key]
    assert (job.kept / "artifact/found/plans/found/lost.plan").exists()
    assert "| restarts | FAILED |" in job.log


@needs_act
def test_nothing_of_a_broken_plan_is_run(
    repository: Path, tmp_path: Path, source: Path, programs: Path
) -> None:
    change(repository, "wait 10ms", "wait 10")
    job = act(repository, tmp_path, source, programs)
    assert job.status == 1, job.log
    assert "::error file=plans/small.plan,line=5," in job.log
    assert job.ended("Check the plans") == "Failure"
    assert job.ended("Compare the plans") == "Failure"
    assert job.ended("Run the plans") == ""
    assert "Not compared" in job.comment


# --- GitLab -------------------------------------------------------------------------------------


def gitlab(
    project: Path, programs: Path, *jobs: str, **variables: str
) -> subprocess.CompletedProcess[str]:
    command = ["node", str(GITLAB), "--force-shell-executor", "--shell-isolation"]
    command += ["--concurrency", "1", "--no-color", *jobs]
    for name, value in variables.items():
        command += ["--variable", f"{name}={value}"]
    path = os.pathsep.join([str(programs), os.environ.get("PATH", os.defpath)])
    return subprocess.run(
        command,
        cwd=project,
        env=environment() | {"PATH": path},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )


@pytest.mark.skipif(
    not GITLAB.exists() or shutil.which("rsync") is None,
    reason="needs gitlab-ci-local and rsync: tests/acceptance/ci/runners/install",
)
def test_a_pipeline(repository: Path, tmp_path: Path, source: Path, programs: Path) -> None:
    """Run check, lint and run, each in an isolated copy of the project with a fresh planc."""
    shutil.copy(TEMPLATE, repository)
    settings = {
        "include": [{"local": TEMPLATE.name}],
        "variables": {"PLANC_ON": "sim", "PLANC_INSTALL": str(source)},
    }
    (repository / ".gitlab-ci.yml").write_text(yaml.safe_dump(settings))
    git(repository, "remote", "add", "origin", "git@gitlab.example.org:team/project.git")
    commit(repository, "the pipeline")
    done = gitlab(repository, programs, "planc:check", "planc:lint", "planc:run")
    assert done.returncode == 0, done.stdout
    artifacts = repository / ".gitlab-ci-local/artifacts"
    (junit,) = artifacts.glob("*run/reports/small/junit.xml")
    assert len(etree.parse(junit).findall(".//testcase")) == 2
    # This runner leaves the artifacts in the folder of the job.
    folders = repository / ".gitlab-ci-local/builds"
    reports = list(folders.glob("*/gl-code-quality-report.json"))
    assert [require_gitlab(each.read_text()) for each in reports] == [[], []]

    change(repository, "  covers small-truth\n  let one = 1\n  expect one == 1", "  expect 2 == 1")
    for job in ("planc:check", "planc:lint", "planc:run"):
        done = gitlab(repository, programs, job)
        assert done.returncode == 1, done.stdout
        assert f"FAIL  {job}" in done.stdout
    (report,) = folders.glob("*lint/gl-code-quality-report.json")
    assert [each["location"]["path"] for each in require_gitlab(report.read_text())]
    (junit,) = artifacts.glob("*run/reports/small/junit.xml")
    assert len(etree.parse(junit).findall(".//failure")) == 1
