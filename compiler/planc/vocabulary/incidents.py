"""The table of what happens to services in production.

A hunt opens with these incidents, and the library `planc/incidents` is generated from some of them.
"""

from dataclasses import dataclass, replace
from enum import Enum, auto

from planc_vocabulary.faults import DAMAGING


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
    PEERS = auto()
    """A cluster of several nodes that may talk to each other, with or without a leader."""
    REPLICA = auto()
    """One node of an own service that may hold leases, from a dependency or from equal nodes."""


class Peer(Enum):
    """The nodes of a cluster that a fault among peers singles out."""

    LEADER = auto()
    FOLLOWER = auto()
    ANY = auto()
    """A follower, or any node of a cluster that shows no leader."""
    EACH = auto()
    """One node after another, so that a leader which the plan does not declare is among them."""
    ALL = auto()
    SUCCESSOR = auto()
    """A follower that gets the chance to lead after the fault. See `succession_steps`."""


@dataclass(frozen=True)
class IncidentFault:
    """One fault of an incident. Times are in milliseconds."""

    kinds: tuple[str, ...]
    """The first kind that the fault model allows is used."""
    length: int = 0
    at: int = 0
    delay: int = 0
    bits: int = 0
    spares_metadata: bool = False
    """Whether damage leaves the small files intact, whose loss a node would notice at once."""
    follows_lag: bool = False
    """Whether damage hits a follower while a minority lacks its last writes."""
    hits_callers: bool = False
    """Whether it hits all replicas of the services that depend on the victim instead."""
    hits_rivals: bool = False
    """Whether it hits the other replicas of the victim instead."""
    outlasts_load: bool = False
    outlasts_timeout: bool = False
    """Whether it is extended beyond the timeout of the workloads."""
    is_chained: bool = False
    """Whether it keeps its distance from the chained fault before it, which may have begun late."""
    is_optional: bool = False
    """Whether the incident is still worth trying if the fault model lacks this fault."""
    peer: Peer | None = None
    """If it is set, a partition lies between these nodes and the rest of their cluster."""
    member: int | None = None
    """The place of its node in the cluster, whatever the node's role. It counts round and round."""
    is_inbound: bool = False
    """Whether a one-way partition cuts the links to the peer, instead of those from it."""
    ends_at_failover: bool = False
    """Whether it ends when a new leader has served. Its length is then only a limit."""


@dataclass(frozen=True)
class Incident:
    name: str
    """It completes a sentence that starts with the victim."""
    victim: Victim
    faults: tuple[IncidentFault, ...]
    is_idle: bool = False
    hits_each_node: bool = False
    """Whether the nodes of a cluster get it in turn. Otherwise it hits the service as a whole."""
    tests_internals: bool = False
    """Whether it mostly tests the victim itself, so that a stock server gets it only later."""
    tests_takeover: bool = False
    """Whether others must take over the victim's work. A lone server gets it only later."""
    repeats: int = 1
    repeats_for_children: bool = False
    """Whether it is repeated once for each child process of the victim."""
    watches_leaks: bool = False
    expects_graceful_stop: bool = False
    """Whether an own service must stop without SIGKILL."""
    starts_callers_alone: bool = False
    """Whether the victim's callers start while it is away. Those that exit are started again."""
    is_variation: bool = False
    """Whether it only repeats an earlier incident, with another length or more often."""
    client_factor: int = 1
    """How many times the planned number of clients it needs."""
    has_action: bool = False
    """Whether it happens during an action of the team, from whose start its times count."""

    @property
    def damages_files(self) -> bool:
        return any(DAMAGING.intersection(fault.kinds) for fault in self.faults)

    @property
    def changes_cluster(self) -> bool:
        """Whether no other incident may follow it in the same cluster."""
        return self.has_action or self.damages_files


def duration_text(milliseconds: int) -> str:
    return f"{milliseconds}ms" if milliseconds % 1000 else f"{milliseconds // 1000}s"


