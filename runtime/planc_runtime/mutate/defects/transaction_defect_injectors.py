"""Deliberate defects that break atomicity by intercepting a client's transactions and multi-key
reads.
"""

import asyncio
from collections.abc import Hashable, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.mutate.defects.base import Defect
from planc_runtime.mutate.interception import InterceptedRequest
from planc_runtime.mutate.run_interface import Run
from planc_vocabulary.controls.argument_parser import ControlSettings
from planc_vocabulary.operation_verbs import STEPS

_LONGEST_PAUSE = 0.02
"""Seconds between two steps of a split transaction, in which other clients can interleave."""
_ATTEMPTS = 5


def _is_read(step: Sequence[Any]) -> bool:
    return step[0] in (STEPS["read"], "read", "get")


def has_write_steps(request: InterceptedRequest) -> bool:
    return not all(map(_is_read, request.steps))


async def drop_write_steps(request: InterceptedRequest, defect: Defect) -> Reply:
    """Send only the reads of a transaction, and report that all its steps were committed."""
    steps = request.steps
    reads = [step for step in steps if _is_read(step)]
    reply = await request.transport((reads,)) if reads else await defect.acknowledge(request)
    results = reply.value if reads else []
    if reply.outcome is not Outcome.OK or not _has_results(results, len(reads)):
        return reply
    found = iter(results)
    return replace(reply, value=[next(found) if _is_read(step) else list(step) for step in steps])


def _has_results(value: Any, count: int) -> bool:
    return isinstance(value, list | tuple) and len(value) == count


class SplitTransactions(Defect):
    idle = "no transaction of several steps was committed"

    async def alter(self, request: InterceptedRequest) -> Reply:
        steps, start = request.steps, self.now()
        if len(steps) < 2 or not self.acts(request):
            return await request.send()
        results: list[Any] = []
        for step in steps:
            if results:
                await asyncio.sleep(self.rng.uniform(0, _LONGEST_PAUSE))
            reply = await self._commit(request, step)
            if reply.outcome is not Outcome.OK and not results:
                return reply
            if reply.outcome is not Outcome.OK or not _has_results(reply.value, 1):
                return Reply(
                    Outcome.UNKNOWN,
                    error="connection lost",
                    node=reply.node,
                    error_class=ReplyClass.CONNECTION_LOST,
                )
            results += reply.value
        self.record(request, start)
        return replace(reply, value=results)

    async def _commit(self, request: InterceptedRequest, step: Sequence[Any]) -> Reply:
        """Commit one step. A conflict is retried, because earlier steps cannot be undone."""
        for _ in range(_ATTEMPTS):
            reply = await request.transport(([step],))
            if reply.outcome is not Outcome.FAIL:
                break
        return reply


class TornReads(Defect):
    """Returns the first half of the previous response with the second half of the current one."""

    idle = "no read returned several values that had changed since the previous read"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._previous: dict[tuple[str, Hashable], Any] = {}

    async def alter(self, request: InterceptedRequest) -> Reply:
        start, slot = self.now(), (request.name, canonical(request.args))
        reply = await request.send()
        if reply.outcome is not Outcome.OK:
            return reply
        old, self._previous[slot] = self._previous.get(slot), reply.value
        torn = _torn(old, reply.value)
        if torn in (old, reply.value) or not self.acts(request, reply):
            return reply
        self.record(request, start)
        return replace(reply, value=torn)


def _torn(old: Any, new: Any) -> Any:
    if isinstance(old, dict) and isinstance(new, dict):
        return new | {key: old[key] for key in list(new)[: len(new) // 2] if key in old}
    if isinstance(old, list) and isinstance(new, list):
        return old[: len(new) // 2] + new[len(new) // 2 :]
    return new
