"""The options of `planc run`: which there are, which exclude each other, which are pytest's."""

from __future__ import annotations

import importlib.util
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli.arguments import Parser, expression, factor, one_of, whole_number
from planc.errors import UsageError, suggestion
from planc_vocabulary import limits
from planc_vocabulary.controls.catalog import CONTROLS
from planc_vocabulary.controls.settings import parse_control
from planc_vocabulary.plant_option import AddPlant
from planc_vocabulary.severities import SEVERITIES
from planc_vocabulary.simulator_versions import CURRENT, FIRST

if TYPE_CHECKING:
    import argparse

_ONLY_HERE = ("watch", "pdb", "check_determinism", "phases", "coverage", "new_baseline")
_IGNORED = {"watch": ("shrink", "phases", "fail_on_unavailable"), "check_determinism": ("shrink",)}


def split(arguments: Sequence[str]) -> tuple[list[str], list[str]]:
    """Return planc's arguments and, from behind `--`, pytest's."""
    own = list(arguments)
    if "--" not in own:
        return own, []
    at = own.index("--")
    return own[:at], own[at + 1 :]


def _processes(text: str) -> str:
    """Be an argparse type: a number of processes, or a word of pytest-xdist such as `auto`."""
    if text.isdecimal():
        whole_number(0, limits.PROCESSES)(text)
    return text


def _require_xdist() -> None:
    """Raise UsageError where tests can't be run in several processes."""
    if importlib.util.find_spec("xdist") is None:
        raise UsageError("`-n` needs pytest-xdist", "python -m pip install pytest-xdist")


def _simulator(text: str) -> int:
    version: int = whole_number(FIRST)(text)
    if version > CURRENT:
        raise UsageError(
            f"there is no simulator {version}", f"use {FIRST} to {CURRENT}, or update planc"
        )
    return version


def _control(text: str) -> str:
    name = text.partition(":")[0]
    if name not in CONTROLS:
        known = f"the controls are {', '.join(CONTROLS)}"
        raise UsageError(f"there is no control `{name}`", suggestion(name, list(CONTROLS), known))
    try:
        return str(parse_control(text))
    except ValueError as error:
        raise UsageError(str(error), f"`--control {name}` uses the default settings") from None


def run_parser() -> Parser:
    parser = Parser("run", "Compile plans, run their scenarios, report.")
    parser.paths("plan files, folders or single tests (PLAN::TEST); the default is plans/")
    parser.backend()
    parser.add_argument("--profile", metavar="NAME", help="a profile of planc.yaml")
    parser.add_argument("--seed", type=whole_number(0), help="replay the run of this seed")
    parser.add_argument(
        "--simulator",
        type=_simulator,
        metavar="N",
        help="on sim, the version of the simulator that the seed was found with",
    )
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
    parser.add_argument(
        "-n", type=_processes, metavar="N", help="run in N processes (needs pytest-xdist)"
    )
    parser.dask()
    parser.add_argument(
        "--repeat",
        type=whole_number(1, limits.RUNS),
        metavar="N",
        help="N times; shows flake rates",
    )
    parser.add_argument(
        "--stretch",
        type=factor,
        metavar="F",
        help="`run` and `over` blocks last F times as long; `at` times and fault durations stay",
    )
    parser.add_argument(
        "--pdb", action="store_true", help="stop in a debugger where an expectation fails"
    )
    parser.add_argument("--reports", type=Path, metavar="DIR")
    parser.add_argument(
        "--plant", action=AddPlant, metavar="BUG", help="switch a planted bug on; repeatable"
    )
    parser.add_argument(
        "--fail-on-unavailable",
        action="store_true",
        help="fail if a scenario is skipped because a program or a capability is missing",
    )
    parser.add_argument(
        "--control", type=_control, metavar="NAME", help="apply a built-in defect from outside"
    )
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


def reject_conflicts(options: argparse.Namespace) -> None:
    """Raise UsageError for options that can't be had together."""
    if options.check_determinism and options.on != "sim":
        raise UsageError(
            f"on {options.on} no run is the same twice", "`--check-determinism` is for --on sim"
        )
    if options.shrink and options.on != "sim":
        raise UsageError(f"on {options.on} no run is the same twice", "`--shrink` is for --on sim")
    if options.simulator and options.on != "sim":
        raise UsageError(f"{options.on} has no simulator", "`--simulator` is for --on sim")
    for name in ("plant", "shrink", "new_baseline", "coverage") if options.control else ():
        if getattr(options, name):
            flag = f"--{name.replace('_', '-')}"
            raise UsageError(f"`{flag}` cannot be combined with `--control`", "leave out one")
    for name in _ONLY_HERE if options.dask else ():
        if getattr(options, name):
            flag = f"--{name.replace('_', '-')}"
            raise UsageError(
                f"`{flag}` needs the whole run on this machine", f"leave out `--dask` or `{flag}`"
            )
    if options.n:
        _require_xdist()
        if options.pdb:
            raise UsageError("several processes can't share a debugger", "leave out `-n`")
    if options.watch and options.check_determinism:
        raise UsageError("a watch runs everything once", "leave out `--check-determinism`")


def ignored_options(options: argparse.Namespace) -> Iterator[str]:
    """Yield a warning for each option that another one overrides."""
    for mode, names in _IGNORED.items():
        for name in names if getattr(options, mode) else ():
            if getattr(options, name):
                yield f"`--{name}` has no effect with `--{mode}`".replace("_", "-")


def pytest_options(options: argparse.Namespace) -> list[str]:
    chosen = [
        part for name in "kmn" if (value := getattr(options, name)) for part in (f"-{name}", value)
    ]
    chosen += ["-x"] if options.x else []
    return [*chosen, "--pdb"] if options.pdb else chosen


def real_time_concurrency(options: argparse.Namespace) -> int:
    """Return how many scenarios are asked to share this machine in real time."""
    shared = options.on != "sim" and not options.dask and str(options.n).isdecimal()
    return int(options.n) if shared else 1
