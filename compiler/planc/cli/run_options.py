"""The command-line options of `planc run`, and their translation to pytest options."""

import re
from collections.abc import Sequence
from pathlib import Path
lazy import argparse

from planc.cli import engine_options, kubernetes_options
from planc.cli.arguments import (
    Parser,
    expression,
    factor,
    one_of,
    title_or_expression,
    whole_number,
)
from planc.errors import UsageError, suggestion
from planc.exit_status import CLEAN, FINDINGS, INCONCLUSIVE, SKIPPED
from planc_host.planted_bug_option import AddPlant
from planc_vocabulary import limits
from planc_vocabulary.controls.catalog import CONTROLS
from planc_vocabulary.severities import SEVERITIES
from planc_vocabulary.simulator_versions import CURRENT, FIRST
lazy from planc_vocabulary.controls.argument_parser import parse_control

_MOST_SHARDS = 1000


def split(arguments: Sequence[str]) -> tuple[list[str], list[str]]:
    """Split the arguments at `--` into those of planc and those of pytest."""
    own = list(arguments)
    if "--" not in own:
        return own, []
    separator_index = own.index("--")
    return own[:separator_index], own[separator_index + 1 :]


def _processes(text: str) -> str:
    """Parse a number of processes, or a keyword of pytest-xdist such as `auto`."""
    if text.isdecimal():
        whole_number(0, limits.PROCESSES)(text)
    return text


def _simulator(text: str) -> int:
    version: int = whole_number(FIRST)(text)
    if version > CURRENT:
        raise UsageError(
            f"there is no simulator {version}", f"use {FIRST} to {CURRENT}, or update planc"
        )
    return version


def _shard(text: str) -> tuple[int, int]:
    found = re.fullmatch(r"(\d{1,9})/(\d{1,9})", text)
    if found is None or not 1 <= int(found[1]) <= int(found[2]) <= _MOST_SHARDS:
        raise UsageError(
            f"`{text}` is not a shard",
            f"`--shard 2/4` is the second of four jobs; count from 1, up to {_MOST_SHARDS}",
        )
    return int(found[1]), int(found[2])


def _calls(text: str) -> str:
    names = text.split(",")
    if len(names) > 2 or not all("." in each for each in names):
        raise UsageError(
            f"`{text}` does not name one or two calls", "write them as shop.edit,shop.scoop"
        )
    return text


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
    parser = Parser(
        "run",
        "Compile plans, run their scenarios and write reports. Arguments after `--` go to pytest.",
        examples=[
            "planc run",
            "planc run plans/store.plan --on local -k failover",
            "planc run --profile nightly --repeat 20 -n 4",
        ],
        statuses={
            CLEAN: "no scenario or gate failed or was inconclusive",
            FINDINGS: "a plan has errors, or a scenario or a gate failed",
            INCONCLUSIVE: "nothing failed, but a scenario or a gate was inconclusive",
            SKIPPED: "every scenario was skipped",
        },
    )
    parser.paths("plan files, folders or single tests as PLAN::TEST (default: plans/)")
    parser.option("--profile", metavar="NAME", help="take defaults from this profile of planc.yaml")
    _add_selection(parser)
    _add_execution(parser)
    _add_debugging(parser)
    _add_results(parser)
    kubernetes_options.add_options(parser, dry_run=True)
    return parser


def _add_selection(parser: Parser) -> None:
    parser.section("selection (default: all scenarios)")
    option = parser.option
    option(
        "-k",
        type=title_or_expression,
        metavar="EXPR",
        help="scenarios whose title or test name matches",
    )
    option("-m", type=expression, metavar="EXPR", help="scenarios whose tags match")
    option(
        "--severity",
        type=one_of("severity", SEVERITIES),
        metavar="LEVEL",
        help=f"scenarios of at least this severity: {', '.join(SEVERITIES)}",
    )
    option(
        "--changed-since",
        metavar="REF",
        help="scenarios that the changes since this commit can affect",
    )
    option("--lf", action="store_true", help="scenarios that did not pass last time, as they ran")
    option("--shard", type=_shard, metavar="I/N", help="part I of N of the selection, for a CI job")
    option("--watch", action="store_true", help="keep running the scenarios that each edit affects")


