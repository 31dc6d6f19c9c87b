"""The trials of a write whose commit is slow, so that a job that it has queued runs first."""

import asyncio
from collections.abc import Iterable, Iterator
from dataclasses import replace

from planc_runtime.interfaces.sql_statements import AnswerHold, SqlStatement
from planc_runtime.races.changes import Place, tables_at
from planc_runtime.races.interruption_trials import Interruptions
from planc_runtime.races.oracle import differing, exceeds, is_missing
from planc_runtime.races.points import Point, commits_of_records, points_of
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.services import Services
from planc_runtime.races.sql_traces import mentions
from planc_runtime.races.stages import Stage
from planc_runtime.races.trials import (
    Advisory,
    Alarm,
    Method,
    Rank,
    Round,
    Tally,
    Trial,
)
from planc_vocabulary.overlaps import Harm

_SHORTEST_DELAY, _LONGEST_DELAY = 0.5, 3.0
_QUICK_JOB = 0.2
_REFERENCES = 4
"""A job may overtake its commit without planc's help, and the reference must have the job."""


class SlowCommits(Interruptions):
    def __init__(self, runner: Runner, services: Services, tally: Tally, whole: Run) -> None:
        super().__init__(runner, services, tally, whole)
        self.pending = [
            Trial(Method.SLOW_COMMIT, Rank(Round.SECOND), point) for point in _before_commits(whole)
        ]

    async def run_references(self) -> bool:
        usual, runs = self._entry.change.commits | self._whole.change.commits, []
        for _ in range(_REFERENCES):
            if not await super().run_references():
                return False
            runs.append(self._whole)
            if self._whole.change.commits >= usual:
                return True
        alike = (each for each in runs if each.stage.start == self._start)
        self._whole = max(alike, key=lambda each: each.change.commits.total(), default=self._whole)
        return True

    async def _inject(
        self, trial: Trial, stage: Stage, hold: AnswerHold, held: SqlStatement
    ) -> None:
        delay = min(_SHORTEST_DELAY + 2 * self._entry.late.seconds, _LONGEST_DELAY)
        await hold.release(delay=delay)
        # Some frameworks answer before they commit, and no run awaits a very quick job.
        await asyncio.sleep(delay + _QUICK_JOB)

    async def _judge(self, alarm: Alarm) -> list[Alarm]:
        runner, run, held = self._runner, alarm.run, alarm.held
        # The evidence needs the statements of the job too.
        alarm = replace(alarm, order=[(0, each) for each in run.statements])
        if held is None or not alarm.is_acknowledged:
            return await super()._judge(alarm)
        if (undone := self._undone(run, held)) and runner.is_patient:
            async for _ in runner.observer.while_repairable(self._whole.change.tables):
                if not self._undone(run := await runner.reread(run), held):
                    return [replace(alarm, kind=Advisory.REPAIRED, places=undone)]
            undone = self._undone(run, held)
        if undone:
            return [replace(alarm, kind=Harm.PARTIAL_WRITE, run=run, places=undone)]
        found = self._difference(run)
        if found and self._entry.late.tables.issuperset(tables_at(found.places)):
            # A job that has come too early and was retried may leave a record of that.
            return [replace(alarm, kind=Advisory.DOUBTFUL_ACKNOWLEDGEMENT, places=found.places)]
        return await super()._judge(alarm)

    def _differences(self, run: Run) -> list[Place]:
        now, whole = (self._runner.outcome(each).facts for each in (run, self._whole))
        shared = run.change.shared | self._whole.change.shared
        return [
            place
            for place in differing(now, whole)
            if place in whole and (place not in shared or place not in now)
            if not exceeds(place.part, now, whole)  # Further rows are no missing job.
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
    """Yield the last statement of each transaction of a request."""
    entry = whole.writes[0].entry
    points = [each for each in points_of(whole.trace) if not each.statement.is_embedded]
    for commit in commits_of_records(points, entry):
        statement = commit.statement
        earlier = points[: points.index(commit)]
        own = [each for each in earlier if each.statement.connection == statement.connection]
        if not statement.changes and own[-1].statement.time <= whole.answered:
            yield own[-1]
