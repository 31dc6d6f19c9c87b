"""The table of what happens to services in production.

A row says all about one incident: its faults and their times, its blocks in the library
`planc/incidents`, and the services that get it in the `explore together` of `planc init`. Its
section of the table says when a hunt tries it.
"""

from dataclasses import replace

from planc.vocabulary import aimed_incidents as aimed
from planc.vocabulary.incident_definition import (
    Incident,
    IncidentFault,
    InRaces,
    Part,
    Peer,
    TimedBlock,
    Victim,
    duration_text,
)

FLOW_PAUSE = 1500
"""Milliseconds that outlast the pause of a flow which creates a record and then changes it."""
_STALLED, _DOWN = ("pause", "isolate"), ("restart", "crash")
_AWAY = (*_DOWN, "partition")
_DEPENDENCY = Victim.DEPENDENCY
_USED = Part.RELAY, Part.END, Part.SQL_SERVER
_BACKLOG, _DELAY = 1200, 100
"""The length of the stall that piles up work, and the delay of the links while it is worked off."""
_INTO_TRIP = 130
"""The time within a round trip at which a fault comes. It allows for a late end of that stall."""

_RESTARTS = tuple(IncidentFault(_AWAY, 500, at=500 + 4500 * number) for number in range(6))
"""Some clients reconnect only once. The gaps give them time for a usual back-off."""

STALL = Incident(
    "stalls",
    _DEPENDENCY,
    (IncidentFault(_STALLED, 6000, outlasts_timeout=True),),
    blocks=(
        TimedBlock("stall", "a retry after a timeout, or a drained pool"),
        aimed.STALL,
        aimed.LASTING_STALL,
    ),
    in_races=InRaces("pause {nodes} for {seconds}s", _USED, turn=1),
)
"""It outlasts the default timeout of planc's clients and of many libraries, which is 5 s."""
SLOW = Incident(
    "is slow",
    _DEPENDENCY,
    (IncidentFault(("slow",), 1500, delay=400),),
    blocks=(TimedBlock("slow_links", "a timeout that is too short"),),
)
RESET = Incident(
    "resets its connections",
    _DEPENDENCY,
    (IncidentFault(("isolate",), 2000, is_optional=True), IncidentFault(("cut",), at=1000)),
    blocks=(
        TimedBlock("lost_requests", "a lost message, such as the invalidation of a cache"),
        aimed.DROP_REQUESTS,
    ),
    in_races=InRaces("isolate {nodes}", (Part.END,), turn=4),
)
"""The reset discards the messages that the isolation has held back."""
LOST_COMMITS = Incident(
    "resets its connections while it is slow",
    _DEPENDENCY,
    (
        IncidentFault(("slow",), 7600, delay=80),
        *(IncidentFault(("cut",), at=1500 * n) for n in range(1, 6)),
    ),
    blocks=(TimedBlock("lost_commits", "an answer just before the commit"), aimed.RESET_AFTER_EACH),
)
"""The delay keeps each commit on its way for long enough that some of the resets lose one."""
LOST_REPLIES = Incident(
    "loses its replies",
    _DEPENDENCY,
    (IncidentFault(("partition_one_way",), 1200), IncidentFault(("cut",), at=1000)),
    blocks=(
        TimedBlock("lost_replies", "a retry without a key"),
        aimed.DROP_REPLIES,
        aimed.DROP_LATER_REPLIES,
    ),
)
"""The requests take effect, so a caller that retries them applies them twice."""
LONG_OUTAGE = Incident(
    "is away for 10 s",
    _DEPENDENCY,
    (IncidentFault(_AWAY, 10_000),),
    blocks=(
        TimedBlock("long_outage", "a dropped write, or a client that gives up reconnecting"),
        aimed.OUTAGE,
        aimed.LASTING_OUTAGE,
    ),
)
RESTART = Incident(
    "restarts",
    Victim.ANY,
    (IncidentFault(("restart",), 500),),
    expects_graceful_stop=True,
    blocks=(
        TimedBlock("graceful_restart", "data or a job that is only in memory", FLOW_PAUSE),
        aimed.RESTART,
    ),
    in_races=InRaces("restart {nodes}", (Part.WORKER, *_USED), turn=2),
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
    blocks=(
        TimedBlock("callers_start_alone", "a service that tries to connect only once", 6500),
        aimed.CRASH_IN_OUTAGE,
    ),
)
CALLERS_CRASH = Incident(
    "stalls while its callers crash",
    _DEPENDENCY,
    (IncidentFault(_STALLED, 1900), IncidentFault(("crash",), 200, at=1800, hits_callers=True)),
    blocks=(
        TimedBlock(
            "callers_crash", "a write that is acknowledged while it waits in a caller's memory"
        ),
        aimed.BLOCKED_JOB,
    ),
)
"""The callers start after the stall, so they need not cope with a start without it."""
BUSY_CRASH = Incident(
    "crashes while it is busy",
    Victim.OWN,
    (IncidentFault(("pause",), 2000), IncidentFault(("crash",), 500, at=2200)),
    blocks=(
        TimedBlock(
            "busy_crash",
            "an answer before the commit, or a job that is not done again. "
            "The pause lets work pile up",
        ),
        aimed.CRASH_MID_JOB,
    ),
)
CRASH = Incident(
    "crashes",
    Victim.ANY,
    (IncidentFault(("crash",), 500),),
    hits_each_node=True,
    tests_internals=True,
    blocks=(
        TimedBlock("sudden_crash", "a commit that is written only after its answer"),
        aimed.CRASH_AFTER_EACH,
        aimed.VANISH_AFTER_EACH,
        aimed.CRASH_AFTER_COMMIT,
        aimed.CRASH_MID_WRITE,
    ),
    # Many caches and brokers keep nothing in a crash, and their users accept that.
    in_races=InRaces(
        "crash {nodes}", (Part.ENTRY_POINT, Part.WORKER, Part.RELAY, Part.SQL_SERVER), turn=3
    ),
)
NEW_CONTAINER = Incident(
    "gets a new container",
    Victim.ANY,
    (IncidentFault(("upgrade",)),),
    blocks=(
        TimedBlock("new_container", "data outside a volume. The variable forces the change"),
        aimed.REPLACE,
    ),
    in_races=InRaces(
        'upgrade {nodes} with env PLANC_REPLACED = "1"  # It gets a new container.',
        (Part.CONTAINER_WITH_DATA,),
        turn=5,
    ),
)
NAME_MOVES = Incident(
    "moves its name to another node",
    _DEPENDENCY,
    (IncidentFault(("move_name",), outlasts_load=True),),
)
"""The node that had the name stops, as when a host is replaced."""
BUSY_STOP = Incident(
    "stops gracefully under load",
    Victim.SERVER,
    (
        IncidentFault(("slow",), delay=25, is_optional=True, is_background=True),
        IncidentFault(("restart",), 500),
    ),
    expects_no_errors=True,
)
"""The delay keeps requests in progress when the signal comes, and others on their way."""
RECREATED_KEYS = Incident(
    "misses keys that are created again",
    Victim.REPLICA,
    (IncidentFault(("partition",), 3000), IncidentFault(("cut",), at=2900, is_optional=True)),
    recreates_keys=True,
)
"""Without the reset, a watch would outlast the partition, and then get all that it has missed."""


