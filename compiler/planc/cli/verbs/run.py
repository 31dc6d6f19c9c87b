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
from planc.cli.console import rich_console, width_of_text
from planc.cli.errors import UsageError
from planc.cli.machine import require
from planc.cli.project import Compiled, Project
from planc.cli.rows import catalogue
from planc.cli.running import determinism, left_out, verdicts
from planc.cli.running.chosen import chosen_tests, without_tests
from planc.cli.running.concluding import NO_TESTS, broken, conclude
from planc.cli.running.display import watching
from planc.cli.running.gating import pass_gates
from planc.cli.running.gone import forget
from planc.cli.running.options import (
    parser_of_run,
    pytest_options,
    refuse_contradictions,
    side_by_side,
    split,
    without_effect,
)
from planc.cli.running.phases import check_phases, in_phases
from planc.cli.running.place import opened_log, settle, taken
from planc.cli.running.profile import choose, complete, gates_of
from planc.cli.running.selecting import Selection, Wanted, at_least, since
from planc.cli.running.session import Ended, Session, Settings, stopping
from planc.cli.running.terminal import Terminal
from planc.cli.running.warm import Warm
from planc_vocabulary.places import Place

if TYPE_CHECKING:
    import argparse

    from planc.cli.running.events import Outcome
    from planc.config.schema import Gates
    from planc.impact.line_coverage_store import RunConditions


def main(arguments: Sequence[str]) -> int:
    own, extra = split(arguments)
    options = parser_of_run().read(own)
    if "--pdb" in extra:
        options.pdb = True
        extra.remove("--pdb")
    paths = without_tests(options.paths)
    project = Project.of(paths)
    profile = choose(project.config, options.profile)
    complete(options, project.config, profile)
    require(options.on)
    refuse_contradictions(options)
    for warning in without_effect(options):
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
    wanted, rows = gates_of(project.config, profile), catalogue(project)
    if options.fail_on_unavailable:
        wanted = wanted.model_copy(update={"unavailable_rate": 0.0})
    if not selection.compiled.plans:
        with taken(reports) as place:
            return _run_nothing(options, project, selection, wanted, place.folder)
    settings = _settings(options, project, selection, extra)
    if options.pdb and settings.terminal is None:
        raise UsageError("there is no terminal for a debugger", "leave out `--pdb`")
    with taken(reports) as place:
        settings.reports, settings.held = place.folder, place.lock
        if options.check_determinism:
            status, last = _run_twice(settings, project, place, selection.compiled, options.phases)
            # A scenario that was skipped twice says nothing about determinism.
            gates = type(wanted)().model_copy(update={"unavailable_rate": wanted.unavailable_rate})
            console = rich_console(width=width_of_text())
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
        if ended.status == NO_TESTS and left_out.were_meant(
            selection.left_out, options.k, options.m
        ):
            print("none of those that can be affected is among the chosen ones")
            return _run_nothing(options, project, selection, wanted, settings.reports)
        if selection.left_out and ended.outcomes:
            left_out.report(settings.reports, selection.left_out)
        status = conclude(ended, settings, selection.compiled, repeat=options.repeat)
        if note := verdicts.crowding(ended.outcomes, side_by_side(options), os.cpu_count() or 1):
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
            rich_console(width=width_of_text()),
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
    forget(reports, project.root)
    because = f"no chosen scenario can be affected by what changed since {options.changed_since}"
    left_out.report(reports, selection.left_out, because)
    gates = type(wanted)(weakening=wanted.weakening)
    console = rich_console(width=width_of_text())
    return pass_gates(
        project, gates, None, options.profile, selection.compiled, (), reports, console, CLEAN
    )


def _remembering(
    options: argparse.Namespace, project: Project, place: Place, compiled: Compiled
) -> contextlib.AbstractContextManager[list[Outcome]]:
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

    def run(compiled: Compiled, touched: Wanted, watch: Watch) -> bool:
        selection = _selected(options, project, compiled).narrowed(touched)
        if not selection.compiled.plans:
            print("what was edited changes none of the scenarios that were chosen")
            return True
        settings = _settings(options, project, selection, extra)
        settings.warm = warm
        with taken(settings.reports) as place:
            settings.reports, settings.held = place.folder, place.lock
            forget(settings.reports, project.root)
            with opened_log(settings.reports) as log, watching() as watcher:
                ended = watch.carry_out(Session(settings, watcher, log))
            settle(place, settings, ended)
        if not ended.interrupted:
            conclude(ended, settings, selection.compiled, repeat=options.repeat)
        return not ended.interrupted

    with contextlib.ExitStack() as stack:
        # Workers of pytest-xdist start afresh in any case.
        environment = Settings((), project.root, options.on, project.root).environment()
        warm = None if options.n else stack.enter_context(Warm(project.root, environment))
        Watch(project, paths, options.output_format).go_on(run)


def _run(
    settings: Settings,
    project: Project,
    place: Place,
    phases: Sequence[str] | None = None,
    dask: str | None = None,
) -> Ended:
    forget(settings.reports, project.root)
    if dask:
        from planc.cli.running.spread import spread

        ended = spread(project, settings, dask)
    elif phases:
        ended = in_phases(settings, phases, _run_once)
    else:
        ended = _run_once(settings)
    settle(place, settings, ended)
    return ended


def _run_once(settings: Settings) -> Ended:
    with opened_log(settings.reports) as log, watching() as watcher:
        session = Session(settings, watcher, log)
        with stopping(session.stop):
            return session.run()


def _run_twice(
    settings: Settings,
    project: Project,
    place: Place,
    compiled: Compiled,
    phases: Sequence[str] | None,
) -> tuple[int, Sequence[Outcome]]:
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
) -> Settings:
    return Settings(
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
