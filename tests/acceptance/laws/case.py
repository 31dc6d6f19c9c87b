"""A case: one system with its defect, one scenario, and the way in which it is run."""

from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Literal, Self

from .systems import REGISTER, System

SHARDS = 3
"""The key `NAME-N` belongs to the node at the position N modulo this number."""


class Way(StrEnum):
    SIM = "planc run --on sim"
    LOCAL = "planc run --on local"
    PYTEST = "pytest --planc-backend sim"
    RECHECK = "planc recheck"


class Sharding(StrEnum):
    """What a node does with the key of another, of three that divide the keys among them."""

    DISOWNS = "disowns"
    FORWARDS = "forwards"
    NAMES_OWNERS = "names-owners"
    """It forwards the request, and the client can ask it for the owners of a key."""


@dataclass(frozen=True)
class Defect:
    """An effect on every request at a place. A part of the place that is left out means all."""

    effect: str
    """A status, or one of the effects in `services/defective.py`."""
    operation: str | None = None
    key: int | None = None
    nodes: tuple[str, ...] = ()
    since: float | Literal["restart"] = 0
    """The seconds since the load began."""
    until: float | None = None


@dataclass(frozen=True)
class Case:
    system: System = REGISTER
    protocol: str = "http"
    gateways: int = 0
    """The number of nodes in front of the system. They then have the defect, and get the load."""
    sharding: Sharding | None = None
    defect: Defect | None = None
    behaviour: str = "healthy"
    """The behaviour of the reference service."""
    clients: int | None = 6
    paced: bool = True
    """Whether the load has a rate. Otherwise its clients think between their requests."""
    seconds: float = 4
    mix: tuple[str, ...] = ()
    """The operations of the load, if not those of the system."""
    keys: int | None = None
    client_lines: tuple[str, ...] = ()
    service_lines: tuple[str, ...] = ()
    declarations: tuple[str, ...] = ()
    before: tuple[str, ...] = ()
    run: str = "run traffic for {seconds}s"
    watches: tuple[str, ...] = ()
    """The checks in the block of the load."""
    faults: tuple[str, ...] = ()
    """The timed lines in that block."""
    after: tuple[str, ...] = ()
    seed: int = 0
    way: Way = Way.SIM
    problem: str = "none"
    """The kind of thing that is wrong, by which a trial groups its violations."""

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes that get the load."""
        count = SHARDS if self.sharding else self.gateways or self.system.nodes
        return tuple(f"n{number + 1}" for number in range(count))

    def with_defect(self, **changes: object) -> Self:
        return replace(self, defect=replace(self.defect, **changes))

    def checking(self, check: str) -> Self:
        """Return the case with a further check, which an invariant makes during the load."""
        if check.startswith(("always ", "never ")):
            return replace(self, watches=(*self.watches, check))
        return replace(self, after=(*self.after, check))

    def unchecked(self) -> Self:
        return replace(self, watches=(), after=())
