"""Tests that reports distinguish the last run, its omitted scenarios and earlier runs."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

from lxml import etree, html

from planc_runtime.report import assemble
from planc_runtime.report.__main__ import main
from planc_runtime.results.manifest import (
    Job,
    OmittedScenario,
    begin_run,
    record_job,
    record_not_started,
    record_omitted,
)

Leave = Callable[..., Path]


def summary(reports: Path) -> dict[str, Any]:
    found: dict[str, Any] = json.loads((reports / "summary.json").read_text())
    return found


def headline(reports: Path) -> str:
    [title] = html.parse(str(reports / "index.html")).xpath("//h1")
    return str(title.text_content()).lower()


def test_other_plans_are_no_part_of_a_run(leave: Leave, reports: Path) -> None:
    leave(plan="shop/stock", verdict="failed")
    begin_run(reports, ["shop/till"])
    leave(plan="shop/till")
    assemble(reports)

    assert headline(reports) == "scenarios: 1 passed"
    output = (reports / "summary.md").read_text()
    assert output.startswith("## planc: 1 passed\n")
    assert "failed" not in output
    assert summary(reports)["verdict"] == "passed"
    assert [each["plan"] for each in summary(reports)["plans"]] == ["shop/till"]
    assert [each["plan"] for each in summary(reports)["earlier"]] == ["shop/stock"]
    page = html.parse(str(reports / "index.html"))
    assert [each.text_content() for each in page.xpath("//h2[@class='earlier']")] == [
        "Results of earlier runs, not part of this one"
    ]


def test_what_was_left_out_did_not_run(leave: Leave, reports: Path) -> None:
    begin_run(reports, ["shop/till"])
    leave(plan="shop/till")
    record_omitted(
        reports,
        [OmittedScenario(plan="shop/till", title="the <b>sum</b> is right", line="till.plan:9")],
    )
    assemble(reports)

    assert headline(reports) == "scenarios: 1 passed, 1 not selected"
    assert "### Did not run\n\n- till\\.plan:9" in (reports / "summary.md").read_text()
    [missed] = summary(reports)["did_not_run"]
    assert (missed["line"], missed["title"]) == ("till.plan:9", "the <b>sum</b> is right")


def test_a_run_that_did_not_start_leaves_no_pass(leave: Leave, reports: Path) -> None:
    begin_run(reports, ["shop/till"])
    leave(plan="shop/till")
    leave(plan="shop/stock")
    assemble(reports)

    record_not_started(reports, ["shop/till"], "till.plan is `broken`")
    assemble(reports)
    assert headline(reports) == "did not run"
    assert (reports / "summary.md").read_text() == (
        "## planc: did not run\n\ntill\\.plan is \\`broken\\`\n"
    )
    assert summary(reports)["verdict"] == "did not run"
    assert summary(reports)["counts"] == {}
    assert not (reports / "shop/till/junit.xml").exists()
    assert main([str(reports)]) == 1, "a run that did not start is not a pass"
    assert headline(reports) == "did not run"

    begin_run(reports, ["shop/till"])
    leave(plan="shop/till")
    assemble(reports)
    assert headline(reports) == "scenarios: 1 passed"


def test_runs_with_planted_bugs_are_runs_of_their_own(leave: Leave, reports: Path) -> None:
    leave(plan="mutate/loses_writes/shop/till", verdict="failed")
    (reports / "mutate/loses_writes/pytest.log").write_text("")
    leave(plan="shop/till")
    assemble(reports)

    assert headline(reports) == "scenarios: 1 passed"


def test_a_scenario_that_was_not_reached_is_listed_and_does_not_pass(
    leave: Leave, reports: Path
) -> None:
    leave(plan="shop/stock")
    assemble(reports)
    begin_run(reports, ["shop/till"])
    leave(plan="shop/till", title="sums")
    record_omitted(
        reports,
        [
            OmittedScenario(plan="shop/till", title="sums", because="it ended"),
            OmittedScenario(plan="shop/stock", title="counts", severity="low", because="it ended"),
            OmittedScenario(plan="shop/other", title="nobody asked"),
        ],
    )
    assemble(reports)

    assert (summary(reports)["verdict"], summary(reports)["earlier"]) == ("interrupted", [])
    assert summary(reports / "shop/stock")["verdict"] == "did not run"
    assert not (reports / "shop/stock/index.html").exists()
    assert not (reports / "shop/other").exists()
    for plan, name in (("stock", "counts"), ("till", "sums (did not run, 1)")):
        cases = etree.parse(str(reports / "shop" / plan / "junit.xml"))
        assert cases.xpath("//testcase[skipped/@message='did not run: it ended']/@name") == [name]
    rows = html.parse(str(reports / "index.html")).xpath("//*[@id='severities']//li")
    assert [" ".join(row.itertext()).split()[:3] for row in rows] == [
        ["critical", "1", "passed"],
        ["low", "1", "did"],
    ]


def test_the_index_says_whether_the_run_was_interrupted(leave: Leave, reports: Path) -> None:
    job = Job(
        conditions={},
        selection={},
        backend_chosen=False,
        plans={},
        tests="",
        reports="",
        scenarios=[],
        status=2,
    )
    begin_run(reports, ["shop/till"])
    leave(plan="shop/till", verdict="failed")

    for is_finished in (False, True):
        record_job(reports, job, "{}", is_finished=is_finished)
        assemble(reports)
        assert ("The run was interrupted" in (reports / "index.html").read_text()) != is_finished
