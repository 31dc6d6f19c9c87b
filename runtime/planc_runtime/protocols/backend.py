"""A backend runs a scenario in a world of its own; abilities are optional and stand apart.

`World` and `Node` are all that a backend must have. Whatever else it can do it says by
implementing one of the ability protocols below AND naming it in `World.abilities`; the engine asks
for the name first, so that what a backend cannot do is a skip with a reason, never an error.
The names of the abilities are the ones the compiler knows (planc.vocabulary).
"""

from __future__ import annotations

import contextvars
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from typing import Any, Protocol, TypeVar, runtime_checkable

from planc_runtime.errors import NotSupported
from planc_runtime.protocols.evidence import Evidence
from planc_runtime.protocols.node import Launch, Node, Placement
from planc_runtime.protocols.rules import ClockRule, DiskRule, LinkRule, Pairs, ResourceRule
from planc_vocabulary.simulator import CURRENT

T = TypeVar("T")

PROGRAM_PREFIX: contextvars.ContextVar[tuple[str, ...]] = contextvars.ContextVar(
    "planc_program_prefix", default=()
)
"""What stands before the arguments of a program that is to run on the host of this context."""


HOST: contextvars.ContextVar[str] = contextvars.ContextVar("planc_host", default="")
"""The host that this context acts from; empty where all act from one."""


@dataclass(frozen=True, slots=True)
class Settings:
    """What a world needs to know of the run it serves."""

    seed: int
    directory: Path
    """Empty folder for this scenario: nodes' data below data/, logs below logs/."""
    coverage: bool = False
    troubles: frozenset[str] = frozenset()
    """Abilities that the scenario speaks of: what must be prepared before a node starts, and would
    slow others down, is prepared for these alone."""
    alias: Path | None = None
    """A short name that the nodes' data may be given, where programs see its path."""
    simulator: int = CURRENT
    """The version of the simulator's behaviour. Other backends ignore it."""


class Lease(Protocol):
    """A trouble that is in force until it is healed; healing twice is harmless."""

    @property
    def evidence(self) -> Evidence: ...

    async def heal(self) -> Evidence: ...


class World(Protocol):
    """The machines of one scenario, from set-up to tear-down. Lives inside its event loop."""

    name: str
    """The backend's name: "sim", "local"."""
    abilities: frozenset[str]

    def now(self) -> float:
        """Seconds since the world began, on the controller's clock (virtual in a simulation)."""

    def place(self, name: str, ports: dict[str, int]) -> Placement:
        """Reserve address, ports and directories. `ports` are the wanted numbers by name."""

    def node(self, placement: Placement) -> Node: ...

    def host(self, name: str) -> contextvars.Context:
        """A context in which code runs as a host of its own (a load client) with its own address.

        Links between such a host and the nodes can be named in link rules like any node.
        """

    async def close(self) -> None:
        """Heal everything, end every node. Called once on every path out; must not hang."""


class Backend(Protocol):
    name: str

    def execute(self, settings: Settings, main: Callable[[World], Awaitable[T]]) -> T:
        """Create the event loop and the world, run `main(world)`, close both on every path out."""


# --- abilities ----------------------------------------------------------------------------------


@runtime_checkable
class ExplainsLacks(Protocol):
    """A world whose abilities depend on the machine says why some are not there."""

    missing: Mapping[str, str]
    """Ability -> reason."""


@runtime_checkable
class BringsPrograms(Protocol):
    """A world whose nodes may find their programs elsewhere than on this machine."""

    def brings_programs(self, service: str) -> bool:
        """Tell whether those of a service come with an image."""


@dataclass(frozen=True, slots=True)
class Errand:
    """A program that runs on a host without being its node."""

    argv: tuple[str, ...]
    output: Path
    """Where its standard output is appended, and its errors if they have no file of their own."""
    errors: Path | None = None
    env: Mapping[str, str] = field(default_factory=dict)
    launch: Launch | None = None
    """Of the node beside which it runs, in the same folder and environment; without one, those of
    this process."""


class Running(Protocol):
    """An errand on its way."""

    async def wait(self) -> int:
        """Return its status, 0..255 or minus a signal's number, when all it started has ended."""

    async def kill(self) -> None:
        """SIGKILL to everything that it started; returns when all of it is gone."""


