"""The judgement of a write whose commit is slow, so that a job that it has queued runs first."""

from collections.abc import Iterable
from dataclasses import replace

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.judge.alarms import Advisory, Alarm
from planc_runtime.races.judge.case import Repairs
from planc_runtime.races.judge.interruptions import InterruptedWrite
from planc_runtime.races.judge.oracle import differing, exceeds, is_missing
from planc_runtime.races.record.changes import Place, tables_at
from planc_runtime.races.record.needs import Judging, Reread, StatementsSoFar
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.sql_traces import mentions
from planc_vocabulary.overlaps import Harm


class SlowlyCommittedWrite(InterruptedWrite):
    def _judge(self, alarm: Alarm) -> Judging[list[Alarm]]:
        run, held = alarm.run, alarm.held
        # The evidence needs the statements of the job too.
        alarm = replace(alarm, order=[(0, each) for each in run.statements])
        if held is None or not alarm.is_acknowledged:
            return (yield from super()._judge(alarm))
        undone = yield from self._undone(run, held)
        if undone and self._case.is_confirmation:
            first, repairs = undone, Repairs(self._whole.change.tables)
            while (yield from repairs.pause()):
                run = yield from Reread(run)
                if not (undone := (yield from self._undone(run, held))):
                    return [replace(alarm, kind=Advisory.REPAIRED, places=first)]
        if undone:
            return [replace(alarm, kind=Harm.PARTIAL_WRITE, run=run, places=undone)]
        found = self._difference(run)
        if found and self._entry.late.tables.issuperset(tables_at(found.places)):
            # A job that has come too early and was retried may leave a record of that.
            return [replace(alarm, kind=Advisory.DOUBTFUL_ACKNOWLEDGEMENT, places=found.places)]
        return (yield from super()._judge(alarm))

    def _differences(self, run: Run) -> list[Place]:
        now, whole = (self._known.outcome(each).facts for each in (run, self._whole))
        shared = run.change.shared | self._whole.change.shared
        return [
            place
            for place in differing(now, whole)
            if place in whole and (place not in shared or place not in now)
            if not exceeds(place.part, now, whole)  # Further rows are no missing job.
        ]

    def _undone(self, run: Run, held: SqlStatement) -> Judging[list[Place]]:
        """A job that has been retried may leave other values, such as the number of attempts."""
        now, whole = map(self._known.outcome, (run, self._whole))
        later = [each for each in (yield from StatementsSoFar()) if each.time > held.time]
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
