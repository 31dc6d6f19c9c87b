"""`planc run`: compile the plans, run the tests, show the verdicts."""

from __future__ import annotations

import contextlib
import os
import shlex
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli import CLEAN, FINDINGS
from planc.cli.console import rich_console, text_width
from planc.cli.output import verdicts
from planc.cli.output.gates import pass_gates
from planc.cli.output.progress import progress_display
from planc.cli.output.run_summary import NO_TESTS, broken, conclude
from planc.cli.run_options import (
    ignored_options,
    pytest_options,
    real_time_concurrency,
    reject_conflicts,
    run_parser,
    split,
)
from planc.cli.run_profiles import choose, complete, gates_of
from planc.errors import UsageError
from planc.project.catalogue import read_catalogue
from planc.project.host_capabilities import require_backend
from planc.project.project import Compiled, Project
from planc.runner import determinism, filter_expressions
from planc.runner.forkserver import ForkServer
from planc.runner.phases import check_phases, in_phases
from planc.runner.report_dir import lock_or_side_dir, open_log, settle
from planc.runner.selection import ScenarioFilter, Selection, at_least, since
from planc.runner.session import PytestSession, RunRequest, RunResult, on_stop_signal
from planc.runner.stale_results import remove_stale_junit
from planc.runner.terminal_control import Terminal
from planc.runner.test_ids import chosen_tests, without_tests
from planc_vocabulary.report_dir import ReportDir

if TYPE_CHECKING:
    import argparse

    from planc.config.schema import Gates
    from planc.impact.line_coverage_store import RunConditions
    from planc.runner.result import ScenarioResult


def main(arguments: Sequence[str]) -> int:
    own, extra = split(arguments)
    options = run_parser().read(own)
    if "--pdb" in extra:
        options.pdb = True
        extra.remove("--pdb")
    paths = without_tests(options.paths)
    project = Project.of(paths)
    profile = choose(project.config, options.profile)
    complete(options, project.config, profile)
    require_backend(options.on)
    reject_conflicts(options)
    for warning in ignored_options(options):
        print(f"warning: {warning}", file=sys.stderr)
    if options.watch:
        _watch(options, extra, project, paths)
        return CLEAN
    reports = project.reports(options.reports)
    compiled = project.compile(paths, options.output_format, lambda result: broken(result, reports))
    if compiled is None:
        return FINDINGS
    compiled.require_modules()
    check_phases(options.phases or (), compiled, project)
    selection = _selected(options, project, compiled)
    wanted, rows = gates_of(project.config, profile), read_catalogue(project)
    if options.fail_on_unavailable:
        wanted = wanted.model_copy(update={"unavailable_rate": 0.0})
    if not selection.compiled.plans:
        with lock_or_side_dir(reports) as place:
            return _run_nothing(options, project, selection, wanted, place.folder)
    settings = _settings(options, project, selection, extra)
    if options.pdb and settings.terminal is None:
        raise UsageError("there is no terminal for a debugger", "leave out `--pdb`")
    with lock_or_side_dir(reports) as place:
        settings.reports, settings.held = place.folder, place.lock
        if options.check_determinism:
            status, last = _run_twice(settings, project, place, selection.compiled, options.phases)
            # A scenario that was skipped twice says nothing about determinism.
            gates = type(wanted)().model_copy(update={"unavailable_rate": wanted.unavailable_rate})
            console = rich_console(width=text_width())
            gated = pass_gates(
                project,
                gates,
                None,
                options.profile,
                compiled,
                last,
                settings.reports,
                console,
                CLEAN,
            )
            return FINDINGS if gated == FINDINGS else status
        with _remembering(options, project, place, compiled) as outcomes:
            ended = _run(settings, project, place, options.phases, options.dask)
            outcomes += ended.outcomes
        if ended.status == NO_TESTS and filter_expressions.matches_any(
            selection.left_out, options.k, options.m
        ):
            print("none of those that can be affected is among the chosen ones")
            return _run_nothing(options, project, selection, wanted, settings.reports)
        if selection.left_out and ended.outcomes:
            filter_expressions.report(settings.reports, selection.left_out)
        status = conclude(ended, settings, selection.compiled, repeat=options.repeat)
        if note := verdicts.crowding(
            ended.outcomes, real_time_concurrency(options), os.cpu_count() or 1
        ):
            print(note)
        if options.plant:
            verdicts.show_missed(options.plant.replace(",", "` or `"), ended.outcomes)
        if options.shrink and not ended.interrupted:
            from planc.hunt.shrink_run import make_smaller

            make_smaller(project, ended.outcomes, settings, f"planc run {shlex.join(own)}")
        return pass_gates(
            project,
            wanted,
            rows,
            options.profile,
            compiled,
            ended.outcomes,
            settings.reports,
            rich_console(width=text_width()),
            status,
        )


def _run_nothing(
    options: argparse.Namespace,
    project: Project,
    selection: Selection,
    wanted: Gates,
    reports: Path,
) -> int:
    """Say that no scenario can be affected. Who deletes a plan affects none, and weakens them."""
    remove_stale_junit(reports, project.root)
    because = f"no chosen scenario can be affected by what changed since {options.changed_since}"
    filter_expressions.report(reports, selection.left_out, because)
    gates = type(wanted)(weakening=wanted.weakening)
    console = rich_console(width=text_width())
    return pass_gates(
        project, gates, None, options.profile, selection.compiled, (), reports, console, CLEAN
    )


