"""Projects of recent releases (ab0c5abb, 54ff704f, 17bcff09, 0e54f499, bd560315) still work.

`third_release/` to `seventh_release/` hold plans and stored results as those releases wrote
them. `stored/kept_reports` is the folder of two runs of `planc run --coverage`,
without its log and its large pages. Its coverage data names the project's folder `/project`.
`eighth_release/` (0.8.0) has only what is new in it, so only its finding and corpus are used here.
Nothing in the folders is ever regenerated or edited.
"""

import json
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path
from xml.etree import ElementTree

import pytest

from support import launch

from .projects import recorded_runs, verdicts

pytestmark = pytest.mark.process

MEASURED_IN = "/project"
WHOLE_PROJECTS = [f"{each}_release" for each in ("third", "fourth", "fifth", "sixth", "seventh")]
EIGHTH_RELEASE = pytest.param("eighth_release", marks=pytest.mark.nightly)
"""In CI, tests/commands/hunt/test_findings.py recognizes its finding without a run."""


@pytest.fixture(params=WHOLE_PROJECTS)
def project(request, tmp_path):
    """A copy of a release's project, without the plans that other modules run."""
    release = Path(__file__).parent / request.param
    elsewhere = shutil.ignore_patterns("learned", "loads", "recovery")
    return shutil.copytree(release, tmp_path / "project", ignore=elsewhere)


@pytest.fixture
def reports(project):
    """The stored report folder, as if its coverage had been measured in the copy."""
    folder = project / "stored" / "kept_reports"
    for path in folder.rglob(".coverage.*"):
        with closing(sqlite3.connect(path)) as data, data:
            data.execute("UPDATE file SET path = replace(path, ?, ?)", (MEASURED_IN, str(project)))
    for path in (*folder.rglob("*.json"), *folder.rglob("coverage.xml")):
        path.write_text(path.read_text("utf-8").replace(MEASURED_IN, str(project)), "utf-8")
    return folder


def covered_lines(reports):
    lines = ElementTree.parse(reports / "starter" / "small" / "coverage.xml").iterfind(
        ".//class[@filename='plans/starter/systems/register.py']/lines/line"
    )
    return {line.get("number") for line in lines if line.get("hits") != "0"}


@pytest.mark.sampled(2)
def test_plans_give_the_same_verdicts_and_lines(project):
    stored = json.loads((project / "stored" / "verdicts.json").read_text(encoding="utf-8"))

    done = launch.pytest("-q", cwd=project)

    expected = {(plan, test): stored[plan][test] for plan in stored for test in stored[plan]}
    assert verdicts(project / "reports") == expected, done.stdout
    assert "failing.plan:13" in done.stdout
    assert "2 failed, 4 passed" in done.stdout


@pytest.mark.parametrize("project", [*WHOLE_PROJECTS, EIGHTH_RELEASE], indirect=True)
@pytest.mark.sampled(2)
def test_a_saved_finding_still_reproduces(project):
    [finding] = project.glob("plans/found/*.plan")

    done = launch.planc("run", str(finding), "--plant", "memory_only", cwd=project)

    assert list(verdicts(project / "reports").values()) == ["failed"], done.stdout + done.stderr


@pytest.mark.parametrize("project", ["seventh_release", EIGHTH_RELEASE], indirect=True)
def test_a_hunt_recognizes_a_saved_finding(project):
    [finding] = project.glob("plans/found/*.plan")
    content = finding.read_bytes()

    search = ("--plant", "memory_only", "--runs", "8", "--first", "--seed", "1", "-n", "1")
    done = launch.planc(
        "hunt", "plans/starter/first.plan", *search, "--corpus", "stored/corpus", cwd=project
    )

    output = done.stdout + done.stderr
    assert done.returncode == 1, output
    assert f"when registers restarts: plans/found/{finding.name} (found before)" in output
    assert "duplicate failure" in output
    assert "2 hunts" in output
    assert [each.read_bytes() for each in project.glob("plans/found/*.plan")] == [content]


@pytest.mark.nightly
def test_a_hunt_adds_to_a_stored_corpus(project):
    corpus = project / "stored" / "corpus"
    [stored] = corpus.iterdir()
    content = stored.read_bytes()

    options = ("--runs", "2", "--seed", "2", "-n", "1", "--corpus", str(corpus))
    done = launch.planc("hunt", "plans/starter/small.plan", *options, cwd=project)

    assert "2 hunts" in done.stdout + done.stderr
    assert stored.read_bytes() == content


def test_a_history_can_be_rechecked(project):
    [path] = (project / "stored" / "kept_reports").glob("**/scenarios/*/history.jsonl")

    done = launch.planc("recheck", str(path), "--property", "linearizable", cwd=project)

    assert done.returncode == 0, done.stdout + done.stderr


def test_reports_can_be_rebuilt_with_their_coverage_gates_and_trends(project, reports):
    runs, lines = recorded_runs(reports), covered_lines(reports)

    done = launch.module("planc_runtime.report", str(reports), cwd=project)

    assert done.returncode == 0, done.stdout + done.stderr
    page = (reports / "starter" / "small" / "index.html").read_text(encoding="utf-8")
    assert "a restart loses no write" in page
    assert "success rate" in (reports / "index.html").read_text(encoding="utf-8")
    assert (len(runs), len(lines)) == (2, 56)
    assert runs.items() <= recorded_runs(reports).items()
    assert covered_lines(reports) == lines


@pytest.mark.sampled(2)
def test_a_run_adds_to_the_stored_reports(project, reports):
    runs = recorded_runs(reports)

    done = launch.planc(
        "run", "plans/starter/small.plan", "--coverage", "--reports", str(reports), cwd=project
    )

    assert done.returncode == 0, done.stdout + done.stderr
    assert runs.items() < recorded_runs(reports).items()
    assert covered_lines(reports)
