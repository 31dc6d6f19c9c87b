"""Retries of the final reads, which give a healthy system time to converge."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Hashable
from dataclasses import replace
from typing import TYPE_CHECKING

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.verdicts.final_reads import read_again
from planc_runtime.history.verdict import Result, Verdict

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

CONVERGENCE = 10.0
"""Seconds that replicas get to agree, and a queue to deliver."""
_SINGLE_NODE = 2.0
"""The same for a single node, which has no replication lag but may still be loading its data."""
_FIRST_PAUSE = 0.05
_LONGEST_PAUSE = 2.0


async def retries(stage: Stage, seconds: float | None = None) -> AsyncIterator[None]:
    """Yield after growing pauses, until the time for convergence is over."""
    if seconds is None:
        seconds = CONVERGENCE if len(stage.patients()) > 1 else _SINGLE_NODE
    now, pause = stage.world.now, _FIRST_PAUSE
    deadline = now() + seconds
    while now() < deadline - _FIRST_PAUSE / 2:
        await asyncio.sleep(min(pause, deadline - now()))
        pause = min(2 * pause, _LONGEST_PAUSE)
        yield


async def converged(check: Callable[[], Verdict], stage: Stage) -> Verdict:
    """Return the verdict of a check, and repeat the final reads for as long as they fail it."""
    verdict, began = check(), stage.world.now()
    keys = earlier = _suspect_keys(verdict, stage)
    if not keys:
        return verdict
    async for _ in retries(stage):
        # A checker may report only the first of many keys that are behind.
        await read_again(stage, keys if keys & earlier else None)
        verdict = check()
        keys, earlier = _suspect_keys(verdict, stage), keys
        if not keys:
            return verdict
    if len(stage.patients()) == 1:
        return verdict
    waited = (
        f"the final reads were repeated for {stage.world.now() - began:.1f} s; "
        "if the nodes need longer to converge, `wait` before the expectation"
    )
    return replace(verdict, evidence=[*verdict.evidence, waited])


def _suspect_keys(verdict: Verdict, stage: Stage) -> set[Hashable]:
    """Return the keys of a failure that depends on final reads."""
    if verdict.result is not Result.FAILED:
        return set()
    proof = [stage.history[index] for index in verdict.data.get("operations", ())]
    finals = [o for o in proof if o.f == "final_read"]
    if not finals and verdict.data.get("lost") and len(stage.history.of_operation("final_read")):
        finals = proof
    return {canonical(operation.key) for operation in finals}
