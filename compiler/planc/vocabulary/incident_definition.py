"""The type of a row in the table of incidents."""

from dataclasses import dataclass, field
from enum import Enum, auto

from planc.vocabulary.aimed_incidents import AimedIncident
from planc_vocabulary.faults import DAMAGING


class Victim(Enum):
    """The clusters to which an incident happens."""

    ANY = auto()
    DEPENDENCY = auto()
    OWN = auto()
    """A service that is no stock server."""
    CALLED = auto()
    """A service that a workload calls."""
    SERVER = auto()
    """One node of an own service that planc's clients call."""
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
    FOLLOWERS = auto()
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
    shift: int = 0
    """How far it sets clocks ahead."""
    bits: int = 0
    percent: int = 0
    status: int = 0
    """The HTTP status with which it refuses that percentage of the requests."""
    spares_metadata: bool = False
    """Whether damage leaves the small files intact, whose loss a node would notice at once."""
    follows_lag: bool = False
    """Whether damage hits a follower while a minority lacks its last writes."""
    hits_callers: bool = False
    """Whether it hits all replicas of the services that depend on the victim instead."""
    hits_rivals: bool = False
    """Whether it hits the other replicas of the victim instead."""
    is_background: bool = False
    """Whether it is active during the whole load."""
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
    is_with_next: bool = False
    """Whether a fault among peers lasts during the next one, instead of preceding it."""


@dataclass(frozen=True)
class TimedBlock:
    """A `fault` block of the library that has the first kind of each of its incident's faults."""

    name: str
    finds: str
    length: int = 0
    """The length of the first fault, if it differs from that in a hunt."""


class Part(Enum):
    """What a service does for the recorded writes."""

    ENTRY_POINT = auto()
    WORKER = auto()
    RELAY = auto()
    END = auto()
    """A cache or a broker, which passes nothing on."""
    SQL_SERVER = auto()
    CONTAINER_WITH_DATA = auto()


@dataclass(frozen=True)
class InRaces:
    """How the `explore together` of a first plan has an incident."""

    statement: str
    """It has the places `{nodes}` and `{seconds}`."""
    parts: tuple[Part, ...]
    turn: int
    """Its place among the incidents of one service."""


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
    expects_no_errors: bool = False
    """Whether the victim must answer no request with 500 while it stops."""
    recreates_keys: bool = False
    """Whether keys are deleted and written again during its first fault."""
    starts_callers_alone: bool = False
    """Whether the victim's callers start while it is away. Those that exit are started again."""
    is_variation: bool = False
    """Whether it only repeats an earlier incident, with another length or more often."""
    client_factor: int = 1
    """How many times the planned number of clients it needs."""
    has_action: bool = False
    """Whether it happens during an action of the team, from whose start its times count."""
    blocks: tuple[TimedBlock | AimedIncident, ...] = field(default=(), compare=False)
    """Its forms in the library `planc/incidents`."""
    in_races: InRaces | None = field(default=None, compare=False)

    @property
    def damages_files(self) -> bool:
        return any(DAMAGING.intersection(fault.kinds) for fault in self.faults)

    @property
    def changes_cluster(self) -> bool:
        """Whether no other incident may follow it in the same cluster."""
        return self.has_action or self.damages_files


def duration_text(milliseconds: int) -> str:
    return f"{milliseconds}ms" if milliseconds % 1000 else f"{milliseconds // 1000}s"
