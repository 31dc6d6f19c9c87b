"""What a load knows about the faults of its scenario."""

from collections.abc import Callable
from typing import NamedTuple


class Disturbance(NamedTuple):
    """A scheduled fault or step that should meet a clump."""

    at: float
    interrupts: bool


class FaultState(NamedTuple):
    """The faults of a scenario at one moment."""

    is_imminent: bool
    begun: int
    ended: int
    restart_edges: int
    """The number of times that a restart has begun or ended."""
    upcoming: tuple[Disturbance, ...] = ()
    """In the order of their times."""

    @property
    def is_active(self) -> bool:
        return self.begun > self.ended


FaultReader = Callable[[], FaultState]
