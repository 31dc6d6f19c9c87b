"""The command `planc run`: compiles the plans, runs their scenarios and reports the verdicts."""

import contextlib
import os
import shlex
import sys
import tempfile
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli import engine_options, kubernetes_options
from planc.cli.console import print_line, rich_console, text_width
from planc.cli.job_options import describe_job, plan_digests, restore_options
from planc.cli.output import verdicts
from planc.cli.output.diagnostics import compile_plans
from planc.cli.output.exit_reason import show_exit_reason
from planc.cli.output.gates import show_gates
from planc.cli.output.progress import progress_display
from planc.cli.output.run_summary import show_run, status_of
from planc.cli.output.transcript import Transcript
from planc.cli.place import Place
from planc.cli.run_option_conflicts import ignored_options, reject_conflicts, reject_job_conflicts
from planc.cli.run_options import (
    has_xdist_workers,
    pytest_options,
    real_time_concurrency,
    run_parser,
    split,
)
from planc.cli.run_profiles import choose, complete, gates_of
from planc.errors import UsageError
from planc.execution.gates.evaluation import evaluate, exit_status
from planc.execution.gates.input_collection import GateInputs, collect_inputs
from planc.execution.runner.debugger_job_control import Terminal
from planc.execution.runner.executor import Executor, RunsJobs
from planc.execution.runner.filter_expressions import may_select
from planc.execution.runner.phased_execution import check_phases, run_phases
from planc.execution.runner.purposes import TEST
from planc.execution.runner.pytest_node_id_parser import chosen_tests, without_tests
from planc.execution.runner.pytest_supervisor import on_stop_signal
from planc.execution.runner.report_dir import lock_or_side_dir, replacing
from planc.execution.runner.report_pipeline import RunReports, preload, report_compile_errors
from planc.execution.runner.request import RunRequest, new_run_id
from planc.execution.runner.result import NO_TESTS, RunResult, record_errors
from planc.execution.runner.selection import ScenarioFilter, Selection, at_least
from planc.execution.runner.stale_junit_cleanup import remove_stale_junit
from planc.exit_status import CLEAN, FINDINGS, SKIPPED
from planc.project.project import Compiled, Project, key_of
from planc.project.requirements_catalogue import read_catalogue
from planc_host.deferred_stops import deferring_stops
from planc_host.report_dir_lock import ReportDir
from planc_host.source_snapshot import SourceSnapshot
from planc_runtime.results.quality_gate_results import GateResults, GateVerdict
from planc_runtime.results.report_outputs import HUNTED, MEASURED_LINES, SETTING, outputs_of_run
lazy from planc.cli import kubernetes_target
lazy from planc.cli.cluster_console import holding_executor
lazy from planc.cli.last_failed import LastFailed
lazy from planc.cli.output.change_impact import show_impact
lazy from planc.cli.output.run_document import print_document
lazy from planc.cli.output.shrink_hint import shrink_hints
lazy from planc.cli.watch import Watch
lazy from planc.config.schema import Gates
lazy from planc.diagnostics import Severity
lazy from planc.execution.gates.shard_gates import without_tolerance
lazy from planc.execution.impact.affected_scenarios import PlannedRun, analyze_impact
lazy from planc.execution.impact.line_coverage_store import RunConditions, record_measurements
lazy from planc.execution.remote.dask.dask_executor import DaskExecutor
lazy from planc.execution.runner import determinism_check
lazy from planc.execution.runner.job_merge import (
    merge_jobs,
    read_jobs,
    require_plans,
    require_sources,
)
lazy from planc.execution.runner.scenario_listing import index_of
lazy from planc.hunt.failed_run_shrinking import shrink_failures
lazy from planc.live import up_session
lazy from planc.pipeline import Result
lazy from planc_host.written_files.signatures import Output
lazy from planc_runtime.report import Rerun
lazy from planc_runtime.results.progress_messages import ScenarioResult

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    import argparse


