"""Record of when a scenario's blocks, workloads and faults ran, from which time windows are
derived.
"""

import math
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.history.windows import Intervals, Timeline
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.workloads import LoadStats

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.state.division_records import Division


@dataclass(slots=True)
class BlockRecord:
    """A finished `run` or `over` block, with its time span and its loads."""

    start: float
    end: float
    loads: list[LoadStats]
    driven: bool = True


class MajorityOutage(NamedTuple):
    """A violation of `majority_serves`."""

    at: float
    cluster: str
    last_failure: Operation | None
    """The last change that a node of the majority did not serve."""


@dataclass(slots=True)
class RunPhases:
    now: Callable[[], float]
    _faults: ActiveFaults
    blocks: list[BlockRecord] = field(default_factory=list)
    workloads: list[Workload] = field(default_factory=list)
    marks: dict[str, float] = field(default_factory=dict)
    ready_at: float = 0.0
    """The time at which the clusters were ready and the body began."""
    body_end: float = math.inf
    """The time at which the body returned."""
    is_in_block: bool = False
    """True while a `run` or an `over` is executing, whose timeline must not be held up."""
    load_since: float | None = None
    """The start of the load that is running now."""
    open_block: BlockRecord | None = None
    since: float = -math.inf
    """The start of the measured part of the run: that of the current `find largest` trial."""
    part_since: float = -math.inf
    """The start of the titled part that is running now."""
    vain_waits: dict[str, list[tuple[float, float]]] = field(default_factory=dict)
    """For each cluster, the spans in which planc has asked it without getting any service."""
    divisions: list[Division] = field(default_factory=list)
    majority_outages: dict[str, MajorityOutage] = field(default_factory=dict)
    """Each outage by the line of evidence that reports it."""
    unprobed: set[str] = field(default_factory=set)
    """The workloads of a stress run to which no side probe can be added."""

    @property
    def origin(self) -> float:
        """The start of the latest `run` or `over`, from which the times of a window count."""
        latest = self.open_block or next(reversed(self.blocks), None)
        return self.ready_at if latest is None else latest.start

    @property
    def last_change(self) -> float:
        """The last time at which a load ran, or a fault began or ended."""
        faults = (each.start if each.end is None else each.end for each in self._faults.windows())
        loaded = self.ready_at if self.load_since is None else self.now()
        return max([loaded, *faults, *(each.end for each in self.blocks)])

    def add_vain_wait(self, cluster: str, since: float) -> None:
        self.vain_waits.setdefault(cluster, []).append((since, self.now()))

    def waited_in_vain(self, cluster: str) -> float:
        """Return the seconds for which a cluster has been awaited since the last change."""
        spans = Intervals.union(self.vain_waits.get(cluster, ()))
        return spans.within(self.last_change, self.now()).duration

    def whole_run(self) -> Timeline:
        """Return the timeline from the start until now, including time without load."""
        return Timeline(0.0, self.now(), self._faults.windows(), dict(self.marks))
