"""Detection of the outages that only a later restart has ended.

A service that never reconnects to its database works again once it is restarted. Such an outage has
an end, but is no evidence that the system recovers from the fault that began it.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from math import inf

from planc_runtime.checkers.measures.outage_detection import (
    STARTUP,
    KindService,
    Outage,
    Service,
)
from planc_runtime.checkers.measures.sample_filtering_and_reclassification import GRACE
from planc_runtime.checkers.operation_formatting import seconds
from planc_runtime.history import FaultWindow, Intervals, Operation, Timeline
from planc_runtime.interfaces.unit_formatting import show


@dataclass(frozen=True, slots=True)
class HiddenOutage:
    """An outage that was still going on when a later fault restarted a node."""

    outage: Outage
    cause: FaultWindow
    restart: FaultWindow

    def describe(self) -> str:
        subject = f"the outage of {self.outage.kind}" if self.outage.kind else "the outage"
        return (
            f"{subject} after {_name(self.cause)} lasted {show(self.outage.length, 's')}, "
            f"and ended only after {_name(self.restart)}, so recovery from the first fault was "
            "not shown; leave more time between the two faults, or test the first one alone"
        )


def hidden_outages(
    overall: Service, kinds: Sequence[KindService], partial: Sequence[Outage], timeline: Timeline
) -> list[HiddenOutage]:
    """Return the outages of the service, a kind of operation or a node that span a restart."""
    first = min(each.start for each in timeline.faults)
    if not (restarts := sorted(e.start for e in timeline.faults if e.restarts and e.start > first)):
        return []
    outages = [(each, overall) for each in partial]
    for service in (overall, *kinds, *_nodes(overall, timeline, first)):
        found = {each.start: each for each in map(service.outage_at, restarts) if each}
        outages += [(each, service) for each in found.values() if each.length > GRACE]
    outages = [(each, service) for each, service in outages if _spans_one_of(each, restarts)]
    clusters = {each: _linked(each.operations, timeline) for each in {e for _, e in outages}}
    hidden = (_hidden(each, clusters[service], timeline) for each, service in outages)
    return list(filter(None, hidden))


def _spans_one_of(outage: Outage, moments: Sequence[float]) -> bool:
    return bisect_right(moments, outage.start + GRACE) < bisect_left(moments, outage.end)


def _nodes(overall: Service, timeline: Timeline, first_fault: float) -> Iterator[KindService]:
    """Yield each node of the clusters in which all nodes had served, unlike those with a leader."""
    clusters: dict[str | None, dict[str, list[Operation]]] = defaultdict(lambda: defaultdict(list))
    for each in overall.operations:
        if each.display_node:
            clusters[each.cluster][each.display_node].append(each)
    for nodes in clusters.values():
        services = [KindService(name, sent, timeline, overall) for name, sent in nodes.items()]
        if len(services) > 1 and all(each.was_served(-inf, first_fault) for each in services):
            yield from services


def _linked(operations: Sequence[Operation], timeline: Timeline) -> frozenset[str]:
    """Return the clusters that may take part in some operations."""
    loads = (timeline.workloads.get(name) for name in {each.workload for each in operations})
    return timeline.linked_to(each.cluster for each in loads if each)


def _hidden(outage: Outage, clusters: frozenset[str], timeline: Timeline) -> HiddenOutage | None:
    begun = [each for each in timeline.faults if each.start < outage.end]
    if outage.is_open or (cause := _cause(outage, begun, clusters, timeline.settle)) is None:
        return None
    # The outage shows that its cause concerns the load, whether or not the plan says so.
    clusters |= timeline.linked_to(cause.clusters)
    related = [each for each in begun if _concerns(each, clusters)]
    later = [e for e in related if e.restarts and e.start > max(outage.start + GRACE, cause.start)]
    if not later:
        return None
    restart = max(later, key=lambda each: each.start)
    if _end(restart) < _end(cause) <= outage.end:
        return None  # The first fault has outlasted the restart.
    active = Intervals.union((each.start, _end(each)) for each in related)
    certain = Intervals.union(outage.certain).within(-inf, restart.start)
    if not certain.spans:
        return None
    calm = active.outside(max(outage.start, cause.start), certain.spans[-1][1])
    had = max((end - start for start, end in calm.spans), default=0.0)
    if outage.kind and had < STARTUP and certain.spans[-1][1] < restart.start - timeline.settle:
        return None  # The clients had turned to other nodes or operations.
    return HiddenOutage(outage, cause, restart)


def _cause(
    outage: Outage, faults: Sequence[FaultWindow], clusters: frozenset[str], settle: float
) -> FaultWindow | None:
    """Return the fault that an outage began with, or the last one before a relapse."""
    earlier = [each for each in faults if each.start <= outage.start + GRACE]
    return max(
        earlier,
        key=lambda e: (outage.start <= _end(e) + settle, _concerns(e, clusters), e.start),
        default=None,
    )


def _concerns(fault: FaultWindow, clusters: frozenset[str]) -> bool:
    return not fault.clusters or not clusters.isdisjoint(fault.clusters)


def _end(fault: FaultWindow) -> float:
    return inf if fault.end is None else fault.end


def _name(fault: FaultWindow) -> str:
    return f"{fault.name} at {seconds(fault.start)} s"
