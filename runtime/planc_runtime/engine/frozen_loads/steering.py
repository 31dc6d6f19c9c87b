"""Settings by which a load of simulators 3 to 7 departs from its declaration."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum, auto


@dataclass(frozen=True, slots=True)
class BurstShape:
    """The operations that a load sends together. See `bursts`."""

    size: int
    same_key: bool
    """False if they must use different keys."""
    measured: bool
    """True if the scenario has measures. Bursts are then rare pairs."""
    chooses_kinds: bool = True
    """False for the styles of simulator 3, whose pinned seeds keep their histories."""
    reads_back: bool = False
    """True if the next reads go to the keys that a burst has changed."""
    orders_races: bool = False
    """False for the styles of simulator 5 and earlier, and if the plan may rely on its keys."""
    polls: bool = False
    """True if chasers wait for a slow predecessor, and a session reads several times in a row."""
    postpones_deletes: bool = False
    """True if a delete waits until a key has a value."""
    keeps_sessions: bool = False
    """True if a check compares the operations of one client, so that some must outlast a fault."""
    favours_client: bool = False
    """True if one client gets most operations, so that a check can compare their order."""


class FaultRule(Enum):
    DIRTY_READS = auto()
    FROZEN_KEYS = auto()
    HELD_LOCK = auto()
    LATE_WRITES = auto()
    ROUND_AMOUNTS = auto()
    SPARED_COUNTERS = auto()
    UNREAD_CHANGES = auto()


@dataclass(frozen=True, slots=True)
class Steering:
    bursts: BurstShape | None = None
    fault_rules: frozenset[FaultRule] = frozenset()
    sends_ahead: bool = False
    """True if some operations of a volley are answered just before the fault."""
    rereads: bool = False
    """True if a client's reads prefer the key that it has just used."""
