"""The phases of planc's own `.ci/run` lose no test and no failure."""

import os
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

from support.selection.conftest import selected, session
from support.selection.phases import SERIAL_FOLDERS, Phase

__all__ = ["selected", "session"]

pytestmark = [pytest.mark.process, pytest.mark.only_on("Linux")]

ROOT = Path(__file__).parents[3]
MAKE = """#!/bin/sh
echo "$PYTHONDONTWRITEBYTECODE$*" >>calls
case "$*" in *"$FAILING"*) exit 2 ;; esac
"""
"""A stub that records its arguments, and fails if they contain `$FAILING`."""
TESTS = """
import pytest
from pytest import mark

@pytest.mark.parametrize("_", [
    pytest.param(0, id="unit"),
    pytest.param(0, id="timer", marks=mark.realtime),
    pytest.param(0, id="server", marks=mark.system),
    pytest.param(0, id="compiler", marks=[mark.system, mark.deterministic]),
    pytest.param(0, id="both", marks=[mark.system, mark.deterministic, mark.realtime]),
    pytest.param(0, id="latency", marks=mark.quiet),
    pytest.param(0, id="costly", marks=[mark.system, mark.nightly]),
])
def test(_): ...
"""


def run_ci(folder: Path, failing: str, *arguments: str) -> tuple[int, list[str]]:
    """Return the status of a copy of the script, and its calls of make after the set-up."""
    shutil.copytree(ROOT / ".ci", folder / ".ci", dirs_exist_ok=True)
    (folder / ".ci/environment").write_text("")
    (folder / "calls").write_text("")
    (folder / "make").write_text(MAKE)
    (folder / "make").chmod(0o755)
    path = f"{folder}{os.pathsep}{os.environ['PATH']}"
    variables = {"PATH": path, "FAILING": failing, "PYTHONDONTWRITEBYTECODE": "1", "ROTATION": "0"}
    done = subprocess.run([folder / ".ci/run", *arguments], env=variables, check=False)
    return done.returncode, (folder / "calls").read_text().splitlines()[1:]


@pytest.mark.parametrize("failing", ["check", *(f"{each}.xml" for each in Phase), "nothing"])
def test_every_phase_runs_and_any_failure_counts(tmp_path: Path, failing: str) -> None:
    status, calls = run_ci(tmp_path, failing)

    assert sorted(call.split()[0] for call in calls) == ["-j", *["test"] * len(Phase)]
    assert "--phase=quiet" in calls[-1]
    assert (status == 0) == (failing == "nothing")


def test_each_test_is_in_one_phase(tmp_path: Path, selected) -> None:
    _, calls = run_ci(tmp_path, "nothing")
    (tmp_path / "test_a.py").write_text(TESTS)
    (tmp_path / SERIAL_FOLDERS[0]).mkdir(parents=True)
    (tmp_path / SERIAL_FOLDERS[0] / "test_b.py").write_text("def test_cluster(): ...")

    selections = filter(None, (shlex.split(call.partition("SELECTION=")[2]) for call in calls))

    assert {options[0]: selected(*options) for options in selections} == {
        "--phase=deterministic": ["test[unit]", "test[compiler]"],
        "--phase=realtime": ["test[timer]", "test[server]", "test[both]"],
        "--phase=serial": ["test_cluster"],
        "--phase=quiet": ["test[latency]"],
    }


@pytest.mark.parametrize(("arguments", "divided"), [((), len(Phase)), (("--whole",), 0)])
def test_slow_files_are_divided_by_default(tmp_path: Path, arguments, divided: int) -> None:
    _, calls = run_ci(tmp_path, "nothing", *arguments)

    assert sum("--quarter" in call for call in calls) == divided


def test_a_quiet_test_that_its_phase_would_miss_is_an_error(tmp_path: Path, session) -> None:
    (tmp_path / "test_a.py").write_text(TESTS.replace("mark.quiet", "getattr(mark, 'quiet')"))

    assert session("--phase=realtime").returncode == pytest.ExitCode.USAGE_ERROR


def test_a_run_resumes_only_on_request_and_with_the_same_files(tmp_path: Path) -> None:
    (tmp_path / ".gitignore").write_text("build\ncalls\n")
    for command in (["init"], ["add", "."]):
        subprocess.run(["git", *command], cwd=tmp_path, check=True)

    def is_repeated(*options: str, failing: str = "nothing") -> bool:
        return bool(run_ci(tmp_path, failing, *options, "static")[1])

    assert is_repeated("--resume", failing="check")
    assert is_repeated("--resume")
    assert not is_repeated("--resume")
    assert is_repeated()
    (tmp_path / "new.py").touch()
    assert is_repeated("--resume")


@pytest.mark.parametrize("arguments", ["--shard 3/2", "--shard", "--changed=nowhere", "fast"])
def test_a_wrong_argument_runs_nothing(tmp_path: Path, arguments: str) -> None:
    assert run_ci(tmp_path, "nothing", *arguments.split()) == (2, [])
