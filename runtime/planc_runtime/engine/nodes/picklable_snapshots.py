"""Picklable copies of the state of nodes and mock servers, for user code in Python processes."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.interfaces.node import Launch, NodeState, Placement
from planc_runtime.plan.values.evaluation_errors import Missing, NotNodes


def field_of_node(node: Any, name: str) -> Any:
    """Return a field of a node or of its snapshot by name."""
    match name:
        case "name" | "zone" | "index" | "running" | "role" | "status" | "cluster" | "spare":
            return getattr(node, name)
        case "version" | "exit" | "host":
            return getattr(node, name)
        case "killed":
            return bool(node.forced_stop)
        case "ip" | "address":
            return node.placement.address
        case "ip6":
            return node.address6()
        case "ports":
            return dict(node.placement.ports)
        case "data":
            return str(node.placement.data)
        case "log":
            if node.placement.log is None:
                raise Missing(f"the log of {node.display_name} is not a file on this backend")
            return str(node.placement.log)
        case "state":
            return node.state.value
    raise NotNodes(
        f"a node has no field {name!r}",
        help="a fact that planc asks the node for is also a function, as in `memory(NODE)`",
    )


@dataclass(frozen=True, slots=True)
class ServiceSnapshot:
    name: str
    folder: str


@dataclass(frozen=True, slots=True)
class NodeSnapshot:
    """A node at one instant. If user code returns it, the engine resolves it to the node again."""

    name: str
    cluster: str
    index: int
    zone: str | None
    spare: bool
    placement: Placement
    state: NodeState
    role: str | None
    host: str
    """The address that planc connects to."""
    starts: int
    service: ServiceSnapshot
    launch: Launch | None
    known: bool
    last: Any = None
    """Its last status, if that is known."""
    version: str = ""
    restarts: int = 0
    external: bool = False
    """True if an orchestrator or an operator starts and configures it."""
    pid: int | None = None
    """The id of its first process on this host, while it runs on `local` or `docker`."""
    exit: int | None = None
    forced_stop: str = ""
    display_name: str = field(kw_only=True)

    def __repr__(self) -> str:
        return self.name

    @property
    def running(self) -> bool:
        return self.state is NodeState.RUNNING

    @property
    def ip(self) -> str:
        return self.placement.address

    @property
    def ip6(self) -> str | None:
        return self.placement.address6

    @property
    def machine(self) -> str:
        return self.placement.name

    @property
    def status(self) -> Any:
        if not self.known:
            raise Missing(
                f"the status of {self.display_name} is not known: it is {self.state.value}"
            )
        return self.last

    def field(self, name: str) -> Any:
        return self.restarts if name == "restarts" else field_of_node(self, name)

    def address6(self) -> str:
        """Return its IPv6 address. Raises Missing if it has none."""
        if self.placement.address6 is None:
            raise Missing(f"{self.display_name} has no IPv6 address here")
        return self.placement.address6


@dataclass(frozen=True, slots=True)
class MockSnapshot:
    """A mock with the requests that it has received so far."""

    name: str
    url: str
    requests: list[Mapping[str, Any]] = field(default_factory=list)

    def field(self, name: str) -> Any:
        if name in ("name", "url", "requests"):
            return getattr(self, name)
        raise Missing(f"a mock has no {name!r}")


@dataclass(frozen=True, slots=True)
class RemoteObject:
    """A reference to an object that stayed in a Python process, and can be passed back to it."""

    number: int = field(compare=False)
    kind: str
    text: str
    """The object's repr."""

    def __repr__(self) -> str:
        return self.text
