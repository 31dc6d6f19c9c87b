"""The rank and the id of a finding, and the list with which every output begins."""

import json
import re
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from lxml import html
from tests.runtime.report.conflicts import CASES, failure
from tests.runtime.report.conftest import Leave, failed, summary
from tests.runtime.report.races import race, races
from tests.runtime.report.test_junit import parse

from planc_runtime.report import assemble
from planc_runtime.results.damage import Damage, damage_of
from planc_runtime.results.failure_text import failure_lines, failure_text, finding_text
from planc_runtime.results.findings import findings_of
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.overlaps import Harm
from planc_vocabulary.result_kinds import CAUSE


def check(text: str, line: int = 40, **fields: object) -> ExpectationSummary:
    known = {"line": f"first.plan:{line}", "text": text, "result": "failed", "measured": "no"}
    return ExpectationSummary.model_validate(known | fields)


MIXED = [
    check("expect p99 latency < 1s", 41, concern="service"),
    check("call kv.read(1)", 42, kind="step", concern="step"),
    check("expect total == 3", 43),
    check("no node exits", 22, kind="unexpected_exit", symptom="lost"),
    *failure(CASES["stale read"])["expectations"],
    check("expect history has unique ids", 44, symptom="duplicated"),
    check("expect no acknowledged write is lost", 45, symptom="lost"),
]
"""One result with each damage, the least harmful first."""


def ids_of(results: list[ExpectationSummary], **fields: object) -> dict[str, str]:
    findings = findings_of(summary(**failed(expectations=results, **fields)))
    return {each.reported.worst.text: each.id for each in findings}


@settings(max_examples=25, deadline=None)
@given(st.permutations(MIXED))
def test_the_rank_does_not_depend_on_the_order_seen(results: list[ExpectationSummary]) -> None:
    findings = findings_of(summary(**failed(expectations=results)))
    assert [each.damage for each in findings] == list(Damage)
    assert [each.reported.worst for each in findings] == MIXED[::-1]


@settings(max_examples=25, deadline=None)
@given(st.lists(st.sampled_from(range(12)), min_size=1, unique=True), st.integers(0, 9), st.text())
def test_an_id_depends_only_on_what_has_failed(chosen: list[int], shift: int, text: str) -> None:
    every = [*MIXED, *races(5)]
    moved = [
        every[at].model_copy(update={"line": f"first.plan:{50 + at + shift}", "measured": text})
        for at in chosen
    ]
    again = ids_of(moved, seed=shift, backend="local", test=f"test_kept[planc_repeat{shift}]")
    assert again.items() <= ids_of(every).items()
    assert len(set(ids_of(every).values())) == len(every)
    assert set(again.values()).isdisjoint(ids_of(every, test="test_other").values())


def test_equal_lines_keep_their_ids_when_one_is_fixed() -> None:
    first, second = check("expect total == 3", 43), check("expect total == 3", 47)
    both = findings_of(summary(**failed(expectations=[first, second])))
    fixed = check(first.text, 43, result="passed")
    [left] = findings_of(summary(**failed(expectations=[fixed, second])))
    assert both[0].id != both[1].id == left.id


def test_lost_and_doubled_data_come_before_an_error_page() -> None:
    findings = findings_of(summary(**failed(expectations=races(len(Harm)))))
    harms = [each.reported.worst.symptom for each in findings]
    assert sorted(harms) == sorted(Harm)
    assert harms.index("lost-update") < harms.index("duplicate") < harms.index("broken-read")
    assert harms[-1] == "server-error"


def test_checks_with_one_cause_are_one_finding_that_names_the_worst_damage() -> None:
    [stale] = failure(CASES["stale read"])["expectations"]
    lost = check("expect nothing is lost", measured="9 lost", symptom="lost", witness=stale.witness)
    [finding] = findings_of(summary(**failed(expectations=[stale, lost])))
    assert (finding.damage, finding.headline) == ("lost data", "expect nothing is lost: 9 lost")


