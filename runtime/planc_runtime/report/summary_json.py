"""Builders for the `summary.json` of a plan and of a run."""

from collections.abc import Iterable
from pathlib import Path

from pydantic import Field

from planc_runtime.report.case_comparison_tables import Table, tables
from planc_runtime.report.finding_list import ListedFinding, list_findings
from planc_runtime.report.model import PlanReport, RunReport
from planc_runtime.results.json_record import write_record
from planc_runtime.results.manifest import DID_NOT_RUN
from planc_runtime.results.quality_gate_results import GateResults
from planc_runtime.results.run_summary import (
    FindingEntry,
    PlanEntry,
    PlanSummary,
    RunSummary,
    ScenarioEntry,
)
from planc_runtime.results.trends import MeasureTrend


class PlanSummaryWithTables(PlanSummary):
    tables: list[Table] = Field(default_factory=list)
    """The values that scenarios measured in each of their cases."""


def plan_summary(plan: PlanReport) -> PlanSummaryWithTables:
    return PlanSummaryWithTables(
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


def run_summary(
    run: RunReport, trends: Iterable[MeasureTrend] = (), trends_error: str = ""
) -> RunSummary:
    return RunSummary(
        verdict=DID_NOT_RUN if run.never_began else run.verdict,
        because=run.never_began,
        counts={verdict.value: number for verdict, number in sorted(run.counts.items())},
        unavailable=sum(each.summary.is_unavailable for each in run.scenarios),
        findings=[_finding_entry(run, each) for each in list_findings(run.current)],
        plans=[_plan_entry(run, plan) for plan in run.current],
        did_not_run=list(run.did_not_run),
        phases=list(run.phases),
        earlier=[_plan_entry(run, plan) for plan in run.earlier],
        trends=list(trends),
        trends_error=trends_error,
    )


def write_run_summary(path: Path, summary: RunSummary, gates: GateResults | None) -> None:
    if gates is None:
        write_record(path, summary, exclude=set(GateResults.model_fields))
    else:
        write_record(path, summary.model_copy(update=dict(gates)))


def _finding_entry(run: RunReport, listed: ListedFinding) -> FindingEntry:
    return FindingEntry(
        id=listed.finding.id,
        damage=listed.finding.damage.value,
        headline=listed.finding.headline,
        line=listed.finding.line,
        link=listed.link,
        scenarios=[each.folder.relative_to(run.folder).as_posix() for each in listed.scenarios],
    )


def _plan_entry(run: RunReport, plan: PlanReport) -> PlanEntry:
    entries = [
        ScenarioEntry(
            folder=scenario.folder.relative_to(run.folder).as_posix(),
            **scenario.summary.model_dump(include=set(ScenarioEntry.model_fields) - {"folder"}),
        )
        for scenario in plan.scenarios
    ]
    return PlanEntry(
        plan=plan.key, title=plan.title, source=plan.source, verdict=plan.verdict, scenarios=entries
    )
