"""Count of the requests that a working service turned away, as a limiter or a full pool does."""

from __future__ import annotations

from math import inf

from planc_runtime.engine.state.fault_periods import fault_periods, overlaps_any
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.windows import SETTLE
from planc_runtime.interfaces.reply_class import SERVED


def count_turned_away(oplog: OperationLog, phases: RunPhases, faults: ActiveFaults) -> int:
    """Return 0 if the service stopped serving, because a deadlock or a leak looks busy too."""
    blocks, periods = [each for each in phases.blocks if each.driven], fault_periods(faults)
    # A recovery can take long, so only the time before the first fault shows what the load did.
    first_fault = min((each.start for each in periods), default=inf)
    times = [at for b in blocks for load in b.loads for at in load.turned_away if at < first_fault]
    times += [at for at in oplog.turned_away if not overlaps_any(at, at, periods)]
    if not (times and blocks) or any(at > blocks[-1].end + SETTLE for at in oplog.turned_away):
        return 0
    served = [o.invoked for o in oplog.history if o.workload and o.reply_class in SERVED]
    if not served or max(served) < blocks[-1].end - SETTLE:
        return 0
    return sum(at >= served[0] for at in times)