@settings(max_examples=25, deadline=None)
@given(st.lists(st.sampled_from([None, "a", "b", "c"]), min_size=1, max_size=len(Harm)))
def test_races_with_one_cause_are_one_finding_that_hides_none(causes: list[str | None]) -> None:
    results = races(len(causes))
    for result, cause in zip(results, causes, strict=True):
        result.data |= {CAUSE: cause} if cause else {}
    scenario = summary(**failed(expectations=results))

    findings = findings_of(scenario)

    assert len(findings) == scenario.failure_count == len({*causes} - {None}) + causes.count(None)
    assert sum(len(each.reported.checks) for each in findings) == len(results)
    for finding in findings:
        text, checks = finding_text(finding), finding.reported.checks
        assert finding.damage.rank == min(damage_of(each).rank for each in checks)
        assert finding.headline == finding.reported.story.measured
        assert all(each.line in text and each.data["xfails"][0] in text for each in checks)


def test_the_failed_rows_name_their_findings(leave: Leave, reports: Path) -> None:
    results = races(3)
    results[0].data[CAUSE] = results[1].data[CAUSE] = "one"
    leave(**failed(expectations=results))
    assemble(reports)

    page = html.parse(reports / "consensus/first/index.html")

    assert "Of the 3 failed rows, 3 show the 2 findings above" in page.xpath("string(//main)")
    links = page.xpath("//td[@data-label='measured']/a/@href")
    assert (len(links), len(set(links))) == (3, 2)


@pytest.mark.parametrize("verdict", ["xfailed", "inconclusive", "error"])
def test_a_failure_that_the_verdict_does_not_rest_on_is_no_finding(verdict: str) -> None:
    assert findings_of(summary(**failed(expectations=MIXED, verdict=verdict))) == []


def test_the_terminal_has_the_whole_list_and_the_worst_in_full() -> None:
    scenario = summary(**failed(expectations=races(13), because=""))
    findings = findings_of(scenario)
    lines = [each.text for each in failure_lines(scenario)]

    assert lines[0] == "  13 findings, the most harmful first:"
    assert [line.split()[1] for line in lines[1:14]] == [each.id for each in findings]
    [table] = findings[0].reported.worst.data["tables"]
    assert re.findall(r"INSERT INTO (\w+)", "\n".join(lines)) == [table]
    assert str(failure_lines(scenario, verbose=True)).count("INSERT INTO") == 13
    assert failure_text(scenario).startswith(lines[0].strip())


def test_every_output_has_the_same_list(leave: Leave, reports: Path) -> None:
    results = [*races(5), *MIXED]
    for seed in (0, 1):
        leave(test=f"test_kept[planc_repeat{seed}]", seed=seed, **failed(expectations=results))
    assemble(reports)
    ids = [each.id for each in findings_of(summary(**failed(expectations=results)))]

    entries = json.loads((reports / "summary.json").read_text())["findings"]
    assert [(each["id"], len(each["scenarios"])) for each in entries] == [(e, 2) for e in ids]
    markdown = (reports / "summary.md").read_text()
    assert re.findall(r"^\d+\. \*\*.*?`(\w+)`", markdown, re.MULTILINE) == ids
    links = html.parse(reports / "index.html").xpath("//main/*[2][@id='findings']//a/@href")
    assert links == [each["link"] for each in entries]
    page = html.parse(reports / "consensus/first/index.html")
    assert page.xpath("//main/*[2][@id='findings']//a/@href") == [f"#{each}" for each in ids]
    anchors = page.xpath("//@id")
    assert len(anchors) == len(set(anchors))
    assert {each[1:] for each in page.xpath("//a/@href[starts-with(., '#')]")} <= set(anchors)
    scenarios, findings = parse((reports / "consensus/first/junit.xml").read_text())
    assert scenarios.get("failures") == "2"
    assert [case.get("name").split()[-1] for case in findings.iter("testcase")] == ids * 2


@pytest.mark.parametrize(("result", "cases"), [(race("carts", harm="duplicate"), 2), (MIXED[2], 1)])
def test_a_lone_finding_has_a_link_and_only_a_race_has_a_further_case(
    leave: Leave, reports: Path, result: ExpectationSummary, cases: int
) -> None:
    leave(**failed(expectations=[result]))
    assemble(reports)
    [entry] = json.loads((reports / "summary.json").read_text())["findings"]
    page, _, anchor = entry["link"].partition("#")
    assert html.parse(reports / page).xpath("//*[@id=$anchor]", anchor=anchor)
    assert parse((reports / "consensus/first/junit.xml").read_text()).get("tests") == str(cases)
