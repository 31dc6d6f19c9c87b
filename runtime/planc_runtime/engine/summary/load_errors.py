"""Classification of the errors of a load: those of a limiter or a full pool, and those of races."""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Container, Iterator, Sequence
from math import inf

from planc_runtime.engine.state.fault_periods import fault_periods, overlaps_any
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import REQUEST, is_stream_event, kind_of
from planc_runtime.history.windows import SETTLE, WindowKind
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import BUSY, SERVED, ReplyClass
from planc_runtime.plan.declarations.entities import Workload

_OF_CAPACITY = (ReplyClass.ERROR, ReplyClass.MISSED_DEADLINE)
_ERRORS = BUSY | {ReplyClass.ERROR, ReplyClass.CONNECTION_LOST}
_UNSERVED = _ERRORS | {ReplyClass.ABORTED, ReplyClass.DENIED}
_FEWEST_ERRORS = 3


def count_turned_away(oplog: OperationLog, phases: RunPhases, faults: ActiveFaults) -> int:
    """Return 0 if the service stopped serving, because a deadlock or a leak looks busy too."""
    blocks, periods = [each for each in phases.blocks if each.driven], fault_periods(faults)
    # A recovery can take long, so only the time before the first fault shows what the load did.
    first_fault = min((each.start for each in periods), default=inf)
    times = [at for b in blocks for load in b.loads for at in load.turned_away if at < first_fault]
    if not times and any(e.outcomes[Outcome.OK] < e.sent for b in blocks for e in b.loads):
        times = _capacity_errors(oplog.history, first_fault)
    times += [at for at in oplog.turned_away if not overlaps_any(at, at, periods)]
    if not (times and blocks) or any(at > blocks[-1].end + SETTLE for at in oplog.turned_away):
        return 0
    served = [o.invoked for o in oplog.history if o.workload and o.reply_class in SERVED]
    if not served or max(served) < blocks[-1].end - SETTLE:
        return 0
    return sum(at >= served[0] for at in times)


def count_errors(oplog: OperationLog, faults: ActiveFaults) -> Counter[str]:
    """Count the errors and timeouts of the loads before the first fault, by their text."""
    first_fault = min((each.record.start for each in faults.all), default=inf)
    return Counter(
        o.error
        for o in oplog.history
        if o.error and o.workload and (o.completed or inf) < first_fault and kind_of(o) != REQUEST
        if o.reply_class in _ERRORS and not is_stream_event(o)
    )


def windows_of_race_errors(
    oplog: OperationLog, phases: RunPhases, faults: ActiveFaults
) -> Iterator[WindowKind]:
    """Yield the windows whose errors only overlaps have caused."""
    if _has_only_race_errors(oplog, phases, faults):
        yield WindowKind.BEFORE_FAULTS
    if faults.all and _errors_lost_races(oplog, phases, faults):
        yield WindowKind.OUTSIDE_FAULTS


def _errors_lost_races(oplog: OperationLog, phases: RunPhases, faults: ActiveFaults) -> bool:
    """A service that is still recovering fails whole bursts, but most races have a winner."""
    periods, loads = fault_periods(faults), (e for block in phases.blocks for e in block.loads)
    if not all(overlaps_any(at, at, periods) for load in loads for at in load.turned_away):
        return False
    errors = [
        (o, size)
        for o, size in _with_concurrency(oplog.history, inf, _UNSERVED)
        if not overlaps_any(o.invoked, o.completed or inf, periods)
    ]
    served = [o for o in oplog.history if o.workload and o.reply_class in SERVED]
    starts, ends = sorted(o.invoked for o in served), sorted(o.completed or inf for o in served)
    with_winner = sum(
        bisect_left(starts, o.completed or inf) > bisect_right(ends, o.invoked) for o, _ in errors
    )
    are_internal = all(
        o.reply_class is ReplyClass.ERROR and o.outcome is Outcome.UNKNOWN for o, _ in errors
    )
    needs_two = min((size for _, size in errors), default=0) == 2
    return are_internal and needs_two and with_winner > len(errors) / 2


def _has_only_race_errors(oplog: OperationLog, phases: RunPhases, faults: ActiveFaults) -> bool:
    """Return whether requests broke each other before any fault, and not for lack of capacity.

    Nothing was refused or late, the first server error hit a request that overlapped another, and
    some error needed at most two requests. A race may leave damage from which later ones suffer.
    """
    first_fault = min((each.record.start for each in faults.all), default=inf)
    loads = (load for block in phases.blocks for load in block.loads)
    if any(at < first_fault for load in loads for at in load.turned_away):
        return False
    errors = _with_concurrency(oplog.history, first_fault, _UNSERVED)
    is_internal = all(o.outcome is Outcome.UNKNOWN for o, _ in errors)
    sizes = [size for _, size in errors]
    return is_internal and bool(sizes) and min(sizes) <= 2 <= sizes[0]


def _capacity_errors(history: History, before: float) -> list[float]:
    """Return the times of errors if each needed three operations at once. A race needs only two."""
    errors = _with_concurrency(history, before, _OF_CAPACITY)
    is_capacity = len(errors) >= _FEWEST_ERRORS and all(size > 2 for _, size in errors)
    return [o.completed or inf for o, _ in errors] if is_capacity else []


def _with_concurrency(
    history: History, before: float, classes: Container[ReplyClass]
) -> list[tuple[Operation, int]]:
    """Return the operations of some classes, each with the number that overlapped, with itself."""
    ended = [
        (o, o.completed)
        for o in history
        if o.workload and o.completed is not None and o.completed < before
        if kind_of(o) != REQUEST and not is_stream_event(o)
    ]
    starts, ends = sorted(o.invoked for o, _ in ended), sorted(end for _, end in ended)
    return [
        (o, bisect_left(starts, end) - bisect_right(ends, o.invoked))
        for o, end in ended
        if o.reply_class in classes
    ]


def failed_commands(workload: Workload, operations: Sequence[Operation]) -> Iterator[str]:
    """Yield a remark on the commands of a client that failed, which no expectation may notice."""
    if workload.client.over != "exec" or workload.client.program is not None:
        return
    own = [each for each in operations if each.workload == workload.name]
    if failed := [each for each in own if each.outcome is Outcome.UNKNOWN]:
        yield (
            f"{len(failed):,} of {len(own):,} commands of {workload.name} failed, and count as "
            f"unknown ({failed[0].error}); for tests, give the workload a `command` instead"
        )
