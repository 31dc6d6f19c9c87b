"""Failure points of a plan whose only check is the `expect` of a flow."""

import shutil
from pathlib import Path

import pytest

pytestmark = pytest.mark.process
HUNT = ("hunt", "--seed", "1", "-n", "1", "--points")


@pytest.fixture(autouse=True)
def tickets(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").write_text("hunt: {without: [lose unsynced, fill disk, fail fsync]}")
    for name in ("tickets.plan", "tickets.py", "shop.py"):
        shutil.copy(Path(__file__).with_name(name), "plans")


def test_a_result_that_the_interrupted_flow_has_taken_is_not_lost(planc):
    done = planc(*HUNT, "--plant", "hands_out_once")

    assert done.status == 0, done.out
    assert "process: 6 of 6 points" in done.out
    assert "its effects" not in done.out


def test_the_lost_work_of_an_interrupted_flow_is_a_regression_test(planc):
    done = planc(*HUNT, "--first", "--plant", "forgets")

    assert done.status == 1, done.out
    [finding] = map(str, Path("plans").glob("*_despite_*.plan"))
    assert "whose work was accepted" in planc("run", finding, "--plant", "forgets").out
    assert planc("run", finding).status == 0
