"""Result matrix of `planc mutate`, which records whether each scenario caught the deliberately
planted bugs that it claims to catch.

Each scenario first runs on the healthy system. If it does not pass there, its results with a bug
prove nothing. Then each bug is enabled in turn. Only the verdict `failed` counts as caught, because
an inconclusive run or an error has not detected anything.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from planc.execution.runner.violation_classification import Violation, safety_first
from planc.project.project import Compiled
from planc_runtime.results.progress_messages import ScenarioResult

HEALTHY = ""
"""The key of the run without a bug."""


class Cell(StrEnum):
    CAUGHT = "caught"
    MISSED = "missed"
    """The scenario passed although the bug was enabled, so the plan is too weak."""
    UNPROVEN = "unproven"
    """The scenario was inconclusive, ended with an error or did not run."""
    SKIPPED = "skipped"
    NOT_CLAIMED = ""


@dataclass
class Row:
    plan: str
    line: str
    title: str
    claims: tuple[str, ...]
    healthy: list[ScenarioResult] = field(default_factory=list)
    planted: dict[str, list[ScenarioResult]] = field(default_factory=dict)
    broken: dict[str, list[Violation]] = field(default_factory=dict)
    """The violations in all cases of the scenario, by bug."""
    covers: tuple[str, ...] = ()
    source: str = ""

    @property
    def proven(self) -> list[str]:
        """The bugs that the scenario caught, provided that it passes without them."""
        passes_when_healthy = self.healthy_verdict == "passed"
        return [bug for bug in self.claims if passes_when_healthy and self.cell(bug) is Cell.CAUGHT]

    def cell(self, bug: str) -> Cell:
        """Return the result for one bug. It is caught if any case of the scenario catches it."""
        if bug not in self.claims:
            return Cell.NOT_CLAIMED
        verdicts = _verdicts(self.planted.get(bug, []))
        if "failed" in verdicts:
            return Cell.CAUGHT
        if verdicts and verdicts <= {"skipped"}:
            return Cell.SKIPPED
        if "passed" in verdicts and verdicts <= {"passed", "skipped"}:
            return Cell.MISSED
        return Cell.UNPROVEN

    def caught_by(self, bug: str) -> list[Violation]:
        """Return the expectations that caught a bug, safety properties first."""
        return safety_first(self.broken.get(bug, [])) if self.cell(bug) is Cell.CAUGHT else []

    @property
    def place(self) -> str:
        return f"{self.line}  `{self.title}`"

    @property
    def healthy_verdict(self) -> str:
        """The worst verdict of the healthy run, or "not run"."""
        order = ("failed", "error", "interrupted", "inconclusive", "passed", "skipped")
        verdicts = _verdicts(self.healthy)
        return next((verdict for verdict in order if verdict in verdicts), "not run")

    @property
    def deciding_runs(self) -> list[ScenarioResult]:
        """One healthy run of each case: that of a backend which could run it, if there was one."""
        ranked = sorted(self.healthy, key=lambda each: (each.has_run, each.unavailable))
        return list({each.case: each for each in ranked}.values())

    @property
    def known_bug(self) -> str:
        """The reason why it is left out. A marked row leaves out only its own tests."""
        reasons = [each.known_bug for each in self.healthy]
        return max(reasons, default="") if self.skipped or all(reasons) else ""

    @property
    def skipped(self) -> bool:
        return self.healthy_verdict == "skipped"


def _verdicts(outcomes: Iterable[ScenarioResult]) -> set[str]:
    """A backend that cannot run a scenario leaves it to the next one."""
    return {each.verdict if each.has_run else "skipped" for each in outcomes}


@dataclass
class Matrix:
    bugs: Sequence[str]
    rows: Sequence[Row]

    @property
    def covered(self) -> dict[str, list[Row]]:
        """The scenarios by the catalogue rows that they cover."""
        rows_by_requirement: dict[str, list[Row]] = {}
        for row in self.rows:
            for name in row.covers:
                rows_by_requirement.setdefault(name, []).append(row)
        return dict(sorted(rows_by_requirement.items()))

    @property
    def untried(self) -> list[str]:
        """The bugs that only skipped scenarios claim."""
        ran = [row for row in self.rows if not row.skipped]
        tried = {bug for row in ran for bug in row.claims if row.cell(bug) is not Cell.SKIPPED}
        return [bug for bug in self.bugs if bug not in tried]

    @property
    def findings(self) -> list[str]:
        """One sentence for each missed bug and each scenario that does not pass without a bug."""
        return [*self._findings_of(row) for row in self.rows]

    @property
    def remarks(self) -> list[str]:
        """Notes for a reviewer, which do not fail the command.

        They name scenarios that claim no bug, since nothing shows that those can fail. They also
        name bugs that no safety property catches, since nothing shows that a plan would detect
        their damage.
        """
        notes = [
            f"{row.place} is left out as a known bug: {row.known_bug}"
            if row.known_bug
            else f"{row.place} catches nothing"
            for row in self.rows
            if row.known_bug or not row.claims
        ]
        return notes + [note for bug in self.bugs if (note := self._incidental_catch(bug))]

    def _incidental_catch(self, bug: str) -> str:
        """Return a note if a bug was caught, but not by a safety property."""
        catches = [*row.caught_by(bug) for row in self.rows]
        if not catches or any(catch.is_safety for catch in catches):
            return ""
        kinds = " and ".join(dict.fromkeys(catch.kind for catch in catches))
        first = f"{catches[0].line}  `{catches[0].text}`"
        return (
            f"no safety property catches `{bug}`, only {kinds} ({first}); check that this is "
            "intended"
        )

    def _findings_of(self, row: Row) -> Iterable[str]:
        where = row.place
        if row.healthy_verdict not in ("passed", "skipped"):
            yield f"{where} does not pass on the healthy system: {row.healthy_verdict}"
        if row.skipped:
            return
        for bug in row.claims:
            match row.cell(bug):
                case Cell.MISSED:
                    yield f"{where} passes although `{bug}` is planted"
                case Cell.UNPROVEN:
                    yield f"{where} is inconclusive for `{bug}`: {_inconclusive_reason(row, bug)}"


def proven_by(rows: Iterable[Row]) -> list[str]:
    return list(dict.fromkeys(bug for row in rows for bug in row.proven))


Evidence = Callable[[str, ScenarioResult], Sequence[Violation]]
"""Returns the violations of a failed run, given its bug and its result."""


def build(
    compiled: Compiled,
    runs: Mapping[str, Sequence[ScenarioResult]],
    evidence: Evidence = lambda bug, outcome: (),
) -> Matrix:
    """Build the matrix from the results by bug. The key HEALTHY holds the run without a bug."""
    rows: dict[tuple[str, str], Row] = {}
    for plan in compiled.plans:
        name = plan.source.rpartition("/")[2]
        for scenario in plan.scenarios:
            line = f"{name}:{scenario.line}"
            rows[plan.key, scenario.test] = Row(
                plan.key,
                line,
                scenario.title,
                scenario.catches,
                covers=scenario.covers,
                source=plan.source,
            )
    for bug, outcomes in runs.items():
        for outcome in outcomes:
            row = rows.get((outcome.plan, outcome.function))
            if row is None:
                continue
            if bug == HEALTHY:
                row.healthy.append(outcome)
            else:
                row.planted.setdefault(bug, []).append(outcome)
                if outcome.verdict == "failed":
                    row.broken.setdefault(bug, []).extend(evidence(bug, outcome))
    return Matrix([bug for bug in runs if bug != HEALTHY], list(rows.values()))


def _inconclusive_reason(row: Row, bug: str) -> str:
    reasons = [o.because for o in row.planted.get(bug, []) if o.has_run and o.verdict != "passed"]
    return reasons[0] if reasons else "it did not run"
