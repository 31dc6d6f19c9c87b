"""What a backend must know to replace a service's `setup` command by a copy of its result."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass
from enum import Enum, StrEnum, auto
from pathlib import Path
from typing import Protocol, runtime_checkable

from planc_runtime.interfaces.node import Launch


class Reuse(StrEnum):
    """A plan's word on whether the result of a `setup` command may serve other runs."""

    IF_REPEATABLE = ""
    """Only after two runs have left the same files."""
    ONCE = "once"
    """Even if it contains times or random values."""
    NEVER = "always"


class ReplayRole(Enum):
    """A scenario's part in passing a result on to the replays of its `explore together`."""

    PROVIDES = auto()
    REPLAYS = auto()


@dataclass(frozen=True, slots=True)
class SetupStep:
    """The mark of a command that prepares a node's directory. A backend may ignore it."""

    number: int
    """1 for the first `setup` of the service."""
    reuse: Reuse
    project: Path
    report_copy: Callable[[], None]
    """Called if a copy has replaced the command."""
    remark: Callable[[str], None]
    """Adds a remark to the scenario's result."""


@dataclass(frozen=True, slots=True)
class SharedSetup:
    """The first `setup once` commands of a sandboxed node, which may change other nodes too."""

    folder: Path
    """The place for the results, which the scenarios of one run share."""
    run_id: str
    replay: ReplayRole | None
    modules: Path
    """The folder of the generated modules, which are no sources of the commands."""
    files_folder: Path
    """The folder of this scenario in which its programs may save files."""
    host: str
    launch: Launch
    steps: Sequence[SetupStep]
    arguments: Sequence[str]
    """Those of all commands."""
    dependencies: Mapping[str, Launch]
    """The nodes that run already, by their hosts."""
    facts: str
    """Whatever else decides the result."""
    obstacle: str
    """The reason why no result may be kept or used, if there is one."""
    execute: Callable[[], Awaitable[None]]
    """Runs the commands. Raises CannotRun."""
    loss_in_restart: Callable[[str], Awaitable[str]]
    """Says why the directory of a host's node may lack some of its state, or returns nothing."""
    hiding_restart: Callable[[str], AbstractAsyncContextManager[None]]
    """Surrounds a restart that the scenario must not notice, and awaits the node's readiness."""


@runtime_checkable
class SharesSetups(Protocol):
    def reserve_addresses(self, hosts: Sequence[str]) -> None:
        """Give the next addresses to some hosts that are about to be created, in this order."""

    async def share_setup(self, setup: SharedSetup) -> None:
        """Execute the commands, or copy their result from another scenario. Raises CannotRun."""
