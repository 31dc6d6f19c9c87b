"""Check of the flows that a fault stopped after the service had accepted their work.

A fault excuses a delay, but not a loss. So the remaining reads and `expect` steps of those flows
are run when the scenario has ended. A result may also be gone by then because it expires or is
handed out once, which the same check of flows that did complete shows.
"""

import asyncio
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from itertools import islice

from planc_runtime.engine.clients.probe_recording import request_of
from planc_runtime.engine.loads.flow_expectations import flow_checks, flows_of, with_same_flows
from planc_runtime.engine.record.claims import PerishedFlows, ResumedFlow
from planc_runtime.engine.record.recovery import (
    Untestable,
)
from planc_runtime.engine.recovery.circumstances import Circumstances
from planc_runtime.engine.recovery.sender import Sender
from planc_runtime.engine.state.fault_periods import Period, fault_periods, overlaps_any
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.retries import Retries
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import STOPPED_AT, verb_of
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.declarations.flows import FlowExpect
from planc_runtime.plan.expressions.expr import describe
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.recovery_exemptions import Checked
lazy from planc_runtime.engine.clients.flow_remainder import Miss, Remainder, has_work, requests_of
lazy from planc_runtime.engine.recovery.messages import subject_of

_MAX_FLOWS, _COMPARED = 500, 3
_DECIDED = frozenset({ReplyClass.VIOLATED, ReplyClass.REJECTED})


@dataclass(frozen=True, slots=True)
class InterruptedFlows:
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    circumstances: Circumstances
    sender: Sender
    retries: Retries
    examined: set[int]
    """A hunt checks after each trial, and a check may have taken a flow's result."""

    async def check(self) -> None:
        """Record each `expect` that an interrupted flow can never satisfy."""
        try:
            if not self.faults.all:
                return
            for workload in dict.fromkeys(self.phases.workloads):
                for name in dict.fromkeys(name for name, _ in flow_checks(workload)):
                    await self._check(workload, name)
        finally:
            await self.sender.close()

    async def _check(self, workload: Workload, name: str) -> None:
        alike = with_same_flows(workload, self.phases.workloads)
        flows = flows_of(alike, name, self.oplog.history)
        new = [o for o in flows_of([workload], name, flows) if o.index not in self.examined]
        self.examined.update(o.index for o in new)
        for position, stopped in _interrupted(workload, new, fault_periods(self.faults)).items():
            rest = Remainder.of(workload, name, position)
            if rest is None or self.recorder.has_failed:
                continue
            nodes = self.sender.nodes(workload)
            upstream = self.circumstances.of_nodes(nodes, Checked.FLOW, with_workers=True)
            if not self.circumstances.skips(upstream, _subject_of(rest)):
                await self._examine(rest, stopped, flows)

    def _record(self, check: FlowExpect, claim: ResumedFlow | PerishedFlows | None) -> None:
        if claim is not None:
            self.recorder.record_at_once(check.location, claim.wanted, claim)

    async def _examine(
        self, rest: Remainder, stopped: Sequence[Operation], flows: Sequence[Operation]
    ) -> None:
        history = self.oplog.history.operations
        sample = stopped[:: 1 + len(stopped) // _MAX_FLOWS]
        # The youngest comes first, since it is the last to expire.
        for flow in reversed(sample):
            if rest.is_superseded(flow, history) or await self._resume(rest, flow) is None:
                continue
            if await self._perishes(rest, flow, flows):
                self._record(rest.check(), self._perished(rest, sample))
                return
            resume = partial(self._resume, rest, flow)
            is_final = partial(self._is_known_outage, rest)
            if miss := await self.retries.lasting(resume, self.retries.default, is_final=is_final):
                self._record(rest.check(miss), self._resumed(rest, flow, miss, len(stopped)))
                return

    def _is_known_outage(self, rest: Remainder, miss: Miss | None) -> bool:
        """An answer without the result gets all its time, since it would prove a loss."""
        is_given_up = rest.workload.name in self.recorder.notes.given_up
        return is_given_up and miss is not None and not miss.is_answer

    async def _resume(self, rest: Remainder, flow: Operation) -> Miss | None:
        """Run the remainder of a flow on one node after another, until one has its result."""
        misses, workload, history = [], rest.workload, self.oplog.history.operations
        for node in self.sender.running_nodes(workload):
            send = partial(self.sender.send, workload, node, marks=request_of(verb_of(flow)))
            miss = await rest.run(flow, history, self.sender.spec(workload), send, self.phases.now)
            if miss is not None and miss.lacks_session:
                self.circumstances.leave_unchecked(Untestable("lacks a session"), _subject_of(rest))
            if miss is None or miss.lacks_session:
                return None
            misses.append(miss)
        await self.sender.close()
        # A node that is silent may have the result.
        return min(misses, key=lambda each: each.is_answer, default=None)

    async def _perishes(self, rest: Remainder, flow: Operation, flows: Sequence[Operation]) -> bool:
        """Return whether flows that no fault has touched lose their results at this flow's age."""
        history, age = self.oplog.history.operations, self.phases.now() - flow.invoked
        faults = self.circumstances.healings.of(rest.workload.on.name).faults
        last_fault = max((e.record.start for e in faults if e.kind in HEALED_BY_START), default=0.0)
        later = (o for o in flows if o.invoked > max(last_fault, flow.invoked) and o.succeeded)
        intact = (o for o in later if rest.was_reached_by(o) and not rest.is_superseded(o, history))
        if not rest.is_last:
            # Nothing can be compared, and a result may belong to the cookies of its client.
            return rest.workload.client.cookies
        for other in islice(intact, _COMPARED):
            await asyncio.sleep(other.invoked + age - self.phases.now())
            if (miss := await self._resume(rest, other)) and miss.is_answer:
                return True
        return False

    def _perished(self, rest: Remainder, stopped: Sequence[Operation]) -> PerishedFlows | None:
        """Of flows whose results are gone anyway, only their own last answers say something."""
        for flow in stopped:
            last = requests_of(flow, self.oplog.history.operations)[-1]
            if last.reply_class in (ReplyClass.NOT_FOUND, ReplyClass.ABSENT):
                wanted = describe(rest.check().condition)
                return PerishedFlows(wanted, rest.name, len(stopped), last.f, last.error)
        self.circumstances.leave_unchecked(Untestable("results expire"), _subject_of(rest))
        return None

    def _resumed(self, rest: Remainder, flow: Operation, miss: Miss, stopped: int) -> ResumedFlow:
        requests = requests_of(flow, self.oplog.history.operations)
        return ResumedFlow(
            describe(rest.check(miss).condition),
            rest.name,
            stopped,
            self.phases.now() - flow.invoked,
            miss.text,
            miss.is_answer,
            self._is_known_outage(rest, miss),
            (*requests[:-1][: rest.start], *requests[-1:]),
        )


def _subject_of(rest: Remainder) -> str:
    return f"the interrupted flows {subject_of(rest.workload.on.name, [rest.name])}"


def _interrupted(
    workload: Workload, flows: Sequence[Operation], faults: Sequence[Period]
) -> dict[int, list[Operation]]:
    """Return the flows with accepted work that met a fault and stopped, by their last position."""
    found = defaultdict(list)
    for o in flows:
        if STOPPED_AT not in o.extra or o.reply_class in _DECIDED:
            continue
        if has_work(workload, o) and overlaps_any(o.invoked, o.completed or o.invoked, faults):
            found[o.extra[STOPPED_AT]].append(o)
    return found
