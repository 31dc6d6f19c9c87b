"""junit.xml as build servers read it."""

import os
from collections.abc import Callable
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from lxml import etree

from planc_runtime.history.witness import Witness
from planc_runtime.report import assemble, junit
from planc_runtime.report.model import PlanReport, ScenarioReport
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict

Leave = Callable[..., Path]
SCHEMA = etree.XMLSchema(etree.parse(Path(__file__).with_name("junit.xsd")))


def parse(text: str) -> etree._Element:
    root = etree.fromstring(text.encode())
    SCHEMA.assertValid(root)
    return root


def plan_of(*summaries: ScenarioSummary) -> PlanReport:
    scenarios = tuple(ScenarioReport(each, Path("x/scenarios") / each.test) for each in summaries)
    return PlanReport("x", Path("x"), scenarios)


def one(verdict: ScenarioVerdict, **fields: object) -> ScenarioSummary:
    known = {"plan": "x", "source": "plans/x.plan", "title": "t", "test": "test_t"}
    return ScenarioSummary.model_validate(known | {"verdict": verdict} | fields)


@pytest.mark.parametrize("verdict", list(ScenarioVerdict))
def test_every_verdict_is_valid_and_only_passes_skips_and_known_bugs_succeed(
    verdict: ScenarioVerdict,
) -> None:
    root = parse(junit.render(plan_of(one(verdict))))
    bad = int(root.get("failures", "")) + int(root.get("errors", ""))
    assert bad == (verdict not in {"passed", "skipped", "xfailed"})


def flaky_report() -> str:
    flaky = one(ScenarioVerdict.PASSED, wall=0.25, earlier_attempts=["a < b", "again"])
    return junit.render(plan_of(flaky))


def test_a_reader_without_the_flaky_mark_sees_a_pass() -> None:
    root = parse(flaky_report())
    assert [each.text for each in root.iterfind(".//flakyFailure/stackTrace")] == ["a < b", "again"]
    assert (root.get("failures"), root.get("errors")) == ("0", "0")
    assert not root.xpath("//failure | //error | //skipped")


@pytest.mark.skipif("SUREFIRE_XSD" not in os.environ, reason="needs surefire-test-report.xsd")
def test_the_flaky_mark_passes_the_schema_of_surefire(monkeypatch) -> None:
    """That schema has one suite as its root, and no attribute for its package or its file."""
    for name in ("GITHUB_ACTIONS", "GITLAB_CI", "CIRCLECI"):
        monkeypatch.delenv(name, raising=False)
    [suite] = etree.fromstring(flaky_report().encode())
    for name in ("package", "file"):
        del suite.attrib[name]
    etree.XMLSchema(etree.parse(os.environ["SUREFIRE_XSD"])).assertValid(suite)


def test_inconclusive_is_a_failure_of_its_own_type() -> None:
    root = parse(junit.render(plan_of(one(ScenarioVerdict.INCONCLUSIVE, because="a fault missed"))))
    [failure] = root.iter("failure")
    assert failure.get("type") == "inconclusive"
    assert failure.get("message") == "a fault missed"


@pytest.mark.parametrize(
    ("starts", "words"),
    [
        ([5], "fault: crash n1 from 5.000 to 5.500 s"),
        ([1, 5, 6], "faults: crash n1 from 5.000 to 5.500 s; crash n1 from 6.000 to 6.500 s"),
        ([9], "the symptom needs no fault"),
        (
            [1],
            "the symptom may need no fault; the last one before was crash n1 from 1.000 to 1.500 s",
        ),
    ],
)
def test_the_message_of_wrong_data_names_its_faults(starts: list[int], words: str) -> None:
    witness = Witness("write(x, 1)", "n1", 4, 4.1, "acknowledged", since=4, read_at=8)
    lost = {"line": "x.plan:9", "text": "expect it", "measured": "1 lost", "result": "failed"}
    faults = [{"name": "crash n1", "start": e, "end": e + 0.5, "hold": "installed"} for e in starts]
    failed = one(ScenarioVerdict.FAILED, expectations=[lost | {"witness": witness}], faults=faults)

    [failure] = parse(junit.render(plan_of(failed))).iter("failure")

    assert failure.get("message") == f"x.plan:9: expect it: 1 lost; {words}"


