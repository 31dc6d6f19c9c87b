"""The table of what happens to services in production.

A hunt opens with these incidents, and the library `planc/incidents` is generated from some of them.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum, auto


class Victim(Enum):
    """The clusters to which an incident happens."""

    ANY = auto()
    DEPENDENCY = auto()
    OWN = auto()
    """A service that is no stock server."""
    CALLED = auto()
    """A service that a workload calls."""
    REPLICATED = auto()
    """A cluster of several nodes with a leader."""


@dataclass(frozen=True)
class Blow:
    """One fault of an incident. Times are in milliseconds."""

    kinds: tuple[str, ...]
    """The first kind that the fault model allows is used."""
    length: int = 0
    at: int = 0
    delay: int = 0
    hits_callers: bool = False
    """Whether it hits all replicas of the services that depend on the victim instead."""
    outlasts_load: bool = False


@dataclass(frozen=True)
class Incident:
    name: str
    """It completes a sentence that starts with the victim."""
    victim: Victim
    blows: tuple[Blow, ...]
    is_idle: bool = False
    hits_each_node: bool = False
    """Whether the nodes of a cluster get it in turn. Otherwise it hits the service as a whole."""
    tests_internals: bool = False
    """Whether it mostly tests the victim itself, so that a stock server gets it only later."""
    repeats: int = 1
    watches_leaks: bool = False


def duration_text(milliseconds: int) -> str:
    return f"{milliseconds}ms" if milliseconds % 1000 else f"{milliseconds // 1000}s"


_STALLED, _DOWN = ("pause", "isolate"), ("restart", "crash")
_AWAY = (*_DOWN, "partition")
_DEPENDENCY = Victim.DEPENDENCY

_RESTARTS = tuple(Blow(_AWAY, 500, at=500 + 4500 * number) for number in range(6))
"""Some clients reconnect only once. The gaps give them time for a usual back-off."""

STALL = Incident("stalls", _DEPENDENCY, (Blow(_STALLED, 6000),))
"""It outlasts the default timeout of planc's clients and of many libraries, which is 5 s."""
SLOW = Incident("is slow", _DEPENDENCY, (Blow(("slow",), 1500, delay=400),))
RESET = Incident(
    "resets its connections", _DEPENDENCY, (Blow(("isolate",), 2000), Blow(("cut",), at=1000))
)
"""The reset discards the messages that the isolation has held back."""
LOST_COMMITS = Incident(
    "resets its connections while it is slow",
    _DEPENDENCY,
    (Blow(("slow",), 7600, delay=80), *(Blow(("cut",), at=1500 * n) for n in range(1, 6))),
)
"""The delay keeps each commit on its way for long enough that some of the resets lose one."""
LOST_REPLIES = Incident(
    "loses its replies", _DEPENDENCY, (Blow(("partition_one_way",), 1200), Blow(("cut",), at=1000))
)
"""The requests take effect, so a caller that retries them applies them twice."""
LONG_OUTAGE = Incident("is away for 10 s", _DEPENDENCY, (Blow(_AWAY, 10_000),))
RESTART = Incident("restarts", Victim.ANY, (Blow(("restart",), 500),))
CHILD_DEATH = Incident("loses its child processes", Victim.OWN, (Blow(("crash_child",)),))
START_ALONE = Incident(
    "is down while its callers start",
    _DEPENDENCY,
    (Blow(_AWAY, 4000), Blow(("crash", "restart"), 100, at=500, hits_callers=True)),
)
CALLERS_CRASH = Incident(
    "stalls while its callers crash",
    _DEPENDENCY,
    (Blow(_STALLED, 1900), Blow(("crash",), 200, at=1800, hits_callers=True)),
)
"""The callers start after the stall, so they need not cope with a start without it."""
BUSY_CRASH = Incident(
    "crashes while it is busy", Victim.OWN, (Blow(("pause",), 2000), Blow(("crash",), 500, at=2200))
)
CRASH = Incident(
    "crashes", Victim.ANY, (Blow(("crash",), 500),), hits_each_node=True, tests_internals=True
)
NEW_CONTAINER = Incident("gets a new container", Victim.ANY, (Blow(("upgrade",)),))
NAME_MOVES = Incident(
    "moves its name to another node",
    _DEPENDENCY,
    (Blow(("move_name",), outlasts_load=True),),
)
"""The node that had the name stops, as when a host is replaced."""

OPENING = (
    STALL,
    Incident("restarts twice while idle", _DEPENDENCY, _RESTARTS[:2], is_idle=True),
    Incident("has callers that hang up", Victim.CALLED, (Blow(("hang_up",), 2500),)),
    RESET,
    Incident("cuts its replies short", _DEPENDENCY, (Blow(("cut_mid_reply",), 1000),)),
    LOST_REPLIES,
    RESTART,
    CHILD_DEATH,
    CRASH,
    SLOW,
    Incident("fails over", Victim.REPLICATED, (Blow(("crash", "restart", "isolate"), 8000),)),
    # The former leader keeps its connections, so its callers must notice its new role.
    Incident("replaces a stalled leader", Victim.REPLICATED, (Blow(_STALLED, 8000),)),
    LONG_OUTAGE,
    Incident("forgets its connections", _DEPENDENCY, (Blow(("cut_silently",), 500),)),
    CALLERS_CRASH,
    START_ALONE,
    Incident(
        "loses power",
        Victim.ANY,
        (Blow(("lose_unsynced",), 500),),
        hits_each_node=True,
        tests_internals=True,
    ),
)
"""The incidents that many correct services fail come last, because a failure costs a cluster."""

_LEAK_ROUNDS = 7
LONG_INCIDENTS = (
    NAME_MOVES,
    # Each cut blocks only the threads or the slots of a pool that have a connection then.
    Incident(
        "goes silent for good",
        _DEPENDENCY,
        tuple(Blow(("cut_silently",), at=2000 * number, outlasts_load=True) for number in range(6)),
    ),
    Incident("restarts often while idle", _DEPENDENCY, _RESTARTS, is_idle=True),
    *(
        Incident(name, victim, (blow,), repeats=_LEAK_ROUNDS, watches_leaks=True)
        for name, victim, blow in (
            ("has callers that often hang up", Victim.CALLED, Blow(("hang_up",), 1000)),
            ("often resets its connections", _DEPENDENCY, Blow(("cut",))),
            ("often cuts its replies short", _DEPENDENCY, Blow(("cut_mid_reply",), 1500)),
            ("often stalls", _DEPENDENCY, Blow(_STALLED, 3000)),
        )
    ),
    Incident(
        "is away for 35 s while idle", _DEPENDENCY, (Blow(_AWAY, 35_000, at=500),), is_idle=True
    ),
)
"""These take too long for the opening, or change the cluster. Each gets a new one after it."""
