"""Published packages on the simulator: the trials of the manual, and the bugs of the track record.

`.ci/nightly packages` installs the packages. The tests are skipped without them.
"""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from planc_runtime.results.summary import ScenarioSummary

HERE = Path(__file__).parent
ROOT = HERE.parents[2]
TRACK_RECORD = ROOT / "plans/track_record"
TRIALS = sorted(path.stem.removeprefix("try_") for path in (HERE / "trials").glob("try_*.py"))
PYTHON = os.environ.get("PLANC_PACKAGES_PYTHON", "")
"""The interpreter of an environment with planc and the packages."""
SKIPPED = {"pyzmq", "uvloop", "gevent"}
HUNTS = {
    "amqtt": ("hunt: {without: [crash, restart]}", "history is exactly-once"),
    "pycrdt": ("", "no node ends by itself"),
    "raftos": ("", "history is linearizable|no acknowledged write is lost"),
}
"""The settings of each hunt, and the violation to find. amqtt keeps its sessions in memory."""


def planc(folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    if not PYTHON:
        pytest.skip("the packages are not installed: run `.ci/nightly packages`")
    command = [PYTHON, "-m", "planc", *arguments]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)


def test_the_manual_lists_the_packages_of_the_trials() -> None:
    page = (ROOT / "docs/reference/python.md").read_text().lower()
    pins = re.findall(r"^(\S+)==", (HERE / "requirements.txt").read_text().lower(), re.M)
    assert pins
    assert [pin for pin in pins if pin not in page] == []


@pytest.mark.nightly
@pytest.mark.system
@pytest.mark.parametrize("package", TRIALS)
def test_a_package_runs_or_is_skipped(tmp_path: Path, package: str) -> None:
    shutil.copytree(HERE / "trials", tmp_path, dirs_exist_ok=True)
    (tmp_path / "planc.yaml").touch()
    plan = tmp_path / "trial.plan"
    plan.write_text(plan.read_text().replace("TRIAL", f"try_{package}"))
    done = planc(tmp_path, "run", "trial.plan", "--on", "sim")
    if package in SKIPPED:
        summary = ScenarioSummary.read(
            next(tmp_path.glob("reports/*/scenarios/*/summary.json")).parent
        )
        assert (summary.skip, "--on local" in summary.because) == ("unavailable", True), done.stdout
    else:
        assert (done.returncode, "1 passed" in done.stdout) == (0, True), done.stdout + done.stderr


@pytest.mark.nightly
@pytest.mark.system
@pytest.mark.parametrize("package", HUNTS)
def test_the_track_record_reproduces_the_bug(tmp_path: Path, package: str) -> None:
    (plan,) = TRACK_RECORD.glob(f"{package}_*.plan")
    shutil.copytree(TRACK_RECORD / "systems/packages", tmp_path / "systems/packages")
    shutil.copy(plan, tmp_path)
    (tmp_path / "planc.yaml").touch()
    done = planc(tmp_path, "run", plan.name)
    assert (done.returncode, "2 passed" in done.stdout) == (0, True), done.stdout + done.stderr


@pytest.mark.nightly
@pytest.mark.system
@pytest.mark.parametrize("package", HUNTS)
def test_a_hunt_finds_the_bug_from_a_plan_without_faults(tmp_path: Path, package: str) -> None:
    settings, violation = HUNTS[package]
    shutil.copytree(TRACK_RECORD / "systems/packages", tmp_path / "packages")
    shutil.copy(HERE / f"hunted/{package}.plan", tmp_path)
    (tmp_path / "planc.yaml").write_text(settings)
    options = ("--runs", "40", "-n", "1", "--seed", "1", "--first", "--strict", "--for", "5m")
    done = planc(tmp_path, "hunt", f"{package}.plan", *options)
    titles = [path.read_text().partition("\n")[0] for path in tmp_path.rglob("*.plan")]
    assert done.returncode == 1, done.stdout + done.stderr
    assert any(re.search(violation, title) for title in titles), done.stdout
