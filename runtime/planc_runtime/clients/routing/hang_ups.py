"""Timing of the clients that give up on a request during `cut connections ... mid request`."""

from collections import deque
from collections.abc import Callable
from random import Random
from statistics import median_low

from planc_runtime.faults.hang_up_switches import HangUpSwitch, Switches, switch_of

_SAMPLES = 32
_GOLDEN_RATIO = 0.6180339887498949
"""Its multiples modulo 1 leave no large gap, so that few requests cover the whole duration."""


class Moments:
    """The source of moments within the usual duration of one operation."""

    def __init__(self, rng: Random) -> None:
        self.durations: deque[float] = deque(maxlen=_SAMPLES)
        self._share = rng.random()

    def draw(self) -> float:
        self._share = (self._share + _GOLDEN_RATIO) % 1
        return self._share * median_low(self.durations)


class HangUps:
    """The switches and the moments of one declared client, in a scenario that has the fault."""

    def __init__(self, switches: Switches, rng: Callable[[str], Random]) -> None:
        self._switches = switches
        self._rng = rng
        self._moments: dict[str, Moments] = {}

    def switches_of(self, address: str, port: int | None) -> list[HangUpSwitch]:
        """Return the switches of a destination. A fork shares only those that exist already."""
        return [switch_of(self._switches, address, each) for each in dict.fromkeys((None, port))]

    def moments_of(self, operation: str) -> Moments:
        if operation not in self._moments:
            self._moments[operation] = Moments(self._rng(operation))
        return self._moments[operation]
