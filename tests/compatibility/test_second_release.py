"""Projects and plug-ins made with release 0.2.0 (commit 91a69e07, formats 2 and 3) keep working.

`second_release/` holds plans, generated modules and stored results exactly as that release wrote
them, and `plugins/` is an installed package that was written and tested against it. Nothing in the
folder is ever regenerated or edited.
"""

import json
import shutil
from pathlib import Path

import pytest

from support import launch

from .projects import STORED_MODULES, recorded_runs, verdicts

pytestmark = pytest.mark.process

RELEASE = Path(__file__).parent / "second_release"
STORED = RELEASE / "stored"
FINDING = "plans/found/history_is_linearizable_after_restart.plan"
PYTEST = ("-q", "--import-mode=importlib", *STORED_MODULES)


@pytest.fixture
def project(tmp_path, monkeypatch):
    folder = shutil.copytree(RELEASE, tmp_path / "project")
    monkeypatch.setenv("PYTHONPATH", str(folder / "plugins"))
    return folder


def test_generated_modules_give_the_same_verdicts(project):
    stored = json.loads((STORED / "verdicts.json").read_text(encoding="utf-8"))

    done = launch.pytest(*PYTEST, "generated", cwd=project)

    expected = {(plan, test): stored[plan][test] for plan in stored for test in stored[plan]}
    assert verdicts(project / "reports") == expected, done.stdout


@pytest.mark.system
def test_a_generated_module_with_sql_parameters_runs(project):
    selection = ("-k", "transactions_are_serializable", "--planc-backend", "local")

    done = launch.pytest(*PYTEST, "generated/sqlite", *selection, cwd=project)

    assert list(verdicts(project / "reports").values()) == ["passed"], done.stdout


@pytest.mark.system
@pytest.mark.parametrize("backend", ["plain", "counting"])
def test_a_plugin_backend_runs_a_plugin_client(project, backend):
    done = launch.planc("run", "plans/acme", "--on", backend, cwd=project)

    assert list(verdicts(project / "reports").values()) == ["passed"] * 2, done.stdout + done.stderr


def test_a_plugin_backend_and_client_catch_a_planted_bug(project):
    done = launch.planc(
        "run", "plans/acme", "--on", "counting", "--plant", "forgetful", cwd=project
    )

    assert done.returncode == 1, done.stdout + done.stderr
    assert verdicts(project / "reports")["acme/register", "test_reads_see_writes"] == "failed"
    [placed] = (project / "reports").glob("**/placed.txt")
    assert placed.read_text().split() == ["n1", "n1"]


def test_a_plugin_backend_passes_the_conformance_suite(project):
    selection = "TestPauses or TestLife or TestLinks"

    done = launch.pytest(
        *PYTEST, "-rs", "plugins/test_conformance.py", "-k", selection, cwd=project
    )

    assert done.returncode == 0, done.stdout
    assert "4 skipped" in done.stdout
    assert "partition" in done.stdout


def test_plugin_lint_rules_report_the_same_findings(project):
    done = launch.planc("lint", "plans/acme", "--output-format", "concise", cwd=project)

    for finding in (
        "1:1: warning[unowned-plan] this plan has no owner",
        "25:1: warning[declared-fault] `hiccup` injects 1 fault",
        "33:14: warning[short-fault] `pause` lasts 0.3 s",
    ):
        assert f"plans/acme/register.plan:{finding}" in done.stdout + done.stderr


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
