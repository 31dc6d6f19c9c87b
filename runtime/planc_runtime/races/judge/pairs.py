"""The judgement of two writes that overlap."""

from planc_runtime.races.judge.alarms import Alarm, unless_missed
from planc_runtime.races.judge.case import Case, Repairs
from planc_runtime.races.judge.ignored_keys import ignored_key
from planc_runtime.races.judge.oracle import differing
from planc_runtime.races.judge.pending_jobs import ignores_repetition
from planc_runtime.races.judge.serial_comparison import SerialComparison
from planc_runtime.races.judge.server_errors import server_errors
from planc_runtime.races.record.attempts import Attempt
from planc_runtime.races.record.changes import tables_at
from planc_runtime.races.record.needs import AtRest, Judging, Perform, Reread
from planc_runtime.races.record.runs import Run, Violation, violation_in
from planc_runtime.races.record.trials import Method, Trial, Void
from planc_vocabulary.overlaps import Harm


def judge_pair(case: Case, trial: Trial) -> Judging[list[Alarm]]:
    attempt, run = yield from case.perform(Perform(trial))
    alarms = yield from _alarms(case, trial, attempt, run)
    has_loss = any(each.kind is Harm.LOST_UPDATE for each in alarms)
    if has_loss and (yield from _is_ignored_repetition(case, trial, run)):
        alarms = [each for each in alarms if each.kind is not Harm.LOST_UPDATE]
    return unless_missed(alarms + ignored_key(case, trial), attempt.miss)


def _alarms(case: Case, trial: Trial, attempt: Attempt, run: Run) -> Judging[list[Alarm]]:
    comparison, outcome = SerialComparison(case), case.known.outcome(run)
    if not any(map(outcome.is_like, comparison.serial[2:])):
        run = yield from AtRest(run)
        if case.is_confirmation:
            run = yield from _after_delayed_jobs(case, run)
    # A call that has waited for the held one writes last.
    suspect = run.writes[1 - trial.first if attempt.has_waited else trial.first].entry
    _, _, ab, ba = case.references.runs
    references = {"A, then B": ab, "B, then A": ba}
    alarm = Alarm(Harm.NOT_SERIAL, suspect, trial, run, (), references, attempt.order, attempt.held)
    violations = yield from case.violations(run)
    alarms = alarm.of_violations([*violations, *_stopped_flows(case, run)])
    is_disturbed = attempt.has_waited or trial.holds_request or attempt.miss
    were_apart = trial.method is Method.HOLD and not is_disturbed
    alarms += yield from comparison.alarms(alarm, were_apart=were_apart)
    serial = case.references.runs
    alarms += yield from server_errors(alarm, serial, attempt.held_for)
    has_met_limiter = run.was_throttled and not any(each.was_throttled for each in serial)
    if not alarms and (has_met_limiter or not any(outcome.acknowledged)):
        raise Void
    return alarms


def _after_delayed_jobs(case: Case, run: Run) -> Judging[Run]:
    """A worker that was held may miss a notification, and take that job at its next poll."""
    repairs = Repairs(run.change.tables)
    while _has_wrong_late_work(case, run) and (yield from repairs.pause()):
        run = yield from Reread(run)
    return run


def _has_wrong_late_work(case: Case, run: Run) -> bool:
    late = {table for entry in case.subject.entries for table in entry.late.tables}
    now, *orders = (case.known.outcome(each).facts for each in (run, *case.references.runs[2:]))
    return all(late & tables_at(differing(now, facts)) for facts in orders)


def _stopped_flows(case: Case, run: Run) -> list[Violation]:
    """Return the first `expect` of a flow that has failed, but holds in the reference runs."""
    usual = {each.location for serial in case.references.runs for each in _violations_in(serial)}
    usual |= case.known.session.broken_invariants
    return [each for each in _violations_in(run) if each.location not in usual][:1]


def _violations_in(run: Run) -> list[Violation]:
    calls = zip(run.writes, run.replies, strict=True)
    return list(filter(None, (violation_in(write.entry, reply) for write, reply in calls)))


def _is_ignored_repetition(case: Case, trial: Trial, run: Run) -> Judging[bool]:
    """Return whether a call and its copy leave the same as when they are sent in series."""
    known, (a, b), (alone, _, apart, _) = case.known, run.writes, case.references.runs
    if a != b or not known.outcome(run).has_effect_of(known.outcome(alone)):
        return False
    if a.entry not in (ignored := case.results.tally.one_job_at_a_time):
        in_job = trial.point if trial.is_late else case.references.in_job
        if not (yield from ignores_repetition(known, alone, apart, in_job)):
            return False
        ignored.append(a.entry)
    return True
