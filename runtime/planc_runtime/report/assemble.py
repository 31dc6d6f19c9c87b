"""Report pipeline, which analyzes the results of a run and then writes every report file.

`planc run` evaluates its gates between the two steps, so each file is rendered once.
"""

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from planc_host.atomic_files import write_atomically
from planc_runtime.report import html, junit, markdown, summary_json, trend_store
from planc_runtime.report.code_coverage import RunCoverage, collect_coverage
from planc_runtime.report.join_jsonl import join_lines
from planc_runtime.report.model import PlanReport, RunReport
from planc_runtime.report.regressions import measure_trends
from planc_runtime.report.results_reader import SCENARIOS, plan_order, read_run
from planc_runtime.results.carried_results import read_carried
from planc_runtime.results.coverage_totals import Coverage
from planc_runtime.results.json_record import write_record
from planc_runtime.results.junit_xml_serializer import FILE_NAME as JUNIT
from planc_runtime.results.manifest import RUN_COVERAGE
from planc_runtime.results.quality_gate_results import GateResults, GateVerdict, read_gates
from planc_runtime.results.run_summary import RunSummary
from planc_runtime.results.write_errors import explain_write_errors
lazy from planc_runtime.report.coverage_files import write_coverage
lazy from planc_runtime.report.coverage_table import coverage_table
lazy from planc_runtime.report.rerun import as_scenario

INDEX = "index.html"
TRENDS = "trends.html"


@dataclass(frozen=True)
class Analysis:
    """The results of a run, with the values that are derived from several scenarios or runs."""

    run: RunReport
    summary: RunSummary
    coverage: RunCoverage | None
    history: Mapping[str, trend_store.Trend]
    """The earlier runs, by plan key."""


@dataclass(frozen=True)
class Assembled:
    run: RunReport
    index: Path


def assemble(reports: Path) -> Assembled:
    """Analyze and render a report directory, with the gates that are stored in it."""
    analysis, gates = analyze(reports), read_gates(reports)
    job = analysis.run.extent.job if analysis.run.extent else None
    if gates and job and len(job.scenarios) != (count := len(analysis.run.scenarios)):
        # The folders of several jobs were copied over each other.
        for gate in gates.gates:
            gate.verdict = GateVerdict.INCONCLUSIVE
            gate.measured = f"evaluated for {len(job.scenarios)} of these {count} results"
            gate.details = ["`planc run --merge DIR...` evaluates the gates of several jobs"]
    return render(analysis, gates)


def analyze(reports: Path) -> Analysis:
    """Read a run, combine its coverage data and add it to the trend store. Raises CannotRun."""
    with explain_write_errors(reports):
        run = read_run(reports)
        coverage = collect_coverage(run)
        new_baseline = bool(run.extent and run.extent.new_baseline)
        continued = {each.plan for each in read_carried(reports)}
        history = trend_store.record_runs(
            reports, run.plans, new_baseline=new_baseline, continued=continued
        )
        summary = summary_json.run_summary(
            run, measure_trends(run, history), trend_store.store_error(history)
        )
    return Analysis(run, summary, coverage, history)


def render(analysis: Analysis, gates: GateResults | None = None) -> Assembled:
    """Write the reports of each plan and of the whole run.

    Raises CannotRun if a file cannot be written. Files that were already written stay complete.
    """
    run, reports, coverage = analysis.run, analysis.run.folder, analysis.coverage
    code = coverage_table(coverage, gates) if coverage else None
    with explain_write_errors(reports):
        if coverage is not None and code is not None:
            write_coverage(run, coverage)
            write_atomically(reports / RUN_COVERAGE / "table.md", markdown.render_coverage(code))
        measured = coverage.plans if coverage else {}
        for plan in run.not_begun:
            # This folder marks the results of a plan, so that they are found after it is deleted.
            (plan.folder / SCENARIOS).mkdir(parents=True, exist_ok=True)
            _write_summary(plan)
        _write_junit(run)  # The pages link only to files that exist.
        views = [_render_plan(plan, measured.get(plan.key), gates) for plan in run.current]
        views += [html.view(plan, None) for plan in run.earlier]
        junit.write_gates(reports, gates)
        summary_json.write_run_summary(reports / "summary.json", analysis.summary, gates)
        write_atomically(reports / "summary.md", markdown.render(run, gates, code))
        write_atomically(reports / TRENDS, html.render_trends(run, analysis.history, gates))
        write_atomically(
            reports / INDEX, html.render_index(run, views, analysis.history, gates, code)
        )
    return Assembled(run, reports / INDEX)


def render_coverage(reports: Path) -> Path | None:
    """Write only the coverage reports, and return their index. Raises CannotRun."""
    with explain_write_errors(reports):
        if (coverage := collect_coverage(run := read_run(reports))) is None:
            return None
        write_coverage(run, coverage)
    return reports / RUN_COVERAGE / INDEX if coverage.total.files else None


def _render_plan(
    plan: PlanReport, coverage: Coverage | None, gates: GateResults | None
) -> html.PlanView:
    join_lines(plan)
    _write_summary(plan)
    view = html.view(plan, coverage)
    write_atomically(plan.folder / INDEX, html.render_plan(view, gates))
    return view


def _write_junit(run: RunReport) -> None:
    """Write the file of each plan, with the earlier results that `--lf` has kept."""
    carried = defaultdict(list)
    for result in read_carried(run.folder):
        carried[result.plan].append(as_scenario(result, run.folder / result.plan))
    # The file of a deleted plan is gone, and must not return.
    others = (e for e in run.earlier if e.key in carried and (e.folder / JUNIT).is_file())
    for plan in (*run.current, *run.not_begun, *(replace(e, scenarios=()) for e in others)):
        by_name = {each.name: each for each in (*plan.scenarios, *carried[plan.key])}
        scenarios = tuple(sorted(by_name.values(), key=plan_order))
        write_atomically(plan.folder / JUNIT, junit.render(replace(plan, scenarios=scenarios)))


def _write_summary(plan: PlanReport) -> None:
    write_record(plan.folder / "summary.json", summary_json.plan_summary(plan))
