"""Data classes that hold the results of a run, its plans and their scenarios for the reports."""

import os
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from planc_host.output_folders import path_in_repository
from planc_runtime.results.manifest import OmittedScenario, PhaseSummary, RunManifest
from planc_runtime.results.progress_messages import OK_VERDICTS
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.severities import SEVERITIES
lazy from planc_runtime.results.findings import Finding, findings_of

WORST_FIRST = (
    ScenarioVerdict.FAILED,
    ScenarioVerdict.ERROR,
    ScenarioVerdict.INTERRUPTED,
    ScenarioVerdict.INCONCLUSIVE,
    ScenarioVerdict.XFAILED,
    ScenarioVerdict.PASSED,
    ScenarioVerdict.SKIPPED,
)
"""The combined verdict of several scenarios is the first of these that any of them has."""

GREEN = frozenset(map(ScenarioVerdict, OK_VERDICTS))


@dataclass(frozen=True)
class ScenarioReport:
    summary: ScenarioSummary
    folder: Path

    @property
    def name(self) -> str:
        """The folder's name, which is unique within the plan."""
        return self.folder.name

    @property
    def is_success(self) -> bool:
        return self.summary.verdict in GREEN

    @cached_property
    def findings(self) -> list[Finding]:
        return [] if self.is_success else findings_of(self.summary)


@dataclass(frozen=True)
class PlanReport:
    key: str
    """The plan's path inside the reports folder, such as "consensus/first"."""
    folder: Path
    scenarios: tuple[ScenarioReport, ...]
    not_reached: tuple[OmittedScenario, ...] = ()
    """The plan's scenarios that the last run selected but did not reach."""

    @property
    def title(self) -> str:
        return self._first.plan_title or self.key

    @property
    def source(self) -> str:
        return self._first.source

    @cached_property
    def path_in_repository(self) -> str:
        """The path by which a build server links to the plan, if its project is on this host."""
        roots = (*self.folder.absolute().parents, Path.cwd())
        root = next((each for each in roots if os.path.isfile(each / self.source)), None)
        return self.source if root is None else path_in_repository(root, self.source)

    @property
    def owner(self) -> str:
        return self._first.owner

    @property
    def about(self) -> str:
        return self._first.about

    @cached_property
    def verdict(self) -> ScenarioVerdict:
        return worst_verdict(self.scenarios, cut_short=bool(self.not_reached))

    @cached_property
    def counts(self) -> Counter[ScenarioVerdict]:
        return count(self.scenarios)

    @cached_property
    def covers(self) -> tuple[str, ...]:
        return tuple(sorted({row for each in self.scenarios for row in each.summary.covers}))

    @property
    def _first(self) -> ScenarioSummary:
        """A summary with the plan's metadata, from any scenario that ran far enough to record
        it.
        """
        if not self.scenarios:
            row = self.not_reached[0]
            return ScenarioSummary(
                plan=self.key, plan_title=row.plan_title, source=row.source, title="", test=""
            )
        known = (each.summary for each in self.scenarios if each.summary.plan_title)
        return next(known, self.scenarios[0].summary)


@dataclass(frozen=True)
class RunReport:
    folder: Path
    plans: tuple[PlanReport, ...]
    """All plans that have results in the folder."""
    extent: RunManifest | None = None
    """The manifest of the last run. Without one, all results count as one run."""

    @cached_property
    def current(self) -> tuple[PlanReport, ...]:
        """The plans of the last run, which determine its verdict."""
        known = None if self.extent is None else set(self.extent.plans)
        return tuple(plan for plan in self.plans if known is None or plan.key in known)

    @property
    def worst_first(self) -> list[PlanReport]:
        """The plans of the last run, worst verdict first."""
        return sorted(self.current, key=lambda plan: WORST_FIRST.index(plan.verdict))

    @cached_property
    def earlier(self) -> tuple[PlanReport, ...]:
        """Plans with results from earlier runs only. Some may no longer exist."""
        return tuple(plan for plan in self.plans if plan not in self.current)

    @property
    def did_not_run(self) -> Sequence[OmittedScenario]:
        return self.extent.did_not_run if self.extent else ()

    @property
    def not_reached(self) -> list[OmittedScenario]:
        """The scenarios that were selected but did not run."""
        return [row for row in self.did_not_run if row.because]

    @property
    def missed(self) -> dict[str, list[OmittedScenario]]:
        """The scenarios that did not run, grouped by reason, most severe first and unselected
        last.
        """
        worst = {severity: -place for place, severity in enumerate(SEVERITIES)}
        found: dict[str, list[OmittedScenario]] = {}
        for row in sorted(
            self.did_not_run, key=lambda r: (not r.because, worst.get(r.severity, 0))
        ):
            found.setdefault(row.reason or "not selected", []).append(row)
        return found

    @cached_property
    def not_begun(self) -> tuple[PlanReport, ...]:
        """The selected plans of which the last run reached no scenario."""
        if self.extent is None:
            return ()
        keys = {row.plan for row in self.not_reached} - {plan.key for plan in self.plans}
        return tuple(
            PlanReport(key, self.folder / key, (), self.extent.not_reached(key))
            for key in sorted(keys)
        )

    @property
    def phases(self) -> Sequence[PhaseSummary]:
        return self.extent.phases if self.extent else ()

    @property
    def never_began(self) -> str:
        """The reason why nothing ran, or an empty string."""
        return self.extent.because if self.extent else ""

    @property
    def was_interrupted(self) -> bool:
        """Whether the last run ended early, which it may do after each scenario has a verdict."""
        return self.extent is not None and self.extent.unfinished_job is not None

    @cached_property
    def scenarios(self) -> tuple[ScenarioReport, ...]:
        return tuple(scenario for plan in self.current for scenario in plan.scenarios)

    @cached_property
    def verdict(self) -> ScenarioVerdict:
        return worst_verdict(self.scenarios, cut_short=bool(self.not_reached))

    @cached_property
    def counts(self) -> Counter[ScenarioVerdict]:
        return count(self.scenarios)


def worst_verdict(
    scenarios: Iterable[ScenarioReport], *, cut_short: bool = False
) -> ScenarioVerdict:
    """Return the combined verdict of scenarios. Without any, it is inconclusive.

    `cut_short` means that more scenarios should have run, so the result cannot be a pass.
    """
    seen = {scenario.summary.verdict for scenario in scenarios}
    if cut_short and seen <= GREEN:
        return ScenarioVerdict.INTERRUPTED
    if ScenarioVerdict.PASSED in seen:
        seen.discard(ScenarioVerdict.XFAILED)
    return next((v for v in WORST_FIRST if v in seen), ScenarioVerdict.INCONCLUSIVE)


def count(scenarios: Iterable[ScenarioReport]) -> Counter[ScenarioVerdict]:
    return Counter(scenario.summary.verdict for scenario in scenarios)