_STALLED, _DOWN = ("pause", "isolate"), ("restart", "crash")
_AWAY = (*_DOWN, "partition")
_DEPENDENCY = Victim.DEPENDENCY
_BACKLOG, _DELAY = 1200, 100
"""The length of the stall that piles up work, and the delay of the links while it is worked off."""
_INTO_TRIP = 130
"""The time within a round trip at which a fault comes. It allows for a late end of that stall."""

_RESTARTS = tuple(IncidentFault(_AWAY, 500, at=500 + 4500 * number) for number in range(6))
"""Some clients reconnect only once. The gaps give them time for a usual back-off."""

STALL = Incident("stalls", _DEPENDENCY, (IncidentFault(_STALLED, 6000, outlasts_timeout=True),))
"""It outlasts the default timeout of planc's clients and of many libraries, which is 5 s."""
SLOW = Incident("is slow", _DEPENDENCY, (IncidentFault(("slow",), 1500, delay=400),))
RESET = Incident(
    "resets its connections",
    _DEPENDENCY,
    (IncidentFault(("isolate",), 2000, is_optional=True), IncidentFault(("cut",), at=1000)),
)
"""The reset discards the messages that the isolation has held back."""
LOST_COMMITS = Incident(
    "resets its connections while it is slow",
    _DEPENDENCY,
    (
        IncidentFault(("slow",), 7600, delay=80),
        *(IncidentFault(("cut",), at=1500 * n) for n in range(1, 6)),
    ),
)
"""The delay keeps each commit on its way for long enough that some of the resets lose one."""
LOST_REPLIES = Incident(
    "loses its replies",
    _DEPENDENCY,
    (IncidentFault(("partition_one_way",), 1200), IncidentFault(("cut",), at=1000)),
)
"""The requests take effect, so a caller that retries them applies them twice."""
LONG_OUTAGE = Incident("is away for 10 s", _DEPENDENCY, (IncidentFault(_AWAY, 10_000),))
RESTART = Incident(
    "restarts", Victim.ANY, (IncidentFault(("restart",), 500),), expects_graceful_stop=True
)
CHILD_DEATH = Incident(
    "loses its child processes",
    Victim.OWN,
    (IncidentFault(("crash_child",)),),
    repeats_for_children=True,
)
START_ALONE = Incident(
    "is down while its callers start",
    _DEPENDENCY,
    (
        IncidentFault(_AWAY, 4000),
        IncidentFault(("crash", "restart"), 100, at=500, hits_callers=True),
    ),
    starts_callers_alone=True,
)
CALLERS_CRASH = Incident(
    "stalls while its callers crash",
    _DEPENDENCY,
    (IncidentFault(_STALLED, 1900), IncidentFault(("crash",), 200, at=1800, hits_callers=True)),
)
"""The callers start after the stall, so they need not cope with a start without it."""
BUSY_CRASH = Incident(
    "crashes while it is busy",
    Victim.OWN,
    (IncidentFault(("pause",), 2000), IncidentFault(("crash",), 500, at=2200)),
)
CRASH = Incident(
    "crashes",
    Victim.ANY,
    (IncidentFault(("crash",), 500),),
    hits_each_node=True,
    tests_internals=True,
)
NEW_CONTAINER = Incident("gets a new container", Victim.ANY, (IncidentFault(("upgrade",)),))
NAME_MOVES = Incident(
    "moves its name to another node",
    _DEPENDENCY,
    (IncidentFault(("move_name",), outlasts_load=True),),
)
"""The node that had the name stops, as when a host is replaced."""


def _at_work(kinds: tuple[str, ...], length: int, trip: int = 2) -> tuple[IncidentFault, ...]:
    """Return a fault of one replica, and those before it that make it meet work in progress.

    A stall of all replicas piles up requests and jobs, and this one gets a head start on them. Slow
    links make it hold each lock or job for some round trips, however short that work usually is.
    They outlast the fault, so that the rest of the work also races with the lease's next holder.

    The fault comes in the given round trip of that work. Which of them follows the read depends on
    the service. Clients leave a replica that times out, so each attempt needs a new load.
    """
    at = _BACKLOG + (trip - 1) * 2 * _DELAY + _INTO_TRIP
    return (
        IncidentFault(("slow",), at + length + _BACKLOG, delay=_DELAY, is_optional=True),
        IncidentFault(_STALLED, _BACKLOG, is_chained=True, is_optional=True),
        IncidentFault(_STALLED, at, hits_rivals=True, is_optional=True),
        IncidentFault(kinds, length, at, is_chained=True),
    )