def main(arguments: Sequence[str]) -> int:
    own, extra = split(arguments)
    options = run_parser().read(own)
    if options.output_format == "json":
        return print_document(options, lambda: _run(options, own, extra))
    return _run(options, own, extra)


def _run(options: argparse.Namespace, own: list[str], extra: list[str]) -> int:
    if "--pdb" in extra:
        options.pdb = True
        extra.remove("--pdb")
    reject_job_conflicts(options, extra)
    if options.merge:
        return _merge(options)
    paths = without_tests(options.paths)
    project = Project.of(paths)
    options.last_failed = _last_failed(options, project) if options.lf else None
    profile = choose(project.config, options.profile)
    needs_simulator = options.check_determinism or options.simulator
    options.backend_chosen = bool(options.on or (profile and profile.backend) or needs_simulator)
    complete(options, project.config, profile)
    reject_conflicts(options)
    target = kubernetes_options.read_target(options, [options.on])
    for warning in ignored_options(options):
        print(f"warning: {warning}", file=sys.stderr)
    if options.watch:
        _watch(options, extra, project, paths)
        return CLEAN
    reports = project.reports(options.reports)
    compiled = compile_plans(
        project, paths, options.output_format, lambda each: _report_errors(each, project, reports)
    )
    if compiled is None:
        return FINDINGS
    compiled.require_modules()
    if not options.backend_chosen:
        options.on = compiled.first_backends(options.on)[0]
        reject_conflicts(options)
    if options.hold:
        up_session.require_backend(options.on)
    check_phases(options.phases or (), compiled, project)
    selection = _select(options, project, compiled)
    gates, catalogue = _gates(options, project), read_catalogue(project)
    place = _place(options, project, selection)
    if options.pdb and selection.compiled.plans and _terminal(options) is None:
        raise UsageError("there is no terminal for a debugger", "leave out `--pdb`")
    if target is not None and options.dry_run:
        return kubernetes_target.dry_run(options, target, project, selection)
    with contextlib.ExitStack() as stack:
        if options.shrink:
            stack.enter_context(replacing(project.reports(None), [HUNTED], SETTING))
        directory = stack.enter_context(lock_or_side_dir(reports, _outputs(options, selection)))
        options.report_dir = directory
        run = _Run(options, extra, project, compiled, selection, directory, _sources(project))
        if not selection.compiled.plans:
            return run.report_unaffected(gates)
        run.begin()
        with run.reporting_no_start():
            pod = kubernetes_options.runner_pod_for(
                options, target, project, selection.compiled, selection.only
            )
            stack.enter_context(pod)
            stack.enter_context(place.sessions(project.root, project.config))
        with deferring_stops():
            if options.check_determinism:
                return run.check_determinism(gates)
            return run.once(gates, catalogue, f"planc run {shlex.join(own)}")


def _outputs(options: argparse.Namespace, selection: Selection) -> list[Output]:
    """Return what a run may replace. `--lf` moves the earlier results of all plans."""
    plans = [plan.key for plan in selection.compiled.plans]
    if last_failed := options.last_failed:
        plans += (each.plan for each in last_failed.rerun.earlier.values())
    return [*outputs_of_run(plans), *([MEASURED_LINES] if options.coverage else [])]


def _last_failed(options: argparse.Namespace, project: Project) -> LastFailed | None:
    """Read the run that `--lf` continues, and take over its options."""
    rerun = Rerun.read(project.reports(options.reports), project.root, _sources(project))
    if rerun is None:
        print("there is no earlier run to continue, so all selected scenarios run")
        return None
    last_failed = LastFailed(rerun)
    last_failed.restore_conditions(options)
    return last_failed


def _gates(options: argparse.Namespace, project: Project) -> Gates:
    return gates_of(project.config, choose(project.config, options.profile))


def _sources(project: Project) -> SourceSnapshot:
    return SourceSnapshot.take(project.root, project.config.generated)