def _error_replies(status: int, *blocks: TimedBlock) -> Incident:
    """At first, a retry may get through. Then none does, which opens a circuit breaker."""
    some = IncidentFault(("refuse_requests",), 2500, percent=50, status=status)
    faults = some, replace(some, length=1500, at=2600, percent=100)
    name = f"answers {status} for a while"
    return Incident(name, _DEPENDENCY, faults, is_variation=status != 503, blocks=blocks)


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


def _among_peers(name: str, *faults: IncidentFault, block: TimedBlock | None = None) -> Incident:
    blocks = (block,) if block else ()
    return Incident(name, Victim.PEERS, faults, tests_internals=True, blocks=blocks)


FAILOVER_LIMIT = 15_000


def _deposing(kinds: tuple[str, ...], limit: int = FAILOVER_LIMIT) -> IncidentFault:
    return IncidentFault(kinds, limit, peer=Peer.LEADER, ends_at_failover=True)


_APART = ("partition",)
_ONE_WAY = _deposing(("partition_one_way",), 5000)
"""Its limit is short, because followers that still hear their leader elect no other."""
_LAG = IncidentFault(_APART, 3000, peer=Peer.FOLLOWER)

LEADER_ALONE = _among_peers(
    "has its leader cut off",
    _deposing(_APART),
    block=TimedBlock("leader_alone", "a deposed leader that serves reads or writes"),
)
"""The isolation of one node triggers most partition failures (Alquraan et al., OSDI 2018)."""
FOLLOWER_ALONE = _among_peers(
    "has a follower cut off",
    _LAG,
    block=TimedBlock("follower_alone", "a follower that is stale or never catches up"),
)
NODE_ALONE = _among_peers(
    "has each node cut off",
    IncidentFault(_APART, 5000, peer=Peer.EACH),
    block=TimedBlock("node_alone", "a node that acts without the others"),
)
DEAF_LEADER = _among_peers(
    "has a leader that cannot receive",
    replace(_ONE_WAY, is_inbound=True),
    block=TimedBlock("deaf_leader", "a timeout that counts as consent"),
)
MUTE_LEADER = _among_peers(
    "has a leader that cannot send",
    _ONE_WAY,
    block=TimedBlock("mute_leader", "a leader that ignores its successor"),
)
DEAF_NODE = _among_peers(
    "has each node unable to receive",
    IncidentFault(("partition_one_way",), 3000, peer=Peer.EACH, is_inbound=True),
)
BRIDGE = _among_peers(
    "is joined by one node only",
    IncidentFault(("bridge",), 5000, peer=Peer.ANY),
    block=TimedBlock("bridge_partition", "a node that supports two leaders"),
)
STALLED_LEADER = Incident(
    "replaces a stalled leader",
    Victim.REPLICATED,
    (_deposing(_STALLED),),
    blocks=(TimedBlock("stalled_leader", "a lease that is trusted too long"),),
)
"""The former leader keeps its connections, so its callers must notice its new role."""
STALLED_NODE = _among_peers(
    "has each node stall",
    IncidentFault(("pause",), 5000, peer=Peer.EACH),
    block=TimedBlock("stalled_node", "a stale leader that shows no role"),
)
TWO_FAILOVERS = _deposing(("pause",)), _deposing(_APART)
"""The first leader lags when the second is cut off, so each of three nodes gets to lead."""
LAGGING_FOLLOWER = _among_peers(
    "fails over to a lagging follower",
    _LAG,
    *TWO_FAILOVERS,
    block=TimedBlock("lagging_follower", "a leader that lacks committed writes"),
)
"""The follower must lose the first election. Of three nodes, it alone can win the second."""
ALL_CRASH = _among_peers(
    "crashes on all nodes",
    IncidentFault(("crash",), 500, peer=Peer.ALL),
    block=TimedBlock("all_crash", "a log or a vote that is only in memory"),
)
ALL_LOSE_POWER = _among_peers(
    "loses power on all nodes",
    IncidentFault(("lose_unsynced",), 500, peer=Peer.ALL),
    block=TimedBlock("all_lose_power", "an answer before any node's sync"),
)
"""A hunt has this as "loses power"."""


