"""Post-run pipeline that merges the scenario results, analyzes them and renders the reports."""

import posixpath
from collections.abc import Iterator, Mapping, Sequence
from contextlib import chdir, contextmanager, suppress
from pathlib import Path

from planc.errors import UsageError
from planc.execution.runner.report_dir import as_usage_error
from planc.execution.runner.result import NO_TESTS, RunResult, record_errors, signal_name
from planc.execution.runner.selection import UnaffectedScenario
from planc_host.report_dir_lock import ReportDir
from planc_runtime.results import manifest
from planc_runtime.results.merge import merge_concurrent_runs
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.quality_gate_results import GateResults, write_gates
from planc_runtime.results.report_outputs import claim_for_run, outputs_of_run
from planc_runtime.results.run_summary import RunSummary
from planc_runtime.results.summary import ScenarioSummary
from planc_runtime.results.write_errors import explain_write_errors
lazy from planc_runtime.report import (
    Analysis,
    Rerun,
    RunCoverage,
    analyze,
    record_interruption,
    render,
)
lazy from planc_runtime.report.html import compile_templates
lazy from planc_runtime.results.carried_results import CarriedResult

_CUT_OFF = "it was cut off before the first scenario"


def preload() -> None:
    """Load what only the end of a run needs. Call it while the scenarios run on another CPU."""
    # Nothing here uses these modules, but the end of the run does.
    import rich.console  # noqa: PLC0415
    import rich.table  # noqa: F401, PLC0415

    compile_templates()
    for record in (RunSummary, ScenarioSummary, GateResults, manifest.RunManifest, manifest.Job):
        record.model_rebuild()


def _analyze(folder: Path) -> Analysis:
    return analyze(folder)


class RunReports:
    """The reports of one run. Call one of the `analyze` methods, evaluate gates, then `render`."""

    def __init__(self, directory: ReportDir, root: Path) -> None:
        self._directory = directory
        self._root = root
        self._analysis: Analysis | None = None
        self._rerun: Rerun | None = None
        self.kept: Mapping[str, CarriedResult] = {}
        """The results of the earlier run that `--lf` has not replaced, by their folders."""

    @property
    def folder(self) -> Path:
        return self._directory.folder

    @property
    def summary(self) -> RunSummary | None:
        """The summary of the run. It is None if there is nothing to report."""
        return None if self._analysis is None else self._analysis.summary

    @property
    def coverage(self) -> RunCoverage | None:
        """The code coverage of this run, if it was measured."""
        return None if self._analysis is None else self._analysis.coverage

    def begin(self, plans: Sequence[str], rerun: Rerun | None = None) -> None:
        """Withdraw the earlier reports of the plans with these keys. Raises UsageError.

        If this process is killed from now on, no report has the verdict of an earlier run.
        """
        self._rerun = rerun
        if not _has_reports(self.folder):
            return
        with self._in_project():
            if rerun is not None:
                rerun.begin()
            manifest.record_not_started(self.folder, plans, _CUT_OFF)
            if rerun is None:
                manifest.discard_earlier_results(self.folder)

    def analyze(
        self, result: RunResult, plans: Sequence[str], unaffected: Sequence[UnaffectedScenario] = ()
    ) -> None:
        """Analyze a run of the plans with these keys.

        The outcomes of `result` are replaced with the stored ones, from which the reports are
        rendered too. Any error in writing the reports is added to it.
        """
        with record_errors(result), self._in_project():
            merge_concurrent_runs(self._directory)
            if not result.started:
                self._analyze_not_started(plans, _reason_for_no_start(result))
                return
            if unaffected and result.outcomes:
                manifest.record_unaffected(self.folder, map(_omitted, unaffected))
            if result.ended_abruptly and not result.progress.error:
                _record_abrupt_end(self.folder, result.status)
            if self._rerun is not None:
                self.kept = self._rerun.finish().kept
            self._analysis = _analyze(self.folder)
            if self._rerun is not None:
                plans = [plan.key for plan in self._analysis.run.current]
            result.progress.outcomes = stored_results(self._analysis, plans, result.outcomes)

    def analyze_unaffected(self, unaffected: Sequence[UnaffectedScenario], reason: str) -> None:
        """Analyze a run in which no change affects any scenario. Raises UsageError."""
        with self._in_project():
            manifest.record_not_started(self.folder, (), reason)
            manifest.record_unaffected(self.folder, map(_omitted, unaffected))
            self._analysis = _analyze(self.folder)

    def render_empty(self, plans: Sequence[str]) -> None:
        """Report a run that rightly has no scenario. Raises UsageError."""
        with self._in_project():
            manifest.record_not_started(self.folder, plans, "this shard has no scenario")
            self._analysis = _analyze(self.folder)
        self.render()

    def record_job(self, job: manifest.Job, sources: str, *, is_finished: bool) -> None:
        """Raises UsageError."""
        with self._in_project():
            manifest.record_job(self.folder, job, sources, is_finished=is_finished)

    def render(self, gates: GateResults | None = None) -> None:
        """Store the gates, if there are any, and write the reports. Raises UsageError."""
        gates = gates if gates is not None and gates.gates else None
        with self._in_project(), explain_write_errors(self.folder):
            if gates is not None:
                write_gates(self.folder, gates)
            if self._analysis is not None:
                render(self._analysis, gates)

    def render_not_started(self, plans: Sequence[str], reason: str) -> None:
        """Replace earlier reports of these plans with the reason. Raises UsageError."""
        with self._in_project():
            self._analyze_not_started(plans, reason)
        self.render()

    def _analyze_not_started(self, plans: Sequence[str], reason: str) -> None:
        # Earlier reports would be mistaken for this run's. Without any, there is nothing to fix.
        if _has_reports(self.folder):
            manifest.record_not_started(self.folder, plans, reason)
            self._analysis = _analyze(self.folder)

    @contextmanager
    def _in_project(self) -> Iterator[None]:
        # A report directory outside the project finds the measured source from here.
        with as_usage_error(), chdir(self._root):
            yield


