"""Evaluation scope of expressions."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol

from planc_runtime.plan.values.evaluation_errors import Missing
lazy from planc_runtime.plan.values.nodeset import NodeSet

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.plan.values.nodeset import NodeView

COOKIE_JAR = "cookie jar"
"""The name under which a request's scope holds the cookies. No plan can write this name."""
ORIGIN = "origin of times"
"""The hidden name of the function behind `Scope.origin`."""
RECENT_INDEXES: dict[Any, Any] = {}
"""The indexes of the long lists that the running scenario has searched last. See `list_index`."""


def response_name(name: str) -> str:
    """Return the name under which a poll has the response of a `let`."""
    return f"response of {name}"


class SystemView(Protocol):
    """The state of the system as the engine last observed it."""

    def cluster(self, name: str) -> NodeSet:
        """Return all nodes of a cluster, including spares. Raises Missing for an unknown
        cluster.
        """

    def dependencies(self, cluster: str) -> NodeSet:
        """Return the nodes of the clusters that a cluster `depends on`."""

    def nodes(self) -> NodeSet:
        """Return the nodes of all clusters."""

    def with_role(self, among: NodeSet, role: str) -> NodeSet:
        """Return those of some nodes that run, and were last seen in a role."""

    def most_seen(self, among: NodeSet, role: str, by: str, since: float) -> tuple[Any, NodeSet]:
        """Return the value of a status field for which the most of some nodes had the role."""

    def mock(self, name: str) -> Any: ...

    def unique_key(self, name: str) -> str:
        """Return a name that no other run against the same system has used."""

    def failed(self) -> bool:
        """Return whether a check has failed since a fault last began or ended."""

    def unique_number(self) -> int:
        """Return a number that no workload and no earlier evaluation in the scenario has used."""

    def require_declared_load(self) -> None:
        """Raise Undecided in a stress run, whose requests are not those that the plan declares."""

    async def read(self, what: str, arguments: tuple[Any, ...]) -> Any:
        """Fetch a value that is not observed continuously, such as metric, memory or python."""


class RandomSource(Protocol):
    """A random number generator, such as `random.Random`."""

    def sample(self, population: Sequence[int], k: int) -> list[int]: ...


class LazyRandom:
    """A generator that is created on first use, because seeding costs more than most
    expressions.
    """

    __slots__ = ("_draws", "_make")

    def __init__(self, make: Callable[[], RandomSource]) -> None:
        self._make = make
        self._draws: RandomSource | None = None

    def sample(self, population: Sequence[int], k: int) -> list[int]:
        if self._draws is None:
            self._draws = self._make()
        return self._draws.sample(population, k)


@dataclass(slots=True)
class Scope:
    names: Mapping[str, Any] = field(default_factory=dict)
    view: SystemView | None = None
    since: float = 0.0
    """The start time of the statement, for expressions that accumulate over time."""
    rng: RandomSource | None = None
    """The random source for `any`, `minority` and `majority`."""
    taken: tuple[NodeView, ...] = ()
    """Nodes that the same statement already selected. `others` and random choices avoid them."""
    readings: dict[int, Any] = field(default_factory=dict)
    """Prefetched values of asynchronous expressions, keyed by `id` of the expression."""
    replaced: list[Missing] = field(default_factory=list)
    """The errors that `or none` suppressed."""
    strict_types: bool = False
    """True if a verdict depends on the result. Comparing different types is then an error. When a
    client classifies a response, such values are simply unequal.
    """
    warn: Callable[[str], None] = lambda text: None
    """Receives a warning about a condition, perhaps many times."""
    omits_down_nodes: bool = False
    """True if a function of a set is only about the nodes that run."""
    invariants: Mapping[int, list[Any]] | None = None
    """In a comprehension, a place for the value of each part that all rounds share, by its `id`."""

    def with_names(self, **names: Any) -> Scope:
        """Return a scope with additional names and no prefetched values."""
        return Scope(
            {**self.names, **names},
            self.view,
            self.since,
            self.rng,
            self.taken,
            replaced=self.replaced,
            strict_types=self.strict_types,
            warn=self.warn,
        )

    def of_round(self, names: Mapping[str, Any], readings: dict[int, Any]) -> Scope:
        """Return a copy for a round of a loop, which `replace` would make five times as slowly."""
        return Scope(
            names,
            self.view,
            self.since,
            self.rng,
            self.taken,
            readings,
            self.replaced,
            self.strict_types,
            self.warn,
            self.omits_down_nodes,
            self.invariants,
        )

    def origin(self) -> float:
        """Return the time from which `at`, windows and the times of requests count."""
        origin: Callable[[], float] = self.names.get(ORIGIN, float)
        return origin()

    def system(self) -> SystemView:
        if self.view is None:
            raise Missing("no cluster is running here")
        return self.view
