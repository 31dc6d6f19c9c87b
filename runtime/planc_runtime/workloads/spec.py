"""A workload with every number settled: what `drive` needs to know, and nothing of the plan."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_vocabulary import Meaning, by_names


@dataclass(frozen=True, slots=True)
class Ramp:
    """A rate that changes evenly from `start` to `end` (operations per second) in `over` seconds.

    After `over` it stays at `end`. A constant rate is `Ramp(r, r)`.
    """

    start: float
    end: float
    over: float = 0.0

    def due(self, seconds: float) -> float:
        """Return how many operations are due by then: the integral of the rate."""
        if self.over <= 0:
            return self.end * seconds
        inside = min(seconds, self.over)
        ramped = self.start * inside + (self.end - self.start) * inside * inside / (2 * self.over)
        return ramped + self.end * max(0.0, seconds - self.over)

    def when(self, count: float) -> float:
        """Return the second at which `count` operations are due; the inverse of `due`.

        Raises ValueError when the rate never gets there.
        """
        ramped = self.due(self.over) if self.over > 0 else 0.0
        if count >= ramped:
            if self.end <= 0:
                raise ValueError("the rate has fallen to nothing")
            return self.over + (count - ramped) / self.end
        if count <= 0:
            return 0.0
        # Of the two forms of the root the one that divides by no slope, which may be next to
        # nothing; rounding can take what is left of a rate that falls to nothing below it.
        slope = (self.end - self.start) / self.over
        left = max(0.0, self.start * self.start + 2 * slope * count)
        return 2 * count / (self.start + math.sqrt(left))


@dataclass(frozen=True, slots=True)
class KeySpace:
    """`count` keys; `distribution` is uniform, zipf, latest or sequential.

    zipf draws key i with probability proportional to 1 / i^parameter; latest is zipf over how
    recently a key was written (as in YCSB, Cooper et al. 2010).
    """

    count: int = 1
    distribution: str = "uniform"
    parameter: float = 0.99
    name: str = ""
    """What the names of the keys begin with; empty: the load's own name."""


@dataclass(frozen=True, slots=True)
class ValueShape:
    """Sizes in bytes; None writes short values. Values are unique whatever their size."""

    low: int | None = None
    high: int | None = None
    generated: Sequence[Any] = ()
    """What is written instead, one after the other and then from the beginning."""


@dataclass(frozen=True, slots=True)
class OperationShape:
    """An operation of the client, and what its parameters mean: that says what to put there."""

    name: str
    parameters: tuple[str, ...]
    means: Meaning | None = None
    """None: what its names say."""

    @property
    def meaning(self) -> Meaning:
        return self.means or by_names(self.name, self.parameters)


@dataclass(frozen=True, slots=True)
class StepShape:
    """What transactions are made of: from `low` to `high` steps, by shares that sum to 1."""

    low: int = 1
    high: int = 4
    shares: Mapping[str, float] = field(default_factory=lambda: {"append": 0.5, "read": 0.5})


@dataclass(frozen=True, slots=True)
class Reservation:
    """The numbers of the keys that one run of a load may reserve, from `first` to `last`."""

    first: int
    last: int
    sampled: bool = True
    """Whether keys are reserved and held throughout the run. Otherwise only one write is kept."""
    pause: float = 0.0
    """Least number of seconds between two reserved keys."""
    rejected: list[str] = field(default_factory=list)
    """The load enters its reserved keys here if the store accepts only the declared ones."""


Grants = dict[Hashable, deque[Any]]
"""The latest fencing tokens of each lock, oldest first."""


@dataclass(frozen=True, slots=True)
class LoadSpec:
    name: str
    operations: Mapping[str, OperationShape]
    mix: Mapping[str, float]
    """Share of each operation; the shares sum to 1."""
    clients: int = 1
    rate: Ramp | None = None
    """None: closed loop."""
    think: float = 0.0
    """Seconds between an answer and the next request of a client, closed loop only."""
    keys: KeySpace = field(default_factory=KeySpace)
    values: ValueShape = field(default_factory=ValueShape)
    steps: StepShape = field(default_factory=StepShape)
    limit: int | None = None
    """Stop after so many operations."""
    timeout: float = 5.0
    """An operation that found no free client for so long is given up before it is sent."""
    part: int = 0
    parts: int = 1
    """Where processes share a load: of the operations of all, every so many are this one's."""
    reservation: Reservation | None = None
    backlog: bool = False
    """Whether the load keeps messages in a queue."""
    grants: Grants | None = None
    """Shared by the loads of a scenario that acquires locks."""

    @property
    def most(self) -> float:
        """The number of operations after which it stops."""
        return math.inf if self.limit is None else len(range(self.part, self.limit, self.parts))
