"""`planc hunt`: schedules of faults that nobody wrote, until one breaks what plans promise."""

from __future__ import annotations

import os
import shlex
import time
from collections.abc import Callable, Collection, Sequence
from contextlib import ExitStack, closing
from pathlib import Path
from random import SystemRandom
from typing import TYPE_CHECKING

from planc.atomic_write import write_atomically
from planc.cli.arguments import Parser, require_within, whole_number
from planc.cli.hunt_progress import Display
from planc.cli.output.diagnostics import compile_plans
from planc.errors import UsageError, suggestion
from planc.exit_status import CANNOT_RUN
from planc.hunt import summary
from planc.hunt.base_scenario import Start
from planc.hunt.corpus import Corpus
from planc.hunt.executor import trying_here
from planc.hunt.findings import Finds
from planc.hunt.parameter_variation import ranges
from planc.hunt.scenario_loader import starts_of
from planc.hunt.search import Hunt, Score, Tries
from planc.project.host_capabilities import require_backend
from planc.project.project import Project
from planc.runner.session import on_stop_signal
from planc_vocabulary import limits
from planc_vocabulary.plant_option import OnePlant
from planc_vocabulary.units import UNITS

if TYPE_CHECKING:
    import argparse

USUAL = 600.0
"""Seconds of a hunt that is told neither a time nor a number."""


def main(arguments: Sequence[str]) -> int:
    options = _parser().read(arguments)
    require_backend(options.on)
    project = Project.of(options.paths)
    compiled = compile_plans(project, options.paths, "full")
    if compiled is None:
        return CANNOT_RUN
    corpus = Corpus(options.corpus) if options.corpus else None
    seed = options.seed if options.seed is not None else _new_seed(corpus.seeds if corpus else ())
    given = [each for each in arguments if each]
    if options.seed is None:
        given += ["--seed", str(seed)]
    command = f"planc hunt {shlex.join(given)}"
    finds = Finds(project, options.save, command, options.on)
    plans = [plan.source for plan in compiled.plans]
    plans = [each for each in plans if not finds.is_find(each)] or plans
    starts = _starts(
        starts_of(project, plans, finds.is_find, options.on), options.plant, options.on
    )
    varied = list(ranges(project.config.hunt.get("vary", {}), starts))
    count = f"{len(starts)} scenario{'' if len(starts) == 1 else 's'}"
    print(f"hunting from {count} on {options.on}, seed {seed}; Ctrl-C ends", flush=True)

    def made(trying: Tries) -> Hunt:
        hunt = Hunt(starts, trying, finds, seed, options.plant, varied)
        hunt.score.known = frozenset(corpus.visited.states if corpus else ())
        return hunt

    score = _go(options, project, made)
    visited = score.visited
    if corpus is not None:
        corpus.add(seed, score)
        visited = corpus.visited
        print(f"{corpus.hunts} hunts in {options.corpus}: {corpus.runs} runs, "
              f"{corpus.simulated / 3600:.1f} h simulated")  # fmt: skip
    page = project.reports(None) / "hunt.md"
    write_atomically(page, "\n".join([*summary.page(score, visited, starts, command), ""]))
    print(*summary.lines(score, visited, starts), f"visited: {os.path.relpath(page)}", sep="\n")
    return summary.status(score)


def _new_seed(known: Collection[int]) -> int:
    """Draw a seed whose schedules no earlier hunt has tried."""
    random, most = SystemRandom(), 10_000 + 10 * len(known)
    return random.choice([each for each in range(most) if each not in known])


def _go(options: argparse.Namespace, project: Project, made: Callable[[Tries], Hunt]) -> Score:
    """Hunt here, or on the workers of Dask; the pages of finds are made here."""
    display = Display()
    with ExitStack() as stack:
        here = stack.enter_context(trying_here(project, options.on))
        trying: Tries = here
        # Real servers need cores of their own.
        workers = max(1, (os.cpu_count() or 1) // (1 if options.on == "sim" else 2))
        if options.dask is not None:
            from planc.hunt.dask_executor import Scattered

            trying = far = stack.enter_context(
                closing(Scattered(project, options.dask, options.on))
            )
            workers = far.threads
        until = None
        if options.lasts is not None or options.runs is None:
            until = time.monotonic() + (options.lasts or USUAL)
        stack.callback(display.clear)
        stack.enter_context(on_stop_signal(trying.stop))
        return made(trying).go(
            options.n or workers,
            options.runs,
            until,
            display.tick,
            lambda found: display.tell(found, here.report(found)),
        )


def _parser() -> Parser:
    parser = Parser("hunt", "Look for schedules of faults that break what plans promise.")
    parser.paths()
    parser.backend("the backend (default: sim)")
    parser.set_defaults(on="sim")
    parser.add_argument("--for", dest="lasts", type=_seconds, metavar="TIME",
                        help="how long, as 10m, 90s or 8h (default: 10m)")  # fmt: skip
    parser.add_argument(
        "--runs", type=whole_number(1, limits.CAP), metavar="N", help="how many schedules"
    )
    parser.add_argument("--seed", type=whole_number(0), help="for the same schedules again")
    parser.add_argument(
        "-n",
        type=whole_number(1, limits.PROCESSES),
        metavar="N",
        help="runs at the same time (default: all cores)",
    )
    parser.dask()
    parser.add_argument("--plant", action=OnePlant, metavar="BUG", help="switch a planted bug on")
    parser.add_argument("--corpus", type=Path, metavar="DIR", help="a folder in which hunts add up")
    parser.add_argument(
        "--save", type=Path, metavar="DIR", help="where finds are written (default: plans/found)"
    )
    return parser


def _seconds(text: str) -> float:
    """Be an argparse type: a duration as plans write it; `m` is a minute, too."""
    number = text.rstrip("abcdefghijklmnopqrstuvwxyz")
    word = text[len(number) :]
    unit = UNITS.get("min" if word == "m" else word)
    try:
        value = float(number) * unit.factor if unit and unit.type == "duration" else 0.0
    except ValueError:
        value = 0.0
    if not 0 < value < float("inf"):
        raise UsageError(f"`{text}` is no time", "write it as 90s, 10m or 8h")
    require_within(limits.DURATION, value, text)
    return value


def _starts(starts: list[Start], bug: str | None, backend: str) -> list[Start]:
    """Return the starts whose services have the bug; raises UsageError where there are none."""
    if not starts:
        raise UsageError(
            f"no scenario of these plans can be hunted from on {backend}",
            "one is needed with a `run`; for real servers say `--on local`",
        )
    if bug is None:
        return starts
    known = sorted({name for each in starts for name in each.bugs})
    if bug not in known:
        raise UsageError(
            f"no service of these scenarios can plant `{bug}`",
            suggestion(bug, known, f"they plant: {', '.join(known) or 'nothing'}"),
        )
    return [each for each in starts if bug in each.bugs]
