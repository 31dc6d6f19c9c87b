"""Resolution of the nodes that a step or a workload targets."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from planc_runtime.errors import StepFailed
from planc_runtime.faults.targets import TARGET_TIMEOUT, resolve_nodes
from planc_runtime.plan.scope import Missing

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


async def wait_for_nodes(target: Any, stage: Stage) -> Sequence[Any]:
    """Return the nodes of a target, waiting briefly for roles such as the leader to be filled."""
    clock = stage.world.now
    deadline = clock() + TARGET_TIMEOUT
    while True:
        try:
            return resolve_nodes(target, stage, stage.rng("on", len(stage.history)))
        except Missing as nobody:
            if clock() >= deadline:
                raise StepFailed(f"the step has no target: {nobody.message}") from None
        await stage.observed()