def _remembering(
    options: argparse.Namespace, project: Project, place: ReportDir, compiled: Compiled
) -> contextlib.AbstractContextManager[list[ScenarioResult]]:
    if not options.coverage or place.aside:
        return contextlib.nullcontext([])
    from planc.impact.line_coverage_store import record_measurements

    return record_measurements(project, place.folder, _manner(options), compiled.plans)


def _manner(options: argparse.Namespace) -> RunConditions:
    from planc.impact.line_coverage_store import RunConditions

    return RunConditions(
        options.on, options.seed, options.repeat, options.stretch, options.plant, options.simulator
    )


def _watch(
    options: argparse.Namespace, extra: Sequence[str], project: Project, paths: Sequence[str]
) -> None:
    """Run what edits touch until somebody ends it. Gates are for whole runs: none is judged."""
    from planc.cli.running.watch import Watch

    def run(compiled: Compiled, touched: ScenarioFilter, watch: Watch) -> bool:
        selection = _selected(options, project, compiled).narrowed(touched)
        if not selection.compiled.plans:
            print("what was edited changes none of the scenarios that were chosen")
            return True
        settings = _settings(options, project, selection, extra)
        settings.warm = warm
        with lock_or_side_dir(settings.reports) as place:
            settings.reports, settings.held = place.folder, place.lock
            remove_stale_junit(settings.reports, project.root)
            with open_log(settings.reports) as log, progress_display() as watcher:
                ended = watch.carry_out(PytestSession(settings, watcher, log))
            settle(place, settings, ended)
        if not ended.interrupted:
            conclude(ended, settings, selection.compiled, repeat=options.repeat)
        return not ended.interrupted

    with contextlib.ExitStack() as stack:
        # Workers of pytest-xdist start afresh in any case.
        environment = RunRequest((), project.root, options.on, project.root).environment()
        warm = None if options.n else stack.enter_context(ForkServer(project.root, environment))
        Watch(project, paths, options.output_format).go_on(run)


def _run(
    settings: RunRequest,
    project: Project,
    place: ReportDir,
    phases: Sequence[str] | None = None,
    dask: str | None = None,
) -> RunResult:
    remove_stale_junit(settings.reports, project.root)
    if dask:
        from planc.runner.dask_executor import spread

        ended = spread(project, settings, dask)
    elif phases:
        ended = in_phases(settings, phases, _run_once)
    else:
        ended = _run_once(settings)
    settle(place, settings, ended)
    return ended


def _run_once(settings: RunRequest) -> RunResult:
    with open_log(settings.reports) as log, progress_display() as watcher:
        session = PytestSession(settings, watcher, log)
        with on_stop_signal(session.stop):
            return session.run()


def _run_twice(
    settings: RunRequest,
    project: Project,
    place: ReportDir,
    compiled: Compiled,
    phases: Sequence[str] | None,
) -> tuple[int, Sequence[ScenarioResult]]:
    """Run everything a second time, with other hashes, and say where that was not the same."""
    settings.traced = True
    with tempfile.TemporaryDirectory(prefix="planc-") as folder:
        first = in_phases(settings, phases, _run_once) if phases else _run_once(settings)
        if first.interrupted or not first.outcomes:
            return conclude(first, settings, compiled, repeat=settings.repeat), first.outcomes
        determinism.keep(first.outcomes, settings.reports, Path(folder))
        settings.hash_seed = 1
        print("once more, with another order of hashes:", flush=True)
        ended = _run(settings, project, place, phases)
        status = conclude(ended, settings, compiled, repeat=settings.repeat)
        found = list(determinism.differences(ended.outcomes, settings.reports, Path(folder)))
    determinism.show(found, len(ended.outcomes))
    return FINDINGS if found else status, ended.outcomes


def _selected(options: argparse.Namespace, project: Project, compiled: Compiled) -> Selection:
    """Return what is to be run; where that is nothing, say so."""
    named = chosen_tests(options.paths, compiled, project.root)
    for bug in options.plant.split(",") if options.plant else ():
        compiled.require_plant(bug)
    found = Selection(compiled, tuple(named))
    if options.severity:
        found = found.narrowed(at_least(options.severity))
        if not found.compiled.plans:
            raise UsageError(
                f"no scenario of these plans is of severity {options.severity} or worse",
                "`severity` stands in a plan's head or in a scenario",
            )
    if options.changed_since:
        from planc.impact.affected_scenarios import PlannedRun

        run = PlannedRun(project.reports(options.reports), _manner(options), options.profile)
        found = since(project, options.changed_since, found, run)
    return found


def _settings(
    options: argparse.Namespace, project: Project, selection: Selection, extra: Sequence[str]
) -> RunRequest:
    return RunRequest(
        modules=selection.compiled.modules,
        reports=project.reports(options.reports),
        backend=options.on,
        root=project.root,
        only=selection.only,
        seed=options.seed,
        simulator=options.simulator,
        plant=options.plant,
        control=options.control,
        repeat=options.repeat,
        stretch=options.stretch,
        new_baseline=options.new_baseline,
        coverage=options.coverage,
        terminal=None if options.n else Terminal.found(),
        extra=[*pytest_options(options), *extra],
    )
