"""Tests of the planted-bug matrix: only `failed` is a catch, and a missed bug is a finding."""

import json
import xml.etree.ElementTree as ET
from io import StringIO
from pathlib import Path

import pytest
from tests.runtime.report.conftest import summary
lazy from markdown_it import MarkdownIt

from planc.cli.console import rich_console
from planc.cli.output.bug_matrix import show
from planc.execution.runner.violation_classification import Violation, read_violations
from planc.mutate.planted import report
from planc.mutate.planted.matrix import HEALTHY, Cell, Matrix, build
from planc.project.project import Compiled, CompiledPlan, CompiledScenario
from planc_runtime.results.progress_messages import ScenarioResult


def outcome(verdict: str, number: int = 0, because: str = "why") -> ScenarioResult:
    id = f"generated/a/test_b.py::test_{number}[case]"
    return ScenarioResult(id, "a/b", "t", "b.plan:1", verdict, because, 0.1, "f", "")


def compiled(*claims: tuple[str, ...]) -> Compiled:
    scenarios = tuple(
        CompiledScenario(f"scenario {n}", f"test_{n}", 3 + n, catches=bugs)
        for n, bugs in enumerate(claims)
    )
    return Compiled((CompiledPlan("a/b", "B", "plans/a/b.plan", Path("test_b.py"), (), scenarios),))


def matrix_of(planted: list[ScenarioResult], healthy: str = "passed") -> Matrix:
    return build(compiled(("bug",)), {HEALTHY: [outcome(healthy)], "bug": planted})


@pytest.mark.parametrize(
    ("verdicts", "cell"),
    [
        (["failed"], Cell.CAUGHT),
        (["passed", "failed"], Cell.CAUGHT),
        (["passed"], Cell.MISSED),
        (["passed", "skipped"], Cell.MISSED),
        (["inconclusive"], Cell.UNPROVEN),
        (["error"], Cell.UNPROVEN),
        (["passed", "interrupted"], Cell.UNPROVEN),
        ([], Cell.UNPROVEN),
        (["skipped"], Cell.SKIPPED),
    ],
)
def test_what_counts_as_a_catch(verdicts: list[str], cell: Cell) -> None:
    matrix = matrix_of([outcome(verdict) for verdict in verdicts])
    assert matrix.rows[0].cell("bug") is cell
    assert bool(matrix.findings) == (cell in (Cell.MISSED, Cell.UNPROVEN))


@pytest.mark.parametrize("verdict", ["failed", "error", "inconclusive", "interrupted"])
def test_a_healthy_run_must_pass(verdict: str) -> None:
    [finding] = matrix_of([outcome("failed")], healthy=verdict).findings
    assert "does not pass on the healthy system" in finding


def test_a_scenario_that_did_not_run_healthy_is_a_finding() -> None:
    matrix = build(compiled(("bug",)), {HEALTHY: [], "bug": [outcome("failed")]})
    assert matrix.findings == [
        "b.plan:3  `scenario 0` does not pass on the healthy system: not run"
    ]


def test_a_scenario_the_backend_skips_is_no_finding() -> None:
    assert matrix_of([], healthy="skipped").findings == []


def test_a_scenario_that_claims_nothing_is_reported_but_no_finding() -> None:
    matrix = build(compiled(()), {HEALTHY: [outcome("passed")]})
    assert matrix.findings == []
    assert matrix.remarks == ["b.plan:3  `scenario 0` catches nothing"]


def test_a_catch_by_another_scenario_does_not_count() -> None:
    runs = {HEALTHY: [outcome("passed"), outcome("passed", 1)], "bug": [outcome("failed", 1)]}
    matrix = build(compiled(("bug",), ()), runs)
    assert matrix.rows[0].cell("bug") is Cell.UNPROVEN
    assert matrix.rows[1].cell("bug") is Cell.NOT_CLAIMED


