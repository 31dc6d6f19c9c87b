"""One run of a scenario on a backend, from its empty folder to its written summary."""

import gc
import os
import time
from collections import Counter
from collections.abc import Mapping
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from planc_host.forked_call import in_parent
from planc_host.held_stops import allowing_stops, hold_interrupt, hold_stops, is_stop_held
from planc_host.platform_support import with_backend
from planc_host.system_calls.processes import user_id
from planc_host.system_calls.resources import allow_many_descriptors
from planc_runtime.backend_support.tenancy import Tenancy
from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.error_samples import ErrorSamples
from planc_runtime.engine.isolation.early_ends import BeginAgain, NotIsolated
from planc_runtime.engine.isolation.isolated_run import run_isolated
from planc_runtime.engine.loads.broken_loads import refuse_broken_load, remember_broken_load
from planc_runtime.engine.options import Options
from planc_runtime.engine.run_files import write_run
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import (
    copy_plan,
    exposing_files_folder,
    writing,
)
from planc_runtime.engine.secrets.masking import (
    add_private_files,
    collect_secrets,
    with_masked_progress,
)
from planc_runtime.engine.startup.backend_registry import find_backend
from planc_runtime.engine.startup.launch_settings import build_programs
from planc_runtime.engine.state.known_mistakes import refuse_known_mistake, remember_openings
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.engine.stopwatch import Stopwatch
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.engine.summary.initial_summary import write_masked
from planc_runtime.engine.summary.storage_remarks import note_left_out
from planc_runtime.engine.wiring import assemble
from planc_runtime.engine.work_folder import WorkFolder, work_folder
from planc_runtime.errors import BackendMissing, CannotRun, NotInstalled, NotSupported
from planc_runtime.faults.capability_checks import fault_kinds_in
from planc_runtime.interfaces.backend import (
    Backend,
    Settings,
    World,
)
from planc_runtime.interfaces.targets import NamesSystems, shares_data
from planc_runtime.plan.declarations.entities import uses_compose
from planc_runtime.plan.expressions.project_root import ProjectRoot
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.results.known_secrets import SECRETS
from planc_runtime.results.progress_messages import Phase
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary import run_budget
from planc_vocabulary.io_steps import SQL_STATEMENTS
from planc_vocabulary.scenario_facts import Feature
from planc_vocabulary.scenario_runs import Run
lazy from planc_runtime.clients.sql.driver_addresses import without_redirections
lazy from planc_runtime.engine.builds.withheld_builds import (
    forbidding_old_files,
    runs_code_outside,
)
lazy from planc_runtime.engine.compose.compose_stacks import with_stacks
lazy from planc_runtime.engine.coverage_measurement import CoverageMeasurement
lazy from planc_runtime.engine.inputs.generator_server import GeneratorServer
lazy from planc_runtime.engine.summary.early_endings import (
    Excluded,
    is_scenario_error,
    record_error,
)

LONG_HISTORY = 50_000
"""The number of operations from which their memory is worth the time of a garbage collection."""
_projects_with_generators: set[Path] = set()
"""Those in which a run has generated values, so that their further runs get a server for that."""


def run_once(
    config: ScenarioConfig, parameters: Mapping[str, Any], summary: ScenarioSummary
) -> FinishedRun:
    """The caller holds stop signals, and finds an interrupt of the run among them afterwards.

    Raises only errors that are not a verdict, such as bugs in planc.
    """
    plan, clusters = config.declaration.plan, config.declaration.clusters
    with writing(config.output):
        write_masked(summary, config.output)
        copy_plan(plan, config.output)
    has_other_user = any(each.service.user for cluster in clusters for each in cluster.members)
    with work_folder(config.output, is_passable=has_other_user and user_id() == 0) as work:
        copy_plan(plan, work.path)
        if config.real_root in _projects_with_generators:
            GeneratorServer.keep_for(config.real_root)
        finished = _run_in(work, replace(config, folder=work.path), parameters, summary)
    if config.generated:
        _projects_with_generators.add(config.real_root)
    return finished


def _run_in(
    work: WorkFolder,
    config: ScenarioConfig,
    parameters: Mapping[str, Any],
    summary: ScenarioSummary,
) -> FinishedRun:
    try:
        run = _Run(work, config, parameters, summary).carry_out()
    finally:
        config.builds.release()
        # A run that could not write and mask its files leaves them in the private folder.
        remarks = work.publish() if work.is_ready else []
    note_left_out(run.summary, remarks)
    if not is_stop_held():
        remember_broken_load(config, parameters, run.summary, run.notes)
        remember_openings(config, parameters, run.summary, run.notes)
        config.show_end(run.summary.time_use)
    return run


