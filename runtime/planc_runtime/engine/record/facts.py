"""The facts of a run: its faults, loads and nodes, as they were at some moment.

A fact that changes is appended again, and the latest one with each `key` is the present state.
Times are on the controller's clock.
"""

from collections.abc import Hashable
from dataclasses import dataclass
from math import inf

from planc_runtime.history.verdict import FaultWindow
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_vocabulary.operation_semantics import Meaning

REACHED = 0.95
"""The fraction of the requested rate that counts as reaching it."""


class Fact:
    __slots__ = ()

    @property
    def key(self) -> Hashable:
        """What it is about. Most kinds have one subject, the run."""
        return None


@dataclass(frozen=True, slots=True)
class Rules(Fact):
    """What the plan and the caller have decided about the whole run."""

    line: str = ""
    """The location of the scenario, which the checks that planc adds have too."""
    seed: int = 0
    measures_power: bool = True
    requires_overlaps: bool = True
    allows_idle_faults: bool = False
    has_expectations: bool = False
    reads_history_itself: bool = False
    """True if a function of the plan gets the history."""
    doubt_of_pass: str = ""
    may_be_sharded: bool = False
    """Whether it has enough nodes for that."""


@dataclass(frozen=True, slots=True)
class Progress(Fact):
    now: float = 0.0
    operations: int = 0
    """The length of the history."""
    events: int = 0
    """The number of its invocations and completions, which tells what is still in flight."""
    has_steps: bool = False
    """True if the history has operations that belong to no load."""
    is_in_block: bool = False
    trial_since: float = -inf
    """The start of the current trial of `find largest`."""
    has_body_ended: bool = False


@dataclass(frozen=True, slots=True)
class Mark(Fact):
    name: str
    at: float

    @property
    def key(self) -> Hashable:
        return self.name


@dataclass(frozen=True, slots=True)
class FaultFacts(Fact):
    """A fault with its effect. `FaultSummary` describes the fields that both have."""

    number: int
    name: str
    kind: str
    line: str
    targets: tuple[str, ...]
    start: float
    end: float | None
    hold: InjectionStatus
    proof: str
    met: int | None
    effect: str
    window: FaultWindow | None
    """None if it was skipped, or takes no time."""
    is_at_step: bool
    is_triggered: bool
    is_aimed: bool
    """True if it was timed against one write, which it may also follow."""
    cut_off: tuple[str, ...] = ()
    """For a partition, the nodes outside its largest side."""

    @property
    def key(self) -> Hashable:
        return self.number


@dataclass(frozen=True, slots=True)
class NodeFacts(Fact):
    name: str
    """Its display name."""
    cluster: str
    is_running: bool
    is_alone: bool
    """True if no other node can hold its data."""

    @property
    def key(self) -> Hashable:
        return self.cluster, self.name


@dataclass(frozen=True, slots=True)
class KeyOwners(Fact):
    """The nodes that were found to own some keys, since the facts before this one."""

    number: int
    cluster: str
    """The cluster to which the requests for the keys go."""
    nodes: tuple[str, ...]
    """Their display names."""
    keys: tuple[str, ...]

    @property
    def key(self) -> Hashable:
        return self.number


@dataclass(frozen=True, slots=True)
class ClusterLinks(Fact):
    pairs: tuple[tuple[str, str], ...] = ()
    """The first cluster of each uses the second."""


@dataclass(frozen=True, slots=True)
class ClientFacts:
    name: str
    over: str
    operations: dict[str, Meaning]
    lease: float | None
    has_sessions: bool
    runs_own_code: bool
    """True if closing the client can do more than close a connection."""


@dataclass(frozen=True, slots=True)
class WorkloadFacts(Fact):
    name: str
    key_name: str
    cluster: str
    client: ClientFacts
    deletes_reserved_keys: bool
    is_unprobed: bool
    """True if planc cannot add requests to the sides of a partition that it leaves out."""

    @property
    def key(self) -> Hashable:
        return self.name


@dataclass(frozen=True, slots=True)
class LoadFacts:
    """One run of a workload. `LoadStats` describes the fields that both have."""

    name: str
    seconds: float
    offered: int
    sent: int
    given_up: int
    lag_p99: float | None
    """None in a closed loop."""
    contends: bool
    passed_on: tuple[tuple[str, float], ...]

    @property
    def open_loop(self) -> bool:
        return self.lag_p99 is not None

    @property
    def shortfall(self) -> str:
        """The requested and the achieved rate if it fell short, or else ""."""
        if not self.open_loop or self.sent >= REACHED * self.offered or not self.seconds:
            return ""
        requested, reached = self.offered / self.seconds, self.sent / self.seconds
        return f"reached {reached:,.0f}/s of the requested {requested:,.0f}/s"


@dataclass(frozen=True, slots=True)
class BlockFacts(Fact):
    """A finished `run` or `over`."""

    number: int
    start: float
    end: float
    loads: tuple[LoadFacts, ...]
    driven: bool
    lag_checked: bool = False
    """True once `find largest` has checked that the load generator kept up."""

    @property
    def key(self) -> Hashable:
        return self.number


@dataclass(frozen=True, slots=True)
class SideFacts:
    """See `Side`. `nodes` and `leaders` are display names."""

    nodes: tuple[str, ...]
    short_names: tuple[str, ...]
    leaders: tuple[str, ...]
    is_silent: bool
    open_seconds: float


@dataclass(frozen=True, slots=True)
class DivisionFacts(Fact):
    """A time in which faults divided the nodes of a load."""

    number: int
    workload: str
    sides: tuple[SideFacts, ...]
    start: float
    end: float
    has_new_leader: bool

    @property
    def key(self) -> Hashable:
        return self.number


@dataclass(frozen=True, slots=True)
class Judgement(Fact):
    """A line with a measure, which has judged the runs before it."""

    at: float
    workload: str | None
    of_nodes: bool

    @property
    def key(self) -> Hashable:
        return self


@dataclass(frozen=True, slots=True)
class ReadBack(Fact):
    """What the latest final reads have met. Adjacent checks share it."""

    replica_doubts: tuple[str, ...] = ()
    """The replicas that should have answered, and did not."""
    probe_rounds: int = 0
    """How often a probe's write was missing since the plan last changed the system."""
    probe_seconds: float = 0.0
    longest_absence: float = 0.0
    """The most seconds between two reads of one probe that both lacked its write."""
    host_delay: str = ""
    """How busy the host was since the first such read."""
