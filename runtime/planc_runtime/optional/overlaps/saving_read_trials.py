"""The trials of a read that updates a record, as to count its views: a write overtakes it.

A read that saves the whole row undoes that write. What it counts itself is not judged.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from planc_runtime.optional.overlaps.overtaking import await_end_or_lock, undone
from planc_runtime.optional.overlaps.points import Tier, holds
from planc_runtime.optional.overlaps.runs import Run, Runner
from planc_runtime.optional.overlaps.stages import Entry, Start, Write
from planc_runtime.optional.overlaps.trials import Alarm, Method, Rank, Round, Trial, await_hold
from planc_vocabulary.overlaps import Harm


class SavingRead:
    """A `Subject`."""

    def __init__(self, runner: Runner, read: Entry, write: Entry) -> None:
        self._runner = runner
        self._writes = (Write(read), Write(write))
        self._runs: Sequence[Run] = ()
        self.entries = (read, write)
        points = [at for tier, at in holds(read.trace, write, write) if tier is Tier.AFTER_READ]
        self.pending = [Trial(Method.HOLD, Rank(Round.SECOND), each) for each in points[:1]]

    @property
    def _start(self) -> Start:
        _, write = self.entries
        return Start(write.home, write.needs_fresh_records)

    async def study(self) -> bool:
        runner, (read, write) = self._runner, self._writes
        alone = await runner.extended(await runner.begin(self._start), read)
        read_first = await runner.extended(alone, write)
        write_first = await runner.extended(await runner.alone(self._start, write), read)
        self._runs = alone, read_first, write_first
        return runner.has_worked(read_first) and runner.has_worked(write_first)

    async def attempt(self, trial: Trial) -> list[Alarm]:
        runner, watch, (read, write) = self._runner, self._runner.observer.watch, self._writes
        alone, read_first, write_first = self._runs
        assert watch is not None
        assert trial.point is not None
        stage = await runner.session.stage(self._start)
        hold = await watch.hold(trial.point.matcher())
        calls = [asyncio.create_task(runner.send(stage, read))]
        try:
            held = await await_hold(hold, calls[0], 0.0)
            order = [(0, each) for each in watch.statements]
            calls.append(asyncio.create_task(runner.send(stage, write, 1)))
            await await_end_or_lock(runner.observer, calls[1], read_first)
            order += [(1, each) for each in watch.statements[len(order) :]]
        finally:
            await hold.release()
            replies = await asyncio.gather(*calls)
        run = await runner.conclude(stage, self._writes, replies)
        # A counter that both change may lose either step, which is no undone write.
        own = runner.outcome(alone).all_facts
        lost = [e for e in undone(runner, run, alone, [read_first, write_first]) if e not in own]
        if not lost:
            return []
        order += [(int(e.connection != held.connection), e) for e in run.statements[len(order) :]]
        references = {"A, then B": read_first, "B, then A": write_first}
        return [Alarm(Harm.LOST_UPDATE, read.entry, trial, run, lost, references, order, held)]
