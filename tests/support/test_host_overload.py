"""Only a test that failed for an overloaded host is repeated."""

from pathlib import Path

import pytest

from planc_runtime.engine.overload.cpu_waits import ADVICE
from support import launch

TESTS = f"""
import json, os, pytest

pytestmark = pytest.mark.system
attempts = []

def first(name):
    attempts.append(name)
    return attempts.count(name) == 1

def report(folder, time, verdict, kind):
    file = folder / f"scenarios/{{time}}/summary.json"
    file.parent.mkdir(parents=True)
    file.write_text(json.dumps(dict(verdict=verdict, reasons=[dict(kind=kind)], expectations=[])))
    os.utime(file, (time, time))

def test_busy_once():
    assert not first("message"), {ADVICE!r}

def test_busy_once_in_the_report(tmp_path):
    if first("report"):
        report(tmp_path, 1, "inconclusive", "overload")
        assert False

def test_always_busy():
    assert False, {ADVICE!r}

def test_wrong_once(tmp_path):
    report(tmp_path, 1, "inconclusive", "overload")
    report(tmp_path, 2, "failed", "check")
    assert not first("wrong"), "the verdict is wrong"
"""


@pytest.mark.process
def test_other_failures_are_not_repeated(tmp_path):
    (tmp_path / "test_sample.py").write_text(TESTS)
    options = ["-p", "pytest_rerunfailures", "-p", "support.host_overload", "-q", "--tb=no", "-rf"]

    output = launch.pytest(
        *options,
        cwd=tmp_path,
        env={"PYTHONPATH": str(Path(__file__).parents[1]), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
    ).stdout

    failed = [line.split()[1] for line in output.splitlines() if line.startswith("FAILED")]
    assert failed == ["test_sample.py::test_always_busy", "test_sample.py::test_wrong_once"]
    assert "2 failed, 2 passed" in output
    assert "4 rerun" in output