def test_the_files_agree(tmp_path: Path) -> None:
    matrix = matrix_of([outcome("passed")])
    report.write(matrix, tmp_path)
    data = json.loads((tmp_path / "matrix.json").read_text())
    assert data["scenarios"][0]["bugs"] == {"bug": "missed"}
    suite = ET.parse(tmp_path / "junit.xml").getroot()[0]
    assert (suite.get("tests"), suite.get("failures")) == ("2", "1")
    assert suite.get("file", "").endswith(".plan")
    assert [case.get("name") for case in suite] == [
        "scenario 0: healthy",
        "scenario 0: catches bug",
    ]


def test_bugs_come_in_order_of_appearance() -> None:
    assert compiled(("b", "a"), ("a", "c")).bugs == ["b", "a", "c"]


LOST = Violation("b.plan:9", "expect no acknowledged write is lost", "1 of 5 is gone", "safety")
SLOW = Violation("b.plan:8", "expect availability >= 90%", "it was 80 %", "service")
STUCK = Violation("b.plan:7", "call kv.read(k) on [n1|n2]", "no answer", "step")


def caught_by(*catches: Violation, verdict: str = "failed") -> Matrix:
    runs = {HEALTHY: [outcome("passed")], "bug": [outcome(verdict)]}
    return build(compiled(("bug",)), runs, lambda bug, outcome: catches)


def test_safety_properties_are_listed_first() -> None:
    assert caught_by(SLOW, LOST, SLOW).rows[0].caught_by("bug") == [LOST, SLOW]
    assert caught_by(SLOW, LOST).remarks == []


def test_a_bug_that_no_safety_property_caught_is_a_note_and_not_a_finding() -> None:
    matrix = caught_by(SLOW)
    assert matrix.findings == []
    assert matrix.remarks == [
        "no safety property catches `bug`, only a service level"
        " (b.plan:8  `expect availability >= 90%`); check that this is intended"
    ]


def test_a_bug_that_a_safety_property_catches_elsewhere_gets_no_note() -> None:
    runs = {HEALTHY: [outcome("passed")], "bug": [outcome("failed"), outcome("failed", 1)]}
    matrix = build(
        compiled(("bug",), ("bug",)), runs, lambda bug, o: [LOST if "_1" in o.id else SLOW]
    )
    assert [row.caught_by("bug") for row in matrix.rows] == [[SLOW], [LOST]]
    assert matrix.remarks == []


def test_violations_of_an_inconclusive_run_do_not_count() -> None:
    matrix = caught_by(LOST, verdict="inconclusive")
    assert matrix.rows[0].caught_by("bug") == []
    assert "is inconclusive" in matrix.findings[0]


def test_the_healthy_run_is_not_read_for_violations() -> None:
    runs = {HEALTHY: [outcome("failed")], "bug": [outcome("failed")]}
    asked: list[str] = []

    def evidence(bug: str, _: ScenarioResult) -> list[Violation]:
        asked.append(bug)
        return []

    build(compiled(("bug",)), runs, evidence)
    assert asked == ["bug"]


def test_every_file_names_what_caught_a_bug(tmp_path: Path) -> None:
    report.write(caught_by(STUCK, LOST), tmp_path)
    [row] = json.loads((tmp_path / "matrix.json").read_text())["scenarios"]
    assert [(each["line"], each["concern"]) for each in row["caught_by"]["bug"]] == [
        ("b.plan:9", "safety"),
        ("b.plan:7", "step"),
    ]
    [said] = ET.parse(tmp_path / "junit.xml").getroot().iter("system-out")
    assert said.text == (
        "safety: b.plan:9: expect no acknowledged write is lost: 1 of 5 is gone\n"
        "step: b.plan:7: call kv.read(k) on [n1|n2]: no answer"
    )
    page = (tmp_path / "matrix.md").read_text().splitlines()
    assert r"on \[n1\|n2\] *(step)* |" in page[3]
    assert r"b\.plan:9: expect no acknowledged write is lost<br>" in page[3]


