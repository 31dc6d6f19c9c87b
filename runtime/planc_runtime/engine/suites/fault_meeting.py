"""Decision whether the traffic of a test command has met the faults of its block."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from math import inf

from planc_runtime.engine.state.fault_periods import end_of
from planc_runtime.engine.suites.traffic import Traffic
from planc_runtime.faults.active_fault_registry import INSTANT_FAULTS, ActiveFault
from planc_runtime.history.windows import Intervals
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_vocabulary.faults import FAULTS

_HEALS = frozenset({"start", "resume"})


def faults_since(faults: Iterable[ActiveFault], start: float) -> list[ActiveFault]:
    """Return the faults that a block's statements have applied."""
    return [
        each
        for each in faults
        if each.record.start >= start and each.record.hold is not InjectionStatus.SKIPPED
        if each.cause is None and each.kind not in _HEALS
    ]


def use_around(fault: ActiveFault, traffic: Sequence[Traffic]) -> Intervals:
    """Return when a command used its cluster or the fault's nodes."""
    hosts = [node.machine for node in fault.nodes]
    return Intervals.union(span for each in traffic for span in each.use_of(hosts).spans)


def is_missed(fault: ActiveFault, traffic: Sequence[Traffic]) -> bool:
    """Return whether the traffic shows that no request can have met a fault."""
    use, start, end = use_around(fault, traffic), fault.record.start, end_of(fault)
    if fault.kind in INSTANT_FAULTS or not FAULTS[fault.kind].lasts:
        # A signal or a cut connection is over at once, and the next request meets its effect.
        return not use.touches(start, inf)
    if any(hides_attempts(fault, each) for each in traffic):
        return not (use.touches(-inf, end) and use.touches(start, inf))
    return not use.touches(start, end)


def hides_attempts(fault: ActiveFault, traffic: Traffic) -> bool:
    """Return whether a fault can keep a command from connecting, without leaving a trace."""
    is_on_cluster = any(node.machine in traffic.own for node in fault.nodes)
    return not traffic.is_exact and (is_on_cluster or FAULTS[fault.kind].category == "link")


def describe_miss(fault: ActiveFault, traffic: Sequence[Traffic]) -> str:
    use, start, end = use_around(fault, traffic), fault.record.start, end_of(fault)
    nearest = [f"{start - b:.2f} s before it" for _, b in use.within(-inf, start).spans[-1:]]
    nearest += [f"{a - end:.2f} s after it" for a, _ in use.within(end, inf).spans[:1]]
    requests = (
        f"its nearest requests came {' and '.join(nearest)}" if nearest else "it sent nothing"
    )
    if len(nearest) == 1:
        requests = f"its nearest request came {nearest[0]}"
    return f"the command did not meet `{fault.record.name}`: {requests}"
