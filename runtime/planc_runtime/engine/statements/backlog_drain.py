"""Probe loop that waits for a service to clear its request backlog between two trials of a capacity
search.

A client that times out leaves its request in the server's queue. Without this wait, the next trial
of `find largest` would measure the backlog of the previous one.
"""

import asyncio
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.statements.run_block import Block, BlockRunner
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import count_requests
from planc_runtime.interfaces.reply_class import OUT_OF_TIME
from planc_runtime.plan.declarations.entities import Workload
from planc_vocabulary.additions import Added

LIMIT = 30.0
"""Seconds that a backlog may take to drain, or twice the trial's length if that is more."""
_RATE = 50.0
"""Requests per second within one round of probes."""
_PAUSE = 0.5
"""Seconds between two rounds."""


@dataclass(frozen=True, slots=True)
class BacklogDrain:
    """Prober that waits until a service has recovered from a trial."""

    topology: Topology
    context: EvalContext
    oplog: OperationLog
    phases: RunPhases
    blocks: BlockRunner
    added: Counter[Added]

    async def drain_backlog(self, workloads: Sequence[Workload], since: float) -> str:
        """Probe the service until it serves again. Return why it did not, or an empty string.

        `since` is when the trial began. The probes are operations of its workloads and stay in the
        history, because checkers must know every write.
        """
        began = self.context.now()
        trial = self._operations(since)
        if not workloads or all(o.served for o in trial):
            return ""
        limit = max(LIMIT, 2 * (began - since))
        while (now := self.context.now()) - began < limit:
            await self._probe(workloads)
            probes = self._operations(now)
            self.added[Added.BACKLOG_PROBE] += count_requests(probes)
            unanswered = any(o.reply_class in OUT_OF_TIME for o in probes)
            if not unanswered and any(o.served for o in probes):
                return ""
            used = [*self.topology.nodes_of(each.on.name) for each in workloads]
            if dead := self.topology.all_dead(used):
                return f"the service cannot recover from the previous trial, because {dead}"
            await asyncio.sleep(_PAUSE)
        if not any(o.served for o in self._operations(0.0)):
            return ""  # A service that never served a request cannot have a backlog.
        return (
            f"the service had not recovered from the previous trial after {limit:g} s; "
            "begin the block with a `restart` of the cluster, or try smaller values"
        )

    async def _probe(self, workloads: Sequence[Workload]) -> None:
        """Send about two requests to each node, without recording a block of load."""
        nodes = max(len(self.topology.nodes_of(workload.on.name)) for workload in workloads)
        try:
            await self.blocks.execute(
                Block(self.context), workloads, (2 * nodes - 0.5) / _RATE, _RATE
            )
        finally:
            self.phases.blocks.pop()

    def _operations(self, since: float) -> list[Operation]:
        operations = with_absences(self.oplog.history.operations)
        return [o for o in operations if o.workload and o.intended >= since]
