"""The reads that fail, after a trial or after the serial orders of its subject."""

import asyncio
from collections.abc import Collection, Iterable

from planc_runtime.races.record.answers import is_broken
from planc_runtime.races.record.calls import Start, StudiedCall
from planc_runtime.races.record.facts import FailingInSeries
from planc_runtime.races.record.runs import Order, View
from planc_runtime.races.record.trials import Subject
from planc_runtime.races.stack.stages import Stage
from planc_runtime.races.study.serial_runs import Runner

_PAUSES = (0.0, 0.0, 0.05, 0.1)
_PATIENT_PAUSES = (0.0, 0.1, 0.4, 0.5, 1.0)
_HANG = 10.0


async def failing_reads(runner: Runner, stage: Stage, reads: Collection[StudiedCall]) -> View:
    """Repeat each of some reads until it works, and return the last replies to the others."""
    began = runner.observer.now()
    broken: View = {}
    for pause in _PATIENT_PAUSES if runner.is_patient else _PAUSES:
        await asyncio.sleep(pause)
        replies = await runner.read(stage, reads)
        reads = broken = {each: reply for each, reply in replies.items() if is_broken(reply)}
        if not broken or runner.observer.now() > began + _HANG:
            break
    return broken


async def learn_failing_reads(
    runner: Runner, subject: Subject, start: Start, orders: Iterable[Order]
) -> None:
    known = runner.known.subjects[subject.number].failing
    for order in (each for each in orders if each not in known):
        run = await runner.in_order(start, order)
        failing = await failing_reads(runner, run.stage, runner.session.reads)
        runner.observer.learn(FailingInSeries(subject.number, order, list(failing)))
