"""Interfaces that a backend implements to run a test cluster and inject faults into it.

They are `Backend`, `World` and the optional capability protocols.

A backend runs a scenario in a world, which holds the hosts and nodes of that scenario. Only `World`
and `Node` are required. To offer more, a world implements a capability protocol below and also
lists the capability in `World.capabilities`. The engine checks the list first, so a missing
capability ends the scenario with a reason and never causes an error. The capability names are
those of the compiler's tables (planc.vocabulary).
"""

import contextvars
from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from typing import TYPE_CHECKING, Any, Protocol, runtime_checkable

from planc_host.file_view.hindrances import Interruption
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.fault_evidence import Evidence
from planc_runtime.interfaces.fault_rules import (
    ClockRule,
    DiskRule,
    LinkRule,
    Pairs,
    Ports,
    ResourceRule,
)
from planc_runtime.interfaces.node import Launch, Node
from planc_vocabulary.run_budget import RunBudget
lazy from planc_vocabulary.disk_outcomes import ChosenOutcome

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.interfaces.setups import SetupStep


PROGRAM_PREFIX: contextvars.ContextVar[tuple[str, ...]] = contextvars.ContextVar(
    "planc_program_prefix", default=()
)
"""The command prefix that runs a program on the host of the current context."""


HOST: contextvars.ContextVar[str] = contextvars.ContextVar("planc_host", default="")
"""The host of the current context. It is empty if all code runs on one host."""

UNPREPARED = "the nodes were started without preparing for this fault; add it to the scenario"
"""The reason why a fault that is missing from `Settings.faults` is refused."""


@dataclass(frozen=True, slots=True)
class Settings:
    """The settings of the run that a world needs."""

    seed: int
    directory: Path
    """An empty directory for this scenario. Local backends put node data in data/ and logs in
    logs/.
    """
    coverage: bool = False
    faults: frozenset[str] = frozenset()
    """The fault capabilities that the scenario uses. Instrumentation that must be installed before
    a node starts, and that slows the node down, is installed only for these.
    """
    alias: Path | None = None
    """A short path that the backend may link to the data directory, for programs that limit path
    lengths.
    """
    budget: RunBudget = field(default_factory=RunBudget)
    """The limits of a simulated run. The scenario's timeout bounds a run in real time."""
    allow_hosts: tuple[str, ...] = ()
    """The hosts outside the test network that the command line names, as HOST or HOST:PORT."""
    may_adopt: bool = False
    """True if a cluster may name pods without a release, which must then be running already."""
    project: Path | None = None
    """The root of the user's project. No node may change it, or any other file of the user."""
    links: Path | None = None
    """A folder above `directory` that the backend may fill with links to the project's files."""
    repairs_view: bool = True
    """False if no call of a program may be intercepted only because its view might refuse it."""


class FaultHandle(Protocol):
    """A fault that is active until it is healed. Healing it twice is harmless."""

    @property
    def evidence(self) -> Evidence: ...

    async def heal(self) -> Evidence: ...


class World(Protocol):
    """The hosts and nodes of one scenario, from setup to teardown. Use it only in its event
    loop.
    """

    name: str
    """The backend's name: "sim", "local"."""
    capabilities: frozenset[str]
    real_time: bool
    """True if time passes while planc itself works, so that an overloaded host can distort the
    measurements. False in a simulation."""

    def now(self) -> float:
        """Return the seconds since the world started, on the controller's clock (virtual in a
        simulation).
        """

    async def create_node(self, name: str, ports: dict[str, int]) -> Node:
        """Allocate an address, ports and a data directory, and return a node that is not started.

        `ports` holds the requested port numbers by name, and 0 requests any free port. Raises
        CannotRun if the resources are not available.
        """

    def host(self, name: str) -> contextvars.Context:
        """Return a context in which code runs as a separate host with its own address.

        Load clients run in such contexts. Link rules can name the host like any node.
        """

    async def close(self) -> None:
        """Heal all faults and terminate all nodes. Called once on every exit path; must not
        hang.
        """


