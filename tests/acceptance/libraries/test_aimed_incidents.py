"""The incidents of `planc/incidents` that steer the load."""

import re
from pathlib import Path

import pytest

from acceptance.ground_truth.runner import run_plan
from acceptance.libraries.test_incidents import NOTES, PLAN, SCENARIO, failures, run
from planc.vocabulary import aimed_incidents, incident_library
from planc_runtime.results.summary import ScenarioSummary

pytestmark = pytest.mark.process

OF_DB = [e.name for e in incident_library.AIMED if e.parameters == aimed_incidents.OF_DEPENDENCY]


def run_edited(root: Path, scenario: str, old: str, new: str, bug: str = "") -> ScenarioSummary:
    text = PLAN.replace("BUG", bug).replace(old, new) + scenario
    return run_plan(root, text, files={"notes.py": NOTES.read_text()}).summary


@pytest.mark.parametrize(
    ("incidents", "arguments"),
    [
        (", ".join(["crash_with_blocked_job", *OF_DB]), "db, [api]"),
        ("crash_mid_write, crash_mid_job, crash_after_commit, restart_mid_write", "api"),
        ("crash_after_each_write", "[api], 5s"),
        ("vanish_after_each_write", "[api], [db], 5s"),
        ("crash_in_outage", "db, [api], 2s"),
    ],
)
def test_a_healthy_system_passes(tmp_path: Path, incidents: str, arguments: str) -> None:
    summary = run(tmp_path, "", SCENARIO.format(incidents, arguments))
    assert summary.verdict == "passed", summary.because
    assert "did not meet" not in " ".join(summary.remarks)


@pytest.mark.parametrize(
    ("bug", "incident", "arguments"),
    [
        ("saves_updates_late", "crash_after_each_write", "[api], 5s"),
        ("skips_confirmation", "reset_after_each_write", "db, [api]"),
        ("saves_updates_late", "vanish_after_each_write", "[api], [db], 5s"),
        ("skips_confirmation", "vanish_after_each_write", "[api], [db], 5s"),
        ("answers_early", "crash_in_outage", "db, [api], 2s"),
        ("drops_updates", "brief_outage", "db, [api]"),
    ],
)
def test_a_write_meets_its_incident_without_a_pause_in_its_flow(
    tmp_path: Path, bug: str, incident: str, arguments: str
) -> None:
    scenario = SCENARIO.format(incident, arguments)
    assert "missing" in failures(run_edited(tmp_path, scenario, "    wait 1s\n", "", bug))[0]


def test_the_first_incident_meets_the_writes_of_all_loads(tmp_path: Path) -> None:
    names = [f"load{each}" for each in range(8)]
    loads = "".join(
        f"workload {e} on api {{\n client notes\n mix create_note 100%\n}}\n" for e in names
    )
    block = f"run {', '.join(names)} {{ crash_after_each_write([api], 5s) }}"
    summary = run(tmp_path, "", f'{loads}scenario "s" {{\nstress off\n{block}\n}}')
    assert [each.kind for each in summary.faults].count("crash") == len(names)


def test_only_the_write_of_a_flow_has_slow_links_and_is_sent_once(tmp_path: Path) -> None:
    summary = run(tmp_path, "", SCENARIO.format("vanish_after_each_write", "[api], [db], 5s"))
    lengths = [e.end - e.start for e in summary.faults if e.kind == "slow" and e.end]
    assert len(lengths) == 2
    assert max(lengths) < 1, "the flow waits for a simulated second before its write"


def test_a_brief_incident_ends_with_its_answers(tmp_path: Path) -> None:
    [pause] = run(tmp_path, "", SCENARIO.format("brief_stall", "db, [api]")).faults
    assert pause.end == pytest.approx(pause.start + 1, abs=0.2), "the service's own timeout"


@pytest.mark.parametrize(
    ("incident", "arguments"),
    [("brief_stall", "db, [api]"), ("vanish_after_each_write", "[api], [db], 5s")],
)
def test_a_write_that_misses_an_incident_is_named(
    tmp_path: Path, incident: str, arguments: str
) -> None:
    scenario = SCENARIO.format(incident, arguments)
    summary = run_edited(
        tmp_path, scenario, "wait 1s", "let t = call texts() until t == 1 within 1s"
    )
    assert f"`changes.change_note` did not meet `{incident}`" in " ".join(summary.remarks)


def test_a_load_that_cannot_be_steered_is_named(tmp_path: Path) -> None:
    scenario = SCENARIO.format("brief_stall", "db, [api]")
    summary = run_edited(tmp_path, scenario, "think  80ms", "rate 5/s")
    assert "`creations` meets the faults only at random" in " ".join(summary.remarks)


@pytest.mark.parametrize(("bug", "result"), [("", "passed"), ("drops_updates", "failed")])
def test_the_sample_that_is_read_back_has_the_records_that_met_a_fault(
    tmp_path: Path, bug: str, result: str
) -> None:
    lookup = "appears at least once in call notes.text_of(k) on db within 1s"
    scenario = f"""scenario "s" {{
      stress off
      run changes {{ at 60s {{
        brief_outage(db, [api])
        wait 60s
      }} }}
      expect every acknowledged notes.update_note by n {lookup}
    }}"""
    read = '  text_of(k) line "get {k}" returns json(reply)\n  timeout'
    check = run_edited(tmp_path, scenario, "  timeout", read, bug).expectations[0]
    [(read_back, sent)] = re.findall(r"read back (\d+) of (\d+) operations", check.measured)
    assert check.result == result
    assert int(read_back) < int(sent) < 20
