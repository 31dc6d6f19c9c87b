"""What the runs of `explore together` have tried and found in a hunt."""

import os
from dataclasses import dataclass, field
from typing import NamedTuple

from planc.execution.runner.violation_classification import SAFETY
from planc.hunt.findings.standing import Standing
from planc_runtime.results.damage import Damage, damage_of
from planc_runtime.results.failure_text import evidence_rows, row_lines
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


class OverlapFinding(NamedTuple):
    standing: Standing
    lines: list[str]
    """The harm, and then what the user has said or can do about it."""
    damage: Damage


@dataclass
class OverlapResults:
    statements: dict[str, list[str]] = field(default_factory=dict)
    """For the location of each scenario, what it has tried and left out."""
    findings: list[OverlapFinding] = field(default_factory=list)
    trials: int = 0
    is_undecided: bool = False

    def lines(self) -> list[str]:
        return [f"overlaps of {at}: {each}" for at, own in self.statements.items() for each in own]

    def entries(self, standing: Standing) -> list[list[str]]:
        return [each.lines for each in self.findings if each.standing is standing]

    def add(self, location: str, summary: ScenarioSummary, report: str) -> None:
        """Add the run of one case. `report` is the path of its page, if it has one."""
        results, lines = summary.expectations, self.statements[location]
        counts = [each.data for each in results if "trials_left" in each.data]
        trials, left = (sum(each[key] for each in counts) for key in ("trials", "trials_left"))
        self.trials += trials
        if counts:
            rest = f"{left} still left; allow more time with `--for`" if left else "none left"
            lines.append(f"{plural(trials, 'trial')}, {rest}")
        found = [_finding(each, summary, report) for each in results if _is_harm(each)]
        self.findings += found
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


def _finding(result: ExpectationSummary, summary: ScenarioSummary, report: str) -> OverlapFinding:
    lines = [f"{result.line}: {result.measured or result.text}"]
    if result.result == "xfailed" or summary.verdict is ScenarioVerdict.XFAILED:
        reason = result.known_bug or summary.known_bug
        return OverlapFinding(
            Standing.KNOWN_BUG, [*lines, f"its reason: {reason}"], damage_of(result)
        )
    if result.story is not None:
        lines += row_lines(evidence_rows(result.story))
    lines.append(f"replay: {result.data.get('replay', summary.replay)}")
    if report:
        own = (e for e in findings_of(summary) if result in e.reported.checks)
        links = (os.path.join(os.path.dirname(report), each.link(summary.plan)) for each in own)
        lines.append(f"report: {next(links, report)}")
    return OverlapFinding(Standing.FINDING, lines, damage_of(result))