@dataclass(frozen=True, slots=True)
class Traits:
    """The properties by which the engine adapts to a backend, which declares them as `traits`."""

    simulated: bool = False
    """Nodes run their `python` form in the simulator, in virtual time, and no program can run."""
    local_programs: bool = False
    """The commands of nodes run on this host, so the engine applies a service's `user`."""
    compose: bool = True
    """False if the backend can never run a Compose stack, which is then not even read."""
    builds: bool = True
    """False if the programs of nodes are built elsewhere, so that no build command runs."""
    side_by_side: bool = False
    """Each world has its own nodes and network, and shares only what its `Tenancy` allows."""
    guards_workers: bool = False
    """The world also sees which files the plan's Python is about to write."""
    sandboxes: bool = False
    """Its worlds implement `HasSandbox`, and show their nodes what builds have withheld."""


class Backend(Protocol):
    """A backend. Its class may declare `traits`, which a subclass does not inherit."""

    name: str

    def execute[T](self, settings: Settings, main: Callable[[World], Awaitable[T]]) -> T:
        """Create the event loop and the world, run `main(world)`, and close both on every exit
        path.
        """


# --- optional capabilities ---


@runtime_checkable
class RunsInFork(Protocol):
    """A simulated backend. Each of its runs is in a fork, whose imports and caches end with it."""

    def warm_up(self) -> None:
        """Do in the session's process what each fork would repeat. No code of the user may run."""

    def writes_no_files(self, package: str) -> bool:
        """Return whether the C code of a package is known to leave all writing to Python."""


@runtime_checkable
class ReportsMissing(Protocol):
    """A world whose capabilities depend on the host, and that reports why some are missing."""

    missing: Mapping[str, str]
    """The reason for each missing capability."""


@runtime_checkable
class HasImages(Protocol):
    """A world whose nodes can take their programs from an image instead of this host."""

    def uses_image(self, service: str) -> bool:
        """Return whether the programs of a service come from an image."""


@dataclass(frozen=True, slots=True)
class HostCommand:
    """A program that runs on a host of the world but is not the node of that host."""

    argv: tuple[str, ...]
    output: Path
    """The local file to which standard output is appended. Standard error goes there too, unless
    `errors` is set.
    """
    errors: Path | None = None
    env: Mapping[str, str] = field(default_factory=dict)
    launch: Launch | None = None
    """The launch of the node whose working directory and environment the command uses. Without it,
    the command uses those of this process.
    """
    setup: SetupStep | None = None
    """It is set if a copy of the command's result may replace the command."""
    is_private: bool = False
    """True if it works on the nodes' files although it has no launch; see `HasPrivateFiles`."""


class RunningCommand(Protocol):
    """A handle to a running `HostCommand`."""

    async def wait(self) -> int:
        """Wait for the command to exit and return its status: 0..255, or the negated signal
        number.
        """

    async def kill(self) -> None:
        """Send SIGKILL to all processes of the command and wait until they have exited."""


@runtime_checkable
class CanExec(Protocol):
    """A world that can run programs on the hosts of its nodes and clients."""

    async def exec_command(self, host: str, command: HostCommand) -> RunningCommand:
        """Start a command. Raises CannotRun if the program is missing or cannot be executed."""

    def open_socket_channel(self) -> int | None:
        """Return a descriptor through which another process can create sockets on all hosts.

        See `linux.netns.rpc_client`. Return None if the world has no such channel. The process then
        uses only its own host.
        """


@runtime_checkable
class RunsUserCodeInProcess(Protocol):
    """A world that runs the user code of a plan in its own process."""

    def prepare_user_code(self) -> None:
        """Prepare for user code. Called before any user code is imported."""


class UserCodeLimit(Protocol):
    """A scenario's timeout, as another thread may read it."""

    seconds: float

    @property
    def call_seconds(self) -> float: ...

    @property
    def is_cancelling(self) -> bool: ...


@runtime_checkable
class InterruptsUserCode(Protocol):
    """A world whose clock stands still during user code, and which ends such code itself."""

    def limit_user_code(self, limit: UserCodeLimit, module: str) -> None:
        """End the run if a call outlasts the limit. `module` is the file of the scenario's body."""


@runtime_checkable
class CanPause(Protocol):
    """The capability `pause`."""

    async def pause(self, node: str) -> FaultHandle: ...


@runtime_checkable
class SendsSignals(Protocol):
    """The capability `signal`."""

    async def send_signal(self, node: str, name: str) -> Evidence:
        """Send a signal (HUP, USR1, USR2, WINCH) to the main process of a node."""


