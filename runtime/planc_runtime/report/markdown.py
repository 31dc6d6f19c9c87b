"""summary.md: what a build's summary page or a pull request shows.

What is not green stands first. GitHub takes 65,536 characters for a comment; what does not fit is
left out in an order: the details of most, rows of what is green, tables of what was measured; the
index has it all, and is named.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from html import escape as as_markup

from planc_runtime.report.causes import Cause, causes
from planc_runtime.report.model import PlanReport, RunReport, ScenarioReport
from planc_runtime.report.severities import USUAL, by_severity
from planc_runtime.report.tables import Line, Table, tables
from planc_runtime.report.text import describe, in_short, seconds, totals
from planc_runtime.results.manifest import DID_NOT_RUN
from planc_runtime.results.summary import ScenarioVerdict
from planc_vocabulary.quoting import quoted

LONGEST = 56_000
"""Characters; the gates stand above them."""
SIGN = {
    ScenarioVerdict.PASSED: "✅",
    ScenarioVerdict.FAILED: "❌",
    ScenarioVerdict.ERROR: "💥",
    ScenarioVerdict.INCONCLUSIVE: "❔",
    ScenarioVerdict.INTERRUPTED: "✋",
    ScenarioVerdict.SKIPPED: "⏭️",
}
LEFT_OUT = 20
"""Scenarios that did not run and are named."""
LINES = 60
"""Of a scenario's details."""
WIDEST = 400
"""Characters of one of them."""
SPECIAL = re.compile(r"([\\`*_{}\[\]<>()#+\-.!|~&])")
MENTION = re.compile(r"([@#])(?=\w)")
"""What would call a person, or an issue, wherever it stands."""
JOINER = "\N{WORD JOINER}"


@dataclass(frozen=True, slots=True)
class Room:
    """How much of a run is told."""

    detailed: int
    """Causes of which the first scenario has its details."""
    green: bool
    """Whether green ones have a row each."""
    tables: bool
    """Whether there is a table of what was measured in each case."""


ROOMS = (
    Room(1_000_000, green=True, tables=True),
    Room(20, green=True, tables=True),
    Room(20, green=False, tables=True),
    Room(20, green=False, tables=False),
    Room(5, green=False, tables=False),
    Room(0, green=False, tables=False),
)


def render(run: RunReport) -> str:
    """Return a table of all verdicts and the details of what is not green, as far as they fit."""
    for room in ROOMS:
        text = _render(run, room)
        if len(text) <= LONGEST:
            return text
    whole_lines = text[:LONGEST].rpartition("\n")[0]
    return f"{whole_lines}\n\nThere is more: see index\\.html\n"


def _render(run: RunReport, room: Room) -> str:
    lines = [f"## planc: {totals(run)}", ""]
    if run.never_began:
        lines += [escape(run.never_began), ""]
    found = causes(run.scenarios)
    for cause in found[: room.detailed]:
        lines += [*_details(cause), ""]
    if len(found) > room.detailed:
        lines += ["The details of all others are in index\\.html", ""]
    lines += _overview(run)
    for plan in run.gravest_first:
        lines += _plan(plan, room)
    lines += _left_out(run)
    return "\n".join(lines).rstrip() + "\n"


def _overview(run: RunReport) -> Iterator[str]:
    """Lay out how each phase ended, and each severity."""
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
    """Name what did not run, as far as it is read."""
    missed = [each for rows in run.missed.values() for each in rows]
    rows = [
        f"- {escape(f'{each.line}  {each.title}')}{_severity(each.severity)}"
        + (f": {escape(why)}" if (why := each.because or each.spared) else "")
        for each in missed[:LEFT_OUT]
    ]
    more = len(missed) - LEFT_OUT
    rows += [f"- and {more} more"] if more > 0 else []
    return ["### Did not run", "", *rows, ""] if rows else []


def _severity(severity: str) -> str:
    return "" if severity in (USUAL, "") else f" {code(severity)}"


def _plan(plan: PlanReport, room: Room) -> Iterator[str]:
    yield from (f"### {escape(plan.title)}", "", f"{code(plan.source)}", "")
    shown = [each for each in plan.scenarios if room.green or not each.green]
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
    for table in tables(plan) if room.tables else ():
        yield from _table(table)


def _table(table: Table) -> Iterator[str]:
    """Lay out what was measured in each case."""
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
    cells = [
        f"{SIGN[summary.verdict]} {summary.verdict}"
        + (" (unavailable)" if summary.skip == "unavailable" else ""),
        escape(summary.title),
        escape(f"{summary.backend}, {summary.seed}"),
        seconds(summary.wall),
        escape(in_short(summary)),
    ]
    return f"| {' | '.join(cells)} |"


def _details(cause: Cause) -> list[str]:
    scenario, *others = cause.scenarios
    lines = describe(scenario.summary).splitlines()
    text = "\n".join(line if len(line) <= WIDEST else f"{line[:WIDEST]}…" for line in lines[:LINES])
    more = "\n..." if len(lines) > LINES else ""
    # Inside of markup a backslash would be seen.
    title = as_markup(_on_one_line(scenario.summary.title))
    title += f", and {len(others):,} more for the same reason" if others else ""
    return [f"<details><summary>{title}</summary>", "", fenced(text + more), "", "</details>"]


def escape(text: str) -> str:
    """Return text that Markdown shows as it is, on one line, and that calls nobody."""
    return SPECIAL.sub(r"\\\1", _on_one_line(text))


def _on_one_line(text: str) -> str:
    return MENTION.sub(rf"\1{JOINER}", " ".join(quoted(text).split()))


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
