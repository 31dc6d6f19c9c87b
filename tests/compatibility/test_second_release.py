"""Projects made with release 0.2.0 (commit 91a69e07, formats 2 and 3) keep working.

`second_release/` holds plans and stored results exactly as that release wrote them. Nothing in the
folder is ever regenerated or edited. `plans/acme` needs a client plug-in, and is not run.
"""

import json
import shutil
from pathlib import Path

import pytest

from support import launch

from .projects import recorded_runs, verdicts

pytestmark = pytest.mark.process

RELEASE = Path(__file__).parent / "second_release"
STORED = RELEASE / "stored"
FINDING = "plans/found/history_is_linearizable_after_restart.plan"


@pytest.fixture
def project(tmp_path):
    without_plugin = shutil.ignore_patterns("acme")
    return shutil.copytree(RELEASE, tmp_path / "project", ignore=without_plugin)


def test_plans_give_the_same_verdicts(project):
    stored = json.loads((STORED / "verdicts.json").read_text(encoding="utf-8"))

    done = launch.pytest("-q", "plans", cwd=project)

    expected = {(plan, test): stored[plan][test] for plan in stored for test in stored[plan]}
    expected = {key: verdict for key, verdict in expected.items() if key[0] != "acme/register"}
    # That release skipped what `sim` cannot run. It now runs on `local`.
    expected |= {key: "passed" for key in expected if key[0] == "sqlite/sqlite"}
    assert verdicts(project / "reports") == expected, done.stdout


def test_a_saved_finding_still_reproduces(project):
    done = launch.planc("run", FINDING, "--plant", "memory_only", cwd=project)

    assert list(verdicts(project / "reports").values()) == ["failed"], done.stdout + done.stderr


def test_a_hunt_adds_to_a_stored_corpus(project):
    corpus = project / "stored" / "corpus"
    [stored] = corpus.iterdir()
    content = stored.read_bytes()

    options = ("--random", "--runs", "1", "--seed", "2", "-n", "1", "--corpus", str(corpus))
    done = launch.planc("hunt", "plans/starter/large.plan", *options, cwd=project)

    assert "2 hunts" in done.stdout + done.stderr
    assert stored.read_bytes() == content


def test_a_history_with_padded_values_can_be_rechecked(project):
    [path] = (STORED / "kept_reports").glob("starter/large/**/history.jsonl")

    done = launch.planc("recheck", str(path), "--property", "linearizable", cwd=project)

    assert done.returncode == 0, done.stdout + done.stderr


def test_reports_can_be_rebuilt_and_trends_are_kept(project):
    reports = project / "stored" / "kept_reports"
    before = recorded_runs(reports)

    done = launch.module("planc_runtime.report", str(reports), cwd=project)

    assert done.returncode == 0, done.stdout + done.stderr
    page = (reports / "starter" / "large" / "index.html").read_text(encoding="utf-8")
    assert "large values are linearizable" in page
    assert len(before) == 2
    assert before.items() <= recorded_runs(reports).items()
