"""The option for a remote engine, and the runner of `init`, `run`, `mutate` and `hunt`."""

from __future__ import annotations

import argparse
from collections.abc import Collection
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli.arguments import Parser
from planc.cli.console import print_line
from planc.errors import UsageError
from planc_vocabulary.platform_support import runs_natively

if TYPE_CHECKING:
    from planc.config import Config
    from planc_runtime.container_engine.description import Description

OPT_IN = "--allow-remote-engine"


def add_option(parser: Parser) -> None:
    parser.option(
        OPT_IN, action="store_true", help="allow a privileged container on another machine's engine"
    )


@dataclass(frozen=True)
class Place:
    """Where the scenarios of a command run."""

    backends: Collection[str] = ()
    engine: Description | None = None
    """None for this host."""

    def sessions(self, root: Path, config: Config) -> AbstractContextManager[None]:
        """Return the context in which the command starts its sessions."""
        if self.engine is None:
            return nullcontext()
        from planc.runner.engine.runner_container import runner_container

        arguments = [OPT_IN] if self.engine.address.is_remote else []
        return runner_container(self.engine, self.backends, root, config, arguments, print_line)


def place_of(options: argparse.Namespace, backends: Collection[str]) -> Place:
    """Return where some backends run, the command's own first. Raises UsageError if nowhere."""
    is_plain = "docker" not in backends and all(map(runs_natively, backends))
    if is_plain or "kubernetes" in backends or getattr(options, "dask", None):
        return Place()
    from planc.runner.engine.choice import engine_for

    engine = engine_for(backends, OPT_IN, is_allowed=options.allow_remote_engine)
    if engine is not None and getattr(options, "pdb", False):
        raise UsageError("the runner container has no terminal for `--pdb`", "leave it out")
    return Place(backends, engine)
