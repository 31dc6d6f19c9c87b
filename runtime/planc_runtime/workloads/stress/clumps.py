"""Clumps: groups of operations that are sent close together, in shapes that the seed draws.

Evenly spaced requests reach a fast service one at a time, random keys seldom meet, and a fault
finds the service idle. A clump knows only whether an operation reads or changes data.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import partial
from random import Random

from planc_runtime.workloads.operation_rules import GeneratedOperation

_MOST_INTERRUPTED = 8
_UNFINISHED = 0.7
"""The part of its usual duration in which an operation seldom ends."""
_SHORTEST_DELAY = 0.001
LONGEST_LEAD = 4.0
"""The usual durations before a fault at which its clump may begin."""


class Wanted(Enum):
    """The kind that an operation should have, if the mix can spare one."""

    ANY = auto()
    SAME = auto()
    """That of the clump's last change."""
    READ = auto()
    CHANGE = auto()
    INTERRUPTIBLE = auto()
    """A change whose unknown outcome excuses no loss, as that of a dequeue would."""


_LETTERS = {"?": Wanted.ANY, "s": Wanted.SAME, "r": Wanted.READ, "c": Wanted.CHANGE}
CHANGES = ("c", "cs", "csss", "csss", "c?????")
"""Each letter is an operation. Those of a word overlap, and the next word follows their answer."""
_SESSION = "c s r r r"
MIXED = (
    "c",
    "cs r",
    "cs",
    "csss",
    "c???",
    "crrr",
    "crrr r",
    "rc r",
    *["c rs r", "c rs"] * 2,
    _SESSION,
)
READS = ("r", "r", "r", "?", "rrr")
"""These come while the changes are ahead of the mix."""
_SHARING = {CHANGES: 0.8, MIXED: 0.65, READS: 0.3}
"""The probability that a clump of one word is on one key. Requests also share other state."""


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
    delay: float = 0.0
    """Seconds after a fault or a step, whose own duration is unknown."""
    awaits: bool = False
    """True if it is sent when its predecessor has ended."""
    meets_fault: bool = False


class ClumpSource:
    """Draws shapes without replacement, so that a short load has each of them."""

    def __init__(self, rng: Random, *, long_sessions: bool) -> None:
        self._rng, self._long_sessions = rng, long_sessions
        self._unused: dict[tuple[str, ...], list[str]] = {}

    def draw(self, shapes: tuple[str, ...]) -> list[Slot]:
        """Return the slots of the next clump, in order."""
        if not self._unused and shapes is not READS:
            # Even the shortest load gets the most common race, and a lazy start has only this one.
            self._unused[shapes], clump = [], Clump()
            return [Slot(clump, _LETTERS[letter], shares_key=True) for letter in "csss"]
        if not self._unused.get(shapes):
            every = shapes + (_SESSION,) * 2 * (self._long_sessions and shapes is MIXED)
            self._unused[shapes] = self._rng.sample(every, len(every))
        few_clients = self._rng.random() < (0.8 if self._long_sessions else 0.15)
        words = self._unused[shapes].pop().split()
        return _slots(self._rng, words, _SHARING[shapes], few_clients)


def _slots(rng: Random, words: list[str], sharing: float, few_clients: bool) -> list[Slot]:
    is_serial = len(words) > 1 and all(len(word) == 1 for word in words)
    clump = Clump(resumes_key=rng.random() < 0.2, few_clients=is_serial or few_clients)
    shares_key = len(words) > 1 or rng.random() < sharing
    spread = rng.choice((0.0, 0.3, 0.6, 0.9) if "r" in "".join(words) else (0.0, 0.0, 0.1, 0.6))
    return [
        Slot(clump, _LETTERS[letter], shares_key, spread * rng.random(), awaits=place == 0)
        for word in words
        for place, letter in enumerate(word)
    ]


def draw_fault_clump(rng: Random, clients: int, *, interrupts: bool, reads: bool) -> list[Slot]:
    """Return the slots before a fault. A load that can fill only the first few still varies them.

    The fault meets most of the operations at some stage. The others end just before it, so that it
    also meets the work that follows a response. Unless it `interrupts`, some come just after it.
    """
    clump, slots = Clump(), []
    change = partial(Slot, clump, Wanted.INTERRUPTIBLE)
    stages, leads = _scattered(rng), _scattered(rng)
    for place in range(min(clients, _MOST_INTERRUPTED)):
        stage = next(stages)
        slots.append(change(offset=stage, meets_fault=stage < _UNFINISHED))
        if reads and place in (2, 3):
            # A service may show a change before it is durable.
            slots.append(Slot(clump, Wanted.READ, shares_key=True, offset=stage * 0.6))
        if place % 2 == 0 and not interrupts:
            slots.append(change(delay=_SHORTEST_DELAY * 3 ** (place / 2 + rng.random())))
        if place in (0, 2, 3, 5):
            slots.append(change(offset=LONGEST_LEAD ** (0.12 + 0.88 * next(leads) ** 2)))
    return slots


def _scattered(rng: Random) -> Iterator[float]:
    """Yield fractions of which any first few are far apart: a shifted van der Corput sequence."""
    shift = rng.uniform(0.5, 0.75)
    return ((shift + each / 8) % 1 for each in (0, 4, 2, 6, 1, 5, 3, 7))
