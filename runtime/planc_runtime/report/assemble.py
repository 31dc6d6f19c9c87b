"""The body of reporting: read the scenarios' folders, write everything that is made from them."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.files import write_whole
from planc_runtime.report import gates, html, junit, markdown, summary_json, trend_store
from planc_runtime.report.code_coverage import combine_coverage
from planc_runtime.report.collect import SCENARIOS, line_number, read_run
from planc_runtime.report.join_jsonl import join_lines, remove_tree
from planc_runtime.report.model import PlanReport, RunReport
from planc_runtime.report.regressions import measure_trends
from planc_runtime.results import manifest
from planc_runtime.results.summary import Record
from planc_runtime.results.write_errors import check_writable, explain_write_errors

INDEX = "index.html"
TRENDS = "trends.html"


@dataclass(frozen=True)
class Assembled:
    run: RunReport
    index: Path


def continue_run(reports: Path, plans: Iterable[str], *, anew: bool = False) -> None:
    """Prepare the folder for the next phase of a run: what the phases before have left stays."""
    known = manifest.read_manifest(reports)
    before = known.plans if known else []
    with explain_write_errors(reports):
        for key in set(plans) - set(before):
            clear(reports, key)
        told = known or manifest.RunManifest(anew=anew)
        told.plans = sorted({*before, *plans})
        manifest.write_manifest(reports, told)


def begin_run(reports: Path, plans: Iterable[str], *, anew: bool = False) -> None:
    """Prepare the folder for a run of these plans (their keys).

    What an earlier run left of them goes, so that what stands there is one run's, and so do the
    gates that run was held to; other plans stay. Raises CannotRun when the folder can't be written.
    """
    with explain_write_errors(reports):
        check_writable(reports)
        remove_tree(reports / gates.FILE)
        keys = sorted(plans)
        manifest.write_manifest(reports, manifest.RunManifest(plans=keys, anew=anew))
        for key in keys:
            clear(reports, key)


def record_omitted(
    reports: Path, scenarios: Iterable[manifest.OmittedScenario], *, goes_on: bool = False
) -> None:
    """Add scenarios that did not run to what is known of this run.

    A run that goes on where an earlier phase ended has left out what neither of them ran. Plans
    that it was to run and did not reach are its own. Raises CannotRun when it can't be written.
    """
    known = manifest.read_manifest(reports)
    if known is None:
        return
    rows = sorted(scenarios, key=lambda row: (row.plan, line_number(row.line)))
    if goes_on:
        before = {(row.plan, row.line, row.title) for row in known.did_not_run}
        rows = [row for row in rows if (row.plan, row.line, row.title) in before]
    if rows != known.did_not_run:
        known.did_not_run = rows
        with explain_write_errors(reports):
            manifest.write_manifest(reports, known)
        continue_run(reports, {row.plan for row in rows if row.because})


def record_unaffected(reports: Path, scenarios: Iterable[manifest.OmittedScenario]) -> None:
    """Add the scenarios that no change can affect to this run. Raises CannotRun."""
    known = manifest.read_manifest(reports) or manifest.RunManifest()
    told = {(row.plan, row.line): row for row in scenarios}
    others = [row for row in known.did_not_run if (row.plan, row.line) not in told]
    known.did_not_run = [*others, *told.values()]
    with explain_write_errors(reports):
        manifest.write_manifest(reports, known)


def record_phases(reports: Path, phases: Iterable[manifest.PhaseSummary], stopped: str) -> None:
    """Add the phases of this run, and why it stopped if it did. Raises CannotRun."""
    known = manifest.read_manifest(reports)
    if known is None:
        return
    known.phases = list(phases)
    for row in known.did_not_run:
        row.because = row.because and (stopped or row.because)
    with explain_write_errors(reports):
        manifest.write_manifest(reports, known)


def clear(reports: Path, key: str) -> None:
    """Remove what a run has left of a plan; raises OSError."""
    folder = reports / key
    if not folder.resolve().is_relative_to(reports.resolve()) or folder == reports:
        return
    for name in OF_A_PLAN:
        remove_tree(folder / name)


def record_not_started(reports: Path, plans: Iterable[str], because: str) -> None:
    """Say that a run of these plans did not begin, where its reports would stand.

    What an earlier run left of them would be taken for this one's. Raises CannotRun.
    """
    begin_run(reports, plans)
    with explain_write_errors(reports):
        manifest.write_manifest(reports, manifest.RunManifest(because=because))
    assemble(reports)


OF_A_PLAN = (
    "scenarios",
    "coverage",
    "coverage.xml",
    "events.jsonl",
    "history.jsonl",
    "index.html",
    "junit.xml",
    "summary.json",
)


def assemble(reports: Path) -> Assembled:
    """Write the reports of every plan and the pages over all of them.

    Raises CannotRun when something can't be written; files already written stay whole.
    """
    with explain_write_errors(reports):
        run = read_run(reports)
        judged = gates.read(reports)
        views = [_assemble_plan(plan, judged) for plan in run.current]
        for plan in run.not_begun:
            # By this folder the results of a plan are found when the plan is gone.
            (plan.folder / SCENARIOS).mkdir(parents=True, exist_ok=True)
            _summarise(plan)
        views += [html.view(plan, None) for plan in run.earlier]
        known = trend_store.record_runs(
            reports, run.plans, anew=bool(run.extent and run.extent.anew)
        )
        found = list(measure_trends(run, known))
        summary = _json(summary_json.run_summary(run, found, trend_store.store_error(known)))
        told = markdown.render(run)
        if judged is not None:
            summary = gates.in_json(summary, judged)
            told = gates.in_markdown(told, judged)
        write_whole(reports / "summary.json", summary)
        write_whole(reports / "summary.md", told)
        write_whole(reports / TRENDS, html.render_trends(run, known, judged))
        write_whole(reports / INDEX, html.render_index(run, views, known, judged))
    return Assembled(run, reports / INDEX)


def _assemble_plan(plan: PlanReport, judged: gates.GateResults | None) -> html.PlanView:
    join_lines(plan)
    measured = combine_coverage(plan)
    _summarise(plan)
    view = html.view(plan, measured)
    write_whole(plan.folder / INDEX, html.render_plan(view, judged))
    return view


def _summarise(plan: PlanReport) -> None:
    write_whole(plan.folder / "junit.xml", junit.render(plan))
    write_whole(plan.folder / "summary.json", _json(summary_json.plan_summary(plan)))


def _json(record: Record) -> str:
    return record.model_dump_json(indent=2) + "\n"
