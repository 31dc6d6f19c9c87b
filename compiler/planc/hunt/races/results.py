"""What the runs of `explore together` have tried and found in a hunt."""

import os
from collections.abc import Iterator
from dataclasses import dataclass, field

from planc.execution.runner.violation_classification import SAFETY
from planc.hunt.findings.listed_entry import ListedEntry
from planc.hunt.findings.standing import Standing
from planc_runtime.results.damage import damage_of
from planc_runtime.results.failure_text import reported_rows, row_lines
from planc_runtime.results.findings import findings_of
from planc_runtime.results.summary import (
    ExpectationSummary,
    ScenarioSummary,
    ScenarioVerdict,
    excuse_lines,
)
from planc_vocabulary.phrases import plural

NO_TIME = "the scenario did not fit into the hunt; allow more time with `--for`"
_UNDECIDED = (ScenarioVerdict.FAILED, ScenarioVerdict.INCONCLUSIVE, ScenarioVerdict.ERROR)


@dataclass
class OverlapResults:
    statements: dict[str, list[str]] = field(default_factory=dict)
    """For the location of each scenario, what it has tried and left out."""
    findings: list[ListedEntry] = field(default_factory=list)
    trials: int = 0
    is_undecided: bool = False

    def lines(self) -> list[str]:
        return [f"overlaps of {at}: {each}" for at, own in self.statements.items() for each in own]

    def entries(self, standing: Standing) -> list[ListedEntry]:
        return [each for each in self.findings if each.standing is standing]

    def add(self, location: str, summary: ScenarioSummary, report: str) -> None:
        """Add the run of one case. `report` is the path of its page, if it has one."""
        results, lines = summary.expectations, self.statements[location]
        counts = [each.data for each in results if "trials_left" in each.data]
        trials, left = (sum(each[key] for each in counts) for key in ("trials", "trials_left"))
        self.trials += trials
        if counts:
            rest = f"{left} still left; allow more time with `--for`" if left else "none left"
            lines.append(f"{plural(trials, 'trial')}, {rest}")
        found = list(_entries(summary, report))
        for entry in found:
            # The rows of a table share an id.
            if not (entry.id and any(each.id == entry.id for each in self.findings)):
                self.findings.append(entry)
        has_new = any(each.standing is Standing.FINDING for each in found)
        is_undecided = summary.verdict in _UNDECIDED and not has_new
        self.is_undecided |= is_undecided
        if summary.verdict is ScenarioVerdict.INTERRUPTED:
            lines.append(NO_TIME)
        elif is_undecided or not counts:
            lines.append(f"{summary.verdict}: {summary.because}")
        lines += [*excuse_lines(summary), *summary.remarks]


def _is_harm(result: ExpectationSummary) -> bool:
    """The other runs of the hunt may have caused a failure of any other concern."""
    return result.concern == SAFETY and result.result in ("failed", "xfailed")


def _entries(summary: ScenarioSummary, report: str) -> Iterator[ListedEntry]:
    findings = findings_of(summary)
    for result in filter(_is_harm, summary.expectations):
        headline = f"{result.line}: {result.measured or result.text}"
        finding = next((each for each in findings if result in each.reported.checks), None)
        if result.result == "xfailed" or summary.verdict is ScenarioVerdict.XFAILED:
            reason = f"its reason: {result.known_bug or summary.known_bug}"
            yield ListedEntry(Standing.KNOWN_BUG, damage_of(result), headline, [reason])
            continue
        if finding is not None and result is not finding.reported.rounds[0]:
            continue
        rows = reported_rows(finding.reported) if finding else []
        evidence = row_lines(row for row in rows if row.label != "measured")
        details = [*evidence, f"replay: {result.data.get('replay', summary.replay)}"]
        entry = ListedEntry(Standing.FINDING, damage_of(result), headline, details, report=report)
        if finding is not None:
            link = report and os.path.join(os.path.dirname(report), finding.link(summary.plan))
            entry = entry._replace(id=finding.id, report=link)
        yield entry