def _merge(options: argparse.Namespace) -> int:
    """Conclude a run whose scenarios ran in other jobs."""
    project = Project.of([])
    reports = project.reports(options.reports)
    parts = read_jobs(options.merge, reports)
    jobs = [each.job for each in parts]
    restore_options(options, jobs[0])
    sources = sorted({project.root / source for job in jobs for source in job.plans})
    paths = [str(each) for each in sources if each.is_file()]
    if (compiled := compile_plans(project, paths, options.output_format)) is None:
        return FINDINGS
    require_plans(parts, plan_digests(compiled))
    checkout = _sources(project)
    for note in require_sources(parts, checkout):
        print(f"note: {note}", flush=True)
    gates, catalogue = _gates(options, project), read_catalogue(project)
    outputs = outputs_of_run(plan for each in parts for plan in each.manifest.plans)
    with lock_or_side_dir(reports, outputs) as directory, deferring_stops():
        options.report_dir = directory
        run = _Run(options, (), project, compiled, Selection(compiled), directory, checkout)
        result = merge_jobs(parts, directory.folder)
        if not result.started and any(job.unaffected for job in jobs):
            return run.report_unaffected(gates)
        run.analyze(result)
        return run.conclude(result, gates, catalogue)


@dataclass
class _Run:
    """One invocation, from the locked report directory to the exit status."""

    options: argparse.Namespace
    extra: Sequence[str]
    """The arguments that followed `--`."""
    project: Project
    compiled: Compiled
    selection: Selection
    directory: ReportDir
    sources: SourceSnapshot = field(default_factory=SourceSnapshot)
    """The files from before the run."""

    def __post_init__(self) -> None:
        self.reports = RunReports(self.directory, self.project.root)
        self.transcript = Transcript(
            self.directory.folder,
            backend=self.options.on,
            verbose=self.options.verbose,
            repeats=self.options.repeat > 1,
        )
        self.id = new_run_id()
        remove_stale_junit(self.directory.folder, self.project.root)

    def request(self) -> RunRequest:
        options = self.options
        # The shrinker needs only one failure, so further repetitions should not have begun.
        needs_one_failure = options.shrink and options.x
        side_by_side = not (options.n or options.dask or options.hold or needs_one_failure)
        return RunRequest(
            root=self.project.root,
            run_id=self.id,
            modules=self.selection.compiled.modules,
            only=self.selection.only,
            shard=options.shard,
            reports=self.directory.folder,
            lock_fd=self.directory.lock,
            backend=options.on,
            is_backend_chosen=options.backend_chosen,
            seed=options.seed,
            simulator=options.simulator,
            plant=options.plant,
            control=options.control,
            calls=options.calls,
            allow_hosts=tuple(options.allow_hosts),
            repeat=options.repeat,
            stretch=options.stretch,
            new_baseline=options.new_baseline,
            coverage=options.coverage,
            side_by_side=side_by_side,
            lengths={
                f"{plan.source}::{each.test}": each.seconds
                for plan in self.selection.compiled.plans
                for each in plan.scenarios
                if side_by_side
            },
            pytest_args=[*pytest_options(options), *self.extra],
        )

    def begin(self) -> None:
        """Withdraw the reports that this run replaces. Raises UsageError."""
        options = self.options
        rerun = options.last_failed.rerun if options.last_failed else None
        if rerun is not None and self.directory.aside:
            raise UsageError(
                "`--lf` cannot continue a run that is still going on", "wait until it ends"
            )
        # What pytest's own arguments select is unknown, and the other plans keep their results.
        scenarios = [] if self.extra else self.selection.scenarios()
        plans = {plan.key for plan, e in scenarios if may_select(plan, e, options.k, options.m)}
        self.reports.begin(sorted(plans), rerun)

    @contextlib.contextmanager
    def reporting_no_start(self) -> Iterator[None]:
        """Replace earlier reports with the reason if the block raises UsageError."""
        try:
            yield
        except UsageError as error:
            plans = [plan.key for plan in self.selection.compiled.plans]
            self.reports.render_not_started(plans, error.message)
            raise

    def once(self, config: Gates, catalogue: Collection[str] | None, command: str) -> int:
        options = self.options
        with self._record_coverage() as measured:
            result = self._execute(self.request())
            measured += result.outcomes
            # A match among the unaffected scenarios rules out a typo.
            only_unaffected = result.status == NO_TESTS and any(
                may_select(each.plan, each.scenario, options.k, options.m)
                for each in self.selection.unaffected
            )
            if not only_unaffected:
                self.analyze(result)
        if only_unaffected:
            print("none of the affected scenarios is selected")
            return self.report_unaffected(config)
        is_orderly = not (result.interrupted or result.progress.error)
        if options.shard and result.status == NO_TESTS and is_orderly:
            self.reports.render_empty([plan.key for plan in self.selection.compiled.plans])
            self._record_job(result)
            return CLEAN
        return self.conclude(result, config, catalogue, command)

    def conclude(
        self, result: RunResult, config: Gates, catalogue: Collection[str] | None, command: str = ""
    ) -> int:
        """Evaluate the gates of an analyzed run, report it and return its exit status."""
        options = self.options
        if result.started and not result.completed:
            # The index then says so, and `--lf` can keep the results that there are.
            with record_errors(result):
                self._record_job(result, is_finished=False)
        gates, inputs = self._check_gates_and_render(result, config, catalogue)
        status = self.show(result)
        self._record_job(result)
        cores = os.cpu_count() or 1
        if note := verdicts.crowding(result.outcomes, real_time_concurrency(options), cores):
            print(note)
        if options.plant:
            verdicts.show_missed(options.plant.replace(",", "` or `"), result.outcomes)
        if options.shrink:
            show = partial(print, flush=True)
            shrink_failures(self.project, result.outcomes, self.request(), command, show)
        elif any(each.verdict == "failed" for each in result.outcomes):
            for line in shrink_hints(result.outcomes, self.reports.folder):
                print(line)
        show_gates(rich_console(width=text_width()), gates, verbose=options.verbose)
        status = exit_status(config, gates.gates, inputs, status)
        if options.shard and status == SKIPPED:
            status = CLEAN
        if result.progress.test_errors:
            # No gate excuses a test that is not a scenario, because no rate counts it.
            status = FINDINGS
        further = []
        if inputs.not_reached and result.status == 0:
            further.append("`--lf` did not select all that the earlier run had not reached")
        return show_exit_reason(status, self.reports.folder, gates, result, further)

    def _record_job(self, result: RunResult | None, *, is_finished: bool = True) -> None:
        job = describe_job(
            self.options,
            self.reports.folder,
            self.compiled,
            self.selection,
            result,
        )
        self.sources.note_writes(_sources(self.project))
        self.reports.record_job(job, self.sources.encode(), is_finished=is_finished)
        if job.shard and is_finished:
            number, count = job.shard
            state = "is a part of the run" if job.scenarios else "has no scenario"
            print(f"shard {number}/{count} {state}; `planc run --merge` evaluates the gates")

    def check_determinism(self, config: Gates) -> int:
        """Run everything twice with different hash seeds, and report the first differences."""
        # Only one gate applies: a scenario that could not run was never compared.
        config = type(config)().model_copy(update={"unavailable_rate": config.unavailable_rate})
        request = replace(self.request(), trace=True)
        differences = None
        with tempfile.TemporaryDirectory(prefix="planc-") as folder:
            result = self._execute(request)
            if result.outcomes and not result.interrupted:
                determinism_check.save_first_run(result.outcomes, request.reports, Path(folder))
                print_line("second run, with another hash seed:")
                result = self._execute(replace(request, hash_seed=1))
                differences = list(
                    determinism_check.differences(result.outcomes, request.reports, Path(folder))
                )
        self.analyze(result)
        gates, inputs = self._check_gates_and_render(result, config)
        status = self.show(result)
        if differences is not None:
            verdicts.show_differences(differences, len(result.outcomes))
        show_gates(rich_console(width=text_width()), gates, verbose=self.options.verbose)
        status = FINDINGS if differences else exit_status(config, gates.gates, inputs, status)
        further = ["the two runs differ"] if differences else []
        return show_exit_reason(status, self.reports.folder, gates, result, further)

    def report_unaffected(self, config: Gates) -> int:
        """Report that no selected scenario can be affected by the change."""
        reason = (
            f"no selected scenario can be affected by what changed since "
            f"{self.options.changed_since}"
        )
        self.reports.analyze_unaffected(self.selection.unaffected, reason)
        # Deleting a plan affects no scenario, but it weakens the suite.
        config = type(config)(weakening=config.weakening)
        gates, inputs = self._check_gates((), config)
        self.reports.render(gates)
        self._record_job(None)
        show_gates(rich_console(width=text_width()), gates, verbose=self.options.verbose)
        status = exit_status(config, gates.gates, inputs, CLEAN)
        return show_exit_reason(status, self.reports.folder, gates)

    def analyze(self, result: RunResult) -> None:
        plans = [plan.key for plan in self.selection.compiled.plans]
        self.reports.analyze(result, plans, self.selection.unaffected)

    def show(self, result: RunResult) -> int:
        """Print the result and return its status without gates. Raises UsageError."""
        show_run(result, self.request(), self.selection.compiled, self.reports, self.transcript)
        sys.stdout.flush()
        return status_of(result, self.reports.folder, self.project.root)

    def _execute(self, request: RunRequest) -> RunResult:
        if self.options.dask:
            return self._display(DaskExecutor(self.project, self.options.dask), request)
        if self.options.k:
            request = replace(request, index=index_of(self.selection.compiled, request.root))
        terminal = _terminal(self.options)
        local = Executor(TEST, request.root, terminal=terminal, meanwhile=preload)
        executor: RunsJobs = local
        if self.options.hold:
            executor = holding_executor(local, request.root)
        if phases := self.options.phases:
            return run_phases(request, phases, partial(self._display, executor), print_line)
        return self._display(executor, request)

    def _display(self, executor: RunsJobs, request: RunRequest) -> RunResult:
        with progress_display(self.transcript) as observer, on_stop_signal(executor.stop):
            return executor.run(request, observer)

    def _check_gates(
        self,
        outcomes: Sequence[ScenarioResult],
        config: Gates,
        catalogue: Collection[str] | None = None,
    ) -> tuple[GateResults, GateInputs]:
        if self.options.shard:
            config = without_tolerance(config)
        inputs = collect_inputs(
            config,
            outcomes,
            self.compiled,
            self.reports.summary,
            reports=self.reports.folder,
            root=self.project.root,
            catalogue=catalogue,
            coverage=self.reports.coverage.total if self.reports.coverage else None,
        )
        gates = evaluate(config, inputs)
        if self.options.shard:
            gates = [each for each in gates if each.verdict is GateVerdict.FAILED]
        return GateResults(profile=self.options.profile, gates=gates), inputs

    def _check_gates_and_render(
        self, result: RunResult, config: Gates, catalogue: Collection[str] | None = None
    ) -> tuple[GateResults, GateInputs]:
        """Evaluate the gates if the run completed, and render the reports in any case."""
        gates, inputs = GateResults(), GateInputs(result.outcomes, self.compiled)
        try:
            if result.completed:
                gates, inputs = self._check_gates(result.outcomes, config, catalogue)
        finally:
            with record_errors(result):
                self.reports.render(gates)
        return gates, inputs

    def _record_coverage(self) -> contextlib.AbstractContextManager[list[ScenarioResult]]:
        if not self.options.coverage or self.directory.aside or self.options.calls:
            return contextlib.nullcontext([])
        conditions = _conditions(self.options)
        return record_measurements(
            self.project, self.directory.folder, conditions, self.compiled.plans
        )