class _Run:
    """The part of a run that fills its private folder. The files are masked when it has ended."""

    def __init__(
        self,
        work: WorkFolder,
        config: ScenarioConfig,
        parameters: Mapping[str, Any],
        summary: ScenarioSummary,
    ) -> None:
        self._work, self._config, self._parameters = work, config, parameters
        self._summary, self._notes = summary, RunNotes()
        self._coverage = _coverage_of(config.declaration, config.options, work.path)
        self._began = time.perf_counter()
        self._stopwatch: Stopwatch | None = None
        self._operations = 0

    def carry_out(self) -> FinishedRun:
        try:
            with allowing_stops():
                backend, settings = self._prepare()
        except BaseException as error:
            return self._conclude(error)
        if not traits_of(self._config.options.backend).simulated:
            run = self._execute(backend, self._config, settings)
            if self._operations >= LONG_HISTORY:
                gc.collect()  # The engine's cycles would keep the history during the next run.
            return run
        execute = partial(self._execute_in_fork, backend)
        while True:
            try:
                return run_isolated(execute, self._config, settings, backend)
            except BeginAgain:
                self._forget_files()
            except NotIsolated as error:
                self._forget_files()
                return self._conclude(error)

    def _forget_files(self) -> None:
        """They may be half written, and may have tokens that only a lost history reveals."""
        self._work.clear()
        copy_plan(self._config.declaration.plan, self._work.path)

    def _prepare(self) -> tuple[Backend, Settings]:
        config, parameters, summary = self._config, self._parameters, self._summary
        declaration, options = config.declaration, config.options
        check_backend_allowed(declaration, options.backend)
        if reason := options.strategy.skip_reason:
            raise Excluded(reason)
        if options.lacks_opt_in:
            raise _without_opt_in(options.backend)
        refuse_known_mistake(config, parameters, summary)
        refuse_broken_load(config, parameters, summary)
        backend = find_backend(options.backend)
        ProjectRoot.current = config.root
        collect_secrets(config)
        config.show_folder()
        Tenancy.current = None if options.tenancy is None else Tenancy(options.tenancy)
        services = [each.service for cluster in declaration.clusters for each in cluster.members]
        config.show_phase(Phase.BUILD)
        build_programs([*services, *declaration.builds], config)
        if config.builds.services:
            add_private_files(config)  # A build may have written one.
        self._began = time.perf_counter()
        config.show_phase(Phase.START)
        if not traits_of(options.backend).simulated:
            self._stopwatch = Stopwatch()
            self._stopwatch.announce(Phase.START)
        allow_many_descriptors()
        if self._coverage is not None:
            self._coverage.survey_project()
        return backend, _settings_of(config, summary.seed, self._work)

    def _execute_in_fork(
        self, backend: Backend, config: ScenarioConfig, settings: Settings
    ) -> FinishedRun:
        hold_stops()  # The parent has each stop too, and acts on it when the run is stored.
        return self._execute(backend, config, settings)

    def _execute(self, backend: Backend, config: ScenarioConfig, settings: Settings) -> FinishedRun:
        summary, notes, coverage = self._summary, self._notes, self._coverage
        try:
            if uses_compose(config.declaration.clusters):
                config = with_stacks(config, notes.run_results)
            config = with_masked_progress(config)
            main = partial(_run_in_world, config, self._parameters, summary, notes)
            with (
                allowing_stops(),
                self._stopwatch.running() if self._stopwatch else nullcontext(),
                coverage.running(summary, config.show_phase, config.copy)
                if coverage
                else nullcontext(),
                exposing_files_folder(self._work.path),
                _pinned_drivers(config.options.backend),
                _watching_old_outputs(config),
            ):
                backend.execute(settings, main)
        except BaseException as error:
            return self._conclude(error)
        return self._conclude(None)

    def _conclude(self, error: BaseException | None) -> FinishedRun:
        """Write the results. An error that is no verdict is raised again after that."""
        summary, options = self._summary, self._config.options
        try:
            if error is not None:
                cause = error
                if isinstance(error, BackendMissing) and not options.is_backend_chosen:
                    cause = NotInstalled(error.message, help=error.help)
                record_error(summary, self._notes, cause, self._config.declaration)
        finally:
            self._config.builds.release()
            summary.wall = time.perf_counter() - self._began
            summary.time_use = self._stopwatch.time_use() if self._stopwatch else None
            self._operations = len(self._notes.run_results.record.history)
            run = write_run(self._work, options, FinishedRun(summary, self._notes), self._coverage)
        if isinstance(error, KeyboardInterrupt):
            in_parent(hold_interrupt)
        elif error is not None and not is_scenario_error(error):
            raise error
        return run


