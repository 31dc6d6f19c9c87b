"""Clumps: groups of operations that are sent close together, in shapes that the seed draws.

Evenly spaced requests reach a fast service one at a time, random keys seldom meet, and a fault
finds the service idle. Each clump draws its own probabilities, as in swarm testing, because one
fixed probability would seldom produce the extremes that races need.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import Enum, auto
from random import Random

from planc_runtime.workloads.operation_rules import GeneratedOperation

_SIZES = (1, 1, 1, 2, 2, 3, 3, 4, 4, 4, 6)
_MOST_INTERRUPTED = 8
LONGEST_LEAD = 4.0
"""The usual durations before a fault at which its clump may begin."""


class Wanted(Enum):
    """The kind that an operation should have, if the mix can spare one."""

    ANY = auto()
    SAME = auto()
    """That of the clump's last change."""
    READ = auto()
    CHANGE = auto()


@dataclass(slots=True)
class Clump:
    resumes_key: bool = False
    """True if it begins on the key that was changed last."""
    few_clients: bool = False
    """True if it takes the first idle clients, and not random ones, which gives long sessions."""
    key_point: float | None = None
    """The position of its key among all keys, from 0 to 1, if other processes use that key too."""
    sent: list[GeneratedOperation] = field(default_factory=list)


@dataclass(eq=False, slots=True)
class Slot:
    """The place of one operation in a clump."""

    clump: Clump
    wanted: Wanted = Wanted.ANY
    shares_key: bool = False
    offset: float = 0.0
    """The usual durations after the start of its predecessor, or else before a fault."""
    awaits: bool = False
    """True if it is sent when its predecessor has ended."""
    meets_fault: bool = False


def draw_clump(rng: Random, largest: int) -> list[Slot]:
    """Return the slots of the next clump, in order."""
    size = min(largest, rng.choice(_SIZES))
    clump = Clump(resumes_key=rng.random() < 0.4, few_clients=size > 1 and rng.random() < 0.4)
    sharing = rng.choice((0.0, 1.0, 1.0, 1.0))
    awaiting = rng.choice((0.0, 0.0, 0.0, 0.4, 0.4, 1.0))
    spread = rng.choice((0.0, 0.0, 0.3, 1.0))
    kinds = rng.choice(([Wanted.ANY], [Wanted.SAME], [Wanted.READ], [Wanted.SAME, Wanted.READ]))
    return [Slot(clump)] + [
        Slot(
            clump,
            rng.choice(kinds),
            shares_key=rng.random() < sharing,
            offset=spread * rng.random(),
            awaits=rng.random() < awaiting,
        )
        for _ in range(size - 1)
    ]


def draw_fault_clump(rng: Random, clients: int) -> list[Slot]:
    """Return the slots before a fault. A load that can fill only the first few still varies them.

    The fault meets most of the operations at some stage. The others end just before it, so that it
    also meets the work that follows a response.
    """
    clump, slots = Clump(), []
    stages, leads = _scattered(rng), _scattered(rng)
    for place in range(min(clients, _MOST_INTERRUPTED)):
        slots.append(Slot(clump, Wanted.CHANGE, offset=next(stages), meets_fault=True))
        if place % 2 == 0:
            slots.append(Slot(clump, Wanted.CHANGE, offset=LONGEST_LEAD ** (next(leads) ** 2)))
        if place % 4 == 2:
            slots.append(Slot(clump, Wanted.READ, shares_key=True, offset=rng.uniform(0.3, 0.6)))
    return slots


def _scattered(rng: Random) -> Iterator[float]:
    """Yield fractions of which any first few are far apart: a shifted van der Corput sequence."""
    shift = rng.uniform(0.5, 0.75)
    return ((shift + each / 8) % 1 for each in (0, 4, 2, 6, 1, 5, 3, 7))
