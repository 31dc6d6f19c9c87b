"""Interface for controlling one node of the test cluster, and the types that describe its
launch.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from enum import StrEnum
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol, runtime_checkable

from planc_runtime.interfaces.container import Container
from planc_runtime.interfaces.fault_evidence import Evidence


class NodeState(StrEnum):
    CREATED = "created"
    RUNNING = "running"
    PAUSED = "paused"
    STOPPED = "stopped"
    """planc stopped the node with a signal that allows a graceful shutdown."""
    CRASHED = "crashed"
    """planc killed the node with SIGKILL, or the node exited unexpectedly."""


@dataclass(frozen=True, slots=True)
class Balancer:
    """An address in front of a cluster, which passes each connection to a node of its choice."""

    address: str
    port: int


class HasAddresses:
    """Adds `ip` and `ip6` to a class with the fields `address` and `address6`.

    The fields keep their names, because backends construct these classes by keyword.
    """

    __slots__ = ()
    if TYPE_CHECKING:

        @property
        def address(self) -> str: ...
        @property
        def address6(self) -> Any: ...

    @property
    def ip(self) -> str:
        return self.address

    @property
    def ip6(self) -> Any:
        return self.address6


@dataclass(frozen=True, slots=True)
class Placement(HasAddresses):
    """The addresses and directory of a node, which are known before any node of its cluster
    starts.
    """

    name: str
    address: str
    """An IP address that only this node binds, in every backend."""
    ports: Mapping[str, int]
    data: Path
    """The node's working directory, as the node sees it. It may be on another host, so the engine
    accesses it only through `Node.files`."""
    log: Path | None = None
    """The log file, if the backend keeps it on this host. The engine uses only `Node.log`."""
    address6: str | None = None
    """An additional IPv6 address. None if the world lacks the capability `ipv6`."""
    address_link: Path | None = None
    """If the address can change: a local symbolic link whose target is the current address. Unlike
    memory, it is shared with the processes that generate load."""
    balancers: Mapping[int, tuple[Balancer, ...]] = field(default_factory=dict)
    """The addresses through which users reach each port number of the node's cluster, if any."""
    inspector: str = ""
    """The address of a `NodeInspector`, if the node has a file system of its own."""


@dataclass(frozen=True, slots=True)
class Peer(HasAddresses):
    name: str
    address: str
    ports: Mapping[str, int]
    zone: str | None = None
    address6: str | None = None
    spare: bool = False
    data: str = ""
    """The path of its data directory, as that node sees it."""


@dataclass(frozen=True, slots=True)
class NodeInfo(HasAddresses):
    """The argument of a Python service's `async def main(node)`, which is the same on every
    backend.
    """

    name: str
    address: str
    ports: Mapping[str, int]
    data: Path
    cluster: str
    index: int
    """1 for the first node of the cluster."""
    peers: tuple[Peer, ...]
    """All nodes of the cluster, this one included, in cluster order."""
    params: Mapping[str, Any] = field(default_factory=dict)
    planted: frozenset[str] = frozenset()
    """The names of the enabled planted bugs."""
    seed: int = 0
    """This node's own seed, derived from the scenario's."""
    address6: str | None = None
    """The node's IPv6 address, if the backend provides one."""
    tls: Mapping[str, str] = field(default_factory=dict)
    """The paths of the node's certificates and key, if a port of the scenario uses TLS."""

    def to_json(self) -> str:
        raw = asdict(self)
        raw["data"] = str(self.data)
        raw["planted"] = sorted(self.planted)
        return json.dumps(raw, sort_keys=True)

    @classmethod
    def from_json(cls, text: str) -> NodeInfo:
        raw = json.loads(text)
        raw["data"] = Path(raw["data"])
        raw["planted"] = frozenset(raw["planted"])
        raw["peers"] = tuple(Peer(**peer) for peer in raw["peers"])
        return cls(**raw)


@dataclass(frozen=True, slots=True)
class StopPolicy:
    signal: str = "SIGTERM"
    kill_after: float = 5.0
    """Seconds until SIGKILL follows."""
    declared: bool = False
    """True if the plan names the signal, which then replaces the stop signal of an image."""


@dataclass(frozen=True, slots=True)
class Sandbox:
    """The settings of a node whose service has `sandbox`."""

    project: Path
    localhost: Mapping[int, str] = field(default_factory=dict)
    """The node to which each TCP port of the clusters that it depends on leads."""
    withheld: str | None = field(default=None, compare=False)
    """The name of the store with the changes of the scenario's builds."""
    neighbours: Mapping[str, Collection[int]] = field(default_factory=dict)
    """The other hosts that share its localhost, with the ports that only they declare."""

    @property
    def routes(self) -> dict[int, str]:
        """The host to which each declared port leads. A dependency has precedence."""
        routes = dict(self.localhost)
        for host, ports in self.neighbours.items():
            routes = dict.fromkeys(ports, host) | routes
        return routes