def _replica_stall(seconds: int, trip: int, *, hits_each_node: bool = False) -> Incident:
    """Only the shortest is worth the opening's time if there is no other replica."""
    return Incident(
        f"has a replica that stalls for {seconds} s",
        Victim.REPLICA,
        _at_work(_STALLED, seconds * 1000, trip),
        hits_each_node=hits_each_node,
        tests_takeover=seconds > 3,
        is_variation=seconds > 3,
    )


def _among_peers(name: str, *faults: IncidentFault) -> Incident:
    return Incident(name, Victim.PEERS, faults, tests_internals=True)


FAILOVER_LIMIT = 15_000


def _deposing(kinds: tuple[str, ...], limit: int = FAILOVER_LIMIT) -> IncidentFault:
    return IncidentFault(kinds, limit, peer=Peer.LEADER, ends_at_failover=True)


_APART = ("partition",)
_ONE_WAY = _deposing(("partition_one_way",), 5000)
"""Its limit is short, because followers that still hear their leader elect no other."""
_LAG = IncidentFault(_APART, 3000, peer=Peer.FOLLOWER)

LEADER_ALONE = _among_peers("has its leader cut off", _deposing(_APART))
"""The isolation of one node triggers most partition failures (Alquraan et al., OSDI 2018)."""
FOLLOWER_ALONE = _among_peers("has a follower cut off", _LAG)
NODE_ALONE = _among_peers("has each node cut off", IncidentFault(_APART, 5000, peer=Peer.EACH))
DEAF_LEADER = _among_peers("has a leader that cannot receive", replace(_ONE_WAY, is_inbound=True))
MUTE_LEADER = _among_peers("has a leader that cannot send", _ONE_WAY)
DEAF_NODE = _among_peers(
    "has each node unable to receive",
    IncidentFault(("partition_one_way",), 3000, peer=Peer.EACH, is_inbound=True),
)
BRIDGE = _among_peers("is joined by one node only", IncidentFault(("bridge",), 5000, peer=Peer.ANY))
STALLED_LEADER = Incident("replaces a stalled leader", Victim.REPLICATED, (_deposing(_STALLED),))
"""The former leader keeps its connections, so its callers must notice its new role."""
STALLED_NODE = _among_peers("has each node stall", IncidentFault(("pause",), 5000, peer=Peer.EACH))
TWO_FAILOVERS = _deposing(("pause",)), _deposing(_APART)
"""The first leader lags when the second is cut off, so each of three nodes gets to lead."""
LAGGING_FOLLOWER = _among_peers("fails over to a lagging follower", _LAG, *TWO_FAILOVERS)
"""The follower must lose the first election. Of three nodes, it alone can win the second."""
ALL_CRASH = _among_peers("crashes on all nodes", IncidentFault(("crash",), 500, peer=Peer.ALL))
ALL_LOSE_POWER = _among_peers(
    "loses power on all nodes", IncidentFault(("lose_unsynced",), 500, peer=Peer.ALL)
)
"""A hunt has this as "loses power"."""
_TURN, _TURNS = 1000, 3
"""The time that each node gets, and the number of nodes. Of three, at least one is a follower."""
_SLOW_PEERS = IncidentFault(("slow",), _TURNS * _TURN, delay=40, is_optional=True)
"""It keeps messages on their way, but leaves a client the time to wait for a node's retry."""
_UNANSWERED = 400
"""It is shorter than most timeouts, so that the reset ends the wait, and no election begins."""


