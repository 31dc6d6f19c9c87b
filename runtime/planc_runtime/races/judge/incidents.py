"""The judgement of one write under one incident, and of the stack's recovery afterwards."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from planc_runtime.races.judge.alarms import Advisory, Alarm, unless_missed
from planc_runtime.races.judge.case import LONGEST_REPAIR, OUTAGE, USUAL_DELAY, Case
from planc_runtime.races.judge.disturbed_writes import DisturbedWrite
from planc_runtime.races.judge.lost_jobs import undone
from planc_runtime.races.judge.oracle import Difference, RunOutcome
from planc_runtime.races.judge.stale_reads import as_stale_read, lag_after_incident
from planc_runtime.races.record.answers import is_broken
from planc_runtime.races.record.attempts import Attempt, FilledCache, Miss
from planc_runtime.races.record.calls import StudiedCall, tables_of
from planc_runtime.races.record.changes import Aspect, Place, tables_at
from planc_runtime.races.record.entries import LostJob, NoRecovery, WholeRecovery
from planc_runtime.races.record.facts import References
from planc_runtime.races.record.needs import (
    Alone,
    AtRest,
    Judging,
    NewReferences,
    Perform,
    Read,
    RepeatableRun,
    Reread,
    Restart,
    ReturnTo,
    StartExited,
    Violations,
    Wait,
    WereNamed,
)
from planc_runtime.races.record.runs import Run, View
from planc_runtime.races.record.trials import Needless, NoFreshRecords, Trial, Void
from planc_vocabulary.overlaps import Harm, Incident

RECOVERY_TIME = 30.0
"""Seconds in which a write must work again, in addition to the time for some starts."""
_POLL = 0.1
_SUCCESSES = 2
"""Each worker of a service may have to notice a broken connection of its own."""
_LAST_ATTEMPT = 0.75
"""The share of its time after which a caller that makes several attempts has sent a retry."""


def judge_incident(case: Case, trial: Trial) -> Judging[list[Alarm]]:
    try:
        return (yield from WriteUnderIncident(case).judge(trial))
    except Needless:
        raise
    except Void:
        # The late work of the last run may have held a lock, or the hold caused a timeout.
        yield from Wait(OUTAGE)
        is_crash = _has_kind(trial, Incident.CRASH) and not trial.is_of_worker
        again = trial._replace(is_thorough=trial.is_thorough or is_crash)
        return (yield from WriteUnderIncident(case).judge(again))


class WriteUnderIncident(DisturbedWrite):
    """The judge of one attempt. For the recovery of an `other` write, it has a run of that."""

    def __init__(
        self, case: Case, attempt: Attempt | None = None, other: Run | None = None
    ) -> None:
        super().__init__(case)
        self._attempt, self._other = attempt or Attempt(None), other
        self._precedents = case.results.waits.precedents

    @property
    def _references(self) -> References:
        if self._other is None:
            return self._case.references
        return References(self._case.subject.number, [self._other], self._attempt.scene.starts)

    def judge(self, trial: Trial, stall: float | None = None) -> Judging[list[Alarm]]:
        if self._has_restarted and not (yield from NewReferences()):
            raise Void
        # What an incident breaks for the other writes does not depend on this one.
        with_others = self._case.is_confirmation or _whole_recovery(trial) not in self._precedents
        self._attempt, run = yield from self._case.perform(Perform(trial, stall, with_others))
        if self._attempt.miss:
            return (yield from self._judge_undisturbed(trial, run, self._attempt.miss))
        if trial.has_whole_session:
            return (yield from self._judge_recovery(self._alarm(trial, run)))
        if trial.is_of_worker:
            # A job that has been queued twice looks right once the first of them is done.
            run = yield from AtRest(run)
        alarm = self._alarm(trial, run)
        alarms = yield from self._judge_and_recover(alarm)
        if (failed_after := self._attempt.failed_after) and stall is None and self._difference(run):
            # The caller has given up its retries. A shorter stall lets the last of them succeed.
            with suppress(Void):
                shorter = _LAST_ATTEMPT * failed_after
                again = yield from WriteUnderIncident(self._case).judge(trial, shorter)
                if any(each.fails for each in again):
                    return again
            return alarms
        return self._with_excuse(alarm, alarms)

    def _judge_and_recover(self, alarm: Alarm) -> Judging[list[Alarm]]:
        run, cache = alarm.run, self._attempt.scene.cache
        alarms = yield from self._judge(alarm)
        yield from self._spare_known_failure(alarm.trial)
        if cache and self._is_acknowledged(run) and not any(each.fails for each in alarms):
            alarms += yield from self._judge_cache(alarm, cache)
        remainder = next((e for e in alarms if e.kind is Advisory.REMAINDER), None)
        view = (yield from self._view_of_job(remainder)) if remainder else {}
        if not alarms:
            view = yield from self._view_of(run)
        try:
            failure = yield from self._await_recovery(alarm)
        except Void:
            return unless_missed(alarms, Miss.VOID)
        if not failure:
            if not alarms:
                alarms = yield from self._judge_reads(alarm, self._without_expiring(view))
            if remainder and (difference := self._difference(remainder.run)):
                alarms.remove(remainder)
                alarms += yield from self._judge_remainder(remainder, difference, view)
            if self._known.session.has_invariants and not run.start.is_fresh:
                yield from ReturnTo(run)
                alarms += alarm.of_violations((yield from Violations(run)))
            # They come last, because no restore undoes what they do to the cache of a read.
            failure = yield from self._await_other_writes(alarm)
        return alarms + (yield from self._after(failure))

    def _judge_recovery(self, alarm: Alarm) -> Judging[list[Alarm]]:
        """No serial run is like the many calls of a whole session, so its tables say nothing."""
        yield from self._spare_known_failure(alarm.trial)
        failure = yield from self._await_recovery(alarm)
        alarms = yield from self._after(failure or (yield from self._await_other_writes(alarm)))
        if self._attempt.has_starved and not alarms:
            return [replace(alarm, kind=Harm.SERVER_ERROR)]
        return alarms

    def _spare_known_failure(self, trial: Trial) -> Judging[None]:
        """Waiting again for a recovery that is reported already would cost a minute per write."""
        if _without_recovery(trial) & self._precedents:
            yield from Restart()

    def _after(self, failure: Alarm | None) -> Judging[list[Alarm]]:
        """Give the next trial a healthy stack, if this one has not recovered."""
        if failure is None:
            return []
        if self._case.is_confirmation:
            self._precedents |= _without_recovery(failure.trial)
        yield from Restart()
        return [failure]

    def _without_expiring(self, view: View) -> View:
        """The lag of these reads is reported already."""
        expiring = self._case.results.waits.expiring
        return {read: reply for read, reply in view.items() if read not in expiring}

    def _outcome(self, run: Run) -> RunOutcome:
        """A start may clear locks, sessions or caches, which no write of the block is about."""
        records = {table for entry in self._known.session.writes for table in tables_of(entry)}
        outcome = super()._outcome(run)
        facts = {place: fact for place, fact in outcome.facts.items() if place.table in records}
        for place in (Place(Aspect.ADDED, table) for table in self._logs_of_job):
            if place in outcome.all_facts:
                facts[place] = outcome.all_facts[place]
        return replace(outcome, facts=facts, all_facts=facts)

    @property
    def _logs_of_job(self) -> frozenset[str]:
        """If a worker adds rows to nothing but a log, they are what its job is for."""
        session, job = self._known.session, self._entry.late
        workers = {session.clusters[each] for each in session.workers}
        has_worker = any(kind.cluster in workers for kind in job.commits)
        # On SQLite, a quick job shares a read with its request, whose records then seem its own.
        has_request = any(not e.sql and e.cluster not in workers for e in job.commits)
        if not has_worker or not (has_request or job.tables.isdisjoint(tables_of(self._entry))):
            return frozenset()
        return job.tables & self._known.relevance.bookkeeping.logs

    def _is_acknowledged(self, run: Run) -> bool:
        return self._entry.acknowledgement.matches(run.replies[0])

    def _is_of_job(self, run: Run, difference: Difference) -> bool:
        """A prompt job may call a mock before the response, from an address that it shares."""
        may_send = self._attempt.scene.has_uncalled_nodes
        others = (each for each in difference.places if each.table not in self._entry.late.tables)
        is_late = all(may_send and each.aspect is Aspect.SENT for each in others)
        return is_late and self._is_acknowledged(run)

    def _difference(self, run: Run) -> Difference | None:
        """A job that is done again may leave traces of that, which count if a read shows them."""
        found = super()._difference(run)
        if not (found and found.harm is Harm.UNFINISHED_WRITE and self._is_of_job(run, found)):
            return found
        outcomes = self._outcome(run), self._outcome(self._whole)
        if not found.needs_read and (places := undone(self._entry, found.places, *outcomes)):
            return Difference(Harm.PARTIAL_WRITE, places)
        return replace(found, needs_read=True)

    def _undone_job(self, run: Run) -> Sequence[Place]:
        # A write that has just turned to fresh records has no run to be compared with yet.
        found = self._difference(run) if run.start == self._whole.start else None
        is_missing = found and found.harm is Harm.PARTIAL_WRITE and self._is_of_job(run, found)
        return found.places if found and is_missing else ()

    def _after_job(self, run: Run, seconds: float) -> Judging[Run]:
        """Wait for a job, which may be delivered again once its lease has ended."""
        deadline = self._known.now + seconds
        while self._undone_job(run) and self._known.now < deadline:
            yield from StartExited(self._attempt.scene.running)
            yield from Wait(2 * _POLL)
            if not self._undone_job(run := (yield from Reread(run))):
                return (yield from AtRest(run))
        return run

    def _judge(self, alarm: Alarm) -> Judging[list[Alarm]]:
        """Reads and the retry have to wait, because the service may not have recovered yet."""
        run, began = alarm.run, self._known.now
        if (first := self._difference(run)) is None:
            return []
        # A job that is left behind would disturb the next trial, so no attempt may be hasty.
        may_come = self._attempt.scene.has_uncalled_nodes
        job = LostJob(self._entry.late.tables, _crashes_worker(alarm.trial))
        if self._case.is_confirmation:
            run = yield from self._after_repairs(run, first)
            may_come |= yield from WereNamed(run.change.tables, began)
        if may_come and self._undone_job(run):
            seconds = OUTAGE if job in self._precedents else LONGEST_REPAIR
            missing = replace(alarm, kind=Harm.PARTIAL_WRITE, places=self._undone_job(run))
            self._case.results.suspect(missing)
            run = yield from self._after_job(run, seconds)
            if self._undone_job(run):
                self._precedents.add(job)
        if (difference := self._difference(run)) is None:
            repaired = replace(alarm, kind=Advisory.REPAIRED, places=first.places)
            return [repaired] if self._case.is_confirmation else []
        alarm = replace(alarm, run=run, places=difference.places)
        has_failed = not self._is_acknowledged(run)
        if difference.harm.needs_decision and (has_failed or difference.needs_read):
            return [alarm]
        if _crashes_worker(alarm.trial) and self._undone_job(run):
            # Many queues drop such a job on purpose, because it may not be safe to run it twice.
            return [replace(alarm, kind=Harm.LOST_JOB)]
        return [replace(alarm, kind=self._kind_of(run, difference))]

    def _judge_cache(self, alarm: Alarm, cache: FilledCache) -> Judging[list[Alarm]]:
        if (lag := (yield from lag_after_incident(self._case, alarm, cache))) is None:
            return []
        if lag.has_ended:
            return [replace(alarm, kind=Advisory.REPAIRED, discrepancy=lag.discrepancy)]
        return [as_stale_read(alarm, lag.discrepancy)]

    def _view_of_job(self, remainder: Alarm) -> Judging[View]:
        difference = self._difference(remainder.run)
        is_of_job = difference and self._is_of_job(remainder.run, difference)
        return (yield from self._views.read(remainder.run)) if is_of_job else {}

    def _judge_remainder(self, alarm: Alarm, found: Difference, view: View) -> Judging[list[Alarm]]:
        if view:
            return (yield from self._judge_as_it_is(alarm, found, view))
        # Fresh records cannot be brought back once the service has recovered.
        if self._is_acknowledged(alarm.run) or self._start.is_fresh:
            return [alarm]
        yield from ReturnTo(alarm.run)
        return (yield from self._judge_retry(alarm, found))

    def _kind_of(self, run: Run, difference: Difference) -> Harm | Advisory:
        """Only the plan can say whether a table that looks like a log must have each row once."""
        is_in_log = self._logs_of_job.issuperset(tables_at(difference.places))
        if is_in_log and self._is_acknowledged(run):
            is_missing = difference.harm is Harm.PARTIAL_WRITE
            return Harm.LOST_JOB if is_missing else Harm.ALTERED_WRITE
        return super()._kind_of(run, difference)

    def _may_tell(self, run: Run) -> bool:
        """A page that came before the fault cannot have reported an error."""
        return self._attempt.meets_fault and super()._may_tell(run)

    def _await_other_writes(self, alarm: Alarm) -> Judging[Alarm | None]:
        """Return the first write that does not work again."""
        for whole in self._attempt.scene.other_writes:
            other = WriteUnderIncident(self._case, self._attempt, whole)
            # A rate limit or a lost login says nothing about the recovery.
            with suppress(Void, NoFreshRecords):
                if failure := (yield from other._await_recovery(alarm)):
                    return failure
        self._precedents.add(_whole_recovery(alarm.trial))
        return None

    def _await_recovery(self, alarm: Alarm) -> Judging[Alarm | None]:
        """Repeat the write until it and its job work, or return what keeps failing. Raises Void."""
        known, scene, is_other = self._known, self._attempt.scene, self._other is not None
        reads, began = () if is_other else scene.sound_reads, known.now
        deadline = began + RECOVERY_TIME + 3 * scene.longest_start
        successes, pause = 0, _POLL / 4
        while successes < (1 if is_other else _SUCCESSES):
            yield from StartExited(scene.running)
            run = yield from Alone(self._start, self._write)
            run = yield from self._after_job(run, RECOVERY_TIME / 2)
            is_refused = not (known.has_worked(run) or is_broken(run.replies[0]))
            if is_refused and (is_other or self._has_restarted):
                # This or an earlier restart may have ended the login.
                run = (yield from RepeatableRun(self._entry)) or run
            places = self._undone_job(run)
            broken = {} if places else (yield from self._failures(run, () if successes else reads))
            successes = 0 if broken or places else successes + 1
            if successes:
                continue
            failure = replace(alarm, kind=Harm.NO_RECOVERY, culprit=self._entry, broken=broken)
            if places:
                failure = replace(
                    failure, run=run, places=places, references={"whole": self._whole}
                )
            if known.now > deadline:
                if is_refused and self._has_restarted:
                    raise Void
                return failure
            if known.now > began + USUAL_DELAY:
                self._case.results.suspect(failure)
            yield from Wait(pause := min(2 * pause, OUTAGE))
        return None

    def _failures(self, run: Run, reads: Sequence[StudiedCall]) -> Judging[View]:
        """Return the write of a run if it has not worked, and else the reads that fail after it."""
        if not self._known.has_worked(run):
            if run.was_throttled:
                raise Void
            return {self._entry: run.replies[0]}
        view = (yield from Read(run, reads)) if reads else {}
        return {read: reply for read, reply in view.items() if is_broken(reply)}


def _whole_recovery(trial: Trial) -> WholeRecovery:
    return WholeRecovery(trial.rank.turn, trial.is_thorough, trial.is_of_worker)


def _without_recovery(trial: Trial) -> set[NoRecovery]:
    assert trial.incident is not None
    return set(map(NoRecovery, trial.incident.machines))


def _has_kind(trial: Trial, kind: Incident) -> bool:
    return trial.incident is not None and trial.incident.kind is kind


def _crashes_worker(trial: Trial) -> bool:
    return trial.is_of_worker and _has_kind(trial, Incident.CRASH)
