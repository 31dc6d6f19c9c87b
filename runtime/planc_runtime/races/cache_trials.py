"""The trials of a write and a read that fills a cache. Either can leave the old row in it.

The write may overtake the read after its query. Or the read may come after the write has emptied
the cache, and before its commit.
"""

import asyncio
from dataclasses import replace

from planc_runtime.races.answers import is_broken
from planc_runtime.races.cache_entries import CacheEntries
from planc_runtime.races.observer import LATE_WAIT
from planc_runtime.races.points import before_commits, points_of, tables_of
from planc_runtime.races.relevance import CLOCK_STEP
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.server_errors import server_errors
from planc_runtime.races.services import Services
from planc_runtime.races.sql_traces import mentions
from planc_runtime.races.stages import Stage, Start, StudiedCall, Write
from planc_runtime.races.trials import (
    Advisory,
    Alarm,
    Method,
    Needless,
    Rank,
    Round,
    Trial,
    Void,
    await_hold,
    unless_missed,
)
from planc_runtime.races.views import Discrepancy, View, discrepancy_among
from planc_vocabulary.overlaps import Harm

_WRITE = 1
"""The index of the write in a trial. The read comes first."""
_EVICTION_TIME, _COMMIT_DELAY = 0.15, 0.6
"""Seconds after its last statement in which a write empties the cache, and its commit waits."""


class CacheFill:
    """A `Subject`. A stale entry that expires in time is only an advisory."""

    def __init__(
        self, runner: Runner, read: StudiedCall, write: StudiedCall, services: Services
    ) -> None:
        self._cache = CacheEntries(runner, services)
        self._runner, self._read, self._write = runner, read, Write(write)
        self._start = Start(max(write.works_at, read.earliest), write.needs_fresh_records)
        self._views: list[View] = []
        self.entries = (read, write)
        points = (e for e in points_of(read.statements) if mentions(e.statement, tables_of(write)))
        self.pending = [Trial(Method.HOLD, Rank(Round.SECOND), e) for e in list(points)[-1:]]
        self.pending += (
            Trial(Method.HOLD, Rank(Round.SECOND, turn=1), point, _WRITE)
            for point in list(before_commits(write.trace))[-1:]
            if not write.late.places or point.statement.sender == write.trace[0].sender
        )

    async def run_references(self) -> bool:
        runner = self._runner
        for pause in (0.0, CLOCK_STEP):
            await asyncio.sleep(pause)
            run = await runner.alone(self._start, self._write)
            # Only the confirmation of an alarm needs the entry.
            if runner.is_patient:
                await self._cache.learn(run.stage, [self._read])
            self._views += [await self._view(run.stage) for _ in range(2)]
        return runner.has_worked(run)

    async def attempt(self, trial: Trial) -> list[Alarm]:
        runner, watch = self._runner, self._runner.observer.watch
        assert watch is not None
        assert trial.point is not None
        await self._empty_cache()
        stage = await runner.session.stage(self._start)
        writes = (Write(self._read), self._write)
        hold = await watch.hold(trial.point.matcher())
        first, second = trial.first, 1 - trial.first
        calls = {first: asyncio.create_task(runner.send(stage, writes[first], first))}
        began, held, order, miss = runner.observer.now(), None, [], None
        try:
            held = await await_hold(hold, calls[first], 0.0)
            order = [(first, each) for each in watch.statements]
            if first == _WRITE and not held.is_embedded:
                await hold.release(delay=_COMMIT_DELAY)
                await asyncio.sleep(_EVICTION_TIME)
            calls[second] = asyncio.create_task(runner.send(stage, writes[second], second))
            await asyncio.wait([calls[second]], timeout=LATE_WAIT)
            order += [(second, each) for each in watch.statements[len(order) :]]
        except Void as void:
            miss = void
            calls[second] = asyncio.create_task(runner.send(stage, writes[second], second))
        finally:
            held_for = runner.observer.now() - began
            await hold.release()
            replies = await asyncio.gather(*(calls[each] for each in sorted(calls)))
        run = await runner.conclude(stage, writes, replies)
        alarm = Alarm(Harm.STALE_READ, self._read, trial, run, (), {}, order, held)
        alarms = alarm.of_violations(await runner.violations(run)) or await self._stale_read(alarm)
        if not any(is_broken(view[self._read]) for view in self._views):
            alarms += await server_errors(runner, alarm, (), held_for)
        await self._empty_cache()
        if not (alarms or self._is_stored(run)):
            miss = miss or Needless()
        return unless_missed(alarms, miss)

    def _is_stored(self, run: Run) -> bool:
        """Without a write, no answer is old. That of the read itself may have any form."""
        outcome = self._runner.outcome(run)
        return outcome.acknowledged[_WRITE] and bool(outcome.facts)

    async def _empty_cache(self) -> None:
        """The write removes the entry, and the next restore does not bring it back."""
        if not self._start.is_fresh:
            await self._runner.send(await self._runner.session.stage(self._start), self._write)

    async def _view(self, stage: Stage) -> View:
        return {self._read: await self._runner.sender.send(stage.call_of(self._read))}

    async def _stale_read(self, alarm: Alarm) -> list[Alarm]:
        """Only a confirmation waits for the old answer to expire."""
        runner, read, stage = self._runner, self._read, alarm.run.stage

        async def discrepancy() -> Discrepancy | None:
            return discrepancy_among(await self._view(stage), self._views)

        async def is_stale() -> bool:
            return await discrepancy() is not None

        found = None
        async for _ in runner.observer.while_repairable(()):
            found = await discrepancy() if self._is_stored(alarm.run) else None
            if found is None or not runner.is_patient:
                break
        if found is None:
            return []
        found = found._replace(seconds_left=await self._cache.seconds_left(stage, read))
        if runner.is_patient:
            await self._cache.await_expiry(stage, read, is_stale)
        kind = Advisory.REPAIRED if read.expires_after_overlap else Harm.STALE_READ
        return [replace(alarm, kind=kind, discrepancy=found)]
