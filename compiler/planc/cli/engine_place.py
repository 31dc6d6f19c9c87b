"""The place of scenarios that may need a runner on a container engine."""

import argparse
import sys
from collections.abc import Collection, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli.console import print_line
from planc.cli.local_advice import local_advice
from planc.cli.place import OPT_IN, Place
from planc.errors import UsageError
from planc.execution.remote.container_engine.choice import engine_for
lazy from planc.config import Config
lazy from planc.execution.remote.container_engine.runner_container import runner_container

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.container_engine.description import Description


@dataclass(frozen=True)
class EnginePlace(Place):
    backends: Collection[str] = ()
    engine: Description | None = None
    """None for this host."""
    advice: str = ""
    """What to print after the sessions, which will fail."""

    @property
    def is_in_container(self) -> bool:
        return self.engine is not None

    def sessions(self, root: Path, config: Config) -> AbstractContextManager[None]:
        if self.engine is None:
            return _followed_by(self.advice)
        arguments = [OPT_IN] if self.engine.address.is_remote else []
        return runner_container(self.engine, self.backends, root, config, arguments, print_line)


def engine_place(
    options: argparse.Namespace, backends: Collection[str], plans: Sequence[str | Path]
) -> Place:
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
    return EnginePlace(backends, engine, *advice)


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
