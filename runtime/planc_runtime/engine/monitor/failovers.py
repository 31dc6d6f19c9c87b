"""The function `failed_over` of plans, by which an incident ends once it has had its effect."""

from collections.abc import Sequence
from itertools import takewhile
from math import inf

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.history.normalize import normalize_operation
from planc_vocabulary.operation_verbs import READING_VERBS
from planc_vocabulary.result_kinds import Routine


class Failovers:
    """Keeps a remark for each fault after which the plan has waited in vain for a new leader."""

    def __init__(self, faults: ActiveFaults, oplog: OperationLog, recorder: Recorder) -> None:
        self._faults, self._oplog, self._recorder = faults, oplog, recorder

    def has_failed_over(self, nodes: Sequence[ClusterNode]) -> bool:
        has_failed_over = _has_failed_over(nodes, self._faults, self._oplog)
        if applied := [each for each in self._faults.all if each.is_disturbance]:
            remark = _remark_on(applied[-1])
            self._recorder.run_results.revise_remark(remark, "" if has_failed_over else remark)
        return has_failed_over


def _remark_on(fault: ActiveFault) -> str:
    record = fault.record
    text = (
        f"no new leader served after `{record.label}` at {record.start:.1f} s, "
        "so the checks of the data saw no failover"
    )
    # Followers that still hear their leader rightly elect no other.
    return Routine(text) if fault.kind == "partition_one_way" else text


def _has_failed_over(
    nodes: Sequence[ClusterNode], faults: ActiveFaults, oplog: OperationLog
) -> bool:
    """Return whether a node has become a leader since the last fault began, and has served.

    It has served if a change was acknowledged afterwards. Another node may have forwarded that
    change, but an earlier leader may have acknowledged it alone.
    """
    began = max((each.record.start for each in faults.all if each.is_disturbance), default=inf)
    elections = {node: node.changes.get("role", -inf) for node in nodes if node.role == "leader"}
    elected = min((at for at in elections.values() if at > began), default=None)
    if elected is None:
        return False
    if oplog.forked:
        return True  # The operations of other processes arrive only when their load ends.
    earlier = {node.display_name for node, at in elections.items() if at <= began}
    recent = takewhile(lambda o: o.invoked >= elected, reversed(oplog.history.operations))
    served = (normalize_operation(o) for o in recent if o.served and o.display_node not in earlier)
    # Clients whose outcomes are unknown may hold every lock.
    return any(o.f == "acquire" or (o.succeeded and o.f not in READING_VERBS) for o in served)
