"""What the requests of a load have met: faults, and each other on one node."""

from collections.abc import Iterator
from dataclasses import dataclass
from math import inf

from planc_runtime.engine.loads.flow_expectations import flow_checks
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import FLOW, REQUEST, is_stream_event, kind_of
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.results.summary import Reached
from planc_vocabulary.faults import INTERRUPTING
from planc_vocabulary.phrases import plural

_UNSENT = frozenset({ReplyClass.CONNECTION_REFUSED, ReplyClass.UNREACHABLE, ReplyClass.NOT_SENT})


@dataclass(frozen=True, slots=True)
class Meetings:
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults

    def counts(self) -> Iterator[Reached]:
        """Yield the number of operations in flight at the faults that interrupt a load."""
        blocks = [block for block in self.phases.blocks if block.driven]
        starts = [
            fault.record.start
            for fault in self.faults.all
            if fault.kind in INTERRUPTING
            and any(block.start < fault.record.start < block.end for block in blocks)
        ]
        if starts:
            count = sum(
                any(o.invoked < start <= (o.completed or inf) for start in starts)
                for o in self._of_loads()
                if kind_of(o) != REQUEST and not is_stream_event(o) and o.reply_class not in _UNSENT
            )
            text = f"{plural(count, 'operation')} in flight at a fault"
            yield Reached(condition="interrupted", count=count, text=text)

    def remarks(self) -> Iterator[str]:
        """Yield the gaps that `route sticky` has left in a cluster of several nodes."""
        loads = [*block.loads for block in self.phases.blocks]
        spread = {load.name for load in loads if len(load.nodes) > 1}
        sticky = {w.name for w in self.phases.workloads if w.client.route == "sticky"} & spread
        contending = sorted({load.name for load in loads if load.contends} & sticky)
        if contending and not self._have_met_on_a_node():
            yield (
                f"no two requests of {contending[0]} overlapped on one node, so no race within a "
                "process could show; use more `clients` than nodes"
            )
        checked = (flow_checks(w) for w in self.phases.workloads if w.name in sticky)
        for flow in dict.fromkeys(name for checks in checked for name, _ in checks):
            yield (
                f"each `{flow}` flow stays on one node; if users can change nodes between its "
                "calls, write `route any` in the client"
            )

    def _of_loads(self) -> Iterator[Operation]:
        return (o for o in self.oplog.history if o.workload)

    def _have_met_on_a_node(self) -> bool:
        busy: dict[tuple[str | None, str], float] = {}
        for o in self._of_loads():
            if o.node is not None and o.completed is not None and kind_of(o) != FLOW:
                if o.invoked < busy.get((o.cluster, o.node), -inf):
                    return True
                busy[o.cluster, o.node] = o.completed
        return False
