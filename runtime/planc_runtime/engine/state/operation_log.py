"""Holder of a scenario's operation history and of the counters that keep values and client ids
unique.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from planc_runtime.engine.state.server_errors import ServerErrors
from planc_runtime.history.columnar_buffer import Columns
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.workloads.spec import Grants
from planc_runtime.workloads.unique_counter import UniqueCounter

FIRST_ID = 1_000_001
"""The first unique value in a scenario with `appears`. Smaller ones would match the serial numbers
and the initial rows of a table by accident.
"""
SHARED_VALUES = range(100_000_000, 2_000_000_000)
"""The range of the first value if runs share a system. Every value fits a 32-bit column."""


@dataclass(slots=True)
class CallHistory:
    """The calls to the keys of one cluster, kept for the durability check.

    They are separate from the main history because a call's set next to a load's registers would
    leave the other checkers without a model.
    """

    history: History = field(default_factory=History)
    clients: list[Client] = field(default_factory=list)
    """The client of each operation."""


@dataclass(slots=True)
class OperationLog:
    history: History = field(default_factory=History)
    has_steps: bool = False
    """True if the history contains operations that belong to no load."""
    call_histories: dict[str, CallHistory] = field(default_factory=dict)
    """The calls of steps, by cluster."""
    calls: dict[tuple[Client, str], list[Operation]] = field(default_factory=dict)
    """Every call of a step, by client and operation, for the invariants across services."""
    has_http_steps: bool = False
    turned_away: list[float] = field(default_factory=list)
    """The times at which the requests of steps ended as they do if the service is busy."""
    other_changes: list[float] = field(default_factory=list)
    """The times of the `http`, `exec` and `python` steps that may have changed any data."""
    server_errors: ServerErrors = field(default_factory=ServerErrors)
    forked: set[str] = field(default_factory=set)
    """The workloads whose operations other processes hold until their block ends."""
    is_watched: bool = False
    """True if loads must stay in this process, which needs their operations while they run."""
    unmerged: list[Columns] = field(default_factory=list)
    """The operations of other processes, which are merged when their block ends."""
    grants: dict[str, Grants] = field(default_factory=dict)
    """The fencing tokens that loads have acquired, by the name of their keys."""
    values: UniqueCounter = field(default_factory=lambda: UniqueCounter(1))
    processes: UniqueCounter = field(default_factory=UniqueCounter)
    first_value: int = field(init=False)

    def __post_init__(self) -> None:
        self.first_value = self.values.following

    @property
    def is_shared(self) -> bool:
        """Whether the system may hold the data of earlier runs."""
        return self.first_value in SHARED_VALUES

    def with_clients(self, workloads: Iterable[Workload]) -> Iterator[tuple[Client, Operation]]:
        """Yield the operations of some loads and all calls, each with its client."""
        clients = {each.name: each.client for each in workloads}
        yield from ((clients[o.workload], o) for o in self.history if o.workload in clients)
        for (client, _), calls in self.calls.items():
            yield from ((client, each) for each in calls)
        for called in self.call_histories.values():
            yield from zip(called.clients, called.history, strict=False)

    def is_earlier_value(self, value: object) -> bool:
        """Return whether another run against the same system has generated a value."""
        digits = str(value).partition(".")[0]
        if len(digits) > len(str(SHARED_VALUES.stop)) or not digits.isdecimal():
            return False
        number = int(digits)
        is_own = self.first_value <= number < self.values.following
        return self.is_shared and number >= SHARED_VALUES.start and not is_own
