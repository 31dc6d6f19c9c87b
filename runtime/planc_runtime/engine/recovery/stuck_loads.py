"""Check that the overlapping requests of a stress run have not left an operation stuck.

A deadlock or damaged data outlasts the load, whereas an overload ends with it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from planc_runtime.engine.clients.sent_operations import is_unauthorized
from planc_runtime.engine.recovery import messages
from planc_runtime.engine.recovery.answers import may_block
from planc_runtime.engine.recovery.exemptions import Excuse
from planc_runtime.engine.recovery.lasting_errors import record_outage
from planc_runtime.engine.recovery.probes import Outage, Probes
from planc_runtime.engine.recovery.suspects import Suspect, is_served, requests_by_operation
from planc_runtime.engine.recovery.tolerance import ONE_SUCCESS
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.entities import Workload
from planc_vocabulary.recovery_exemptions import NEVER_WORKED
from planc_vocabulary.scenario_runs import Run

_RECENT = 5


@dataclass(frozen=True, slots=True)
class StuckLoads:
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    probes: Probes

    async def check(self, workloads: Sequence[Workload]) -> None:
        """Judge the workloads that no fault has reached."""
        notes, retries = self.recorder.notes, self.probes.retries
        suspects = [each for workload in workloads for each in self._suspects(workload)]
        if self.recorder.summary.run is not Run.STRESS:
            for each in suspects:
                subject = messages.subject_of(each.workload.on.name, [each.operation])
                notes.outages.setdefault(
                    (each.workload.name, each.operation), Excuse(NEVER_WORKED).remark(subject)
                )
            return
        if self.recorder.has_failed:
            return
        began = retries.now()
        outages = await self.probes.outages(suspects, retries.default, counts=_is_stuck)
        for outage in {e.suspect.workload: e for e in reversed(outages)}.values():
            notes.is_partial = True
            record_outage(
                self.recorder, outage.suspect, messages.stuck(outage, retries.now() - began)
            )

    def _suspects(self, workload: Workload) -> Iterator[Suspect]:
        """Yield a late request of each kind that got no service."""
        loads = [e for block in self.phases.blocks for e in block.loads if e.name == workload.name]
        is_busy = any(each.turned_away for each in loads)
        if not (is_busy or any(each.outcomes[Outcome.OK] < each.sent for each in loads)):
            return
        nodes = {each.name: each for each in self.probes.sender.running_nodes(workload)}
        by_operation = requests_by_operation(self.oplog.history, workload)
        has_served = any(o.served for each in by_operation.values() for o in each)
        for name, requests in by_operation.items():
            recent = [o for o in requests if o.node in nodes][-_RECENT:]
            failed = [o for o in recent if not is_served(workload, o)]
            # Single errors may be due to the arguments, and then a repeat fails too.
            has_broken = len(failed) == _RECENT and has_served
            if (has_broken or (failed and is_busy)) and not may_block(workload.client, name):
                last = failed[-1]
                yield Suspect(workload, name, [nodes[str(last.node)]], [last], ONE_SUCCESS, True)


def _is_stuck(outage: Outage) -> bool:
    """Without a fault, the plan's own load explains a used-up quota or a refusal."""
    reply = outage.reply
    is_broken = reply.reply_class is ReplyClass.ERROR and not is_unauthorized(reply)
    return (is_broken or reply.is_turned_away) and not outage.is_throttled