def _add_execution(parser: Parser) -> None:
    parser.section("execution")
    option = parser.option
    parser.backend()
    option(
        "--seed",
        type=whole_number(0),
        help="the seed of every scenario (default: the scenario's or the plan's, else 0)",
    )
    option(
        "--simulator",
        type=_simulator,
        metavar="N",
        help="on sim, the simulator version that the seed was found with",
    )
    option(
        "--repeat",
        type=whole_number(1, limits.RUNS),
        metavar="N",
        help="run each scenario with N consecutive seeds and show flake rates (default: 1)",
    )
    option(
        "--stretch",
        type=factor,
        metavar="F",
        help="make `run` and `over` blocks last F times as long; `at` times and the durations of "
        "faults do not change (default: 1)",
    )
    option(
        "--phases",
        type=lambda text: [expression(each.strip()) for each in text.split(",")],
        metavar="EXPR,...",
        help="run these tag expressions in order, and stop after a phase that fails",
    )
    option("-x", action="store_true", help="stop at the first failure")
    option(
        "-n",
        type=_processes,
        metavar="N",
        help="run in N processes, or `auto` (default: as many as the host has idle time for)",
    )
    parser.allow_host()
    engine_options.add_option(parser)
    parser.dask()


def _add_debugging(parser: Parser) -> None:
    parser.section("debugging")
    option = parser.option
    option("--pdb", action="store_true", help="open a debugger where an expectation fails")
    option("--hold", action="store_true", help="keep the cluster of a failed scenario up")
    option("--plant", action=AddPlant, metavar="BUG", help="enable a planted bug; repeatable")
    option("--control", type=_control, metavar="NAME", help="apply a built-in defect from outside")
    option(
        "--calls",
        type=_calls,
        metavar="A[,B]",
        help="in `explore together`, only overlap A with B, or only stop A half-way",
    )
    option(
        "--check-determinism",
        action="store_true",
        help="on sim, run twice and report the first difference",
    )
    option(
        "--shrink",
        action="store_true",
        help="find the faults that each failure needs, measure how often it recurs, and save it",
    )


def _add_results(parser: Parser) -> None:
    parser.section("results")
    parser.option(
        "-v",
        "--verbose",
        action="store_true",
        help="also print counts, routine remarks and where the time went",
    )
    parser.reports()
    parser.option(
        "--merge",
        type=Path,
        nargs="+",
        action="extend",
        metavar="DIR",
        help="run nothing, but merge the report folders of CI jobs and evaluate the gates",
    )
    parser.switch(
        "--coverage",
        "measure the nodes' code coverage (default: only if the gate `code-coverage` is set)",
        default=None,
    )
    parser.option(
        "--new-baseline",
        action="store_true",
        help="discard the stored baselines and trends, and compare later runs with this one",
    )
    parser.output_format("diagnostics; json adds the results")


def has_xdist_workers(options: argparse.Namespace) -> bool:
    """Return whether pytest-xdist runs the scenarios. One at a time, they need no worker."""
    return options.n not in (None, "0", "1")


def pytest_options(options: argparse.Namespace) -> list[str]:
    pytest_args = [
        part for name in "km" if (value := getattr(options, name)) for part in (f"-{name}", value)
    ]
    pytest_args += ["-n", options.n if has_xdist_workers(options) else "0"] if options.n else []
    pytest_args += ["-x"] if options.x else []
    return [*pytest_args, "--pdb"] if options.pdb else pytest_args


def real_time_concurrency(options: argparse.Namespace) -> int:
    """Return the number of scenarios that will share this host in real time."""
    shared = options.on != "sim" and not options.dask and str(options.n).isdecimal()
    return int(options.n) if shared else 1
