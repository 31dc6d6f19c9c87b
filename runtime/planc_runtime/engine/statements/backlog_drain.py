"""Recovery wait between two trials of `find largest`, until the service has cleared its backlog.

A client that times out leaves its request in the server's queue. Without this wait, the next trial
of `find largest` would measure the backlog of the previous one.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import TYPE_CHECKING

from planc_runtime.engine.statements.run_block import Block
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.operation import Operation
from planc_runtime.plan.entities import Workload

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

LIMIT = 30.0
"""Seconds that a backlog may take to drain, or twice the trial's length if that is more."""
_RATE = 50.0
"""Requests per second within one round of probes."""
_PAUSE = 0.5
"""Seconds between two rounds."""
_UNANSWERED = ("timeout", "never sent", "no connection")


async def drain_backlog(workloads: Sequence[Workload], since: float, stage: Stage) -> str:
    """Probe the service until it serves again. Return why it did not, or an empty string.

    `since` is when the trial began. The probes are operations of its workloads and stay in the
    history, because checkers must know every write.
    """
    began = stage.world.now()
    trial = _operations(stage, since)
    if not workloads or all(o.served for o in trial):
        return ""
    limit = max(LIMIT, 2 * (began - since))
    while (now := stage.world.now()) - began < limit:
        await _probe(workloads, stage)
        probes = _operations(stage, now)
        unanswered = any((o.error or "").startswith(_UNANSWERED) for o in probes)
        if not unanswered and any(o.served for o in probes):
            return ""
        await asyncio.sleep(_PAUSE)
    if not any(o.served for o in _operations(stage, 0.0)):
        return ""  # A service that never served a request cannot have a backlog.
    return (
        f"the service had not recovered from the previous trial after {limit:g} s; begin the block"
        " with a `restart` of the cluster, or try smaller values"
    )


async def _probe(workloads: Sequence[Workload], stage: Stage) -> None:
    """Send about two requests to each node. The probes are not load, so no block is recorded."""
    nodes = max(len(stage.nodes_of(workload.on.name)) for workload in workloads)
    try:
        await Block(stage).carry_out(workloads, (2 * nodes - 0.5) / _RATE, _RATE)
    finally:
        stage.blocks.pop()


def _operations(stage: Stage, since: float) -> list[Operation]:
    operations = with_absences(stage.history.operations)
    return [o for o in operations if o.workload and o.intended >= since]
