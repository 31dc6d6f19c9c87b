"""Tests of concurrent runs in one project: each has its own reports, and the later one's stay."""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from planc_host.report_dir_lock import ReportDir
from planc_runtime.results.merge import add_finished_runs
from support import launch

from .conftest import Planc

pytestmark = pytest.mark.process


def seeds(reports: Path) -> set[int]:
    summary: dict[str, Any] = json.loads((reports / "summary.json").read_text())
    return {each["seed"] for plan in summary["plans"] for each in plan["scenarios"]}


def others(reports: Path) -> list[Path]:
    return sorted(reports.glob(".run-*"))


def test_a_run_leaves_the_reports_of_another_alone(project: Path, planc: Planc) -> None:
    reports = project / "reports"
    assert planc("run", "--seed", "1").status == 0
    with ReportDir.take(reports):
        done = planc("run", "--seed", "2")
        assert done.status == 0, done.out + done.err
        (aside,) = others(reports)
        assert f"report: reports/{aside.name}/index.html" in done.out
        assert seeds(reports) == {1}
        assert seeds(aside) == {2}
    # A compile error must not overwrite the reports of an active run either.
    with ReportDir.take(reports):
        (project / "plans/small.plan").write_text("scenario {")
        assert planc("run").status == 1
        assert seeds(reports) == {1}
    assert others(reports) == []


def test_the_reports_of_the_run_that_ends_last_stay(project: Path, planc: Planc) -> None:
    reports = project / "reports"
    first = ReportDir.take(reports)
    # The process that holds the lock exits just before the other run finishes.
    holder = subprocess.Popen([sys.executable, "-c", "input()"], stdin=subprocess.PIPE,
                              pass_fds=[first.lock or 0])  # fmt: skip
    first.leave()
    (project / "conftest.py").write_text(
        "import os\n"
        "def pytest_sessionfinish():\n"
        "    import signal, select\n"
        "    from planc_runtime.linux.process.libc import watch_process\n"
        f"    pid = watch_process({holder.pid})\n"
        f"    os.kill({holder.pid}, signal.SIGKILL)\n"
        "    select.select([pid], [], [])\n"
    )
    done = planc("run", "--seed", "2")
    holder.wait()
    assert done.status == 0, done.out + done.err
    assert "report: reports/index.html" in done.out
    assert seeds(reports) == {2}
    assert others(reports) == []
    assert ".run-" not in "".join(
        path.read_text() for path in reports.rglob("*") if path.suffix in (".json", ".jsonl")
    )


def test_runs_that_ended_meanwhile_are_merged(project: Path, planc: Planc) -> None:
    reports = project / "reports"
    (project / "plans/other.plan").write_text((project / "plans/small.plan").read_text())
    with ReportDir.take(reports):
        assert planc("run", "plans/other.plan", "--seed", "2").status == 0
    # The run that held the directory does this when it ends.
    (aside,) = others(reports)
    summary = json.loads((aside / "summary.json").read_text())
    assert [plan["plan"] for plan in summary["plans"]] == ["other"]
    add_finished_runs(reports)
    assert (reports / "other/junit.xml").is_file()


def test_mutate_does_not_run_twice_at_once(project: Path, planc: Planc) -> None:
    with ReportDir.take(project / "reports/mutate"):
        done = planc("mutate")
    assert done.status == 2
    assert "another run is writing to reports/mutate" in done.err


def test_plain_pytest_also_uses_a_side_directory(project: Path, planc: Planc) -> None:
    reports = project / "reports"
    assert planc("run", "--seed", "1").status == 0
    arguments = ["generated", "--planc-seed", "2"]
    with ReportDir.take(reports):
        launch.pytest(*arguments, check=True)
        assert seeds(reports) == {1}
    launch.pytest(*arguments, check=True)
    assert seeds(reports) == {2}
    assert others(reports) == []
