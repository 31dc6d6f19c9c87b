"""Data classes for the load generator's settings: rate, key distribution, value sizes and
operations.
"""

import math
from collections import deque
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_vocabulary.cluster_tag import NO_CLUSTER, ClusterTag
from planc_vocabulary.load_rules import LoadRule
from planc_vocabulary.operation_semantics import Meaning, infer_from_names
from planc_vocabulary.operation_verbs import READING_VERBS

IN_TURN = ("sequential", "latest")
"""The distributions that write their keys in turn. A plan may read such keys by name later."""
LARGEST_AMOUNT = 10


@dataclass(frozen=True, slots=True)
class Ramp:
    """A rate that changes linearly from `start` to `end` (operations per second) in `over` seconds.

    After `over`, it stays at `end`. A constant rate is `Ramp(r, r)`.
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
                raise ValueError("the rate has fallen to zero")
            return self.over + (count - ramped) / self.end
        if count <= 0:
            return 0.0
        # This form of the quadratic root avoids dividing by the slope, which may be almost zero.
        # Rounding can make the discriminant negative when the rate falls to zero.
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
    """The prefix of the key names. If it is empty, the workload's name is used."""


@dataclass(frozen=True, slots=True)
class ValueShape:
    """Sizes in bytes; None writes short values. Values are unique whatever their size."""

    low: int | None = None
    high: int | None = None
    generated: Sequence[Any] = ()
    """Pregenerated values that are written instead, in a cycle."""


@dataclass(frozen=True, slots=True)
class OperationShape:
    """A client operation and the roles of its parameters, which determine the generated
    arguments.
    """

    name: str
    parameters: tuple[str, ...]
    means: Meaning | None = None
    """None means that the semantics are inferred from the names."""
    requests: tuple[OperationShape, ...] = ()
    """The operations that it calls if it is a flow."""
    unique: tuple[str, ...] = ()
    """The parameters that never get the value that another operation had under the same name."""

    @property
    def meaning(self) -> Meaning:
        return self.means or infer_from_names(self.name, self.parameters)


@dataclass(frozen=True, slots=True)
class StepShape:
    """The shape of transactions: `low` to `high` steps, with weights that sum to 1."""

    low: int = 1
    high: int = 4
    shares: Mapping[str, float] = field(default_factory=lambda: {"append": 0.5, "read": 0.5})


@dataclass(frozen=True, slots=True)
class Reservation:
    """The numbers of the keys that one run of a load may reserve, from `first` to `last`."""

    first: int
    last: int
    sampled: bool = True
    """True if keys are reserved and held throughout the run. Otherwise only one write is kept."""
    pause: float = 0.0
    """Minimum number of seconds between two reserved keys."""
    rejected: list[str] = field(default_factory=list)
    """The load enters its reserved keys here if the store accepts only the declared ones."""
    deletes: bool = False
    """True if every second reserved key is deleted again, so that its return would show."""
    of_shards: Sequence[int] = ()
    """The numbers of one key for each shard. They take the first writes."""


Grants = dict[Hashable, deque[Any]]
"""The latest fencing tokens of each lock, oldest first."""


@dataclass(frozen=True, slots=True)
class LoadSpec:
    name: str
    operations: Mapping[str, OperationShape]
    mix: Mapping[str, float]
    """Share of each operation; the shares sum to 1."""
    clients: int = 1
    client_ramp: Ramp | None = None
    """How many of the clients of a closed loop are active. `clients` is the larger end."""
    rate: Ramp | None = None
    """None selects a closed loop."""
    think: float = 0.0
    """Seconds between a response and the client's next request, in a closed loop."""
    keys: KeySpace = field(default_factory=KeySpace)
    values: ValueShape = field(default_factory=ValueShape)
    steps: StepShape = field(default_factory=StepShape)
    limit: int | None = None
    """Maximum number of operations."""
    timeout: float = 5.0
    """Seconds after which an operation that has found no free client is dropped unsent."""
    part: int = 0
    parts: int = 1
    """The number of processes that share the workload. This one sends every `parts`-th
    operation.
    """
    reservation: Reservation | None = None
    grants: Grants | None = None
    """Shared by the loads of a scenario that acquires locks."""
    client_suffix: str = ""
    """The end of each client's name. A server may remember the clients of an earlier run."""
    subscribed: bool = False
    """True if the workload has subscribers, whose checkers need the role of every argument."""
    rules: frozenset[LoadRule] = frozenset()
    pairs_only: bool = False
    """True if a clump has at most two operations."""
    shares_keys: bool = False
    """True if an operation may take the key of another. Otherwise the plan may rely on its keys."""
    cluster_tag: ClusterTag = NO_CLUSTER
    """The cluster that receives its operations."""
    allows_side_probes: bool = False

    @property
    def probes_sides(self) -> bool:
        """Whether side probes join the load while its nodes are divided."""
        kinds = (self.probing_operations(changes=each) for each in (False, True))
        return self.allows_side_probes and any(kinds)

    @property
    def key_prefix(self) -> str:
        """The beginning of the names of its keys."""
        return self.keys.name or self.name

    @property
    def most(self) -> float:
        """The number of operations after which it stops."""
        return math.inf if self.limit is None else len(range(self.part, self.limit, self.parts))

    @property
    def moves_keys(self) -> bool:
        """Whether a rule may keep operations away from a key."""
        return self.shares_keys and self.keys.distribution not in IN_TURN and self.limit is None

    def probing_operations(self, *, changes: bool) -> list[str]:
        """Return the operations that side probes may add, of those that change data or that read.

        A plan with a single client or a fixed number of operations may rely on its changes.
        """
        verbs = {name: self.operations[name].meaning.verb for name in self.mix if self.mix[name]}
        if not changes:
            return [name for name, verb in verbs.items() if verb in READING_VERBS - {"watch"}]
        if self.clients == 1 or self.limit is not None:
            return []
        return [name for name, verb in verbs.items() if verb not in READING_VERBS]

    def operations_in(self, seconds: float | None) -> float:
        """Return how many operations this process sends, or infinity if responses decide that."""
        if self.rate is None or seconds is None:
            return self.most
        due = math.ceil(round(self.rate.due(seconds), 6))
        return min(self.most, len(range(self.part, due, self.parts)))
