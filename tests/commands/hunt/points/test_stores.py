"""Hunts at the points of a store whose bugs need old data, a whole load or a torn write."""

import shutil
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

pytestmark = pytest.mark.process
HUNT = ("hunt", "--points", "--first", "--seed", "1", "-n", "1")
PLAN, PAGE = Path("plans/journal.plan"), Path("reports/hunted/points/index.html")


@pytest.fixture(autouse=True)
def journal(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    for name in ("journal.plan", "journal.py"):
        shutil.copy(Path(__file__).with_name(name), "plans")


def finding(planc: Planc, bug: str, faults: str) -> str:
    Path("planc.yaml").write_text(f"hunt: {{faults: [{faults}]}}")
    done = planc(*HUNT, "--plant", bug)
    assert done.status == 1, done.out
    [path] = set(Path("plans").glob("*.plan")) - {PLAN}
    text = " ".join(path.read_text().split())
    # The hunt writes this line only if the plan passes without the bug.
    assert f"catches {bug}" in text, text
    return text


def nightly(*values: str) -> object:
    return pytest.param(*values, marks=pytest.mark.nightly)


@pytest.mark.parametrize(
    ("bug", "faults", "statements"),
    [
        ("unlinks_in_load", "crash", 's { crash n1 before it renames "next"'),
        nightly("unlinks_in_stop", "crash", 'crash n1 before it renames "next" stop n1'),
        nightly("unlinks_in_start", "crash", 'before it renames "next" for 50ms start n1'),
        nightly("ignores_errors_in_start", "crash, fill disk", "together { fill disk of n1"),
        nightly("ignores_errors_in_stop", "crash, fill disk", "for 50ms stop n1"),
        nightly("keeps_torn_tail", "lose unsynced", "run one_write lose unsynced writes of n1 for"),
    ],
)
def test_a_bug_beyond_single_writes_is_found(
    planc: Planc, bug: str, faults: str, statements: str
) -> None:
    assert statements in finding(planc, bug, faults)


def test_a_torn_append_is_found_and_the_page_begins_with_the_log(planc: Planc) -> None:
    text = finding(planc, "refuses_torn_tail", "crash, lose unsynced")

    assert 'lose unsynced writes of n1 with "torn write" before it syncs "log"' in text
    top = PAGE.read_text().partition("<h2>")[0]
    assert ("trials failed</h1>" in top, "the log is corrupt" in top) == (True, True)


@pytest.mark.nightly
def test_old_data_is_read_without_a_check_of_durability(planc: Planc) -> None:
    check = "history is linearizable"
    PLAN.write_text(PLAN.read_text().replace("no acknowledged write is lost", check))
    assert 'renames "next"' in finding(planc, "unlinks_in_load", "crash")


@pytest.mark.nightly
def test_a_correct_store_passes_every_outcome(planc: Planc) -> None:
    Path("planc.yaml").touch()
    done = planc(*HUNT, "--for", "15m")
    assert done.status == 0, done.out
