"""One run of a scenario on a backend, from its empty folder to its written summary."""

from __future__ import annotations

import os
import time
from collections import Counter
from collections.abc import Mapping
from contextlib import AbstractContextManager, nullcontext, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from planc_host import optional_parts, scenario_files
from planc_host.kept_secrets import export_kept_secrets
from planc_host.platform_support import with_backend
from planc_host.private_folders import parent_of_private_folders
from planc_host.system_calls.processes import user_id
from planc_host.system_calls.resources import allow_many_descriptors
from planc_runtime.backend_support.seat import Seat
from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.error_samples import ErrorSamples
from planc_runtime.clients.issued_tokens import tokens_in_log
from planc_runtime.engine.judge.docket import Docket
from planc_runtime.engine.loads.broken_loads import refuse_broken_load, remember_broken_load
from planc_runtime.engine.options import Options
from planc_runtime.engine.record.stored_record import write_record
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import (
    copy_plan,
    exposing_files_folder,
    remove_data,
    writing,
)
from planc_runtime.engine.startup.backend_registry import find_backend
from planc_runtime.engine.startup.launch_settings import build_programs
from planc_runtime.engine.startup.private_env_files import private_values
from planc_runtime.engine.state.known_mistakes import refuse_known_mistake, remember_openings
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.engine.stopwatch import Stopwatch
from planc_runtime.engine.summary.early_endings import Excluded, is_scenario_error, record_error
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.engine.summary.initial_summary import write_masked
from planc_runtime.engine.wiring import assemble
from planc_runtime.engine.work_folder import WorkFolder, work_folder
from planc_runtime.errors import BackendMissing, CannotRun, NotInstalled, NotSupported
from planc_runtime.faults.capability_checks import fault_kinds_in
from planc_runtime.interfaces.backend import (
    Settings,
    World,
)
from planc_runtime.interfaces.targets import NamesSystems, SharesData
from planc_runtime.plan.entities import uses_compose
from planc_runtime.plan.project_root import ProjectRoot
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.results.known_secrets import SECRETS
from planc_runtime.results.progress_messages import Phase
from planc_runtime.results.redaction import RECORD
from planc_runtime.results.sealing import seal
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary import run_budget
from planc_vocabulary.io_steps import SQL_STATEMENTS
from planc_vocabulary.scenario_facts import Feature
from planc_vocabulary.scenario_runs import Run

if TYPE_CHECKING:
    from planc_runtime.engine.coverage_measurement import CoverageMeasurement


def run_once(
    config: ScenarioConfig, parameters: Mapping[str, Any], summary: ScenarioSummary
) -> FinishedRun:
    """Raises only errors that are not a verdict: KeyboardInterrupt and bugs in planc."""
    plan, clusters = config.declaration.plan, config.declaration.clusters
    with writing(config.output):
        scenario_files.begin(config.output)
        write_masked(summary, config.output)
        copy_plan(plan, config.output)
    has_other_user = any(each.service.user for cluster in clusters for each in cluster.members)
    with work_folder(config.output, is_passable=has_other_user and user_id() == 0) as work:
        copy_plan(plan, work.path)
        return _run_in(work, replace(config, folder=work.path), parameters, summary)


