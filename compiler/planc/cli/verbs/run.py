"""`planc run`: compile the plans, run the tests, show the verdicts."""

from __future__ import annotations

import contextlib
import importlib.util
import shlex
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli import CLEAN, FINDINGS
from planc.cli.console import rich_console, width_of_text
from planc.cli.errors import UsageError
from planc.cli.machine import require
from planc.cli.parser import Parser, expression, factor, one_of, whole_number
from planc.cli.project import Compiled, Project
from planc.cli.rows import catalogue
from planc.cli.running import determinism, left_out, verdicts
from planc.cli.running.chosen import chosen_tests, without_tests
from planc.cli.running.concluding import NO_TESTS, broken, conclude
from planc.cli.running.display import watching
from planc.cli.running.gating import pass_gates
from planc.cli.running.gone import forget
from planc.cli.running.phases import check_phases, in_phases
from planc.cli.running.place import opened_log, settle, taken
from planc.cli.running.profile import choose, complete, gates_of
from planc.cli.running.selecting import Selection, Wanted, at_least, since
from planc.cli.running.session import Ended, Session, Settings, stopping
from planc.cli.running.terminal import Terminal
from planc.cli.running.warm import Warm
from planc_vocabulary.places import Place
from planc_vocabulary.severities import SEVERITIES

if TYPE_CHECKING:
    import argparse

    from planc.cli.running.events import Outcome
    from planc.cli.sources.measured import Manner
    from planc.config.schema import Gates

_ONLY_HERE = ("watch", "pdb", "check_determinism", "phases", "coverage", "new_baseline")


def main(arguments: Sequence[str]) -> int:
    own, extra = split(arguments)
    options = _parser().read(own)
    if "--pdb" in extra:
        options.pdb = True
        extra.remove("--pdb")
    paths = without_tests(options.paths)
    project = Project.of(paths)
    profile = choose(project.config, options.profile)
    complete(options, project.config, profile)
    require(options.on)
    if options.check_determinism and options.on != "sim":
        raise UsageError(
            f"on {options.on} no run is the same twice", "`--check-determinism` is for --on sim"
        )
    if options.shrink and options.on != "sim":
        raise UsageError(f"on {options.on} no run is the same twice", "`--shrink` is for --on sim")
    for name in _ONLY_HERE if options.dask else ():
        if getattr(options, name):
            flag = f"--{name.replace('_', '-')}"
            raise UsageError(
                f"`{flag}` needs the whole run on this machine", f"leave out `--dask` or `{flag}`"
            )
    if options.n:
        require_xdist()
        if options.pdb:
            raise UsageError("several processes can't share a debugger", "leave out `-n`")
    if options.watch:
        if options.check_determinism:
            raise UsageError("a watch runs everything once", "leave out `--check-determinism`")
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
    if not selection.compiled.plans:
        with taken(reports) as place:
            return _run_nothing(options, project, selection, wanted, place.folder)
    settings = _settings(options, project, selection, extra)
    if options.pdb and settings.terminal is None:
        raise UsageError("there is no terminal for a debugger", "leave out `--pdb`")
    with taken(reports) as place:
        settings.reports, settings.held = place.folder, place.lock
        if options.check_determinism:
            return _run_twice(settings, project, place, selection.compiled, options.phases)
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
        if options.plant:
            verdicts.show_missed(options.plant, ended.outcomes)
        if options.shrink and not ended.interrupted:
            from planc.cli.hunting.again import make_smaller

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
    from planc.cli.sources.measured import remembering

    return remembering(project, place.folder, _manner(options), compiled.plans)


def _manner(options: argparse.Namespace) -> Manner:
    from planc.cli.sources.measured import Manner

    return Manner(options.on, options.seed, options.repeat, options.stretch, options.plant)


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
) -> int:
    """Run everything a second time, with other hashes, and say where that was not the same."""
    settings.traced = True
    with tempfile.TemporaryDirectory(prefix="planc-") as folder:
        first = in_phases(settings, phases, _run_once) if phases else _run_once(settings)
        if first.interrupted or not first.outcomes:
            return conclude(first, settings, compiled, repeat=settings.repeat)
        determinism.keep(first.outcomes, settings.reports, Path(folder))
        settings.hash_seed = 1
        print("once more, with another order of hashes:", flush=True)
        ended = _run(settings, project, place, phases)
        status = conclude(ended, settings, compiled, repeat=settings.repeat)
        found = list(determinism.differences(ended.outcomes, settings.reports, Path(folder)))
    determinism.show(found, len(ended.outcomes))
    return FINDINGS if found else status


