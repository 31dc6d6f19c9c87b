"""Rendering of summary.md, for a build's summary page or a pull request comment.

Scenarios that did not pass come first. GitHub limits a comment to 65,536 characters, so content is
dropped in this order until it fits: most failure details, the rows of passed scenarios, and the
tables of measurements. The text then refers to the HTML index, which has everything.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from html import escape as as_markup

from planc_host.text_sanitizer import sanitize
from planc_runtime.report.case_comparison_tables import Line, Table, tables
from planc_runtime.report.failure_groups import FailureGroup, group_failures
from planc_runtime.report.finding_list import list_findings
from planc_runtime.report.model import PlanReport, RunReport, ScenarioReport
from planc_runtime.report.plain_text import describe, idle_faults, in_short, seconds, totals
from planc_runtime.report.severity_counts import DEFAULT_SEVERITY, by_severity
from planc_runtime.results.manifest import DID_NOT_RUN
from planc_runtime.results.quality_gate_results import GateResults
from planc_runtime.results.summary import ScenarioVerdict
from planc_vocabulary.phrases import shorten
lazy from planc_runtime.report.coverage_table import CoverageTable
lazy from planc_runtime.results.findings import list_heading

MAX_LENGTH = 56_000
"""The maximum number of characters, which leaves room for the gates above."""
GATE_DETAILS = 20
"""The maximum number of detail lines per gate. The index page has all of them."""
COVERAGE_ROWS, COVERAGE_COLUMNS = 40, 12
"""The maximum numbers of components and of plans in the table of code coverage."""
SIGN = {
    ScenarioVerdict.PASSED: "✅",
    ScenarioVerdict.FAILED: "❌",
    ScenarioVerdict.ERROR: "💥",
    ScenarioVerdict.INCONCLUSIVE: "❔",
    ScenarioVerdict.INTERRUPTED: "✋",
    ScenarioVerdict.XFAILED: "🐞",
    ScenarioVerdict.SKIPPED: "⏭️",
}
LEFT_OUT = 20
"""The maximum number of listed scenarios that did not run."""
FINDINGS = 50
"""The maximum number of listed findings."""
LINES = 60
"""The maximum number of detail lines per scenario."""
MAX_WIDTH = 400
"""The maximum number of characters per detail line."""
_TITLE = 100
SPECIAL = re.compile(r"([\\`*_{}\[\]<>()#+\-.!|~&])")
MENTION = re.compile(r"([@#])(?=\w)")
"""The characters that would mention a user or reference an issue."""
JOINER = "\N{WORD JOINER}"


@dataclass(frozen=True, slots=True)
class DetailLevel:
    """The level of detail of a summary."""

    detailed: int
    """The number of failure groups whose first scenario is shown in detail."""
    is_success: bool
    """Whether each passed or skipped scenario has a row."""
    tables: bool
    """Whether the tables of measurements per case are included."""


DETAIL_LEVELS = (
    DetailLevel(1_000_000, is_success=True, tables=True),
    DetailLevel(20, is_success=True, tables=True),
    DetailLevel(20, is_success=False, tables=True),
    DetailLevel(20, is_success=False, tables=False),
    DetailLevel(5, is_success=False, tables=False),
    DetailLevel(0, is_success=False, tables=False),
)


def render(
    run: RunReport, gates: GateResults | None = None, code: CoverageTable | None = None
) -> str:
    """Render summary.md: the totals, any findings, gates and code coverage, and the verdicts."""
    findings, coverage = "\n".join(_findings(run)), render_coverage(code) if code else ""
    above = [findings, _gates(gates) if gates else "", coverage]
    parts = [f"## planc: {totals(run)}", *above, _body(run, len(findings) + len(coverage))]
    return "\n\n".join(filter(None, (part.rstrip() for part in parts))) + "\n"


def _findings(run: RunReport) -> Iterator[str]:
    """A relative link leads nowhere in a comment, so an entry has only the id."""
    if (listed := list_findings(run.current))[1:]:
        yield from (f"### {list_heading(len(listed))}", "")
        for number, each in enumerate(listed[:FINDINGS], 1):
            finding, place = each.finding, shorten(each.place, _TITLE)
            text = escape(f"{finding.headline} ({finding.line} in {place})")
            yield f"{number}. **{finding.damage}** {code(finding.id)} {text}"
        if listed[FINDINGS:]:
            yield from ("", f"and {len(listed) - FINDINGS:,} more: see index\\.html")


def _gates(results: GateResults) -> str:
    of = f" of profile {escape(results.profile)}" if results.profile else ""
    lines = [f"### Gates{of}", "", "| | gate | measured | wanted |", "| --- | --- | --- | --- |"]
    for gate in results.gates:
        cells = (gate.verdict.label, gate.name, gate.measured, gate.wanted)
        lines.append(f"| {SIGN[ScenarioVerdict(cells[0])]} {' | '.join(map(escape, cells))} |")
    for gate in results.gates:
        if gate.details:
            lines += ["", f"{escape(gate.name)}:", ""]
            lines += [f"- {escape(line)}" for line in gate.details[:GATE_DETAILS]]
        if (more := len(gate.details) - GATE_DETAILS) > 0:
            lines.append(f"- and {more} more: see index\\.html")
    return "\n".join(lines)


def render_coverage(table: CoverageTable) -> str:
    return "\n".join(_code_coverage(table)).rstrip() + "\n"


def _code_coverage(table: CoverageTable) -> Iterator[str]:
    total = table.total
    yield from (f"### Code coverage: {total.lines if total.files else 'no line was measured'}", "")
    if total.files:
        with_faults = total.only_with_faults is not None
        heads = ["lines", "covered", *map(escape, table.plans[:COVERAGE_COLUMNS])]
        heads += ["only with faults"] * with_faults
        yield from (f"| component | {' | '.join(heads)} |", "| --- |" + " ---: |" * len(heads))
        for row in (*table.rows[:-1][:COVERAGE_ROWS], table.rows[-1]):
            cells = [escape(row.name), f"{row.total.lines.total:,}", row.total.lines.percent]
            cells += [each.percent for each in row.plans[:COVERAGE_COLUMNS]]
            cells += [f"{row.total.fault_only_lines:,}"] * with_faults
            yield f"| {' | '.join(cells)} |"
        yield ""
        if len(table.plans) > COVERAGE_COLUMNS or len(table.rows) > COVERAGE_ROWS + 1:
            yield from ("The whole table is in index\\.html", "")
    yield from (f"- {escape(note)}" for note in total.notes[:GATE_DETAILS])


def _body(run: RunReport, used: int) -> str:
    """Render all verdicts and the details of scenarios that did not pass, as far as they fit."""
    for level in DETAIL_LEVELS:
        text = _render(run, level)
        if len(text) <= MAX_LENGTH - used:
            return text
    whole_lines = text[: MAX_LENGTH - used].rpartition("\n")[0]
    return f"{whole_lines}\n\nThere is more: see index\\.html\n"


def _render(run: RunReport, level: DetailLevel) -> str:
    lines: list[str] = []
    if run.never_began:
        lines += [escape(run.never_began), ""]
    found = group_failures(run.scenarios)
    for cause in found[: level.detailed]:
        lines += [*_details(cause), ""]
    if len(found) > level.detailed:
        lines += ["The details of all others are in index\\.html", ""]
    lines += _overview(run)
    for plan in run.worst_first:
        lines += _plan(plan, level)
    lines += _left_out(run)
    return "\n".join(lines).rstrip() + "\n"


def _overview(run: RunReport) -> Iterator[str]:
    """Render the verdicts by phase and by severity."""
    if run.phases:
        yield from ("### Phases", "", "| phase | verdict | scenarios |", "| --- | --- | --- |")
        yield from (f"| {escape(p.name)} | {p.verdict} | {p.totals} |" for p in run.phases)
        yield ""
    if severities := by_severity(run):
        yield from ("### By severity", "", "| severity | scenarios |", "| --- | --- |")
        for severity, counts in severities:
            yield f"| {severity} | {', '.join(f'{n} {verdict}' for verdict, n in counts)} |"
        yield ""


def _left_out(run: RunReport) -> list[str]:
    """List the first scenarios that did not run."""
    missed = [*rows for rows in run.missed.values()]
    rows = [
        f"- {escape(f'{each.line}  {each.title}')}{_severity(each.severity)}"
        + (f": {escape(why)}" if (why := each.reason) else "")
        for each in missed[:LEFT_OUT]
    ]
    more = len(missed) - LEFT_OUT
    rows += [f"- and {more} more: see index\\.html"] if more > 0 else []
    return ["### Did not run", "", *rows, ""] if rows else []


def _severity(severity: str) -> str:
    return "" if severity in (DEFAULT_SEVERITY, "") else f" {code(severity)}"


def _plan(plan: PlanReport, level: DetailLevel) -> Iterator[str]:
    yield from (f"### {escape(plan.title)}", "", f"{code(plan.source)}", "")
    shown = [
        each
        for each in plan.scenarios
        if level.is_success
        or not each.is_success
        or each.summary.idle_faults
        or each.summary.known_bug
        or each.summary.has_excuses
    ]
    if shown:
        yield from (
            "| | scenario | backend, seed | time | because |",
            "| --- | --- | --- | ---: | --- |",
        )
        yield from map(_row, shown)
        yield ""
    if hidden := len(plan.scenarios) - len(shown):
        yield from (f"{hidden:,} passed or skipped", "")
    if plan.not_reached:
        yield from (f"{len(plan.not_reached):,} {DID_NOT_RUN}", "")
    if level.tables:
        for table in tables(plan):
            yield from _table(table)


def _table(table: Table) -> Iterator[str]:
    """Render a table of measurements per case."""
    yield from (f"Measured: {escape(table.title)}", "")
    heads = [*table.names, "", *(measure.text for measure in table.measures)]
    ends = ["---:"] * len(table.names) + ["---"] + ["---:"] * len(table.measures)
    yield from (f"| {' | '.join(map(escape, heads))} |", f"| {' | '.join(ends)} |")
    yield from map(_case, table.lines)
    yield ""
    if table.left_out:
        yield from (f"{table.left_out} in summary\\.json", "")


def _case(line: Line) -> str:
    cells = [escape(value) for value in line.params]
    cells.append(f"{SIGN[line.row.verdict]} {line.row.verdict}")
    for cell in line.cells:
        sign = f"{SIGN[ScenarioVerdict(cell.state)]} " if cell.bad else ""
        cells.append(sign + escape(cell.text + (f" ({cell.around})" if cell.around else "")))
    return f"| {' | '.join(cells)} |"


def _row(scenario: ScenarioReport) -> str:
    summary = scenario.summary
    idle = f"idle faults, with no effect: {idle_faults(summary)}" if summary.idle_faults else ""
    caveats = (each for each in summary.caveats if not summary.is_routine(each))
    cells = [
        f"{SIGN[summary.verdict]} {summary.verdict}"
        + (" (unavailable)" if summary.is_unavailable else ""),
        escape(summary.title),
        escape(f"{summary.backend}, {summary.seed}"),
        seconds(summary.wall),
        escape("; ".join(filter(None, (in_short(summary) or idle, *caveats)))),
    ]
    return f"| {' | '.join(cells)} |"


def _details(cause: FailureGroup) -> list[str]:
    scenario, *others = cause.scenarios
    lines = describe(scenario.summary).splitlines()
    text = "\n".join(shorten(line, MAX_WIDTH) for line in lines[:LINES])
    more = "\n..." if len(lines) > LINES else ""
    # A backslash escape would be visible inside an HTML element.
    title = as_markup(_on_one_line(scenario.summary.title))
    title += f", and {len(others):,} more for the same reason" if others else ""
    return [f"<details><summary>{title}</summary>", "", fenced(text + more), "", "</details>"]


def escape(text: str) -> str:
    """Escape text so that Markdown shows it literally, on one line and without mentions."""
    return SPECIAL.sub(r"\\\1", _on_one_line(text))


def _on_one_line(text: str) -> str:
    return MENTION.sub(rf"\1{JOINER}", " ".join(sanitize(text).split()))


def code(text: str) -> str:
    """Return a code span that no backtick of the text can end."""
    longest = max((len(run) for run in re.findall("`+", text)), default=0)
    fence = "`" * (longest + 1)
    pad = " " if longest else ""
    return f"{fence}{pad}{' '.join(text.split())}{pad}{fence}"


def fenced(text: str) -> str:
    """Return a code block that no line of the text can end."""
    longest = max((len(run) for run in re.findall("`+", text)), default=0)
    fence = "`" * max(3, longest + 1)
    return f"{fence}text\n{text}\n{fence}"