def _run_in(
    work: WorkFolder,
    config: ScenarioConfig,
    parameters: Mapping[str, Any],
    summary: ScenarioSummary,
) -> FinishedRun:
    declaration, options, folder, notes = config.declaration, config.options, work.path, RunNotes()
    coverage = _coverage_of(declaration, options, folder)
    began, stopwatch, is_real = time.perf_counter(), Stopwatch(), False
    try:
        check_backend_allowed(declaration, options.backend)
        if reason := options.strategy.skip_reason:
            raise Excluded(reason)
        if options.lacks_opt_in:
            raise _without_opt_in(options.backend)
        refuse_known_mistake(config, parameters, summary)
        refuse_broken_load(config, parameters, summary)
        backend = find_backend(options.backend)
        ProjectRoot.current = config.root
        _collect_secrets(config)
        config.show_folder()
        Seat.current = None if options.seat is None else Seat(options.seat)
        services = [each.service for cluster in declaration.clusters for each in cluster.members]
        config.show_phase(Phase.BUILD)
        build_programs([*services, *declaration.builds], config)
        if config.builds.services:
            _add_private_files(config)  # A build may have written one.
        began = time.perf_counter()
        config.show_phase(Phase.START)
        stopwatch.announce(Phase.START)
        is_real = not traits_of(options.backend).simulated
        allow_many_descriptors()
        fault_kinds = frozenset(fault_kinds_in(declaration)) | options.strategy.prepared_faults
        fault_kinds |= options.prepared_faults
        if Feature.OVERLAPS in declaration.facts.features:
            fault_kinds |= _kinds_for_overlaps(options.backend)
        settings = Settings(summary.seed, folder, options.coverage, fault_kinds, work.alias)
        settings = replace(settings, budget=_budget(), allow_hosts=options.allow_hosts)
        settings = replace(settings, may_adopt=_may_adopt(declaration), project=config.root)
        settings = replace(settings, links=folder.parent)
        if uses_compose(declaration.clusters):
            config = optional_parts.with_stacks(config, notes.docket)
        config = _with_redacted_progress(config)
        measured = coverage and coverage.running(summary, config.show_phase)
        with (
            stopwatch.running() if is_real else nullcontext(),
            measured or nullcontext(),
            exposing_files_folder(folder),
            _pinned_drivers(options.backend),
            _watching_old_outputs(config),
        ):
            backend.execute(settings, partial(_run_in_world, config, parameters, summary, notes))
    except BaseException as error:
        cause = error
        if isinstance(error, BackendMissing) and not options.is_backend_chosen:
            cause = NotInstalled(error.message, help=error.help)
        record_error(summary, notes, cause, declaration)
        if not is_scenario_error(error):
            raise
    finally:
        config.builds.release()
        summary.wall = time.perf_counter() - began
        summary.time_use = stopwatch.time_use() if is_real else None
        with writing(folder):
            summary.write(folder)
            if not (options.verdict_only and summary.verdict is ScenarioVerdict.PASSED):
                write_record(notes.docket.record, folder)
        # The notes outlive the run, and must not keep its history in memory.
        notes.docket = Docket()
        # Only the logs of a further stack are kept, so its data need not be searched for secrets.
        if summary.verdict is ScenarioVerdict.PASSED or options.stack > 1:
            remove_data(folder)
        for log in filter(Path.is_file, (*folder.glob("logs/*"), *folder.glob("*.log"))):
            SECRETS.add(tokens_in_log(log))
        was_masked = seal(folder, redactor := SECRETS.redactor())
        # This comes second, so that a secret has one number in the history and in the record.
        notes.accounts.credentials.file(folder / RECORD)
        if coverage is not None:
            # The record has no secrets, and a redacted path would no longer name its file.
            with writing(folder):
                coverage.store()
        has_changed = work.rewrite_paths() or was_masked
        work.publish()
    remember_broken_load(config, parameters, summary, notes)
    remember_openings(config, parameters, summary, notes)
    config.show_end(summary.time_use)
    # The joint summary quotes these errors, and is written after the folder has been redacted.
    notes.errors = Counter(redactor.data(list(notes.errors.elements())))
    return FinishedRun(ScenarioSummary.read(work.output) if has_changed else summary, notes)


def _watching_old_outputs(config: ScenarioConfig) -> AbstractContextManager[None]:
    if config.builds.withheld is None:
        return nullcontext()
    from planc_runtime.engine.startup.withheld_builds import forbidding_old_files, runs_code_outside

    if not runs_code_outside(config.declaration):
        return nullcontext()
    return forbidding_old_files(config.builds.withheld, config)


def _collect_secrets(config: ScenarioConfig) -> None:
    export_kept_secrets(config.root)
    public = [str(config.output.absolute()), str(parent_of_private_folders())]
    with suppress(OSError):
        public.append((config.root / config.declaration.plan.source).read_text("utf-8", "replace"))
    SECRETS.begin_scenario(public)
    _add_private_files(config)


def _add_private_files(config: ScenarioConfig) -> None:
    # A search of the whole project would take longer than a small simulation.
    is_real = not traits_of(config.options.backend).simulated
    SECRETS.add(
        private_values(
            config.root,
            config.plan_folder,
            searches_below=is_real,
            is_read_by_compose=lambda path: optional_parts.is_env_file_of_stack(config, path),
        )
    )


def _pinned_drivers(backend: str) -> AbstractContextManager[None]:
    if not traits_of(backend).local_programs:
        return nullcontext()
    from planc_runtime.clients.driver_addresses import without_redirections

    return without_redirections(kept=SECRETS.variables)


def _kinds_for_overlaps(backend: str) -> set[str]:
    """Return what `explore together` uses if the world has it. It also runs without."""
    if traits_of(backend).simulated:
        help = f"it needs a real database; run it {with_backend('local')}"
        raise NotSupported(backend, "run `explore together`", help=help)
    return {SQL_STATEMENTS}


def _with_redacted_progress(config: ScenarioConfig) -> ScenarioConfig:
    if (listener := config.options.progress) is None:
        return config

    def report(event: Any) -> None:
        # The body of a scenario may name further variables while it runs.
        redactor = SECRETS.redactor()
        listener(redactor.data(event) if redactor else event)

    return replace(config, options=replace(config.options, progress=report))


def _coverage_of(
    declaration: ScenarioDeclaration, options: Options, folder: Path
) -> CoverageMeasurement | None:
    if not options.coverage:
        return None
    # Imported late, because coverage.py would slow down every other scenario.
    from planc_runtime.engine.coverage_measurement import CoverageMeasurement

    return CoverageMeasurement(declaration, folder)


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
    notes.is_running_system = isinstance(world, SharesData) and world.shares_data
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