def split(arguments: Sequence[str]) -> tuple[list[str], list[str]]:
    """Return planc's arguments and, from behind `--`, pytest's."""
    own = list(arguments)
    if "--" not in own:
        return own, []
    at = own.index("--")
    return own[:at], own[at + 1 :]


def require_xdist() -> None:
    """Raise UsageError where tests can't be run in several processes."""
    if importlib.util.find_spec("xdist") is None:
        raise UsageError("`-n` needs pytest-xdist", "python -m pip install pytest-xdist")


def _parser() -> Parser:
    parser = Parser("run", "Compile plans, run their scenarios, report.")
    parser.paths("plan files, folders or single tests (PLAN::TEST); the default is plans/")
    parser.backend()
    parser.add_argument("--profile", metavar="NAME", help="a profile of planc.yaml")
    parser.add_argument("--seed", type=whole_number(0), help="replay the run of this seed")
    parser.add_argument(
        "-k", type=expression, metavar="EXPR", help="only scenarios whose title or test matches"
    )
    parser.add_argument(
        "-m", type=expression, metavar="EXPR", help="only scenarios with these tags"
    )
    parser.add_argument(
        "--phases",
        type=lambda text: [expression(each.strip()) for each in text.split(",")],
        metavar="EXPR,...",
        help="expressions over tags, one after the other; a failure ends the run after its phase",
    )
    parser.add_argument(
        "--severity",
        type=one_of("severity", SEVERITIES),
        metavar="LEVEL",
        help=f"only scenarios at least as severe: {', '.join(SEVERITIES)}",
    )
    parser.add_argument(
        "--changed-since", metavar="REF", help="only what a change since that commit can affect"
    )
    parser.add_argument("-x", action="store_true", help="stop at the first failure")
    parser.add_argument("-n", metavar="N", help="run in N processes (needs pytest-xdist)")
    parser.dask()
    parser.add_argument(
        "--repeat", type=whole_number(1), metavar="N", help="N times; shows flake rates"
    )
    parser.add_argument(
        "--stretch", type=factor, metavar="F", help="load and faults last F times as long"
    )
    parser.add_argument(
        "--pdb", action="store_true", help="stop in a debugger where an expectation fails"
    )
    parser.add_argument("--reports", type=Path, metavar="DIR")
    parser.add_argument("--plant", metavar="BUG", help="switch a planted bug on")
    parser.add_argument(
        "--new-baseline",
        action="store_true",
        help="forget the runs kept as a baseline, and for trends",
    )
    parser.add_argument(
        "--check-determinism",
        action="store_true",
        help="run twice on sim, and name the first difference",
    )
    parser.add_argument(
        "--shrink",
        action="store_true",
        help="on sim, write the least of each scenario that breaks a guarantee as a plan",
    )
    parser.add_argument("--watch", action="store_true", help="after each edit, run what it touches")
    parser.switch("--coverage", "measure the nodes' Python code", default=None)
    parser.output_format()
    return parser


def _selected(options: argparse.Namespace, project: Project, compiled: Compiled) -> Selection:
    """Return what is to be run; where that is nothing, say so."""
    named = chosen_tests(options.paths, compiled, project.root)
    if options.plant:
        compiled.require_plant(options.plant)
    found = Selection(compiled, tuple(named))
    if options.severity:
        found = found.narrowed(at_least(options.severity))
        if not found.compiled.plans:
            raise UsageError(
                f"no scenario of these plans is of severity {options.severity} or worse",
                "`severity` stands in a plan's head or in a scenario",
            )
    if options.changed_since:
        from planc.cli.running.affected import Intended

        run = Intended(project.reports(options.reports), _manner(options), options.profile)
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
        plant=options.plant,
        repeat=options.repeat,
        stretch=options.stretch,
        new_baseline=options.new_baseline,
        coverage=options.coverage,
        terminal=None if options.n else Terminal.found(),
        extra=[*pytest_options(options), *extra],
    )


def pytest_options(options: argparse.Namespace) -> list[str]:
    chosen = [
        part for name in "kmn" if (value := getattr(options, name)) for part in (f"-{name}", value)
    ]
    chosen += ["-x"] if options.x else []
    return [*chosen, "--pdb"] if options.pdb else chosen