def test_what_ran_several_times_has_several_names() -> None:
    """Build servers keep one of those that share a name."""
    runs = [one(ScenarioVerdict.PASSED, seed=seed, test=f"test_t@{seed}") for seed in (0, 1)]
    same = [one(ScenarioVerdict.PASSED, title="u", test=f"test_u_{place}") for place in (1, 2)]
    alone = one(ScenarioVerdict.PASSED, title="v", test="test_v")
    root = parse(junit.render(plan_of(*runs, *same, alone)))
    assert [case.get("name") for case in root.iter("testcase")] == [
        "t (seed 0)",
        "t (seed 1)",
        "u (test_u_1)",
        "u (test_u_2)",
        "v",
    ]


def test_the_power_of_each_line_is_a_property_and_in_the_scenarios_output() -> None:
    data = {"power": {"kinds": {"stale reads": [24, 25], "lost writes": [25, 25]}}}
    checked = {"text": "expect history is linearizable", "result": "passed", "data": data}
    others = {"line": "x.plan:8", "text": "expect p99 latency < 1s", "result": "passed"}
    root = parse(junit.render(plan_of(one(
        ScenarioVerdict.PASSED, expectations=[{"line": "x.plan:7", **checked}, others]
    ))))  # fmt: skip
    properties = {each.get("name"): each.get("value") for each in root.iter("property")}
    assert properties["test_t.power"] == "x.plan:7 49 of 50"
    assert "power: x.plan:7 49 of 50" in root.findtext(".//system-out", "")


def test_a_file_of_the_run_names_line_seed_backend_owner_severity_covers(
    leave: Leave, reports: Path
) -> None:
    leave()
    assemble(reports)
    root = parse((reports / "consensus/first/junit.xml").read_text())
    properties = {each.get("name"): each.get("value") for each in root.iter("property")}
    assert properties["test_kept.line"] == "first.plan:22"
    assert root.find("testsuite").get("file").endswith("first.plan")
    assert properties["seed"] == "7"
    assert properties["backend"] == "sim"
    assert properties["owner"] == "storage team"
    assert properties["severity"] == "critical"
    assert properties["covers"] == "con-failover, con-linear"


def test_the_plan_line_comes_first_in_a_failure(leave: Leave, reports: Path) -> None:
    leave(verdict="failed", because="too slow")
    assemble(reports)
    root = parse((reports / "consensus/first/junit.xml").read_text())
    [failure] = root.iter("failure")
    assert (failure.text or "").startswith("first.plan:22")


@given(text=st.text(st.characters(exclude_categories=[])))
def test_nothing_a_plan_says_breaks_the_file(text: str) -> None:
    summary = one(ScenarioVerdict.FAILED)
    # This bypasses pydantic, which would reject strings that UTF-8 cannot encode.
    fields = dict.fromkeys(("title", "because", "owner", "line", "plan_title", "replay"), text)
    summary = summary.model_copy(update=fields)
    parse(junit.render(plan_of(summary)))


def test_very_long_runs_have_plain_times() -> None:
    root = parse(junit.render(plan_of(one(ScenarioVerdict.PASSED, wall=1e-9))))
    parse(junit.render(plan_of(one(ScenarioVerdict.PASSED, wall=1e16))))
    assert root.get("time") == "0.000"


def test_a_case_has_its_place_where_the_service_links_to_it(
    leave: Leave, reports: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GITLAB_CI", "true")
    leave()
    assemble(reports)
    case = etree.parse(reports / "consensus/first/junit.xml").find(".//testcase")
    assert (Path(case.get("file")).name, case.get("line")) == ("first.plan", "22")
