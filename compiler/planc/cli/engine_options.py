"""The option for a remote engine, and the runner of `init`, `run`, `mutate` and `hunt`."""

from __future__ import annotations

import argparse
from collections.abc import Collection, Sequence
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli.arguments import Parser
from planc_host import optional_parts
from planc_host.platform_support import runs_natively

if TYPE_CHECKING:
    from planc.config import Config

OPT_IN = "--allow-remote-engine"


def add_option(parser: Parser) -> None:
    parser.option(
        OPT_IN, action="store_true", help="allow a privileged container on another machine's engine"
    )


class Place:
    """Where the scenarios of a command run, which by default is this host."""

    @property
    def is_in_container(self) -> bool:
        return False

    def sessions(self, root: Path, config: Config) -> AbstractContextManager[None]:
        """Return the context in which the command starts its sessions."""
        return nullcontext()


def place_of(
    options: argparse.Namespace, backends: Collection[str], plans: Sequence[str | Path] = ()
) -> Place:
    """Return where some backends run, the command's own first. Raises UsageError if nowhere.

    `plans` are the paths of the selected plans.
    """
    is_plain = "docker" not in backends and all(map(runs_natively, backends))
    if is_plain or "kubernetes" in backends or getattr(options, "dask", None):
        return Place()
    place: Place = optional_parts.engine_place(options, backends, plans)
    return place