def _watch(
    options: argparse.Namespace, extra: Sequence[str], project: Project, paths: Sequence[str]
) -> None:
    """Run the scenarios that each edit affects. Gates apply only to whole runs, so none is used."""

    def run_edited(compiled: Compiled, edited: ScenarioFilter, watch: Watch) -> bool:
        selection = _select(options, project, compiled).narrowed(edited)
        if not selection.compiled.plans:
            print("the edit changes none of the selected scenarios")
            return True
        reports = project.reports(options.reports)
        with (
            lock_or_side_dir(reports, _outputs(options, selection)) as directory,
            _place(options, project, selection).sessions(project.root, project.config),
        ):
            run = _Run(
                options, extra, project, compiled, replace(selection, unaffected=()), directory
            )
            with progress_display(run.transcript) as observer:
                result = watch.run_until_edit(run.request(), observer)
            if result.started or not result.interrupted:
                run.analyze(result)
                with record_errors(result):
                    run.reports.render()
        if not result.interrupted:
            run.show(result)
        return not result.interrupted

    # The workers of pytest-xdist are new processes, so a fork server would not speed them up.
    forks = not has_xdist_workers(options)
    with Executor(TEST, project.root, forks=forks, terminal=_terminal(options)) as executor:
        Watch(project, paths, options.output_format, executor).run(run_edited)