def _leader_behind(seconds: int, block: TimedBlock | None = None) -> Incident:
    """The others take the leader's lease for expired while it still serves."""
    ahead = replace(
        _deposing(("skew",)), peer=Peer.FOLLOWERS, shift=seconds * 1000, is_with_next=True
    )
    name = f"has its leader cut off, {seconds} s behind"
    return _among_peers(name, ahead, *LEADER_ALONE.faults, block=block)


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


NEXT_LEADER_LOSES_POWER = replace(
    _of_successor("that lost power", "lose_unsynced", 500),
    blocks=(
        TimedBlock("next_leader_loses_power", "a follower that confirms a write before its sync"),
    ),
)
_LONG_PARTITION = IncidentFault(_APART, 45_000, peer=Peer.ANY)
"""It outlasts the usual failure detectors, which give a member up after 30 to 40 s."""

OPENING = (
    LEADER_ALONE,
    FOLLOWER_ALONE,
    NODE_ALONE,
    RECREATED_KEYS,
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
    BUSY_STOP,
    _error_replies(
        503,
        TimedBlock(
            "error_replies", "a retry that loses its data, or an error that is kept as an answer"
        ),
    ),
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
    _leader_behind(
        1, TimedBlock("leader_behind", "a lease that is judged by another node's clock")
    ),
    START_ALONE,
    _error_replies(429),
    _error_replies(500),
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
    replace(_leader_behind(10), is_variation=True),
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

_ONLY_IN_PLANS = (BUSY_CRASH, NEW_CONTAINER, LOST_COMMITS, ALL_LOSE_POWER)
INCIDENTS = (*OPENING, *LONG_INCIDENTS, *DURING_ACTIONS, *_ONLY_IN_PLANS)
