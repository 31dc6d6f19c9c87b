"""The library `planc/incidents`, and the statements that let a plan use it."""

from pathlib import Path

import pytest

from acceptance.ground_truth.runner import run_plan
from planc import pipeline
from planc.tools.format import format_source
from planc.vocabulary import incident_library
from planc_host import bundled_libraries
from planc_runtime.results.summary import ScenarioSummary

pytestmark = pytest.mark.process

NOTES = Path(__file__).with_name("incidents") / "notes.py"
PLAN = """plan "Notes"
use "planc/incidents"
service store {
  python "notes:store"
  ports  lines 7000
}
service front {
  python "notes:api"
  ports  lines 7000
  param  bug = "BUG"
}
cluster db { nodes 1 of store as db }
cluster api {
  nodes 1 of front as api
  depends on db
}
client notes over tcp on port lines {
  create_note(other n)    line "set {n} {n}"
  update_note(k, other n) line "set {k} {n}"
  texts()                 line "all" returns json(reply)
  change_note(other n, other m) flow {
    call create_note(n)
    wait 1s
    call update_note(n, m)
  }
  timeout 2s
}
workload creations on api {
  client notes
  think  80ms
  mix    create_note 100%
}
workload changes on api {
  client  notes
  clients 6
  mix     change_note 100%
}
fault recovery {
  together {
    eventually within 5s ready(db) and ready(api)
    eventually within 5s call notes.create_note(unique_number()) on api
  }
  restart_if_failed([api], 5s)
}
fault final_checks {
  together {
    expect every acknowledged notes.create_note of creations by n IS_STORED
    expect every acknowledged notes.update_note by n IS_STORED
  }
}
""".replace("IS_STORED", "appears exactly once in call notes.texts() on db within 1s")
SCENARIO = """scenario "s" {{
  stress off
  allow idle-faults "some dependencies are idle"
  recovery()
  run creations, changes {{
    for incident in [{}] {{
      incident({})
      recovery()
    }}
  }}
  final_checks()
}}
"""
OF_DB = (
    "callers_crash, callers_start_alone, long_outage, stall, slow_links, lost_commits, "
    "lost_replies, lost_requests"
)
"""A restart reconnects a caller and empties a cache, so the incidents with one come first."""


def run(root: Path, bug: str, scenario: str) -> ScenarioSummary:
    text = PLAN.replace("BUG", bug) + scenario
    return run_plan(root, text, files={"notes.py": NOTES.read_text()}).summary


def failures(summary: ScenarioSummary) -> list[str]:
    return [each.measured for each in summary.expectations if each.result == "failed"]


def problems(root: Path, scenario: str) -> list[str]:
    (root / "plans").mkdir()
    (root / "plans/notes.py").write_text(NOTES.read_text())
    (root / "plans/a.plan").write_text(PLAN + scenario)
    return [each.message for each in pipeline.check(root=root).diagnostics]


def test_the_library_is_generated_from_the_table_of_incidents() -> None:
    text = Path(bundled_libraries.directory(), "incidents.plan").read_text()
    assert text == incident_library.text(), "run `make renew`"
    assert text == format_source(text)


@pytest.mark.parametrize(
    ("incidents", "arguments"), [(OF_DB, "db, [api]"), ("busy_crash, graceful_restart", "api")]
)
def test_a_healthy_system_passes(tmp_path: Path, incidents: str, arguments: str) -> None:
    summary = run(tmp_path, "", SCENARIO.format(incidents, arguments))
    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize(
    ("bug", "incident", "arguments"),
    [
        ("answers_early", "busy_crash", "api"),
        ("answers_early", "callers_crash", "db, [api]"),
        ("drops_updates", "long_outage", "db, [api]"),
    ],
)
def test_an_incident_loses_the_writes_of_a_defect(
    tmp_path: Path, bug: str, incident: str, arguments: str
) -> None:
    [failure] = failures(run(tmp_path, bug, SCENARIO.format(incident, arguments)))[:1]
    assert "missing" in failure


@pytest.mark.parametrize("bug", ["exits", "never_reconnects"])
def test_a_failure_names_its_incident_and_does_not_fail_the_next(tmp_path: Path, bug: str) -> None:
    summary = run(tmp_path, bug, SCENARIO.format("long_outage, stall, slow_links", "db, [api]"))
    named = {each.partition(":")[0] for each in failures(summary) if each.startswith("after")}
    assert named == {"after `long_outage` of db"}
    assert [each.kind for each in summary.faults][-2:] == ["pause", "slow"]
    assert [each.result for each in summary.expectations][-2:] == ["passed", "passed"]


def test_a_run_without_a_duration_lasts_as_long_as_its_block(tmp_path: Path) -> None:
    block = "at 1s pause db for 3s\nalways db.running or not db.running"
    steps = f"run creations, changes {{\n{block}\n}}\nfinal_checks()"
    summary = run(tmp_path, "", f'scenario "s" {{\n{steps}\n}}')
    [pause] = summary.faults
    assert summary.verdict == "passed", summary.because
    assert pause.end == pytest.approx(pause.start + 3, abs=0.1)


def test_the_passes_of_a_loop_in_a_timeline_follow_each_other(tmp_path: Path) -> None:
    loop = "for each_fault in [stall, slow_links] { each_fault(db, api) }"
    summary = run(tmp_path, "", f'scenario "s" {{\nrun creations {{\n{loop}\n}}\nrecovery()\n}}')
    pause, slow = summary.faults
    assert pause.end is not None
    assert pause.end <= slow.start


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("run creations { always ready(db) }", "this run never ends"),
        ("run creations { repeat every 1s { stall(db, api) } }", "this run never ends"),
        ("for f in [stall, stal] { f(db, api) }", "there is no fault `stal`"),
        ("for f in [stall, db] { f(db, api) }", "`db` is a cluster, not a fault"),
        ("for f in [stall, busy_crash] { f(db, api) }", "`busy_crash` takes 1 argument"),
        ("for f in [stall] { for g in [busy_crash] {\nf(db, api)\ng(api)\n} }", "inside another"),
    ],
)
def test_mistakes_are_reported(tmp_path: Path, body: str, message: str) -> None:
    [found] = problems(tmp_path, f'scenario "s" {{\n{body}\n}}\n')
    assert message in found
