"""Retry loop that repeats a failing check of the final reads until replicas have had time to
converge.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Hashable
from dataclasses import dataclass, replace

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.evidence.final_reads import FinalReads
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.wait_extender import WaitExtender
from planc_runtime.history.verdict import Result, Verdict

CONVERGENCE = 10.0
"""Seconds that replicas get to agree, and a queue to deliver."""
_SINGLE_NODE = 2.0
"""The convergence time in seconds for a single node, which has no replication lag but may still be
loading its data.
"""
_FIRST_PAUSE = 0.05
_LONGEST_PAUSE = 2.0


async def retries(
    topology: Topology, extender: WaitExtender, seconds: float | None = None
) -> AsyncIterator[None]:
    """Yield after growing pauses, until the time for convergence is over.

    A busy host extends that time by what it has taken away.
    """
    if seconds is None:
        seconds = CONVERGENCE if len(topology.nodes()) > 1 else _SINGLE_NODE
    now, pause = topology.world.now, _FIRST_PAUSE
    since = now()
    deadline = since + seconds
    while now() < deadline - _FIRST_PAUSE / 2:
        await asyncio.sleep(min(pause, deadline - now()))
        pause = min(2 * pause, _LONGEST_PAUSE)
        yield
    if cause := extender.overload.explain_delay(since):
        patience = extender.patience(since, seconds)
        extender.summary.remarks.append(
            f"the wait of {seconds:g} s for missing data was extended: {cause}"
        )
        while not patience.is_over(now()):
            await asyncio.sleep(pause)
            yield


@dataclass(frozen=True, slots=True)
class Convergence:
    """Checker wrapper that repeats failing final reads."""

    topology: Topology
    oplog: OperationLog
    final_reads: FinalReads
    extender: WaitExtender

    async def converged(self, check: Callable[[], Verdict]) -> Verdict:
        """Return the verdict of a check, and repeat the final reads for as long as they fail it."""
        verdict, began = check(), self.topology.world.now()
        keys = earlier = self._suspect_keys(verdict)
        if not keys:
            return verdict
        async for _ in retries(self.topology, self.extender):
            # A checker may report only the first of many keys that are behind.
            await self.final_reads.read_again(keys if keys & earlier else None)
            verdict = check()
            keys, earlier = self._suspect_keys(verdict), keys
            if not keys:
                return verdict
        if len(self.topology.nodes()) == 1:
            return verdict
        waited = (
            f"the final reads were repeated for {self.topology.world.now() - began:.1f} s; "
            "if the nodes need longer to converge, `wait` before the expectation"
        )
        return replace(verdict, evidence=[*verdict.evidence, waited])

    def _suspect_keys(self, verdict: Verdict) -> set[Hashable]:
        """Return the keys of a failure that depends on final reads."""
        if verdict.result is not Result.FAILED:
            return set()
        proof = [self.oplog.history[index] for index in verdict.data.get("operations", ())]
        finals = [o for o in proof if o.f == "final_read"]
        if (
            not finals
            and verdict.data.get("lost")
            and len(self.oplog.history.of_operation("final_read"))
        ):
            finals = proof
        return {canonical(operation.key) for operation in finals}