def _place(options: argparse.Namespace, project: Project, selection: Selection) -> Place:
    """One session runs all scenarios, so it moves to the engine if any of them needs that."""
    backends = _backends(options, selection)
    return engine_options.place_of(options, backends, project.sources(selection.compiled))


def _backends(options: argparse.Namespace, selection: Selection) -> list[str]:
    others = [] if options.backend_chosen else selection.compiled.first_backends(options.on)
    return list(dict.fromkeys([options.on, *others]))


def _select(options: argparse.Namespace, project: Project, compiled: Compiled) -> Selection:
    """Apply the options that select scenarios before pytest starts."""
    named = chosen_tests(options.paths, compiled, project.root)
    if options.plant:
        for bug in options.plant.split(","):
            compiled.require_plant(bug)
    selection = Selection(compiled, tuple(named))
    if options.last_failed:
        selection = options.last_failed.narrow(selection, _gates(options, project))
    if options.severity:
        selection = selection.narrowed(at_least(options.severity))
        if not selection.compiled.plans:
            raise UsageError(
                f"no scenario of these plans is of severity {options.severity} or worse",
                "set `severity` in the header of a plan or in a scenario",
            )
    if options.calls:
        calls = options.calls.split(",")
        selection = selection.narrowed(lambda _, each: each.explores(calls))
        if not selection.compiled.plans:
            raise compiled.unknown_calls(calls)
    if ref := options.changed_since:
        run = PlannedRun(project.reports(options.reports), _conditions(options), options.profile)
        impact = analyze_impact(project, ref, selection.compiled.plans, run)
        selection = selection.affected_by(impact)
        show_impact(ref, impact, selection)
    return selection


def _conditions(options: argparse.Namespace) -> RunConditions:
    return RunConditions(
        options.on, options.seed, options.repeat, options.stretch, options.plant, options.simulator
    )


def _terminal(options: argparse.Namespace) -> Terminal | None:
    return None if has_xdist_workers(options) else Terminal.find()


def _report_errors(result: Result, project: Project, reports: Path) -> None:
    errors = (each for each in result.diagnostics if each.severity is Severity.ERROR)
    paths = dict.fromkeys(each.span.path for each in errors)
    plans = [key_of(plan.path) for plan in result.plans]
    report_compile_errors(reports, project.root, plans, f"{' and '.join(paths)} cannot be compiled")
