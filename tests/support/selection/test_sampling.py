"""Sampling loses no test, and `make test` keeps to its budget."""

import json

import pytest

pytestmark = pytest.mark.process

TESTS = """
import pytest

@pytest.mark.sampled(4)
@pytest.mark.parametrize("row", "abcd")
@pytest.mark.parametrize("column", "wxyz")
def test_grid(row, column): ...

def test_plain(): ...
"""


@pytest.fixture(autouse=True)
def suite(tmp_path):
    (tmp_path / "test_a.py").write_text(TESTS)


def test_the_sample_has_every_value_and_the_rest_runs_nightly(selected):
    (*cases, plain), rest = selected("-m", "not nightly"), selected("-m", "nightly")

    assert plain == "test_plain"
    assert sorted(value for each in cases for value in each[-4:-1].split("-")) == list("abcdwxyz")
    assert (len(rest), len({*cases, *rest})) == (12, 16)


def test_each_turn_of_the_rotation_has_its_own_sample(selected):
    first, second = (selected(f"--rotation={turn}", "-m", "not nightly") for turn in (1, 2))

    assert len(first) == len(second)
    assert first != second


def test_the_sample_of_a_session_prefers_other_functions(selected):
    assert selected("--sample=2")[1:] == ["test_plain"]


def test_a_costly_function_runs_the_cases_that_fit(selected, tmp_path):
    (tmp_path / "tests/durations.json").write_text(
        json.dumps({"fast_cases": {"test_a.py::test_grid": 2}, "files": {}})
    )

    assert selected("--fast")[2:] == ["test_plain"]
