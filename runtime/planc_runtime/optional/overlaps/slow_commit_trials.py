"""The trials of a write whose commit is slow, so that a job that it has queued runs first."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Iterator
from dataclasses import replace

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.optional.overlaps.changes import Place
from planc_runtime.optional.overlaps.held_calls import HeldCalls
from planc_runtime.optional.overlaps.oracle import differing, exceeds, is_missing
from planc_runtime.optional.overlaps.points import Point, commits_of_records, points_of
from planc_runtime.optional.overlaps.repeatability import repeatable_run
from planc_runtime.optional.overlaps.runs import Run, Runner
from planc_runtime.optional.overlaps.sql_traces import mentions
from planc_runtime.optional.overlaps.stages import Start
from planc_runtime.optional.overlaps.trials import Advisory, Alarm, Method, Rank, Round, Trial, Void
from planc_vocabulary.overlaps import Harm

_SHORTEST_DELAY, _LONGEST_DELAY = 0.5, 3.0
_QUICK_JOB = 0.2


class SlowCommits:
    """A `Subject`. `whole` is a run of the write without a fault."""

    def __init__(self, runner: Runner, whole: Run) -> None:
        self._runner = runner
        self._whole = whole
        self._entry = whole.writes[0].entry
        self.entries = [self._entry]
        self.pending = [
            Trial(Method.SLOW_COMMIT, Rank(Round.SECOND), point) for point in _before_commits(whole)
        ]

    async def run_references(self) -> bool:
        whole = await repeatable_run(self._runner, self._entry)
        if whole and whole.stage.start == self._whole.stage.start:
            self._runner.observer.relevance.learn_repetition(self._whole.change, whole.change)
        self._whole = whole or self._whole
        return whole is not None

    async def attempt(self, trial: Trial) -> list[Alarm]:
        runner, entry = self._runner, self._entry
        assert trial.point is not None
        stage = await runner.session.stage(Start(entry.works_at, entry.needs_fresh_records))
        calls = HeldCalls(runner, stage)
        async with calls.holding(trial.point.matcher()) as hold:
            held = await calls.send_until(hold, self._whole.writes[0], 0.1)
            delay = min(_SHORTEST_DELAY + 2 * entry.late.seconds, _LONGEST_DELAY)
            await hold.release(delay=delay)
            # Some frameworks answer before they commit, and no run awaits a very quick job.
            await asyncio.sleep(delay + _QUICK_JOB)
        run = await runner.conclude(stage, self._whole.writes, calls.replies)
        if not entry.acknowledgement.matches(calls.replies[0]):
            raise Void
        order = [(0, each) for each in run.statements]
        alarm = Alarm(
            Harm.PARTIAL_WRITE, entry, trial, run, (), {"whole": self._whole}, order, held
        )
        return await self._judge(alarm, held)

    async def _judge(self, alarm: Alarm, held: SqlStatement) -> list[Alarm]:
        runner, run = self._runner, alarm.run
        undone = self._undone(run, held)
        if undone and runner.is_patient:
            async for _ in runner.observer.while_repairable(self._whole.change.tables):
                if not self._undone(run := await runner.reread(run), held):
                    return [replace(alarm, kind=Advisory.REPAIRED, places=undone)]
            undone = self._undone(run, held)
        alarms = alarm.of_violations(await runner.violations(run))
        if undone:
            alarms.append(replace(alarm, run=run, places=undone))
        elif others := self._differences(run):
            alarms.append(replace(alarm, kind=Advisory.DOUBTFUL_ACKNOWLEDGEMENT, places=others))
        return alarms

    def _differences(self, run: Run) -> list[Place]:
        now, whole = (self._runner.outcome(each).facts for each in (run, self._whole))
        shared = run.change.shared | self._whole.change.shared
        return [
            place
            for place in differing(now, whole)
            if place in whole and (place not in shared or place not in now)
            if not exceeds(place.part, now, whole)  # A timer or a retry may add rows.
        ]

    def _undone(self, run: Run, held: SqlStatement) -> list[Place]:
        """A job that has been retried may leave other values, such as the number of attempts."""
        now, whole = map(self._runner.outcome, (run, self._whole))
        later = [each for each in self._runner.observer.statements if each.time > held.time]
        commit = next((each for each in later if each.connection == held.connection), held)
        after_commit = [each for each in later if each.time > commit.time]
        own = [
            each
            for each in run.statements
            if each.connection == held.connection and each.time <= held.time
        ]

        def is_undone(place: Place) -> bool:
            has_job = _updates(self._whole.statements, place.table) > _updates(own, place.table)
            is_as_at_response = now.facts.get(place) == self._entry.at_response.facts.get(place)
            is_skipped = is_as_at_response or not _updates(after_commit, place.table)
            return (has_job and is_skipped) or is_missing(place, now.facts, whole.facts)

        unsent = (whole.sent & self._entry.sent) - now.sent
        return [*filter(is_undone, self._differences(run)), *sorted(unsent)]


def _updates(statements: Iterable[SqlStatement], table: str) -> int:
    return sum(each.changes and mentions(each, [table]) for each in statements)


def _before_commits(whole: Run) -> Iterator[Point]:
    """Yield the last statement of each transaction of a request that has a job."""
    entry = whole.writes[0].entry
    if not entry.late.places and len({each.sender for each in whole.statements}) < 2:
        return
    points = [each for each in points_of(whole.trace) if not each.statement.is_embedded]
    for commit in commits_of_records(points, entry):
        statement = commit.statement
        earlier = points[: points.index(commit)]
        own = [each for each in earlier if each.statement.connection == statement.connection]
        if not statement.changes and own[-1].statement.time <= whole.answered:
            yield own[-1]
