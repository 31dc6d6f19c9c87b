"""The node set type of plan expressions, and field lookup on nodes and other values."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Protocol

from planc_runtime.interfaces.node import NodeFiles, NodeLog, Placement
from planc_runtime.plan.values.evaluation_errors import Missing, NoColumn, NodeDown, NotNodes
from planc_vocabulary.port_selection import ADDRESS_FIELDS
lazy from planc_runtime.interfaces.sql_row import Row
lazy from planc_runtime.plan.values.log_text import LogText

_ATTRIBUTES = frozenset(
    {"name", "index", "cluster", "zone", "host", "ip", "ports", "data", "running"}
)
"""The fields of nodes that a plan's Python code can read. None of them needs a request."""


class NodeView(Protocol):
    """Read-only interface of a node for expressions."""

    @property
    def name(self) -> str: ...
    @property
    def cluster(self) -> str: ...
    @property
    def display_name(self) -> str:
        """Its name in messages and results, which is unique in the scenario."""

    @property
    def label(self) -> str | None:
        """The name after `as`, which its replicas share."""

    @property
    def zone(self) -> str | None: ...
    @property
    def index(self) -> int: ...
    @property
    def running(self) -> bool: ...
    @property
    def spare(self) -> bool: ...
    @property
    def role(self) -> str | None: ...
    @property
    def placement(self) -> Placement: ...
    @property
    def log(self) -> NodeLog: ...
    @property
    def log_text(self) -> LogText: ...
    @property
    def files(self) -> NodeFiles: ...
    @property
    def host(self) -> str:
        """The address for requests. It is IPv6 if the service supports only IPv6."""

    @property
    def prefers_first_port(self) -> bool:
        """True if the ports come from Compose or an image, where the first is the default."""

    @property
    def tls(self) -> tuple[str, ...]:
        """The names of the ports that use TLS."""

    def scheme(self, port: str | None) -> str:
        """Return the scheme of the URL of a port. None selects the node's default port."""

    @property
    def status(self) -> Any:
        """The last observed status. Raises Missing if it is unknown."""

    @property
    def changes(self) -> Mapping[str, float]:
        """The time of the last observed change of the role and of each status field."""

    def field(self, name: str) -> Any:
        """Return name, ip, port, zone, running or another field. Raises Missing if unknown."""


class Each(list[Any]):
    """A list with one value per node. Field access is applied to each element."""

    def __init__(self, values: Iterable[Any] = (), left_out: tuple[str, ...] = ()) -> None:
        super().__init__(values)
        self.left_out = left_out
        """The names of the nodes that have no value here, because they were down."""


class Records(list[Any]):
    """A list that is known to hold records, so that even `or none` finds their fields in it."""


class Requests(Records):
    """The requests that a mock or a workload has so far. The next list begins as this one does."""

    def column(self, name: str) -> list[Any]:
        """Return a field of each request."""
        return [field_of(each, name) for each in self]


class FilteredOut(list[Any]):
    """An empty list that had items before a filter, so that `all` of it has checked something."""


class TestedName(str):
    """The name of a field whose presence is tested. Only a real field counts as present.

    So a record does not replace its missing field `value`, and an empty list in the place of
    a record does not seem to have every field.
    """

    __slots__ = ()


