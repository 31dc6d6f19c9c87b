"""Hunts at the failure points of a small stack, from a plan without faults to a finding."""

import json
import re
import shutil
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

pytestmark = pytest.mark.process
NIGHTLY = pytest.mark.nightly
HUNT = ("hunt", "--seed", "1", "-n", "1")


@pytest.fixture(autouse=True)
def shop(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    for name in ("shop.plan", "shop.py"):
        shutil.copy(Path(__file__).with_name(name), "plans")


def findings() -> list[Path]:
    return sorted(each for each in Path("plans").glob("*.plan") if each.name != "shop.plan")


def words(path: Path) -> str:
    return " ".join(path.read_text().replace("#", "").split())


def test_a_correct_service_passes_every_trial_and_the_gaps_are_stated(planc: Planc) -> None:
    Path("planc.yaml").write_text("hunt: {without: [lose unsynced]}")

    done = planc(*HUNT, "--points")

    assert done.status == 0, done.out
    heartbeats = 'api sends "GET /ping" to db, db answers "GET /ping" to api'
    place = f"place: 8 of 8 points, 29 trials; not covered: {heartbeats} (the idle cluster"
    assert "place: 8 of 8 points, 29 trials; not covered: power cut, idle steps\n" in done.out
    assert "recovery of db: 5 of 5 points, 22 trials; not covered: power cut\n" in done.out
    assert "start-up: 10 of 10 points, 13 trials" in done.out
    junit = ET.parse("reports/hunted/points/junit.xml").getroot()
    assert (junit.get("tests"), junit.get("failures")) == ("5", "0")
    assert junit.findtext(".//testcase[@name='place']/system-out", "").startswith(place)
    page = Path("reports/hunted/points/index.html").read_text()
    assert page.count('data-outcome="passed"') == 8 + 5 + 10
    assert place in Path("reports/hunt.md").read_text()


@pytest.mark.parametrize(
    ("bug", "fault", "backend"),
    [
        ("in_place", 'crash db before it writes "orders"', "sim"),
        ("compacts_in_place", 'crash db before it writes "orders"', "sim"),
        pytest.param("no_deduplication", "cut connections of db before it", "sim", marks=NIGHTLY),
        pytest.param("stale_lock", 'crash db after it creates "lock"', "sim", marks=NIGHTLY),
        pytest.param("torn_version", 'crash db after it creates "VERSION"', "sim", marks=NIGHTLY),
        pytest.param("in_place", 'crash db before it writes "orders"', "local", marks=NIGHTLY),
    ],
)
@pytest.mark.sampled(1)
def test_a_finding_names_its_step_and_is_a_regression_test(
    planc: Planc, bug: str, fault: str, backend: str
) -> None:
    done = planc(*HUNT, "--points", "--first", "--plant", bug, "--on", backend)

    assert done.status == 1, done.out
    [finding] = findings()
    assert fault in words(finding)
    assert 'use "plans/shop.plan"' in words(finding)
    assert "service store" not in words(finding)
    assert "Found by a hunt: " in words(finding)
    assert 'data-outcome="failed"' in Path("reports/hunted/points/index.html").read_text()
    report = json.loads(Path("reports/hunted", finding.stem, "summary.json").read_text())
    assert report["verdict"] == "failed", "its report has the run that failed"
    assert planc("run", str(finding), "--on", backend, "--plant", bug).status == 1
    assert planc("run", str(finding), "--on", backend).status == 0
    assert planc("lint", str(finding)).status == 0


@NIGHTLY
@pytest.mark.parametrize(
    ("bug", "fault", "name"),
    [
        ("ignores_errors", "fill disk of db before it", "full-disk"),
        ("ignores_failed_sync", "fail fsync of db before it", "failed-sync"),
    ],
)
def test_an_unclaimed_disk_error_is_an_advisory(
    planc: Planc, bug: str, fault: str, name: str
) -> None:
    done = planc(*HUNT, "--points", "--plant", bug)

    assert done.status == 0, done.out
    [text] = (each for each in map(words, findings()) if f"allow {name} " in each)
    assert (fault in text, f"catches {bug}" in text) == (True, True)
    assert ET.parse("reports/hunted/points/junit.xml").getroot().get("failures") == "0"


@NIGHTLY
def test_an_unsynced_file_of_the_start_is_named_and_hides_no_other_point(planc: Planc) -> None:
    done = planc(*HUNT, "--points", "--plant", "unsynced_files")

    text = words(findings()[0])
    assert "it is enough to lose the writes to KEY." in text
    assert re.search(r"place: 8 of 8 points, \d+ trials, 1 failed", done.out), done.out


def test_a_check_that_needs_more_load_is_no_finding_and_no_pass(planc: Planc) -> None:
    plan = Path("plans/shop.plan")
    check = "  invariant expect call shop.orders() on fronts has count(value) > 100\n}\n"
    plan.write_text(plan.read_text().removesuffix("}\n") + check)
    Path("planc.yaml").write_text("hunt: {faults: [cut]}")

    done = planc(*HUNT, "--points")

    assert (done.status, findings()) == (3, [])
    assert "count(value) > 100` (it fails without a fault)" in Path("reports/hunt.md").read_text()
    assert ET.parse("reports/hunted/points/junit.xml").getroot().get("failures") == "2"


def test_the_stage_alone_takes_no_number_of_schedules(planc: Planc) -> None:
    done = planc("hunt", "--points", "--runs", "3")
    assert (done.status, "`--runs` has no effect" in done.err) == (2, True)


def test_a_schedule_after_which_no_request_works_is_a_finding(planc: Planc) -> None:
    done = planc(*HUNT, "--runs", "1", "--plant", "starts_once")

    assert done.status == 1, done.out
    [finding] = findings()
    assert "`every request works again` did not hold" in words(finding)
    assert planc("run", str(finding), "--plant", "starts_once").status == 1
    assert planc("run", str(finding)).status == 0


AT_STEPS = """
scenario "exit" {
  run customers for 100ms
  exec "truncate -s 0 {db.data}/VERSION" on db
  run customers for 500ms {
    crash db before it writes "*" for 50ms
  }
  eventually within 30s ready(db)
}
"""


@pytest.mark.realtime
def test_after_a_fault_at_a_step_nothing_waits_for_a_real_node_that_has_exited(
    planc: Planc,
) -> None:
    plan = Path("plans/shop.plan")
    plan.write_text(plan.read_text() + AT_STEPS)

    assert planc("run", "--on", "local", "-k", "exit").status == 1

    [summary] = Path("reports/shop/scenarios").glob("*/summary.json")
    checks = [each["text"] for each in json.loads(summary.read_text())["expectations"]]
    assert checks == ["no node ends by itself"]


@NIGHTLY
@pytest.mark.realtime
def test_a_correct_service_passes_its_first_start_on_real_processes(planc: Planc) -> None:
    done = planc(*HUNT, "--points", "--on", "local")

    assert done.status == 0, done.out
    # In real time, the first heartbeat may count as a step of the start.
    assert re.search(r"start-up: (10|11) of \1 points", done.out), done.out
