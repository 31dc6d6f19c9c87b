"""The option for a remote engine, and the runner of `init`, `run`, `mutate` and `hunt`."""

import argparse
from collections.abc import Collection, Sequence
from pathlib import Path

from planc.cli.arguments import Parser
from planc.cli.place import OPT_IN, Place
from planc_host.platform_support import runs_natively
lazy from planc.cli.engine_place import engine_place


def add_option(parser: Parser) -> None:
    parser.option(
        OPT_IN, action="store_true", help="allow a privileged container on another machine's engine"
    )


def place_of(
    options: argparse.Namespace, backends: Collection[str], plans: Sequence[str | Path] = ()
) -> Place:
    """Return where some backends run, the command's own first. Raises UsageError if nowhere.

    `plans` are the paths of the selected plans.
    """
    is_plain = "docker" not in backends and all(map(runs_natively, backends))
    if is_plain or "kubernetes" in backends or getattr(options, "dask", None):
        return Place()
    return engine_place(options, backends, plans)