@dataclass(frozen=True, slots=True)
class Launch:
    """The instructions for starting one node. A backend uses `argv` or `entry`, whichever it
    supports.
    """

    info: NodeInfo
    argv: tuple[str, ...] | None = None
    """A program and its arguments. It is never interpreted by a shell."""
    entry: str | None = None
    """`package.module:callable`, an `async def main(node: NodeInfo)`."""
    path: tuple[Path, ...] = ()
    """Directories that are prepended to the import path for `entry`: those of the plan and its
    systems.
    """
    env: Mapping[str, str] = field(default_factory=dict)
    files: Mapping[str, str] = field(default_factory=dict)
    """The contents of files to write before the start, by path relative to the data directory."""
    modes: Mapping[str, int] = field(default_factory=dict)
    """The permissions of the files that do not use the default."""
    stop: StopPolicy = StopPolicy()
    cwd: Path | None = None
    """The working directory. The default is the node's data directory."""
    coverage: bool = False
    """Measure the coverage of the node's code. The data files go into the report directory."""
    service: str = ""
    """The name of the node's service, for backends that have per-service settings."""
    programs: tuple[Path, ...] = ()
    """Local directories that are prepended to PATH, so that scripts find the programs of the
    service.
    """
    container: Container | None = None
    """The image and settings of the node's container, if its service declares them."""
    user: str = ""
    """The user of the service, for backends that change the user themselves."""
    extra_args: tuple[str, ...] = ()
    """Arguments that follow the command of the container or image, if `argv` is None."""
    sandbox: Sandbox | None = None
    """It is not set for a node that runs from an image."""
    first_start: Launch | None = None
    """What the engine passes in place of this launch at a node's first start, if that differs."""


def environment_of(launch: Launch) -> dict[str, str]:
    """Return a node's variables. `X_FILE` also sets `X` if it names a secret or a mounted file."""
    env = dict(launch.env)
    mounts = {each.target: each for each in launch.container.mounts} if launch.container else {}
    for name, path in launch.env.items():
        mount = mounts.get(path)
        if name.endswith("_FILE") and mount is not None and mount.kind in ("file", "bind"):
            with suppress(OSError, ValueError):
                text = Path(mount.source).read_text("utf-8") if mount.source else mount.content
                env.setdefault(name.removesuffix("_FILE"), (text or "").rstrip("\n"))
    return env


def command_of(launch: Launch) -> tuple[str, ...]:
    """Return the command line that the plan or the Compose file gives a node."""
    container = launch.container
    entrypoint, command = (container.entrypoint, container.command) if container else ((), ())
    return (*(entrypoint or ()), *(launch.argv or command or ()))


class NodeLog(Protocol):
    """The standard output and standard error of all incarnations of a node, in one stream.

    The methods are synchronous because plan expressions call them. A backend with remote nodes
    should stream the log in the background and serve these calls from its copy.
    """

    def exists(self) -> bool:
        """Return whether there is a log. There may be none before the first start."""

    def size(self) -> int:
        """Return the length in bytes, or 0 if there is no log."""

    def read(self, start: int = 0, size: int | None = None) -> bytes:
        """Return at most `size` bytes from the offset `start`, or b"" if there is no log."""

    def save(self, target: Path) -> None:
        """Copy the log so far to a local file, and create its directory. No log makes no file."""


class NodeFiles(Protocol):
    """The data directory of a node. Paths are relative to it, and errors are OSErrors.

    The methods are synchronous because plan expressions call them. They block the event loop, so
    a backend with remote nodes must give them a timeout. They also work while the node is down.
    """

    def read(self, path: str) -> bytes:
        """Return the content of a file. Raises FileNotFoundError if there is none."""

    def write(self, path: str, text: str, mode: int | None = None) -> None:
        """Write a file in the same way as an entry of `Launch.files`."""

    def glob(self, pattern: str) -> list[str]:
        """Return the sorted paths of the files that match a pattern, as in `Path.glob`."""

    def set_owner(self, uid: int, gid: int) -> None:
        """Give the directory to the user that the node runs as."""

    def download(self, target: Path) -> None:
        """Copy all regular files to a local directory, with their permissions and owners."""

    def upload(self, source: Path) -> None:
        """Copy the files that `download` saved back to the node."""


@runtime_checkable
class Node(Protocol):
    """The required node interface. All other operations on a node are capabilities of its world."""

    @property
    def placement(self) -> Placement: ...

    @property
    def log(self) -> NodeLog: ...

    @property
    def files(self) -> NodeFiles: ...

    @property
    def state(self) -> NodeState: ...

    @property
    def exit_status(self) -> int | None:
        """The status of the last incarnation (0..255, or the negated signal number), or None while
        it runs.
        """

    async def start(self, launch: Launch) -> Evidence:
        """Start a new incarnation. Raises CannotRun if the program is missing or cannot be
        executed.
        """

    async def stop(self) -> Evidence:
        """Stop the node according to its StopPolicy and wait until it has exited."""

    async def kill(self) -> Evidence:
        """Send SIGKILL to all processes of the node and wait until they have exited."""

    async def wait_exit(self) -> int:
        """Wait until the current incarnation exits for any reason, and return its status."""


@runtime_checkable
class HasPid(Protocol):
    """A node whose processes are visible in this host's /proc."""

    @property
    def pid(self) -> int | None:
        """The id of its first process, or None if it is not running."""