def report_compile_errors(reports: Path, root: Path, plans: Sequence[str], reason: str) -> None:
    """Mark existing reports as outdated, unless another run is writing them."""
    with suppress(OSError, UsageError):
        if not _has_reports(reports):
            return
        with as_usage_error():
            claim_for_run(reports, outputs_of_run(plans))
        if (directory := ReportDir.alone(reports)) is not None:
            with directory:
                RunReports(directory, root).render_not_started(plans, reason)


def _has_reports(folder: Path) -> bool:
    return any((folder / name).is_file() for name in ("index.html", manifest.FILE_NAME))


def _reason_for_no_start(result: RunResult) -> str:
    if result.progress.error:
        return result.progress.error
    if result.interrupted:
        return "it was interrupted before the first scenario"
    return "no scenario was selected" if result.status == NO_TESTS else "pytest could not run"


def _omitted(each: UnaffectedScenario) -> manifest.OmittedScenario:
    return manifest.OmittedScenario(
        plan=each.plan.key,
        title=each.scenario.title,
        test=each.scenario.test,
        line=f"{posixpath.basename(each.plan.source)}:{each.scenario.line}",
        source=each.plan.source,
        severity=each.scenario.severity,
        spared=each.because,
    )


def _record_abrupt_end(reports: Path, status: int) -> None:
    """Give the unfinished scenarios the cause, which only the parent of pytest knows."""
    how = f"was killed by {signal_name(-status)}" if status < 0 else f"exited with status {status}"
    record_interruption(reports, f"pytest {how} before the scenario ended")


def stored_results(
    analysis: Analysis, plans: Sequence[str], announced: Sequence[ScenarioResult] = ()
) -> list[ScenarioResult]:
    """Return one result for each scenario folder of these plans, and any that was not stored."""
    results = {each.folder: each for each in announced}
    for plan in analysis.run.current:
        if plan.key in plans:
            for each in plan.scenarios:
                folder = each.folder.relative_to(analysis.run.folder).as_posix()
                results[folder] = ScenarioResult.of(each.summary.test, each.summary, folder)
    return list(results.values())
