"""Four turns lose no test of a slow file, and every other file runs whole."""

import json
from collections import Counter
from pathlib import Path

import pytest

from support.selection.quarters import NEVER_DIVIDED, TURNS

pytestmark = pytest.mark.process

GRID = """
import pytest

@pytest.mark.parametrize("_", range(8))
def test_{name}(_): ...
"""
NIGHTLY = """
@pytest.mark.nightly
@pytest.mark.parametrize("_", range(200))
def test_nightly(_): ...
"""
SECONDS = {
    "test_slow.py": 90,
    "tests/compatibility/test_stored.py": 90,
    "test_fast.py": 1,
    "test_deleted.py": 1,
}
PHASE = "--phase=deterministic"


@pytest.fixture
def suite(session, tmp_path):
    for name in (
        "test_slow.py",
        "tests/compatibility/test_stored.py",
        "test_fast.py",
        "test_new.py",
    ):
        path = tmp_path / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(GRID.format(name=path.stem.removeprefix("test_")))
    record = {"fast_cases": {}, "files": {"deterministic": SECONDS}}
    (tmp_path / "tests/durations.json").write_text(json.dumps(record))
    return tmp_path


@pytest.mark.usefixtures("suite")
def test_four_turns_run_each_slow_test_once_and_the_others_every_time(selected):
    turns = [selected(PHASE, "--quarter", f"--rotation={turn}") for turn in range(5, 5 + TURNS)]

    runs = Counter(test for turn in turns for test in turn)

    assert runs == {test: 1 if test.startswith("test_slow") else TURNS for test in selected()}
    assert {len(turn) for turn in turns} == {3 * 8 + 2}


def test_a_nightly_test_keeps_its_turn(selected, suite):
    (suite / "test_slow.py").write_text(GRID.format(name="slow") + NIGHTLY)
    options = (PHASE, "--rotation=1", "-m", "nightly")

    assert selected("--quarter", *options) == selected(*options) != []


def test_a_resumed_run_has_the_same_quarter(session, selected, suite):
    options = (PHASE, "--quarter", "--rotation=1", "--journal=journal")
    first, second = selected(*options, "test_slow.py")

    session(*options, "--deselect", f"test_slow.py::{second}", "test_slow.py")

    assert first in (suite / "journal").read_text()
    assert selected(*options, "test_slow.py") == [second]


@pytest.mark.parametrize("path", NEVER_DIVIDED)
def test_no_undivided_path_has_been_renamed(path):
    assert Path(path).exists()
