"""The trials of a read that fills a cache: a write overtakes it while it has the old row."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from planc_runtime.optional.overlaps.observer import LATE_WAIT
from planc_runtime.optional.overlaps.points import points_of, tables_of
from planc_runtime.optional.overlaps.runs import Run, Runner
from planc_runtime.optional.overlaps.sql_traces import mentions
from planc_runtime.optional.overlaps.stages import Entry, Stage, Start, Write
from planc_runtime.optional.overlaps.trials import (
    Advisory,
    Alarm,
    Method,
    Rank,
    Round,
    Trial,
    await_hold,
)
from planc_runtime.optional.overlaps.views import Telltale, View, telltale_among


class CacheFill:
    """A `Subject`. A stale entry is only an advisory, because it may be meant to expire."""

    def __init__(self, runner: Runner, read: Entry, write: Entry) -> None:
        self._runner, self._read, self._write = runner, read, Write(write)
        self._start = Start(max(write.home, read.earliest), write.needs_fresh_records)
        self._views: list[View] = []
        self.entries = (read, write)
        points = (e for e in points_of(read.statements) if mentions(e.statement, tables_of(write)))
        self.pending = [Trial(Method.HOLD, Rank(Round.SECOND), e) for e in list(points)[-1:]]

    async def study(self) -> bool:
        runner = self._runner
        for _ in range(2):
            run = await runner.alone(self._start, self._write)
            self._views.append(await self._view(run.stage))
        return runner.has_worked(run)

    async def attempt(self, trial: Trial) -> list[Alarm]:
        runner, watch = self._runner, self._runner.observer.watch
        assert watch is not None
        assert trial.point is not None
        await self._empty_cache()
        stage = await runner.session.stage(self._start)
        writes = (Write(self._read), self._write)
        hold = await watch.hold(trial.point.matcher())
        calls = [asyncio.create_task(runner.send(stage, writes[0]))]
        try:
            held = await await_hold(hold, calls[0], 0.0)
            order = [(0, each) for each in watch.statements]
            calls.append(asyncio.create_task(runner.send(stage, self._write, 1)))
            await asyncio.wait(calls[1:], timeout=LATE_WAIT)
            order += [(1, each) for each in watch.statements[len(order) :]]
        finally:
            await hold.release()
            replies = await asyncio.gather(*calls)
        run = await runner.conclude(stage, writes, replies)
        alarm = Alarm(Advisory.STALE_READ, self._read, trial, run, (), {}, order, held)
        alarms = alarm.of_violations(await runner.violations(run))
        if not alarms and (telltale := await self._lasting_telltale(run)):
            alarms.append(replace(alarm, telltale=telltale))
        await self._empty_cache()
        return alarms

    async def _empty_cache(self) -> None:
        """The write removes the entry, and the next restore does not bring it back."""
        if not self._start.is_fresh:
            await self._runner.send(await self._runner.session.stage(self._start), self._write)

    async def _view(self, stage: Stage) -> View:
        return {self._read: await self._runner.sender.send(stage.call_of(self._read))}

    async def _lasting_telltale(self, run: Run) -> Telltale | None:
        if not self._runner.has_worked(run):
            return None
        found = None
        async for _ in self._runner.observer.while_repairable(()):
            if (found := telltale_among(await self._view(run.stage), self._views)) is None:
                break
        return found
