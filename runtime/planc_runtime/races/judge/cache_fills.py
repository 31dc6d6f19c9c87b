"""The judgement of a write that overlaps a read which fills a cache.

A stale entry that expires in time is only an advisory.
"""

from collections.abc import Sequence
from dataclasses import replace

from planc_runtime.races.judge.alarms import Advisory, Alarm, unless_missed
from planc_runtime.races.judge.case import Case, Repairs
from planc_runtime.races.judge.discrepancies import Discrepancy, discrepancy_among
from planc_runtime.races.judge.server_errors import server_errors
from planc_runtime.races.judge.stale_reads import await_expiry, with_lifetime
from planc_runtime.races.record.answers import is_broken
from planc_runtime.races.record.attempts import Miss
from planc_runtime.races.record.needs import EmptyCache, Judging, Perform, Read
from planc_runtime.races.record.runs import Run, View
from planc_runtime.races.record.trials import Trial
from planc_vocabulary.overlaps import Harm


def judge_cache_fill(case: Case, trial: Trial) -> Judging[list[Alarm]]:
    attempt, run = yield from case.perform(Perform(trial))
    (read, _, _), write = run.writes
    usual = case.evidence.views[run.start, (write,)]
    alarm = Alarm(Harm.STALE_READ, read, trial, run, (), {}, attempt.order, attempt.held)
    alarms = alarm.of_violations((yield from case.violations(run)))
    alarms = alarms or (yield from _stale_read(case, alarm, usual))
    if not any(is_broken(view[read]) for view in usual):
        alarms += yield from server_errors(alarm, (), attempt.held_for)
    yield from EmptyCache(run.start, write)
    has_tested = alarms or _is_stored(case, run)
    return unless_missed(alarms, attempt.miss or (None if has_tested else Miss.NEEDLESS))


def _is_stored(case: Case, run: Run) -> bool:
    """Without a write, no answer is old. That of the read itself may have any form."""
    outcome = case.known.outcome(run)
    return outcome.acknowledged[-1] and bool(outcome.facts)


def _stale_read(case: Case, alarm: Alarm, usual: Sequence[View]) -> Judging[list[Alarm]]:
    """Only a confirmation waits for the old answer to expire."""
    read, run = alarm.culprit, alarm.run

    def discrepancy() -> Judging[Discrepancy | None]:
        return discrepancy_among((yield from Read(run, [read])), usual)

    def is_stale() -> Judging[bool]:
        return (yield from discrepancy()) is not None

    found, repairs = None, Repairs()
    while (yield from repairs.pause()):
        found = (yield from discrepancy()) if _is_stored(case, run) else None
        if found is None or not case.is_confirmation:
            break
    if found is None:
        return []
    found = yield from with_lifetime(run, found)
    if case.is_confirmation:
        yield from await_expiry(case, run, read, is_stale)
    expires = case.results.waits.expires_after_overlap.get(read)
    return [
        replace(alarm, kind=Advisory.REPAIRED if expires else Harm.STALE_READ, discrepancy=found)
    ]