@dataclass(frozen=True, slots=True)
class NodeSet:
    """A node, a cluster or any list of them. Each node is in it once, where it was first named."""

    nodes: tuple[NodeView, ...] = ()
    single: bool = False
    """True for a single-node target (`n1`, `leader(C)`), whose fields are values instead of
    lists.
    """
    how: str = "list"
    """`each` applies an action to one node at a time. `cluster` makes a call treat all as one
    service.
    """

    def __iter__(self) -> Iterator[NodeView]:
        return iter(self.nodes)

    def __len__(self) -> int:
        return len(self.nodes)

    def __getitem__(self, index: int | slice) -> NodeSet:
        return NodeSet(self.nodes[index]) if isinstance(index, slice) else self.at(index)

    # The type checker would accept every misspelt attribute in the engine if it saw this.
    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any:
            if name not in _ATTRIBUTES:
                raise AttributeError(
                    f"nodes have no attribute {name!r}, but {', '.join(sorted(_ATTRIBUTES))}"
                )
            return self.field(name)

    def __add__(self, other: Any) -> NodeSet:
        return union((self, _operand(other)))

    def __radd__(self, other: Any) -> NodeSet:
        return _operand(other) + self

    def __sub__(self, other: Any) -> NodeSet:
        removed = set(_operand(other))
        rest = tuple(node for node in self.nodes if node not in removed)
        return NodeSet(rest, how=self.how if self.means_each else "list")  # `all of store - n1`

    def __rsub__(self, other: Any) -> NodeSet:
        return _operand(other) - self

    @property
    def is_one_node(self) -> bool:
        """True for a node, or a cluster that has only one. Other sets vary in size, so what is
        observed of them is a list even while they have one node.
        """
        return self.single or (self.how == "cluster" and len(self.nodes) == 1)

    @property
    def means_each(self) -> bool:
        """True after `all of` and `each of`, with which a request goes to every node."""
        return self.how in ("all", "each")

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(node.name for node in self.nodes)

    @property
    def clusters(self) -> Iterable[str]:
        return {node.cluster: None for node in self.nodes}

    @property
    def display_names(self) -> tuple[str, ...]:
        return tuple(node.display_name for node in self.nodes)

    def field(self, name: str) -> Any:
        """Return a field of the single node, or of each node. Stopped nodes have no status."""
        if self.single:
            return self._only().field(name)
        if named := self.called(name):
            return NodeSet(named[:1], single=True)
        if self.is_one_node and name in ADDRESS_FIELDS:
            return self._only().field(name)
        readable = [node for node in self.nodes if node.running or name != "status"]
        down = tuple(self._down()) if len(readable) < len(self.nodes) else ()
        if self.nodes and not readable:
            raise NodeDown(f"no node is running whose {name} could be read", nodes=down)
        try:
            return Each((node.field(name) for node in readable), down)
        except NodeDown as starting:
            raise NodeDown(starting.message, nodes=(*starting.nodes, *down)) from None

    def called(self, name: str) -> tuple[NodeView, ...]:
        """Return the nodes with a name. The only node of `as w` is both `w` and `w1`."""
        return tuple(node for node in self.nodes if node.name == name) or tuple(
            node for node in self.nodes if f"{node.name}1" == name and node.label == node.name
        )

    def _down(self) -> Iterator[str]:
        for node in (each for each in self.nodes if not each.running):
            try:
                node.field("status")
            except NodeDown as down:
                yield from down.nodes
            except Missing:
                continue  # No status is due from an unused spare or a completed job.

    def at(self, index: int) -> NodeSet:
        """Return the node at an index. Raises Missing, because roles change the size of a set."""
        if not -len(self.nodes) <= index < len(self.nodes):
            names = ", ".join(self.display_names)
            raise Missing(f"there is no item {index} among the nodes [{names}]; the first is 0")
        return NodeSet((self.nodes[index],), single=True)

    def one_by_one(self) -> list[NodeSet]:
        """Return one single-node set per node."""
        return [NodeSet((node,), single=True) for node in self.nodes]

    def _only(self) -> NodeView:
        if len(self.nodes) != 1:
            raise Missing("there is no such node" if not self.nodes else "there is more than one")
        return self.nodes[0]


def union(sets: Iterable[Iterable[NodeView]]) -> NodeSet:
    return NodeSet(tuple(dict.fromkeys(node for nodes in sets for node in nodes)))


def flat(value: Any) -> Any:
    """Return a list of nodes, however it is nested, as one set. Other values stay as they are."""
    is_list = type(value) in (list, tuple) and value
    return (_as_nodes(value) or value) if is_list else value


def _as_nodes(value: Any, visited: set[int] | None = None) -> NodeSet | None:
    """Each list is visited once, or else `[s, s]` would double the work at each level."""
    if isinstance(value, NodeSet):
        return value
    if not isinstance(value, list | tuple):
        return NodeSet((value,), single=True) if hasattr(value, "placement") else None
    visited = visited or set()
    if id(value) in visited:
        return NodeSet(())
    visited.add(id(value))
    parts = []
    for item in value:
        if (nodes := _as_nodes(item, visited)) is None:
            return None
        parts.append(nodes)
    return union(parts)


def _operand(value: Any) -> NodeSet:
    if (nodes := _as_nodes(value)) is None:
        message = f"`+` and `-` combine nodes only with nodes, but not with {value!r:.100}"
        raise NotNodes(message, help="`node(NAME)` is the node that has a name")
    return nodes


def field_of(value: Any, key: Any) -> Any:
    """Return `value.key` or `value[key]`. Raises Missing if it does not exist."""
    if type(value) is dict and key in value:
        return value[key]
    match value:
        case NodeSet():
            return value.at(key) if isinstance(key, int) else value.field(str(key))
        case Each() if isinstance(key, str):
            return Each((field_of(item, key) for item in value), value.left_out)
        case [] if isinstance(key, TestedName) and not isinstance(value, Records):
            raise Missing(f"an empty list has no {key!r}")
        case FilteredOut() if isinstance(key, str):
            return value
        case Requests() if isinstance(key, str):
            return flat(value.column(key))
        case list() | tuple() if isinstance(key, str):
            return flat([field_of(item, key) for item in value])
        case Mapping():
            return _of_mapping(value, key)
        case list() | tuple() | str() if isinstance(key, int):
            if -len(value) <= key < len(value):
                return value[key]
            raise Missing(f"there is no item {key} among {len(value)}")
        case None:
            raise Missing(f"nothing has no {key!r}")
    if isinstance(key, str) and hasattr(value, "field"):
        return value.field(key)
    raise Missing(f"{type(value).__name__} has no {key!r}")


def _of_mapping(value: Mapping[Any, Any], key: Any) -> Any:
    if key in value:
        return value[key]
    if isinstance(value, Row):
        # SQL folds the case of a name without quotes.
        if isinstance(key, str) and key.lower() in value:
            return value[key.lower()]
        raise NoColumn(f"the query has no column {key!r}; there is {', '.join(value)}")
    if {"outcome", "error"} <= value.keys() and value["outcome"] != "ok":
        # This is the result of a failed call, so the cause is more useful than the list of keys.
        raise Missing(f"there is no {key!r}; the call ended {value['outcome']}: {value['error']}")
    raise Missing(f"there is no {key!r}; there is {', '.join(map(str, value)) or 'nothing'}")
