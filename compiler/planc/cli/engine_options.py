"""The option for a remote engine, and the runner of `init`, `run`, `mutate` and `hunt`."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Collection, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli.arguments import Parser
from planc.cli.console import print_line
from planc.errors import UsageError
from planc_host.platform_support import runs_natively

if TYPE_CHECKING:
    from planc.config import Config
    from planc_runtime.optional.container_engine.description import Description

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
    advice: str = ""
    """What to print after the sessions, which will fail."""

    def sessions(self, root: Path, config: Config) -> AbstractContextManager[None]:
        """Return the context in which the command starts its sessions."""
        if self.engine is None:
            return _followed_by(self.advice)
        from planc.optional.container_engine.runner_container import runner_container

        arguments = [OPT_IN] if self.engine.address.is_remote else []
        return runner_container(self.engine, self.backends, root, config, arguments, print_line)


@contextmanager
def _followed_by(advice: str) -> Iterator[None]:
    try:
        yield
    except UsageError as error:
        raise _with_advice(error, advice) from error.__cause__
    if advice:
        sys.stdout.flush()
        print(f"help: {advice}", file=sys.stderr)


def _with_advice(error: UsageError, advice: str) -> UsageError:
    error.help = "; or ".join(filter(None, (error.help, advice)))
    return error


def place_of(
    options: argparse.Namespace, backends: Collection[str], plans: Sequence[str | Path] = ()
) -> Place:
    """Return where some backends run, the command's own first. Raises UsageError if nowhere.

    `plans` are the paths of the selected plans.
    """
    is_plain = "docker" not in backends and all(map(runs_natively, backends))
    if is_plain or "kubernetes" in backends or getattr(options, "dask", None):
        return Place()
    from planc.optional.cli.local_advice import local_advice
    from planc.optional.container_engine.choice import engine_for

    advice: list[str] = []
    plans = plans if next(iter(backends)) == "docker" else ()
    try:
        engine = engine_for(
            backends,
            OPT_IN,
            is_allowed=options.allow_remote_engine,
            on_missing=lambda: advice.append(local_advice(plans)),
        )
    except UsageError as error:
        raise _with_advice(error, local_advice(plans)) from None
    if engine is not None and getattr(options, "pdb", False):
        raise UsageError("the runner container has no terminal for `--pdb`", "leave it out")
    return Place(backends, engine, *advice)