@runtime_checkable
class RunsErrands(Protocol):
    """A world of real processes can run programs where its nodes and clients are."""

    async def run_errand(self, host: str, errand: Errand) -> Running:
        """Raises CannotRun when the program is missing or cannot be executed."""

    def seats(self) -> int | None:
        """Return a descriptor that gives a process sockets on all hosts; see `clusters.lab.line`.

        None where it has none to give: then the process acts from its own host.
        """


@runtime_checkable
class HostsAuthors(Protocol):
    """A world in whose own process the Python of a plan's author runs."""

    def expect_authors(self) -> None:
        """Prepare for it: called before any of it is imported."""


@runtime_checkable
class CanPause(Protocol):
    """ability: pause"""

    async def pause(self, node: str) -> Lease: ...


@runtime_checkable
class SendsSignals(Protocol):
    """ability: signal"""

    async def send_signal(self, node: str, name: str) -> Evidence:
        """Send a signal (HUP, USR1, USR2, WINCH) to the main process of a node."""


@runtime_checkable
class HasLinks(Protocol):
    """abilities: partition, slow, drop, duplicate, reorder, corrupt, limit, refuse, cut"""

    async def impair(self, pairs: Pairs, rule: LinkRule) -> Lease:
        """Rules on the same pair add up: the lease that heals takes only its own away."""


@runtime_checkable
class HasClocks(Protocol):
    """abilities: skew, jump, drift"""

    async def set_clock(self, node: str, rule: ClockRule) -> Lease: ...


@runtime_checkable
class HasDisks(Protocol):
    """abilities: fill_disk, slow_disk, fail_fsync, lose_unsynced, flip_bits"""

    async def set_disk(self, node: str, rule: DiskRule) -> Lease: ...

    async def lose_unsynced(self, node: str) -> Evidence:
        """Power cut: the node must be down; what it had not synced is gone when it starts."""

    async def flip_bits(self, node: str, glob: str, count: int) -> Evidence:
        """Flip `count` bits in files below the data directory that match `glob`."""


Damage = Callable[[int, Random], int | None]
"""How many bytes of a file are left, of so many; None leaves not even its name."""


@runtime_checkable
class DamagesFiles(Protocol):
    """ability: flip_bits"""

    async def damage_files(self, node: str, glob: str, damage: Damage, draw: Random) -> Evidence:
        """Damage the files below the data directory that match `glob`."""


@runtime_checkable
class HasResources(Protocol):
    """abilities: limit_memory, throttle_cpu, exhaust_files"""

    async def set_resources(self, node: str, rule: ResourceRule) -> Lease: ...


@runtime_checkable
class HasNames(Protocol):
    """ability: fail_names"""

    async def fail_names(self, node: str) -> Lease: ...


@runtime_checkable
class MayBreak(Protocol):
    """A world that can lose what it works with while the scenario goes on."""

    @property
    def broken(self) -> str | None:
        """Say what was lost: what was seen since says nothing about the system."""


@runtime_checkable
class MayRefuse(Protocol):
    """A world in which nodes can ask for what it does not have."""

    @property
    def refused(self) -> Sequence[NotSupported]:
        """What was refused to nodes so far, also to those that went on without."""


@runtime_checkable
class Remarks(Protocol):
    """A world that sees more of its nodes than a plan asks about."""

    @property
    def remarks(self) -> Sequence[str]:
        """Return a sentence for each thing that its author would want to know."""


@runtime_checkable
class TimesOutput(Protocol):
    """A world that knows when each line of a log was written."""

    on_output: Callable[[str, int, float], None] | None
    """Told of each line in the order of causes: the log's name, its length, the second."""


@runtime_checkable
class KeepsMessages(Protocol):
    """A world that knows what its nodes said to each other."""

    def messages(self) -> Iterator[Mapping[str, Any]]:
        """Yield the newest, in order: t, arrived (None: lost), from, to, size, text."""


@runtime_checkable
class TellsListeners(Protocol):
    """Helps to explain why a node does not answer."""

    def listeners(self, node: str) -> list[str]:
        """Return where the node listens for TCP connections, as `address:port`."""


@runtime_checkable
class HasProbes(Protocol):
    """What can be measured of a running node: {"memory": bytes, "files": open descriptors, ...}."""

    async def probe(self, node: str) -> dict[str, Any]: ...


@runtime_checkable
class MeasuresCpuWait(Protocol):
    """A world whose nodes share CPUs with other processes."""

    def cpu_wait(self) -> float:
        """Return the seconds since the previous call in which nodes waited for other work."""
