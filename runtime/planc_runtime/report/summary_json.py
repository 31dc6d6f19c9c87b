"""summary.json of a plan and of a run: the same facts for programs."""

from __future__ import annotations

from collections.abc import Iterable

from pydantic import Field

from planc_runtime.report.case_tables import Table, tables
from planc_runtime.report.model import PlanReport, RunReport
from planc_runtime.report.regressions import Course
from planc_runtime.results.manifest import DID_NOT_RUN, OmittedScenario, PhaseSummary
from planc_runtime.results.summary import Record, ScenarioSummary, ScenarioVerdict
from planc_vocabulary.format_versions import RUN


class PlanSummary(Record):
    version: int = RUN
    plan: str
    title: str
    source: str
    owner: str = ""
    verdict: str
    """That of the gravest scenario, or "did not run"."""
    counts: dict[str, int]
    covers: list[str] = Field(default_factory=list)
    scenarios: list[ScenarioSummary] = Field(default_factory=list)
    did_not_run: list[OmittedScenario] = Field(default_factory=list)
    """Scenarios that were chosen and not reached."""
    tables: list[Table] = Field(default_factory=list)
    """What scenarios measured in each of their cases."""


class ScenarioLine(Record):
    """A scenario in the run's summary; all of it stands in its plan's."""

    folder: str
    """Relative to the reports' folder."""
    title: str
    test: str
    line: str
    severity: str
    backend: str
    seed: int
    verdict: ScenarioVerdict
    because: str
    skip: str | None = None
    duration: float
    wall: float
    replay: str


class PlanLine(Record):
    plan: str
    title: str
    source: str
    verdict: ScenarioVerdict
    scenarios: list[ScenarioLine]


class RunSummary(Record):
    version: int = RUN
    verdict: str
    """That of the gravest scenario, or "did not run"."""
    because: str = ""
    """Why nothing ran."""
    counts: dict[str, int]
    unavailable: int = 0
    """How many of the skipped scenarios lacked a program or a capability."""
    plans: list[PlanLine]
    did_not_run: list[OmittedScenario] = Field(default_factory=list)
    """Scenarios of these plans that were left out, or not reached."""
    phases: list[PhaseSummary] = Field(default_factory=list)
    earlier: list[PlanLine] = Field(default_factory=list)
    """What earlier runs left of other plans."""
    trends: list[Course] = Field(default_factory=list)
    """Where its measures go, beside those of the runs before."""
    trends_trouble: str = ""
    """Why nothing is known of those."""


def plan_summary(plan: PlanReport) -> PlanSummary:
    return PlanSummary(
        plan=plan.key,
        title=plan.title,
        source=plan.source,
        owner=plan.owner,
        verdict=plan.verdict if plan.scenarios else DID_NOT_RUN,
        counts={verdict.value: number for verdict, number in sorted(plan.counts.items())},
        covers=list(plan.covers),
        scenarios=[scenario.summary for scenario in plan.scenarios],
        did_not_run=list(plan.not_reached),
        tables=tables(plan),
    )


def run_summary(run: RunReport, trends: Iterable[Course] = (), trouble: str = "") -> RunSummary:
    return RunSummary(
        verdict=DID_NOT_RUN if run.never_began else run.verdict,
        because=run.never_began,
        counts={verdict.value: number for verdict, number in sorted(run.counts.items())},
        unavailable=sum(each.summary.skip == "unavailable" for each in run.scenarios),
        plans=[_plan_line(run, plan) for plan in run.current],
        did_not_run=list(run.did_not_run),
        phases=list(run.phases),
        earlier=[_plan_line(run, plan) for plan in run.earlier],
        trends=list(trends),
        trends_trouble=trouble,
    )


def _plan_line(run: RunReport, plan: PlanReport) -> PlanLine:
    lines = [
        ScenarioLine(
            folder=scenario.folder.relative_to(run.folder).as_posix(),
            **scenario.summary.model_dump(include=set(ScenarioLine.model_fields) - {"folder"}),
        )
        for scenario in plan.scenarios
    ]
    return PlanLine(
        plan=plan.key, title=plan.title, source=plan.source, verdict=plan.verdict, scenarios=lines
    )