def _lost_replies_to(member: int) -> tuple[IncidentFault, ...]:
    """The node keeps its clients, so that it has a reason to repeat what it has forwarded.

    The partition ends just before the reset, or it would block the connection of the retry. The
    slow links keep the replies from arriving in between.
    """
    at = member * _TURN + _TURN // 4
    deaf = IncidentFault(("partition_one_way",), _UNANSWERED - 20, at, is_inbound=True)
    reset = IncidentFault(("cut",), at=at + _UNANSWERED, hits_rivals=True)
    return tuple(replace(each, member=member, is_chained=True) for each in (deaf, reset))


LOST_PEER_REPLIES = _among_peers(
    "loses replies between its nodes",
    _SLOW_PEERS,
    *(fault for member in range(_TURNS) for fault in _lost_replies_to(member)),
)
"""A forwarded write takes effect, so a node that retries it applies it twice."""
PEER_RESETS = _among_peers(
    "resets connections between its nodes",
    _SLOW_PEERS,
    *(IncidentFault(("cut",), at=n * _TURN // 2 + _TURN // 4, member=n) for n in range(2 * _TURNS)),
)
"""Each reset discards the requests and replies that the slow links still hold."""


def _of_successor(
    what: str, kind: str, length: int = 0, bits: int = 0, *, follows_lag: bool = False
) -> Incident:
    fault = IncidentFault((kind,), length, bits=bits, follows_lag=follows_lag, peer=Peer.SUCCESSOR)
    return _among_peers(f"is led by a node {what}", fault)


NEXT_LEADER_LOSES_POWER = _of_successor("that lost power", "lose_unsynced", 500)
_LONG_PARTITION = IncidentFault(_APART, 45_000, peer=Peer.ANY)
"""It outlasts the usual failure detectors, which give a member up after 30 to 40 s."""

OPENING = (
    LEADER_ALONE,
    FOLLOWER_ALONE,
    NODE_ALONE,
    LOST_PEER_REPLIES,
    PEER_RESETS,
    DEAF_LEADER,
    DEAF_NODE,
    BRIDGE,
    STALLED_LEADER,
    STALLED_NODE,
    LAGGING_FOLLOWER,
    MUTE_LEADER,
    ALL_CRASH,
    RESTART,
    Incident("restarts twice while idle", _DEPENDENCY, _RESTARTS[:2], is_idle=True),
    RESET,
    STALL,
    LONG_OUTAGE,
    _replica_stall(3, trip=2),
    CRASH,
    LOST_REPLIES,
    Incident("fails over", Victim.REPLICATED, (_deposing(("crash", "restart", "isolate")),)),
    CALLERS_CRASH,
    Incident(
        "loses a replica for 12 s",
        Victim.REPLICA,
        _at_work(("crash",), 12_000),
        tests_takeover=True,
    ),
    SLOW,
    Incident("has callers that hang up", Victim.CALLED, (IncidentFault(("hang_up",), 2500),)),
    Incident("cuts its replies short", _DEPENDENCY, (IncidentFault(("cut_mid_reply",), 1000),)),
    CHILD_DEATH,
    Incident("forgets its connections", _DEPENDENCY, (IncidentFault(("cut_silently",), 500),)),
    Incident(
        "loses power",
        Victim.ANY,
        (IncidentFault(("lose_unsynced",), 500),),
        hits_each_node=True,
        tests_internals=True,
    ),
    START_ALONE,
    _replica_stall(4, trip=3),
    _replica_stall(6, trip=4),
    # Any one of the replicas may hold a leader's lease.
    _replica_stall(12, trip=2, hits_each_node=True),
)
"""The incidents that find most bugs come first, then those that tend to give advisories, and the
variations last."""

_LEAK_ROUNDS = 7
LONG_INCIDENTS = (
    # Only a node that applies writes in batches can be killed in the middle of one. The links are
    # slow for most of the load, so that the node's last snapshot falls into a batch too.
    replace(
        _among_peers(
            "crashes on all nodes under load",
            IncidentFault(("slow",), 8000, delay=30, peer=Peer.ALL),
            *ALL_CRASH.faults,
        ),
        client_factor=6,
        repeats=3,
    ),
    _among_peers("has a node cut off for 45 s", _LONG_PARTITION),
    NEXT_LEADER_LOSES_POWER,
    _of_successor("with 8 flipped bits", "flip_bits", bits=8),
    _of_successor("with truncated files", "truncate"),
    _among_peers(
        "is led by a node with truncated large files",
        IncidentFault(("truncate",), spares_metadata=True, peer=Peer.SUCCESSOR),
    ),
    _of_successor("that lost its files", "delete"),
    # A node that votes although it has forgotten its log makes the others drop committed writes.
    _of_successor("that was ahead and truncated", "truncate", follows_lag=True),
    _of_successor("that was ahead and wiped", "delete", follows_lag=True),
    # By then, the leader may have compacted its log, and has to send a snapshot.
    _of_successor("that lagged for 15 s", "partition", 15_000),
    # One bit may leave a file readable, and many reach the small files beside a large one.
    replace(_of_successor("with 1 flipped bit", "flip_bits", bits=1), is_variation=True),
    replace(_of_successor("with 200 flipped bits", "flip_bits", bits=200), is_variation=True),
    NAME_MOVES,
    # Each cut blocks only the threads or the slots of a pool that have a connection then.
    Incident(
        "goes silent for good",
        _DEPENDENCY,
        tuple(
            IncidentFault(("cut_silently",), at=2000 * number, outlasts_load=True)
            for number in range(6)
        ),
    ),
    Incident("restarts often while idle", _DEPENDENCY, _RESTARTS, is_idle=True, is_variation=True),
    _replica_stall(35, trip=2, hits_each_node=True),
    _replica_stall(18, trip=3),
    *(
        Incident(
            name, victim, (fault,), repeats=_LEAK_ROUNDS, watches_leaks=True, is_variation=True
        )
        for name, victim, fault in (
            ("has callers that often hang up", Victim.CALLED, IncidentFault(("hang_up",), 1000)),
            ("often resets its connections", _DEPENDENCY, IncidentFault(("cut",))),
            ("often cuts its replies short", _DEPENDENCY, IncidentFault(("cut_mid_reply",), 1500)),
            ("often stalls", _DEPENDENCY, IncidentFault(_STALLED, 3000)),
        )
    ),
    Incident(
        "is away for 35 s while idle",
        _DEPENDENCY,
        (IncidentFault(_AWAY, 35_000, at=500),),
        is_idle=True,
        is_variation=True,
    ),
    _replica_stall(24, trip=4),
    Incident(
        "loses a replica for 35 s", Victim.REPLICA, _at_work(("crash",), 35_000), is_variation=True
    ),
)
"""These take too long for the opening, or change the cluster. Each gets a new one after it."""


def _during_action(name: str, *faults: IncidentFault, is_variation: bool = False) -> Incident:
    return Incident(name, Victim.ANY, faults, is_variation=is_variation, has_action=True)


def _interruptions(at: int, *, is_variation: bool = False) -> tuple[Incident, ...]:
    crash = IncidentFault(("crash",), 500, at, peer=Peer.LEADER)
    partition = IncidentFault(_APART, 5000, at, peer=Peer.LEADER)
    moment = f"{duration_text(at)} into {{}}"
    return (
        _during_action(f"crashes {moment}", crash, is_variation=is_variation),
        _during_action(f"is partitioned {moment}", partition, is_variation=is_variation),
    )


DURING_ACTIONS = (
    _during_action("runs {}"),
    *_interruptions(100),
    _during_action("lacks a follower during {}", replace(_LAG, length=6000, at=-1000)),
    # One action takes milliseconds, and another takes seconds.
    *(each for at in (1000, 15, 400, 3000) for each in _interruptions(at, is_variation=True)),
    _during_action(
        "crashes on all nodes during {}",
        IncidentFault(("crash",), 500, 100, peer=Peer.ALL),
        is_variation=True,
    ),
)
"""The name of each has a place for that of the action."""
