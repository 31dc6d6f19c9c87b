"""The rule for a server error that only an overlap causes."""

import asyncio
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace

from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.races.answers import is_broken
from planc_runtime.races.held_calls import HeldCalls
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.trials import Advisory, Alarm, Void
from planc_vocabulary.overlaps import Harm


async def server_errors(
    runner: Runner, alarm: Alarm, serial: Iterable[Run], held_for: float
) -> list[Alarm]:
    """Return an alarm for a call that fails only in an overlap. This may replace the tables."""
    if any(is_broken(reply) for run in serial for reply in run.replies):
        return []
    for index, (write, reply) in enumerate(zip(alarm.run.writes, alarm.run.replies, strict=True)):
        if not is_broken(reply):
            continue
        if index == alarm.trial.first and await _fails_when_held(runner, alarm, held_for):
            continue
        is_busy = (reply.last_step or reply).reply_class is ReplyClass.SHED
        kind = Advisory.TURNED_AWAY if is_busy else Harm.SERVER_ERROR
        return [replace(alarm, kind=kind, culprit=write.entry)]
    return []


async def _fails_when_held(runner: Runner, alarm: Alarm, seconds: float) -> bool:
    """Hold a call without a rival. That alone may exceed a timeout, or refuse a lock of SQLite."""
    trial, write = alarm.trial, alarm.run.writes[alarm.trial.first]
    if trial.point is None:
        return False
    calls = HeldCalls(runner, await runner.session.stage(alarm.run.stage.start))
    with suppress(Void):
        async with calls.holding(trial.point.matcher()) as hold:
            await calls.send_until(hold, write, 0.0)
            await asyncio.wait(calls.sent, timeout=seconds)
    await runner.conclude(calls.stage, [write], calls.replies)
    return is_broken(calls.replies[0])
