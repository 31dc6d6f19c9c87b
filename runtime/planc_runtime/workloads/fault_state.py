"""What a load knows about the faults of its scenario."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple


class FaultState(NamedTuple):
    """The faults of a scenario at one moment."""

    is_imminent: bool
    begun: int
    ended: int
    restart_edges: int
    """The number of times that a restart has begun or ended."""
    upcoming: tuple[float, ...] = ()
    """The times of the scheduled faults and steps that should meet a clump, in order."""

    @property
    def is_active(self) -> bool:
        return self.begun > self.ended


FaultReader = Callable[[], FaultState]