def test_markdown_escapes_the_plans_text(tmp_path: Path) -> None:
    page = report.as_markdown(caught_by(STUCK, verdict="failed"))
    html = MarkdownIt("gfm-like", {"linkify": False}).render(page)
    assert html.count("<tr>") == 3
    assert "b.plan:7: call kv.read(k) on [n1|n2] <em>(step)</em></td>" in html
    assert "<h2>Notes</h2>" in html


def test_a_summary_is_read_for_what_failed_in_it(tmp_path: Path) -> None:
    held = {"line": "b.plan:1", "text": "expect a", "result": "passed"}
    broken = {"line": "b.plan:2", "text": "expect  b", "result": "failed", "concern": "liveness"}
    summary(test="test_0[case]", expectations=[held, broken | {"measured": "no\nmore"}]).write(
        tmp_path
    )
    assert read_violations(tmp_path) == (
        Violation("b.plan:2", "expect b", "no", "liveness", "test_0[case]"),
    )


@pytest.mark.parametrize("text", ["", "[]", "{", '{"expectations": [1]}', '{"expectations": 1}'])
def test_a_summary_that_cannot_be_read_is_no_evidence(text: str, tmp_path: Path) -> None:
    (tmp_path / "summary.json").write_text(text)
    assert read_violations(tmp_path) == ()


def on_a_terminal(matrix: Matrix) -> str:
    stream = StringIO()
    show(rich_console(stream), matrix)
    return stream.getvalue()


def test_the_terminal_shows_line_and_text() -> None:
    text = on_a_terminal(caught_by(SLOW, LOST))
    assert " b.plan:3  safety  :9 expect no acknowledged write is lost  (+1)\n" in text


def shown(bugs: int) -> str:
    names = tuple(f"a_bug_number_{number}" for number in range(bugs))
    runs: dict[str, list[ScenarioResult]] = {HEALTHY: [outcome("passed")]}
    return on_a_terminal(
        build(compiled(names), runs | {name: [outcome("failed")] for name in names})
    )


def test_few_bugs_are_shown_by_name() -> None:
    assert "a_bug_number_1" in shown(2).splitlines()[1]
    assert shown(2).count("caught") == 3


def test_many_bugs_are_numbered_with_a_legend() -> None:
    text = shown(30)
    assert max(map(len, text.splitlines())) <= 160
    assert text.splitlines()[2].count("✓") == 30
    assert "…" not in text.splitlines()[1]
    assert "  30  a_bug_number_29" in text.splitlines()


def printed(matrix):
    console = rich_console()
    console.file, console.width = StringIO(), 100
    show(console, matrix)
    return console.file.getvalue()


def test_a_row_counts_if_a_scenario_passes_healthy_and_fails_with_a_bug():
    ends = [("passed", "failed"), ("failed", "failed"), ("passed", "passed"), ("skipped",) * 2]
    runs = {
        bug: [outcome(end[i], n) for n, end in enumerate(ends)]
        for i, bug in enumerate((HEALTHY, "bug"))
    }
    matrix = build(compiled(*[("bug",)] * 4), runs)
    for row, name in zip(matrix.rows, "abcd", strict=True):
        row.covers = (name,)
    assert report.as_json(matrix)["rows"] == {"a": ["bug"], "b": [], "c": [], "d": []}
    assert "| c | *none* |\n| d | *skipped* |" in report.as_markdown(matrix)
    assert "caught a bug: 1 of 4; 1 skipped; not b, c" in printed(matrix)


def test_a_bug_that_was_never_tried_is_not_called_caught():
    said = printed(matrix_of([outcome("skipped")], healthy="skipped"))
    assert "were skipped: bug" in said
    assert "is caught" not in said


def test_two_hundred_bugs_are_all_shown():
    bugs = [f"a_mistake_of_number_{n}" for n in range(200)]
    runs = {bug: [outcome("failed" if n else "passed", n)] for n, bug in enumerate(bugs)}
    runs[HEALTHY] = [outcome("passed", n) for n in range(200)]
    said = printed(build(compiled(*[(bug,) for bug in bugs]), runs))
    assert f"MISSED {bugs[0]}\n" in said
    assert all(f"caught {bug}\n" in said for bug in bugs[1:])