@runtime_checkable
class CrashesChildren(Protocol):
    """The capability `crash_child`."""

    async def crash_child(self, node: str) -> Evidence:
        """Kill the oldest child process of a node's server. It is skipped if there is none."""

    async def count_children(self, node: str) -> int:
        """Return how many processes `crash_child` could kill now."""


@runtime_checkable
class CountsConnections(Protocol):
    """A world that sees the sockets of its nodes."""

    async def count_connections(self, node: str) -> int:
        """Return how many TCP connections a node has opened or accepted, and not closed."""


@runtime_checkable
class HasLinks(Protocol):
    """The capabilities partition, slow, drop, duplicate, reorder, corrupt, limit, refuse, cut,
    cut_silently, cut_mid_reply and refuse_requests.
    """

    async def impair(self, pairs: Pairs, rule: LinkRule) -> FaultHandle:
        """Apply a rule to links. Rules on the same pair combine, and a handle heals only its own
        rule.
        """


@runtime_checkable
class HasPortFaults(Protocol):
    """The capability `on_port`. Without it, a scenario with a fault on one port is refused."""

    async def impair_port(self, pairs: Pairs, rule: LinkRule, ports: Ports) -> FaultHandle:
        """Apply a rule to the TCP and UDP packets of links that leave from the sender's port in
        `ports`, or go to the receiver's. It combines with other rules as in `impair`.
        """


@runtime_checkable
class HasClocks(Protocol):
    """The capabilities skew, jump and drift."""

    async def set_clock(self, node: str, rule: ClockRule) -> FaultHandle: ...


@runtime_checkable
class HasDisks(Protocol):
    """The capabilities that `DiskRule.capabilities` names, lose_unsynced and flip_bits."""

    async def set_disk(self, node: str, rule: DiskRule) -> FaultHandle: ...

    async def lose_unsynced(self, node: str) -> Evidence:
        """Simulate a power cut by discarding unsynced writes. The node must be down."""

    async def flip_bits(self, node: str, glob: str, count: int) -> Evidence:
        """Flip `count` bits in the files of the data directory that match `glob`."""


@runtime_checkable
class ControlsWriteBack(Protocol):
    """The parts of the capability `lose_unsynced` that decide which writes reach the disk."""

    async def lose_unsynced_in(self, node: str, pattern: str) -> Evidence:
        """Like `HasDisks.lose_unsynced`, but keep the changes of the files that do not match."""

    async def flush_disk(self, node: str) -> None:
        """Make all changes to a node's disk durable, as sync(2) does. The node may be down."""


@runtime_checkable
class HasPartialOutcomes(Protocol):
    """The disk faults with `with`. Such a world also obeys `DiskRule.outcome`."""

    async def lose_unsynced_partly(
        self, node: str, pattern: str | None, chosen: ChosenOutcome
    ) -> Evidence:
        """Like `ControlsWriteBack.lose_unsynced_in`, but keep what the outcome selects."""


Damage = Callable[[int, Random], int | None]
"""A function from the size of a file to its remaining size. None deletes the file."""


@runtime_checkable
class DamagesFiles(Protocol):
    """File truncation and deletion, which belong to the capability `flip_bits`."""

    async def damage_files(self, node: str, glob: str, damage: Damage, draw: Random) -> Evidence:
        """Damage the files of the data directory that match `glob`."""


@runtime_checkable
class HasResources(Protocol):
    """The capabilities limit_memory, throttle_cpu and exhaust_files."""

    async def set_resources(self, node: str, rule: ResourceRule) -> FaultHandle: ...


@runtime_checkable
class HasNames(Protocol):
    """The capability `fail_names`."""

    async def fail_names(self, node: str) -> FaultHandle: ...


@runtime_checkable
class ServesNames(Protocol):
    """A world with the capability `fail_names` that also resolves the names of groups."""

    def set_names(
        self,
        groups: Mapping[str, Sequence[str]],
        ipv4_only: Sequence[str],
        name_servers: Sequence[str],
    ) -> None:
        """Set the IPv4 addresses of each lower-case name.

        The names of the nodes in `ipv4_only` must not resolve to IPv6 addresses. The nodes in
        `name_servers` need port 53 themselves.
        """

    def set_listed(self, address: str, listed: bool) -> None:
        """Include an address in the answers or omit it, unless that leaves a name without any."""


