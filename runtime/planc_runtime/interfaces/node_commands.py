"""Interface of worlds whose nodes have files of their own, so that commands run inside them."""

import contextvars
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from enum import StrEnum
from typing import Any, Protocol, runtime_checkable

from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.node import Launch

CommandResult = dict[str, Any]
"""The `exit`, `output` and `errors` of a program."""
MAX_OUTPUT = 1 << 20
"""The maximum number of bytes that are kept of each output stream."""


class NotStarted(CannotRun):
    """A command did not start, so it had no effect."""


class Unmeasured(StrEnum):
    """The kinds of commands whose code coverage planc does not measure."""

    SETUP = "setup"
    """A copy of its result may replace it, so its lines would count only in some runs."""
    PROBE = "probe"
    """It has a short timeout, which measurement could make it miss."""
    LOAD = "load"
    """Starting a measurement for each operation would take the cores that the load needs."""
    CLIENT_PROGRAM = "client program"
    """It is killed when it is no longer needed, and most languages then save nothing."""
    TESTS = "tests"
    """Tests call the project's code directly, and those lines say nothing about the system."""
    CONTAINER = "container"
    """It does not see the folder for its data."""


@dataclass(frozen=True, slots=True)
class NodeCommand:
    """A program that runs with a node's files, environment, user and localhost."""

    argv: tuple[str, ...]
    launch: Launch
    host_program: str
    """The name or path of the program on this host."""
    probe: bool = False
    """True for a readiness, status or metrics probe, which asks only a node that is running."""


@runtime_checkable
class RunsInNodes(Protocol):
    """A world that runs commands inside its nodes."""

    async def run_in_node(self, node: str, command: NodeCommand) -> CommandResult | None:
        """Run a command to completion. Cancellation kills all of its processes.

        Return None if it must run through `CanExec` instead. Raises CannotRun.
        """


NODE_PROGRAMS: contextvars.ContextVar[
    Callable[[str, tuple[str, ...]], Awaitable[CommandResult | None]] | None
] = contextvars.ContextVar("planc_node_programs", default=None)
"""The function that runs the command of a client's operation inside the node on a host.

It returns None if the command must run on the client's host instead, and raises NotStarted or
CannotRun.
"""
