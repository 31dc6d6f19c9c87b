"""What an expression is evaluated against: names around it, and the system as it was last seen."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol

from planc_runtime.errors import PlancError

if TYPE_CHECKING:
    from planc_runtime.plan.nodeset import NodeSet, NodeView


class Missing(PlancError, LookupError):
    """A value that is not there (yet): a field, a status, a leader. `or none` stands in for it."""


class Unseen(Missing):
    """A value that a node was to show of itself, and did not: nothing follows from its absence."""


class Silent(Unseen):
    """A node runs and does not say its state: even `or none` cannot stand in for it.

    `spoke` tells whether it ever did.
    """

    def __init__(self, message: str, *, spoke: bool = False) -> None:
        super().__init__(message)
        self.spoke = spoke


class NoColumn(Missing):
    """A column that a query does not have: a mistake, which `or none` does not hide."""


class BodyUndecodable(Missing):
    """An expression used a body that cannot be decoded. `or none` does not hide this."""


class Unlike(Missing):
    """Two values that cannot be compared: whatever was made of it would be true by accident."""


class Disagreement(Unlike):
    """Nodes answered one call differently. `or none` does not hide this."""


class View(Protocol):
    """The system as the engine's observer knows it at this moment."""

    def cluster(self, name: str) -> NodeSet:
        """All nodes of a cluster, spare ones included; Missing when there is no such cluster."""

    def with_role(self, cluster: str, role: str) -> NodeSet:
        """Running nodes that were last seen in a role."""

    def most_seen(self, cluster: str, role: str, by: str, since: float) -> tuple[Any, NodeSet]:
        """The value of a status field with the most different nodes ever seen in that role."""

    def mock(self, name: str) -> Any: ...

    async def read(self, what: str, arguments: tuple[Any, ...]) -> Any:
        """Ask the system for what is not observed all the time: metric, memory, python, ..."""


class Draws(Protocol):
    """A stream of chance, as `random.Random` is."""

    def sample(self, population: Sequence[int], k: int) -> list[int]: ...


class LateDraws:
    """A stream that is made with the first draw: that takes longer than most expressions do."""

    __slots__ = ("_draws", "_make")

    def __init__(self, make: Callable[[], Draws]) -> None:
        self._make = make
        self._draws: Draws | None = None

    def sample(self, population: Sequence[int], k: int) -> list[int]:
        if self._draws is None:
            self._draws = self._make()
        return self._draws.sample(population, k)


@dataclass(slots=True)
class Scope:
    names: Mapping[str, Any] = field(default_factory=dict)
    view: View | None = None
    since: float = 0.0
    """When the statement began, for what counts over time."""
    rng: Draws | None = None
    """Source of the draws of `any`, `minority`, `majority`."""
    taken: tuple[NodeView, ...] = ()
    """Nodes that other parts of the same statement have named: `others` and draws avoid them."""
    readings: dict[int, Any] = field(default_factory=dict)
    """Values that had to be waited for, by the identity of their expression."""
    replaced: list[Missing] = field(default_factory=list)
    """What `or none` stood in for."""
    judging: bool = False
    """Whether a verdict hangs on it: then values of unlike types are not simply unequal, as they
    are where a client tells one answer of a system from another."""
    responder: str | None = None
    """The node whose result a step on several nodes stands for. With None, all have to agree."""

    def with_names(self, **names: Any) -> Scope:
        """Return a scope with more names, and readings of its own."""
        return Scope(
            {**self.names, **names},
            self.view,
            self.since,
            self.rng,
            self.taken,
            replaced=self.replaced,
            judging=self.judging,
        )

    def seen(self) -> View:
        if self.view is None:
            raise Missing("no cluster is running here")
        return self.view
