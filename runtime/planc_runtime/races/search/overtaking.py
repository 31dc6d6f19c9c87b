"""The choice of the trials in which a job or a read takes part."""

import asyncio

from planc_runtime.races.act.overtaking import HeldCacheFill, HeldJob, HeldRead
from planc_runtime.races.act.routine import perform
from planc_runtime.races.judge.overtaking import may_be_timer
from planc_runtime.races.judge.relevance import CLOCK_STEP
from planc_runtime.races.record.attempts import Attempt
from planc_runtime.races.record.calls import Start, StudiedCall, Write, tables_of
from planc_runtime.races.record.facts import EqualRuns, References, ViewInSeries
from planc_runtime.races.record.needs import Perform
from planc_runtime.races.record.points import Tier, points_of
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.sql_traces import mentions
from planc_runtime.races.record.trials import Method, Rank, Round, SubjectKind, Trial
from planc_runtime.races.search.holds import before_commits, holds
from planc_runtime.races.search.series import SearchContext, Series
from planc_runtime.races.stack.stages import StagedRun

_REQUIRED_HOLDS = 2
"""How many holds of the job come before the round `FURTHER`."""
_WRITE = 1
"""The index of the write in a trial with a read."""


class JobAndCall(Series):
    """The job of a write is held while a later call is sent.

    That call needs the response to the write, so the two cannot overlap as an ordinary pair.
    `alone` is a run of the write.
    """

    def __init__(self, context: SearchContext, alone: StagedRun, later: StudiedCall) -> None:
        self._writes = (alone.writes[0], Write(later))
        super().__init__(context, SubjectKind.JOB_AND_CALL, (each.entry for each in self._writes))
        self._alone = self._in_series = alone
        self.pending = self._plan(alone)

    @property
    def _start(self) -> Start:
        return Start(
            self.entries[0].works_at, any(each.needs_fresh_records for each in self.entries)
        )

    def _plan(self, alone: Run) -> list[Trial]:
        trace, workers = alone.trace, self._runner.session.ledger.workers
        trials: list[Trial] = []
        for tier, point in holds(trace, *self.entries):
            is_of_worker = point.statement.sender in workers
            if is_of_worker or point.statement.time > alone.answered:
                turn = len(trials)
                rank = Rank(Round.SECOND if turn < _REQUIRED_HOLDS else Round.FURTHER, tier, turn)
                held = point.of_job(trace) if is_of_worker else point
                if may_be_timer(point, self._known):
                    # Count from the response, because the number of periodic writes varies.
                    later = points_of([each for each in trace if each.time > alone.answered])
                    held = next((e for e in later if e.statement is point.statement), held)
                trials.append(
                    Trial(Method.HOLD, rank, held, is_late=True, is_of_worker=is_of_worker)
                )
        return trials

    async def run_references(self) -> bool:
        runner, (write, later) = self._runner, self._writes
        earlier = self._in_series
        if not self._known.has_worked(alone := await runner.alone(self._start, write)):
            return False
        await runner.session.bind_after(alone.stage, write.entry, alone.replies[0], later.entry)
        self._alone, self._in_series = alone, await runner.extended(alone, later)
        if earlier.writes == self._writes:
            self._observer.learn(EqualRuns(earlier.change, self._in_series.change))
        self._observer.learn(References(self.subject.number, (alone, self._in_series)))
        return self._known.has_worked(self._in_series)

    async def perform(self, need: Perform) -> Attempt:
        assert need.trial.point is not None
        held = HeldJob(need.trial.point, self._alone, self._in_series)
        return await perform(self._runner, self._start, self._writes, held)


class SavingRead(Series):
    """A write overtakes a read that updates a record."""

    def __init__(self, context: SearchContext, read: StudiedCall, write: StudiedCall) -> None:
        super().__init__(context, SubjectKind.SAVING_READ, (read, write))
        self._writes = (Write(read), Write(write))
        self._read_first: Run | None = None
        points = [at for tier, at in holds(read.trace, write, write) if tier is Tier.AFTER_READ]
        self.pending = [Trial(Method.HOLD, Rank(Round.SECOND), each) for each in points[:1]]

    async def run_references(self) -> bool:
        runner, (read, write) = self._runner, self._writes
        alone = await runner.extended(await runner.begin(write.entry.start), read)
        self._read_first = read_first = await runner.extended(alone, write)
        write_first = await runner.extended(await runner.alone(write.entry.start, write), read)
        self._observer.learn(References(self.subject.number, (alone, read_first, write_first)))
        return self._known.has_worked(read_first) and self._known.has_worked(write_first)

    async def perform(self, need: Perform) -> Attempt:
        assert need.trial.point is not None
        assert self._read_first is not None
        held = HeldRead(need.trial.point, self._read_first)
        return await perform(self._runner, self.entries[_WRITE].start, self._writes, held)


class CacheFill(Series):
    """A write overlaps a read that fills a cache. Either can leave the old row in it."""

    def __init__(self, context: SearchContext, read: StudiedCall, write: StudiedCall) -> None:
        super().__init__(context, SubjectKind.CACHE_FILL, (read, write))
        self._read, self._write = read, Write(write)
        self._start = Start(max(write.works_at, read.earliest), write.needs_fresh_records)
        points = (e for e in points_of(read.statements) if mentions(e.statement, tables_of(write)))
        self.pending = [Trial(Method.HOLD, Rank(Round.SECOND), e) for e in list(points)[-1:]]
        self.pending += (
            Trial(Method.HOLD, Rank(Round.SECOND, turn=1), point, _WRITE)
            for point in list(before_commits(write.trace))[-1:]
            if not write.late.places or point.statement.sender == write.trace[0].sender
        )

    async def run_references(self) -> bool:
        runner, order = self._runner, (self._write,)
        for pause in (0.0, CLOCK_STEP):
            await asyncio.sleep(pause)
            run = await runner.alone(self._start, self._write)
            # Only the confirmation of an alarm needs the entry.
            if runner.is_patient:
                await self.cache.learn(run.stage, [self._read])
            for _ in range(2):
                view = await runner.read(run.stage, [self._read])
                self._observer.learn(ViewInSeries(self.subject.number, self._start, order, view))
        return self._known.has_worked(run)

    async def perform(self, need: Perform) -> Attempt:
        assert need.trial.point is not None
        held = HeldCacheFill(need.trial.point, need.trial.first, self._write)
        return await perform(self._runner, self._start, (Write(self._read), self._write), held)