@runtime_checkable
class MovesNames(Protocol):
    """The capability `move_name`."""

    def point_name(self, name: str, address: str) -> int:
        """Resolve a lower-case name to one IPv4 address, and return its lookups so far."""


@runtime_checkable
class ReportsBreakage(Protocol):
    """A world whose own infrastructure can fail during a scenario."""

    @property
    def broken(self) -> str | None:
        """A description of the failure, if any. Later observations say nothing about the system."""


@runtime_checkable
class ReportsUnsupported(Protocol):
    """A world in which nodes can request features that it does not support."""

    @property
    def refused(self) -> Sequence[NotSupported]:
        """The unsupported requests so far, including those of nodes that continued without the
        feature.
        """


@runtime_checkable
class IsolatesFiles(Protocol):
    """A world whose private files can behave differently from those of a plain host."""

    def hindrances(self) -> Sequence[str]:
        """Return a clause for each such difference that a program has met so far.

        Each names the isolation, the path and a remedy, and rests on what the kernel did. Any of
        them makes every failure of the run inconclusive. A run that passes is not asked.
        """


@runtime_checkable
class InterceptsFileCalls(Protocol):
    """A world that obeys `Settings.repairs_view`."""

    @property
    def interruption(self) -> Interruption: ...


@runtime_checkable
class SeedsHosts(Protocol):
    def seed_host(self, name: str, stream: str) -> None:
        """Draw the latencies of a host from a named stream, so that renaming it changes nothing."""


@runtime_checkable
class HasRemarks(Protocol):
    """A world that observes more about its nodes than the plan checks."""

    @property
    def remarks(self) -> Sequence[str]:
        """One sentence for each observation that the user should know about."""


@runtime_checkable
class HasWeakerModes(Protocol):
    """A world that falls back to a mode in which a healthy system can fail."""

    def weakness(self) -> str | None:
        """Return one sentence with that mode and the remedy, or None in a full mode."""


@runtime_checkable
class TimestampsOutput(Protocol):
    """A world that knows when each log line was written."""

    on_output: Callable[[str, int, float], None] | None
    """A callback for each line, in causal order, with the log's file name, its length and the
    time.
    """


@runtime_checkable
class RecordsMessages(Protocol):
    """A world that records the messages between its nodes."""

    def messages(self, focus: Sequence[Collection[float]] = ()) -> Iterator[Mapping[str, Any]]:
        """Yield messages in order, with the keys t, arrived (None if lost), from, to, size and
        text.

        Of too many, it yields those nearest to some groups of times. A message that follows a gap
        also has the key omitted, with the number of messages that are left out.
        """


@runtime_checkable
class ObservesCalls(Protocol):
    """A world that sees which of its nodes use which others."""

    def calls(self) -> Collection[tuple[str, str]] | None:
        """Return each pair of hosts of which the first has tried to reach the second, so far.

        A world that cannot tell which side began lists both orders. None means that it cannot see
        the traffic on this host.
        """


@runtime_checkable
class CountsDeliveries(Protocol):
    """A world that charges the messages of subscribers to the budget of the run."""

    def count_connection(self, subscriber: int) -> None:
        """Record that a subscriber has connected, after which it may receive a backlog."""

    def count_delivery(self, subscriber: int, node: str, message: Any) -> None:
        """Record a delivery, and end the run if it exceeds the budget."""


@runtime_checkable
class ReportsListeners(Protocol):
    """A world that can list a node's listening sockets, which helps to explain a failed probe."""

    def listeners(self, node: str) -> list[str]:
        """Return the TCP endpoints on which the node listens, as `address:port`."""


@runtime_checkable
class HasProbes(Protocol):
    """A world that measures running nodes: {"memory": bytes, "files": count, "cpu": seconds}."""

    async def probe(self, node: str) -> dict[str, Any]: ...


@runtime_checkable
class MeasuresCpuWait(Protocol):
    """A world whose nodes share CPUs with other processes."""

    def cpu_wait(self) -> float:
        """Return the seconds that nodes waited for a CPU held by other work since the previous
        call.
        """