def _settings_of(config: ScenarioConfig, seed: int, work: WorkFolder) -> Settings:
    declaration, options = config.declaration, config.options
    fault_kinds = frozenset(fault_kinds_in(declaration)) | options.strategy.prepared_faults
    fault_kinds |= options.prepared_faults
    if Feature.OVERLAPS in declaration.facts.features:
        fault_kinds |= _kinds_for_overlaps(options.backend)
    return Settings(
        seed,
        work.path,
        options.coverage,
        fault_kinds,
        work.alias,
        budget=_budget(),
        allow_hosts=options.allow_hosts,
        may_adopt=_may_adopt(declaration),
        project=config.root,
        links=work.path.parent,
        repairs_view=config.repairs_view,
    )


def _watching_old_outputs(config: ScenarioConfig) -> AbstractContextManager[None]:
    if config.builds.withheld is None:
        return nullcontext()
    if not runs_code_outside(config.declaration):
        return nullcontext()
    return forbidding_old_files(config.builds.withheld, config)


def _pinned_drivers(backend: str) -> AbstractContextManager[None]:
    if not traits_of(backend).local_programs:
        return nullcontext()
    return without_redirections(kept=SECRETS.variables)


def _kinds_for_overlaps(backend: str) -> set[str]:
    """Return what `explore together` uses if the world has it. It also runs without."""
    if traits_of(backend).simulated:
        help = f"it needs a real database; run it {with_backend('local')}"
        raise NotSupported(backend, "run `explore together`", help=help)
    return {SQL_STATEMENTS}


def _coverage_of(
    declaration: ScenarioDeclaration, options: Options, folder: Path
) -> CoverageMeasurement | None:
    return CoverageMeasurement(declaration, folder) if options.coverage else None


def _without_opt_in(backend: str) -> Excluded:
    return Excluded(
        f"backend {backend!r} cannot run under `pytest` without `--planc-backend {backend}`, "
        "because its faults reach real servers"
    )


def _budget() -> run_budget.RunBudget:
    text = os.environ.get(run_budget.VARIABLE, "")
    try:
        return run_budget.RunBudget.decode(text)
    except ValueError:
        raise CannotRun(
            f"{run_budget.VARIABLE} has the invalid value {text!r}",
            help="write positive numbers or `off`: events=5000000,cpu-seconds=off,memory-mib=4096",
        ) from None


def _may_adopt(declaration: ScenarioDeclaration) -> bool:
    """The clusters that the body declares are not known yet, so any of them may."""
    adopts = any(each.pods is not None and each.release is None for each in declaration.clusters)
    return adopts or Feature.OWN_CLUSTER in declaration.facts.features


async def _run_in_world(
    config: ScenarioConfig,
    parameters: Mapping[str, Any],
    summary: ScenarioSummary,
    notes: RunNotes,
    world: World,
) -> None:
    config = replace(config, added=Counter(), errors=ErrorSamples())
    # Only the world knows whether it has adopted a release.
    notes.is_running_system = shares_data(world)
    notes.systems = world.running_systems if isinstance(world, NamesSystems) else ()
    if notes.is_running_system and not config.declaration.stress:
        config = replace(config, run=Run.DECLARED)
    if config.declaration.facts.workloads:
        summary.run = config.run
    await assemble(config, summary, world, notes).run(parameters)


def check_backend_allowed(declaration: ScenarioDeclaration, backend: str) -> None:
    """Raise NotSupported for a backend that the plan excludes."""
    if declaration.only_on and backend not in declaration.only_on:
        raise Excluded(f"the plan runs it only on {', '.join(declaration.only_on)}")
    if backend in declaration.skip_on:
        reason = declaration.skip_on[backend]
        raise Excluded(f"the plan skips it on {backend}" + (f": {reason}" if reason else ""))
