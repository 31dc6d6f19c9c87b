"""The trials in which a write's job is held while a later call is sent.

For example, an upload is renamed while a worker still processes it. The later call needs the
response to the write, so the two cannot overlap as an ordinary pair.
"""

import asyncio
from contextlib import suppress
from dataclasses import replace

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.changes import Place
from planc_runtime.races.held_calls import HeldCalls
from planc_runtime.races.ledger import Kind
from planc_runtime.races.observer import LATE_WAIT
from planc_runtime.races.oracle import differing, judge_interruption
from planc_runtime.races.overtaking import await_end_or_lock, undone
from planc_runtime.races.points import Point, holds, points_of
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.server_errors import server_errors
from planc_runtime.races.stages import Start, StudiedCall, Write
from planc_runtime.races.trials import (
    Alarm,
    Method,
    Needless,
    Rank,
    Round,
    Trial,
    Void,
    unless_missed,
)
from planc_vocabulary.overlaps import Harm

_REQUIRED_HOLDS = 2
"""How many holds of the job come before the round `FURTHER`."""
_ATTEMPTS_WITH_PERIODIC_WRITES = 4


class JobAndCall:
    """A `Subject`. `alone` is a run of the write that starts the job."""

    def __init__(self, runner: Runner, alone: Run, later: StudiedCall) -> None:
        self._runner = runner
        self._writes = (alone.writes[0], Write(later))
        self.entries = [each.entry for each in self._writes]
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
                if self._has_periodic_writes(point):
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
        if not runner.has_worked(alone := await runner.alone(self._start, write)):
            return False
        await runner.session.bind_after(alone.stage, write.entry, alone.replies[0], later.entry)
        self._alone, self._in_series = alone, await runner.extended(alone, later)
        if earlier.writes == self._writes:
            runner.observer.relevance.learn_repetition(earlier.change, self._in_series.change)
        return runner.has_worked(self._in_series)

    async def attempt(self, trial: Trial) -> list[Alarm]:
        """Retry if a periodic write may be held instead of the job. On SQLite, they look alike."""
        assert trial.point is not None
        if not self._has_periodic_writes(trial.point):
            return await self._attempt(trial, has_periodic_writes=False)
        for _ in range(_ATTEMPTS_WITH_PERIODIC_WRITES):
            with suppress(Void):
                return await self._attempt(trial, has_periodic_writes=True)
        raise Void

    def _has_periodic_writes(self, point: Point) -> bool:
        session, own = self._runner.session, point.statement
        cluster = session.ledger.cluster_of(own.sender)
        return own.is_embedded and Kind(cluster, "") in session.job_finder.periodic_writes.idle

    async def _attempt(self, trial: Trial, *, has_periodic_writes: bool) -> list[Alarm]:
        runner, observer, (write, later) = self._runner, self._runner.observer, self._writes
        assert trial.point is not None
        stage = await runner.session.stage(self._start)
        calls, matches = HeldCalls(runner, stage), trial.point.matcher()

        def is_wanted(statement: SqlStatement) -> bool:
            is_too_early = has_periodic_writes and not (calls.sent and calls.sent[0].done())
            return not is_too_early and matches(statement)

        miss = None
        try:
            async with calls.holding(is_wanted) as hold:
                held = await calls.send_until(hold, write, write.entry.late.limit)
                (first,) = calls.sent
                await asyncio.wait([first], timeout=LATE_WAIT)
                if not (first.done() and write.entry.acknowledgement.matches(first.result())):
                    raise Void
                order = [(0, each) for each in observer.statements]
                at_hold = await runner.reread(replace(self._alone, stage=stage))
                await runner.session.bind_after(stage, write.entry, first.result(), later.entry)
                await await_end_or_lock(observer, calls.send(later), self._in_series)
                order += [(1, each) for each in observer.statements[len(order) :]]
                if has_periodic_writes and await self._ends_although_held(at_hold):
                    raise Void
        except Void as void:
            miss = void
        if len(calls.replies) == 1:
            run = await runner.conclude(stage, [write], calls.replies)
            return unless_missed(self._judge_alone(trial, run), miss)
        run = await runner.conclude(stage, self._writes, calls.replies)
        order += [(int(e.sender != held.sender), e) for e in run.statements[len(order) :]]
        references = {"A, then B": self._in_series}
        alarm = Alarm(Harm.LOST_UPDATE, write.entry, trial, run, (), references, order, held)
        alarms = alarm.of_violations(await runner.violations(run))
        # The job may overwrite its own cells, because it would also do so after the call.
        of_job = self._rest_of_job(at_hold)
        places = undone(runner, run, self._alone, [self._in_series])
        if lost := [place for place in places if place not in of_job]:
            alarms.append(replace(alarm, places=lost))
        alarms += await server_errors(runner, alarm, [self._in_series], calls.held_for)
        if not (alarms or all(runner.outcome(run).acknowledged)):
            miss = miss or Needless()  # The service refuses the call while the job is pending.
        return unless_missed(alarms, miss)

    def _judge_alone(self, trial: Trial, run: Run) -> list[Alarm]:
        """Judge a write that has not been followed by the later call."""
        found = judge_interruption(*map(self._runner.outcome, (run, self._alone)))
        if found is None or found.harm.needs_decision:
            return []
        alarm = Alarm(found.harm, self.entries[0], trial, run, found.places, {"whole": self._alone})
        return [replace(alarm, is_undisturbed=True)]

    async def _ends_although_held(self, at_hold: Run) -> bool:
        await asyncio.sleep(2 * self.entries[0].late.seconds)
        present = await self._runner.reread(at_hold)
        return set(self._rest_of_job(at_hold)).isdisjoint(self._rest_of_job(present))

    def _rest_of_job(self, run: Run) -> list[Place]:
        return differing(*(self._runner.outcome(each).facts for each in (run, self._alone)))
