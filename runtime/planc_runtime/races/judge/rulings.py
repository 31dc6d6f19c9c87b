"""The ruling on one trial: its attempt, the plan's lines about it, and its confirmation."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from planc_runtime.races.judge.alarms import Advisory, Alarm, Excuse, is_new_among
from planc_runtime.races.judge.cache_fills import judge_cache_fill
from planc_runtime.races.judge.case import Case
from planc_runtime.races.judge.causes import cause_of
from planc_runtime.races.judge.incidents import judge_incident
from planc_runtime.races.judge.interruptions import InterruptedWrite
from planc_runtime.races.judge.overtaking import judge_job_and_call, judge_saving_read
from planc_runtime.races.judge.pairs import judge_pair
from planc_runtime.races.judge.slow_commits import SlowlyCommittedWrite
from planc_runtime.races.judge.stack_results import ListedTrial, StackResults
from planc_runtime.races.record.entries import ConfirmedCause
from planc_runtime.races.record.needs import Confirm, FurtherTimers, Judging, SwitchToFreshRecords
from planc_runtime.races.record.runs import Violation
from planc_runtime.races.record.trials import (
    Ending,
    Method,
    Needless,
    NoFreshRecords,
    SubjectKind,
    Trial,
    Void,
)

_REPETITIONS, REPETITIONS_WITHOUT_HOLD = 3, 40
_JUDGES: Mapping[SubjectKind, Callable[[Case, Trial], Judging[list[Alarm]]]] = {
    SubjectKind.PAIR: judge_pair,
    SubjectKind.INTERRUPTION: lambda case, trial: InterruptedWrite(case).judge(trial),
    SubjectKind.SLOW_COMMIT: lambda case, trial: SlowlyCommittedWrite(case).judge(trial),
    SubjectKind.INCIDENT: judge_incident,
    SubjectKind.JOB_AND_CALL: judge_job_and_call,
    SubjectKind.SAVING_READ: judge_saving_read,
    SubjectKind.CACHE_FILL: judge_cache_fill,
}


class Ruling(NamedTuple):
    ending: Ending
    alarms: Sequence[Alarm] = ()
    """All that the trial has shown, whether or not an earlier one has shown the same."""


def rule_on(case: Case, trial: Trial) -> Judging[Ruling]:
    """Judge a trial, and enter what it has shown in the results."""
    try:
        ruling = yield from _ruling(case, trial)
    except Needless:
        ruling = Ruling(Ending.NOT_NEEDED)
    except Void:
        is_repeated = yield from SwitchToFreshRecords()
        ruling = Ruling(Ending.NEEDS_FRESH_RECORDS if is_repeated else Ending.VOID)
    except NoFreshRecords:
        ruling = Ruling(Ending.NO_FRESH_RECORDS)
    case.results.list_trial(ListedTrial(case.subject, trial, *ruling))
    return ruling


def _ruling(case: Case, trial: Trial) -> Judging[Ruling]:
    results, tally = case.results, case.results.tally
    reported = len(results.reported)
    unreported = {
        Ending.UNCONFIRMED: tally.unconfirmed,
        Ending.ALLOWED: tally.allowed,
        Ending.EXCUSED: tally.excused,
    }
    counts = {ending: len(each) for ending, each in unreported.items()}
    alarms = yield from _attempt(case, trial)
    known = [each for each in alarms if not is_new_among(each, results.alarms)]
    alarms = [each for each in alarms if is_new_among(each, results.alarms)]
    tally.done[trial.method] += 1
    if trial.method.is_overlap and len(set(case.subject.entries)) == 1:
        tally.overlapped.add(case.subject.entries[0].position)
    confirmed = [each for each in alarms if _has_confirmed_cause(each, results)]
    alarms = [each for each in alarms if not _has_confirmed_cause(each, results)]
    for alarm in confirmed:
        results.report(alarm)
    for alarm in (each for each in alarms if each.fails):
        results.suspect(alarm)
    # Periodic writes would use up the repetitions, and the confirmation may show those of
    # another timer.
    if (yield from _has_met_timer(alarms)):
        return Ruling(Ending.REPEATED, alarms)
    if failures := [alarm for alarm in alarms if alarm.fails]:
        alarms = yield from _confirmed(replace(case, is_confirmation=True), failures)
        if (yield from _has_met_timer(alarms)):
            return Ruling(Ending.REPEATED, alarms)
        results.waits.precedents.update(filter(None, map(_precedent_of, alarms)))
    for alarm in alarms:
        results.report(alarm)
    if found := [*known, *alarms, *(alarm for _, alarm in results.reported[reported:])]:
        return Ruling(Ending.ALARMING, found)
    endings = (ending for ending, each in unreported.items() if len(each) > counts[ending])
    return Ruling(next(endings, Ending.NO_DIFFERENCE))


def _attempt(case: Case, trial: Trial) -> Judging[list[Alarm]]:
    """Return the alarms that need a confirmation. An invariant that stays false needs none."""
    results, is_secondary = case.results, case.known.relevance.bookkeeping.is_secondary
    alarms = []
    for found in (yield from _JUDGES[case.subject.kind](case, trial)):
        alarm = replace(found, places=sorted(found.places, key=is_secondary))
        if isinstance(alarm.kind, Violation):
            results.report(alarm)
        elif isinstance(alarm.kind, Excuse) and not alarm.is_forbidden_by(results.rules):
            results.tally.excused.append(alarm)
        elif (rest := alarm.without_allowed(results.rules)) is None:
            results.tally.allowed.append(alarm)
        else:
            alarms.append(replace(rest, is_forbidden=rest.is_forbidden_by(results.rules)))
    return alarms


def _has_confirmed_cause(alarm: Alarm, results: StackResults) -> bool:
    """Return whether the same harm has recurred with the same call, or with the same statements."""
    alike = (each for each in results.alarms if each.fails and each.kind is alarm.kind)
    is_shared = _precedent_of(alarm) in results.waits.precedents
    return alarm.fails and (is_shared or any(map(alarm.has_cause_of, alike)))


def _precedent_of(alarm: Alarm) -> ConfirmedCause | None:
    cause = cause_of(alarm)
    return ConfirmedCause(alarm.symptom, cause) if cause else None


def _has_met_timer(alarms: Sequence[Alarm]) -> Judging[bool]:
    doubtful = [each for each in alarms if each.fails or each.kind is Advisory.BOOKKEEPING]
    if not doubtful:
        return False
    places = [*alarm.places for alarm in doubtful]
    runs = [run for alarm in doubtful for run in (alarm.run, *alarm.references.values())]
    return (yield from FurtherTimers(places, runs))


def _confirmed(case: Case, alarms: Sequence[Alarm]) -> Judging[list[Alarm]]:
    """Repeat the serial runs and the trial, with more time for late work."""
    trial, entries = alarms[0].trial, case.subject.entries
    repetitions = REPETITIONS_WITHOUT_HOLD if trial.method is Method.NO_HOLD else _REPETITIONS
    is_repeated, jobs = False, [each.late for each in entries]
    with suppress(NoFreshRecords):
        for _ in range(repetitions if (yield from Confirm()) else 0):
            try:
                again = yield from _attempt(case, trial)
            except Void as void:
                is_repeated |= isinstance(void, Needless)
                continue
            if any(each.fails or each.kind is Advisory.REPAIRED for each in again):
                return again
            is_repeated = True
    if is_repeated and jobs != [each.late for each in entries]:
        return []  # The first attempt was read before a job that has only now been found.
    if is_repeated:
        once = (replace(each, kind=Advisory.NOT_RECURRING) for each in alarms)
        return [replace(e, is_forbidden=e.is_forbidden_by(case.results.rules)) for e in once]
    case.results.tally.unconfirmed += alarms
    return []
