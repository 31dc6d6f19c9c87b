"""The rotation, the shards and a resumed run lose no test."""

import json
from collections import Counter

import pytest

from support.selection.durations import measured
from support.selection.journal import JournalEntry
from support.selection.phases import Phase
from support.selection.rotation import LONG_PERIOD

pytestmark = pytest.mark.process

NIGHTLY = """
from pytest import mark

def test_regular(): ...

@mark.nightly
@mark.parametrize("_", range(100))
def test_computing(_): ...

@mark.nightly
@mark.system
@mark.parametrize("_", range(4))
def test_waiting(_): ...
"""
RESUMED = """
import pathlib, pytest

@pytest.fixture
def untidy():
    yield
    raise OSError

def test_passes(): ...
def test_fails(): assert False
def test_fails_afterwards(untidy): ...
def test_is_skipped(): pytest.skip()
def test_is_interrupted(): raise KeyboardInterrupt
def test_is_not_reached(): ...
"""


def test_one_period_runs_each_nightly_test_once(selected, tmp_path):
    (tmp_path / "test_a.py").write_text(NIGHTLY)

    runs = Counter(test for turn in range(LONG_PERIOD) for test in selected(f"--rotation={turn}"))

    assert runs == dict.fromkeys(selected(), 1) | {"test_regular": LONG_PERIOD}


def test_new_tests_do_not_change_the_turn_of_others(selected, tmp_path):
    (tmp_path / "test_a.py").write_text(NIGHTLY)
    before = selected("--rotation=1")
    (tmp_path / "test_a.py").write_text(NIGHTLY.replace("test_", "test_new_") + NIGHTLY)

    assert [each for each in selected("--rotation=1") if "new" not in each] == before
    assert len(before) > 1


def test_the_shards_divide_recorded_and_new_files(selected, tmp_path):
    for name in "abcde":
        (tmp_path / f"test_{name}.py").write_text(f"def test_{name}(): ...")
    files = {"deterministic": {"test_a.py": 4, "test_b.py": 9, "test_c.py": 5}}
    (tmp_path / "tests/durations.json").write_text(json.dumps({"fast_cases": {}, "files": files}))

    first, second = (selected("--phase=deterministic", f"--shard={n}/2") for n in (1, 2))

    assert sorted(first + second) == selected()
    assert (first[:1], second[:2]) == (["test_b"], ["test_a", "test_c"])


@pytest.mark.parametrize("workers", [(), ("-p", "xdist", "-n", "1")], ids=["alone", "xdist"])
def test_a_resumed_run_leaves_out_only_what_has_passed(session, selected, tmp_path, workers):
    (tmp_path / "test_a.py").write_text(RESUMED)

    first, second = (session("--journal=journal", "-v", *workers).stdout for _ in range(2))

    assert ("::test_passes" in first, "::test_passes" in second) == (True, False)
    assert ["test_passes", *selected("--journal=journal")] == selected()


def test_the_record_keeps_the_fast_tests_within_their_budget():
    costs = {"cheap": 0.5, "costly": 9, **{f"grid[{n}]": 1 for n in range(8)}}
    entries = [
        JournalEntry(f"a.py::{name}", True, 60, cpu, True, False) for name, cpu in costs.items()
    ]

    record = measured({Phase.DETERMINISTIC: entries}, budget=4)

    assert record.fast_cases == {"a.py::costly": 0, "a.py::grid": 3}
    assert record.files == {"deterministic": {"a.py": 18}}
