"""The judgement of a write that stops half-way: it loses an answer of its database, or crashes."""

from dataclasses import replace

from planc_runtime.races.judge.alarms import Advisory, Alarm
from planc_runtime.races.judge.disturbed_writes import DisturbedWrite
from planc_runtime.races.record.answers import is_broken
from planc_runtime.races.record.attempts import Miss
from planc_runtime.races.record.needs import (
    Alone,
    Judging,
    NewReferences,
    Perform,
    Restart,
    StartExited,
    Wait,
)
from planc_runtime.races.record.points import Tier, gaps_between_commits, points_of
from planc_runtime.races.record.trials import Method, Needless, Round, Trial, Void

_RECONNECTION_PAUSES = (0.0, 0.02, 0.1, 0.4, 1.0, 1.5)


class InterruptedWrite(DisturbedWrite):
    def judge(self, trial: Trial) -> Judging[list[Alarm]]:
        tally, interruption = self._case.results.tally, (self._entry.position, trial.method)
        try:
            alarms = yield from self._interrupt(trial)
        except Needless:
            tally.interrupted.add(interruption)
            raise
        except Void:
            if self._is_needed(trial):
                tally.missed_interruptions.add(interruption)
            raise
        tally.interrupted.add(interruption)
        return alarms

    def _is_needed(self, trial: Trial) -> bool:
        """A timer may have fired during the run from which the trial's statement was chosen."""
        held = trial.point.statement if trial.point else None
        if held and held.changes and held.sql and self._known.needs_no_call(held):
            return False
        if trial.method is Method.CRASH:
            return bool(gaps_between_commits(list(points_of(self._entry.trace))))
        return trial.rank[:2] == (Round.SECOND, Tier.AFTER_READ)  # It commits a record.

    def _interrupt(self, trial: Trial) -> Judging[list[Alarm]]:
        if self._has_restarted and not (yield from NewReferences()):
            raise Void
        attempt, run = yield from self._case.perform(Perform(trial))
        if (held := attempt.held) is None or attempt.miss:
            return (yield from self._judge_undisturbed(trial, run, attempt.miss or Miss.VOID))
        own = (e for e in run.statements if e.sender == held.sender and e.time <= attempt.answered)
        alarm = replace(self._alarm(trial, run), order=[(0, each) for each in own], held=held)
        alarms = alarm.of_violations((yield from self._case.violations(run)))
        alarms += yield from self._judge(alarm)
        if trial.method is Method.LOST_ANSWER and not (yield from self._reconnects(held.sender)):
            yield from Restart([held.sender])
            alarms = alarms or [replace(alarm, kind=Advisory.NEEDS_RESTART)]
        return self._with_excuse(alarm, alarms)

    def _reconnects(self, machine: str) -> Judging[bool]:
        """Repeat the write until it works, which also clears a pool of the broken connection."""
        for pause in _RECONNECTION_PAUSES:
            yield from Wait(pause)
            yield from StartExited([machine])
            if not is_broken((yield from Alone(self._start, self._write)).replies[0]):
                return True
        return False
