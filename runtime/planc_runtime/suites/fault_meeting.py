"""Decision whether the traffic of a test command has met the faults of its block.

A fault that falls between two requests has tested nothing, so some request must be sent or
unanswered while it is active.
"""

from collections.abc import Iterable, Iterator, Sequence
from math import inf

from planc_runtime.engine.state.fault_periods import end_of
from planc_runtime.faults.active_fault_registry import INSTANT_FAULTS, ActiveFault
from planc_runtime.history.windows import SETTLE, Intervals
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.suites.traffic import Traffic
from planc_vocabulary.faults import FAULTS, SELF_HEALING


def faults_since(faults: Iterable[ActiveFault], start: float) -> list[ActiveFault]:
    """Return the faults that a block's statements have applied."""
    return [e for e in faults if e.is_disturbance and e.cause is None and e.record.start >= start]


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
    if _is_replacement(fault) and use.touches(-inf, end):
        # The plan cannot make it last, and the new process still starts up and reconnects.
        end += SETTLE
    if any(hides_attempts(fault, each) for each in traffic):
        return not (use.touches(-inf, end) and use.touches(start, inf))
    return not use.touches(start, end)


def qualifications(fault: ActiveFault, traffic: Traffic, workload: str) -> Iterator[str]:
    """Yield what planc has not seen of a fault that was not missed."""
    name, use = fault.record.name, use_around(fault, [traffic])
    if not traffic.is_exact:
        yield (
            f"planc cannot tell whether a request of {workload} met `{name}`, because without "
            "network namespaces it sees only open connections"
        )
    elif _is_replacement(fault) and not use.touches(fault.record.start, end_of(fault)):
        yield (
            f"{workload} sent requests before and just after `{name}`, but none while the node was "
            "down; write `crash` with `for` to test that"
        )


def _is_replacement(fault: ActiveFault) -> bool:
    has_duration = isinstance(fault.statement, Fault) and fault.statement.seconds is not None
    return fault.kind in SELF_HEALING and not has_duration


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
