"""The bugs of the track record that `planc hunt --points` finds on real processes.

`.ci/systems` installs beanstalkd, and `.ci/nightly packages` installs TinyDB.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = [pytest.mark.nightly, pytest.mark.system]

HERE = Path(__file__).parent
PLANS = HERE.parents[2] / "plans"
PYTHON = os.environ.get("PLANC_PACKAGES_PYTHON") or sys.executable
VERSIONS = {
    "beanstalkd": ("1.12", ["beanstalkd", "-v"]),
    "tinydb": ("4.9.0", [PYTHON, "-m", "pip", "list", "--format", "freeze"]),
}
"""The version that the track record describes, and a command that prints the installed one."""
HUNTS = {
    "beanstalkd": ("beanstalkd/systems", ["unexpected of", "lost of"]),
    "tinydb": ("track_record/systems/packages", ["JSONDecodeError"]),
}
"""The folder of each program's library, and a text for each finding that the hunt must save."""


def require(program: str) -> None:
    version, command = VERSIONS[program]
    lines = []
    if shutil.which(command[0]):
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        lines = done.stdout.replace("==", " ").splitlines()
    if f"{program} {version}" not in lines:
        pytest.skip(f"{program} {version} is not installed")


def planc(folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    (folder / "planc.yaml").touch()
    command = [PYTHON, "-m", "planc", *arguments, "--on", "local"]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(("program", "scenarios"), [("beanstalkd", 3), ("tinydb", 2)])
def test_the_track_record_reproduces_the_bug(tmp_path: Path, program: str, scenarios: int) -> None:
    require(program)
    library, _ = HUNTS[program]
    shutil.copytree(PLANS / library, tmp_path / library)
    (plan,) = PLANS.glob(f"track_record/{program}_*.plan")
    (tmp_path / "track_record").mkdir(exist_ok=True)
    shutil.copy(plan, tmp_path / "track_record")
    done = planc(tmp_path, "run", f"track_record/{plan.name}")
    output = done.stdout + done.stderr
    assert (done.returncode, f"{scenarios} passed" in output) == (0, True), output


@pytest.mark.parametrize("program", HUNTS)
def test_a_hunt_finds_the_bug_from_a_plan_without_faults(tmp_path: Path, program: str) -> None:
    require(program)
    library, symptoms = HUNTS[program]
    shutil.copytree(PLANS / library, tmp_path / Path(library).name)
    shutil.copy(HERE / f"hunted/{program}.plan", tmp_path)
    first = ["--first"] if len(symptoms) == 1 else []
    options = ("--points", "--strict", "-n", "1", "--seed", "1", "--for", "15m", *first)
    done = planc(tmp_path, "hunt", f"{program}.plan", *options)
    findings = "".join(path.read_text() for path in tmp_path.glob("plans/found/*.plan"))
    assert done.returncode == 1, done.stdout + done.stderr
    assert [symptom for symptom in symptoms if symptom not in findings] == [], done.stdout
