"""Tests of edits that keep the number of faults and checks, or raise it, but can hide a bug."""

from pathlib import Path

import pytest

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import Verdict, compare

PLAN = """plan "p"
use "planc/incidents"
service app {
  python "app:main"
  ports  http 8000
}
client kv over http on port http {
  read(k)     GET "/{k}" returns json.value
  write(k, v) PUT "/{k}" json { value: v }
}
cluster store { nodes 3 of app }
workload load on store { client kv }
workload tests on store { command "pytest" }
fault nested(target) { busy_crash(target) }
fault settled(target) { eventually within 5s ready(target) }
scenario "s" {
  BODY
  expect n3.running
}
"""
READY = "eventually within 30s ready(store)"
GRACEFUL = "graceful_restart(store)"


def verdicts(folder: Path, old: str, new: str) -> list[Verdict]:
    for name, body in (("old", old), ("new", new)):
        (folder / name).mkdir(exist_ok=True)
        (folder / name / "p.plan").write_text(PLAN.replace("BODY", body))
    comparison = compare(*snapshots(str(folder / "old"), str(folder / "new")))
    assert not comparison.broken, [each.diagnostics[0].message for each in comparison.broken]
    return [each.verdict for each in comparison.changes]


@pytest.mark.parametrize(
    ("crash", "milder"),
    [
        ("busy_crash(store)", GRACEFUL),
        ("sudden_crash(store)", GRACEFUL),
        ("nested(store)", GRACEFUL),
        ("sudden_crash(store)", "new_container(store)"),
        ("crash store for 1s", GRACEFUL),
        ("busy_crash(store)", "restart store"),
    ],
)
def test_a_graceful_restart_in_place_of_a_crash_is_weaker(
    crash: str, milder: str, tmp_path: Path
) -> None:
    old, new = (f"{each}\n{READY}\n{GRACEFUL}\n{READY}" for each in (crash, milder))

    assert Verdict.WEAKER in verdicts(tmp_path, old, new)


def test_an_edit_that_repeats_a_later_statement_changes_no_order(tmp_path: Path) -> None:
    old, new = (f"crash n1 for {each}\n{READY}\ncrash n1 for 2s" for each in ("1s", "2s"))

    assert verdicts(tmp_path, new, old) == [Verdict.WEAKER]
    assert verdicts(tmp_path, old, new) == [Verdict.DIFFERENT]  # The checks below come later.


@pytest.mark.parametrize(
    "check",
    [
        READY,
        'expect call kv.read("a") has value == 1',
        "for member in store { expect member.running }",
        "when n1.running { expect history is linearizable }",
        "settled(store)",
        "run tests",
    ],
)
def test_a_check_that_moves_before_the_load_is_weaker(check: str, tmp_path: Path) -> None:
    first, load = "run load for 1s", "run load for 9s { at 2s crash n1 for 1s }"
    late, early = f"{first}\n{load}\n{check}", f"{first}\n{check}\n{load}"

    assert verdicts(tmp_path, late, early) == [Verdict.WEAKER]
    assert verdicts(tmp_path, early, late) == [Verdict.DIFFERENT]


def test_a_check_whose_time_moves_before_a_fault_is_weaker(tmp_path: Path) -> None:
    old = "run load for 9s {\n at 2s crash n1 for 1s\n at 8s expect n1.running\n }"

    assert Verdict.WEAKER in verdicts(tmp_path, old, old.replace("8s", "1s"))
    assert Verdict.WEAKER not in verdicts(tmp_path, old, old.replace("8s", "7s"))


@pytest.mark.parametrize("run", ["run tests for 60s", "run tests", "run load for 60s"])
def test_a_new_or_longer_fault_in_a_load_can_hide_a_defect(run: str, tmp_path: Path) -> None:
    short, long = (f"{run} {{ at 1s pause n1 for {each} }}" for each in ("1s", "2s"))

    assert verdicts(tmp_path, run, short) == verdicts(tmp_path, short, long) == [Verdict.DIFFERENT]
