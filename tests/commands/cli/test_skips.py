"""Skips that a plan declares, scenarios that cannot run, and the gate on the latter."""

import json
from pathlib import Path

import pytest
from lxml import etree
from tests.support.running import ran

from .conftest import Planc

PLAN = """plan "Skips"
service program { command "sleep 100" }
scenario "runs" { expect 1 + 1 == 2 }
scenario "declared" {
  skip on sim "it needs real time"
  expect 1 + 1 == 2
}
scenario "needs a process" {
  cluster real { nodes 1 of program }
  expect n1.running
}
"""


@pytest.mark.process
def test_a_scenario_that_the_chosen_backend_cannot_run_is_inconclusive(
    project: Path, planc: Planc
) -> None:
    (project / "plans/small.plan").write_text(PLAN)
    checked = planc("check", "--on", "sim")
    assert 'needed by "needs a process"' in checked.out + checked.err

    done = planc("run", "--on", "sim")

    assert done.status == 3
    assert "1 inconclusive (1 could not run), 1 passed, 1 skipped" in done.out
    assert "backend 'sim' cannot run the program" in done.out
    assert '`skip on sim "reason"`' in done.out
    reports = project / "reports"
    summary = json.loads((reports / "summary.json").read_text())
    skips = {each["title"]: each["skip"] for each in summary["plans"][0]["scenarios"]}
    assert skips == {"runs": None, "declared": "declared", "needs a process": "unavailable"}
    assert summary["verdict"] == "inconclusive"
    cases = etree.parse(reports / "small/junit.xml").findall(".//testcase")
    kinds = {
        case.get("name"): [each.get("type") for each in case.xpath("skipped|failure")]
        for case in cases
    }
    assert kinds == {"runs": [], "declared": ["skipped"], "needs a process": ["inconclusive"]}
    assert (reports / "summary.md").read_text().count("(unavailable)") == 1
    for name in ("summary.json", "run.json", "small/summary.json"):
        assert json.loads((reports / name).read_text())["version"] == 1

    assert planc("run", "--on", "sim", "-k", "declared").status == 4


@pytest.mark.process
@pytest.mark.parametrize(
    ("gate", "selection", "status"),
    [
        ("unavailable-rate: 0%", "runs or needs", 1),
        ("unavailable-rate: 50%", "runs or needs", 0),
        ("unavailable-rate: 100%", "needs", 4),
        ("total-success-rate: 50%\n  total-inconclusive-rate: 100%", "runs or needs", 3),
    ],
)
def test_only_its_own_gate_tolerates_a_scenario_that_could_not_run(
    project: Path, planc: Planc, gate: str, selection: str, status: int
) -> None:
    (project / "plans/small.plan").write_text(PLAN)
    (project / "planc.yaml").write_text(f"gates:\n  {gate}\n")
    assert planc("run", "--on", "sim", "-k", selection).status == status


@pytest.mark.process
def test_a_job_with_an_unknown_option_is_merged_and_continued(project: Path, planc: Planc) -> None:
    (project / "plans/small.plan").write_text(PLAN)
    planc("run", "--on", "sim", "--reports", "job")
    manifest = json.loads((project / "job/run.json").read_text())
    manifest["job"]["conditions"]["fail_on_unavailable"] = True
    (project / "job/run.json").write_text(json.dumps(manifest))

    assert planc("run", "--merge", "job").status == 3
    assert planc("run", "--lf").status == 3


@pytest.mark.process
def test_mutate_is_inconclusive_if_a_scenario_could_not_run(project: Path, planc: Planc) -> None:
    (project / "plans/small.plan").write_text(PLAN)
    done = planc("mutate", "--on", "sim")
    assert (done.status, "cannot run the program" in done.out) == (3, True), done.out


def test_a_skip_does_not_hide_an_earlier_failure(project: Path) -> None:
    (project / "plans/skipping.py").write_text(
        "import unittest\ndef skip():\n    raise unittest.SkipTest('no licence')\n"
    )
    text = """plan "Late skips"
    scenario "fails first" { expect 1 + 1 == 3
      python "skipping:skip"() }
    scenario "holds first" { expect 1 + 1 == 2
      python "skipping:skip"() }
    """
    found = [(each.verdict.value, each.skip) for each in ran(project, text)]
    assert found == [("failed", None), ("inconclusive", "unavailable")]
