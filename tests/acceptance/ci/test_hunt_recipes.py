"""Tests of the hunt in the action and in the GitLab template."""

import subprocess
from pathlib import Path

import pytest

from .conftest import commit, make_repository
from .test_statuses import ENDINGS, GUIDE, arguments, as_shell, stub
from .workflow import ACTION, FAILING_HUNT, GITLAB, Action, run_job

pytestmark = [pytest.mark.system, pytest.mark.deterministic]

FOUND = ["beside its.plan", "plans/found/lost.plan"]


def copied_findings(project: Path) -> list[str]:
    folder = project / "reports/found"
    return sorted(each.relative_to(folder).as_posix() for each in folder.rglob("*.plan"))


@pytest.fixture
def project(tmp_path: Path) -> Path:
    folder = make_repository(tmp_path / "project", {"plans/old.plan": ""})
    commit(folder)
    return folder


@pytest.mark.parametrize("inconclusive", ["fail", "pass"])
def test_the_action_excuses_only_an_inconclusive_hunt(tmp_path: Path, inconclusive: str) -> None:
    inputs = {"hunt": "5m", "hunt-arguments": "--strict\n-n 1", "inconclusive": inconclusive}
    for ending, status in ENDINGS.items():
        step = Action(tmp_path, tmp_path, inputs, stub(tmp_path, ending)).run("hunt")
        assert step.status == (0 if (status, inconclusive) == (3, "pass") else status)
    corpus = str(tmp_path / "planc-corpus")
    assert arguments(tmp_path) == ["hunt", "--for", "5m", "--corpus", corpus, "--strict", "-n", "1"]


@pytest.mark.parametrize("reports", ["reports", "build/out"])
def test_a_failed_hunt_leaves_its_matrix_and_findings(
    project: Path, tmp_path: Path, reports: str
) -> None:
    given = stub(tmp_path, FAILING_HUNT) | {"REPORTS": reports}
    action = Action(project, tmp_path, {"hunt": "5m"}, given)
    step = action.run("hunt")
    assert (step.status, step.outputs) == (1, {"reports": str(project / "reports")})
    assert action.summary == "| restarts | FAILED |\n"
    assert (project / "reports/hunted/index.html").exists()
    assert copied_findings(project) == FOUND


def test_each_job_saves_a_new_cache_that_the_next_one_finds() -> None:
    steps = {each.get("name"): each for each in ACTION["runs"]["steps"]}
    restore, save = steps["Restore the corpus"], steps["Save the corpus"]
    assert restore["with"]["path"] == save["with"]["path"] == "${{ runner.temp }}/planc-corpus"
    unique = restore["with"]["key"].removeprefix(restore["with"]["restore-keys"])
    assert unique == "${{ github.run_id }}-${{ github.run_attempt }}"
    assert "always()" in save["if"]


def test_the_guide_uses_only_existing_inputs() -> None:
    step = GUIDE[".github/workflows/hunt.yml"]["jobs"]["hunt"]["steps"][-1]
    assert set(step["with"]) <= set(ACTION["inputs"])


def test_the_template_passes_every_status_on(tmp_path: Path) -> None:
    for ending, status in ENDINGS.items():
        done = run_job("planc:hunt", tmp_path, **stub(tmp_path, ending), PLANC_HUNT="5m")
        assert as_shell(done.returncode) == status


def test_the_template_keeps_the_corpus_and_the_findings(project: Path, tmp_path: Path) -> None:
    job = GITLAB["planc:hunt"]
    done = run_job("planc:hunt", project, **stub(tmp_path, FAILING_HUNT), PLANC_HUNT="5m")
    subprocess.run(["bash", "-ec", *job["after_script"]], cwd=project, check=True)
    assert done.returncode == 1
    assert job["cache"]["when"] == job["artifacts"]["when"] == "always"
    assert (project / job["cache"]["paths"][0] / "progress").exists()
    assert copied_findings(project) == FOUND
