"""The judgement of one write that has met a fault, and of its retry.

Its reference is a run of the whole write. The judges of interruptions, slow commits and incidents
build on it.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from planc_runtime.races.judge.alarms import Advisory, Alarm, Excuse, unless_missed
from planc_runtime.races.judge.amounts import is_unbalanced, taken_again, taken_amounts
from planc_runtime.races.judge.broken_reads import broken_reads
from planc_runtime.races.judge.case import Case, Repairs
from planc_runtime.races.judge.oracle import (
    Difference,
    RunOutcome,
    differing,
    is_missing,
    judge_interruption,
    judge_retry,
)
from planc_runtime.races.judge.views import Views
from planc_runtime.races.record.answers import is_broken, is_page
from planc_runtime.races.record.attempts import Miss
from planc_runtime.races.record.calls import Start, StudiedCall, Write
from planc_runtime.races.record.changes import Aspect, is_amount, tables_at
from planc_runtime.races.record.facts import References
from planc_runtime.races.record.needs import (
    AtRest,
    Judging,
    NewReferences,
    Reread,
    Retry,
    RetryWithoutRemainder,
    ReturnTo,
    Twice,
)
from planc_runtime.races.record.runs import Order, Run, View
from planc_runtime.races.record.trials import Method, Trial, Void
from planc_vocabulary.overlaps import Harm

_RETRIES = 3


class DisturbedWrite:
    def __init__(self, case: Case) -> None:
        self._case, self._known, self._views = case, case.known, Views(case)

    @property
    def _references(self) -> References:
        return self._case.references

    @property
    def _whole(self) -> Run:
        return self._references.runs[0]

    @property
    def _write(self) -> Write:
        return self._whole.writes[0]

    @property
    def _entry(self) -> StudiedCall:
        return self._write.entry

    @property
    def _start(self) -> Start:
        return self._entry.start

    @property
    def _orders(self) -> Sequence[Order]:
        return [(), (self._write,)]

    @property
    def _has_restarted(self) -> bool:
        """Whether a start since the reference may have ended the login."""
        return self._references.starts != self._known.session.starts

    def _alarm(self, trial: Trial, run: Run) -> Alarm:
        return Alarm(Advisory.REMAINDER, self._entry, trial, run, (), {"whole": self._whole})

    def _judge_undisturbed(self, trial: Trial, run: Run, miss: Miss) -> Judging[list[Alarm]]:
        """Judge a write that was at most delayed, which may have made its service repeat a step."""
        order = [(0, each) for each in run.statements]
        alarm = replace(self._alarm(trial, run), order=order, is_undisturbed=True)
        alarms = alarm.of_violations((yield from self._case.violations(run)))
        if self._difference(run):
            alarms += yield from self._judge(alarm)
        return unless_missed(alarms, miss)

    def _with_excuse(self, trial: Alarm, alarms: list[Alarm]) -> list[Alarm]:
        """If a write is stored but for some bookkeeping, that is an excuse and no remainder."""
        if any(each.kind is not Advisory.REMAINDER for each in alarms):
            return alarms
        now, whole = map(self._known.outcome, (trial.run, self._whole))
        notes = self._known.relevance.bookkeeping.notes_in(whole.change)
        places = [
            each
            for each in differing(now.all_facts, whole.all_facts)
            if each.table in whole.change.tables and each not in whole.change.shared
        ]
        records = (each for each in places if each in now.facts or each in whole.facts)
        has_all_records = all(not each.row and each.table in notes for each in records)
        if places and now.facts and has_all_records and now.sent >= whole.sent:
            return [replace(trial, kind=Excuse.BOOKKEEPING, places=places)]
        return alarms

    def _outcome(self, run: Run) -> RunOutcome:
        """A service that starts again may send requests of its own to other routes."""
        outcome, routes = self._known.outcome(run), self._whole.sent
        sent = Counter({route: count for route, count in outcome.sent.items() if route in routes})
        # A request to another route of the same mock may be the refund of the first attempt.
        may_be_undone = tables_at(outcome.sent - sent)
        keyed = frozenset(each for each in run.with_several_keys if each.table not in may_be_undone)
        return replace(outcome, sent=sent, with_several_keys=keyed)

    def _difference(self, run: Run) -> Difference | None:
        outcome = self._outcome(run)
        difference = judge_interruption(outcome, self._outcome(self._whole))
        if difference and difference.needs_read and not outcome.facts:
            return difference if _may_block_retry(outcome) else None
        return difference

    def _judge(self, alarm: Alarm) -> Judging[list[Alarm]]:
        run = alarm.run
        if self._case.is_confirmation and (first := self._difference(run)) is not None:
            run = yield from self._after_repairs(run, first)
            if self._difference(run) is None:
                return [replace(alarm, kind=Advisory.REPAIRED, places=first.places)]
        if (difference := self._difference(run)) is None:
            return (yield from self._judge_reads(alarm, (yield from self._view_of(run))))
        alarm = replace(alarm, run=run, places=difference.places)
        view = yield from self._views.read(run)
        breakage = yield from broken_reads(self._case, run, self._start, self._orders)
        is_proven = not difference.harm.needs_decision
        if breakage.replies and not breakage.is_in_memory:
            kind = difference.harm if is_proven else Harm.BROKEN_REMAINDER
            return [replace(alarm, kind=kind, broken=breakage.replies)]
        if is_proven or self._outcome(run).acknowledged[0]:
            return (yield from self._judge_as_it_is(alarm, difference, view))
        if breakage.has_replaced_tables:
            if run.start.is_fresh:
                return [] if difference.needs_read else [alarm]
            yield from ReturnTo(run)
        return (yield from self._judge_retry(alarm, difference))

    def _orders_like(self, run: Run) -> Sequence[Order]:
        """No restore empties a cache, so it may have a write that this trial has not stored."""
        return self._orders[1:] if self._outcome(run).facts else self._orders

    def _view_of(self, run: Run) -> Judging[View]:
        if self._case.is_confirmation:
            return (yield from self._views.await_usual(run, self._start, self._orders_like(run)))
        return (yield from self._views.read_after_fault(run))

    def _judge_reads(self, alarm: Alarm, view: View) -> Judging[list[Alarm]]:
        """Judge the reads after a trial whose tables are right. This replaces the tables."""
        orders = self._orders_like(alarm.run)
        if not (discrepancy := (yield from self._views.discrepancy(view, self._start, orders))):
            return []
        kind = Harm.ALTERED_WRITE if alarm.is_acknowledged else Advisory.STALE_AFTER_ERROR
        return [replace(alarm, kind=kind, discrepancy=discrepancy)]

    def _judge_as_it_is(self, alarm: Alarm, found: Difference, view: View) -> Judging[list[Alarm]]:
        """Judge a write that nobody retries, or whose harm is beyond doubt."""
        run = alarm.run
        if not found.needs_read:
            return [replace(alarm, kind=self._kind_of(run, found))]
        discrepancy = yield from self._views.discrepancy(view, self._start, self._orders[1:])
        if discrepancy is None:
            return [] if self._is_bookkeeping(found, run) else [alarm]
        now, whole = (self._outcome(each).with_bookkeeping() for each in (run, self._whole))
        found = judge_interruption(now, whole) or found
        return [replace(alarm, kind=self._kind_of(run, found), discrepancy=discrepancy)]

    def _after_repairs(self, run: Run, difference: Difference) -> Judging[Run]:
        takes_amount = taken_amounts(*map(self._known.outcome, (run, self._whole)))
        is_final = self._outcome(run).acknowledged[0] and not difference.needs_read
        if (is_final and difference.harm is not Harm.DOUBLE_WRITE) or takes_amount:
            repairs = Repairs(run.change.tables)
            while (yield from repairs.pause()):
                if self._difference((yield from Reread(run))) is None:
                    break
        return (yield from AtRest(run))

    def _kind_of(self, run: Run, difference: Difference) -> Harm | Advisory:
        """A line that accepts what an error leaves must not accept it after a success."""
        outcome = self._outcome(run)
        if difference.harm.needs_decision and outcome.acknowledged[0]:
            return Harm.ALTERED_WRITE
        is_absent = difference.harm is Harm.PARTIAL_WRITE and not outcome.facts
        if is_absent and self._may_tell(run):
            return Advisory.DOUBTFUL_ACKNOWLEDGEMENT
        return difference.harm

    def _may_tell(self, run: Run) -> bool:
        """Return whether the words of the response may report an error that its status does not."""
        return is_page(run.replies[0])

    def _are_notes(self, difference: Difference) -> bool:
        notes = self._known.relevance.bookkeeping.notes_in(self._whole.change)
        return all(not place.row and place.table in notes for place in difference.places)

    def _is_bookkeeping(self, difference: Difference, run: Run) -> bool:
        records = {*self._outcome(run).facts, *self._outcome(self._whole).facts}
        return records.isdisjoint(difference.places)

    def _judge_retry(self, alarm: Alarm, before: Difference) -> Judging[list[Alarm]]:
        """Retry the write in the state that it has left, and compare it with the whole write."""
        part = self._outcome(alarm.run)
        if before.needs_read and part.facts and not self._may_matter(part):
            return []
        retried = at_once = yield from self._retried(alarm.run)
        if self._case.is_confirmation:
            retried = yield from self._after_repairs_of_retry(retried)
        view = yield from self._views.read(retried)
        is_locked_out = yield from self._is_locked_out(alarm, retried)
        if (found := (yield from self._difference_of_retry(retried))) is None:
            was_wrong = retried is not at_once and (yield from self._difference_of_retry(at_once))
            return [replace(alarm, kind=Advisory.REPAIRED)] if was_wrong else []
        if is_locked_out:
            return [] if before.needs_read else [alarm]
        alarm = replace(alarm, references={**alarm.references, "retried": retried})
        outcome, whole = self._outcome(retried), self._outcome(self._whole)
        lost = taken_again(part, outcome, whole)
        if is_unbalanced(part, whole):
            lost = taken_amounts(part, whole)
        if found.needs_read:
            orders = [(self._write,), (self._write, self._write)]
            if not (discrepancy := (yield from self._views.discrepancy(view, self._start, orders))):
                is_routine = self._is_bookkeeping(found, retried) and not lost
                kind = Excuse.BOOKKEEPING if is_routine else alarm.kind
                return [replace(alarm, kind=kind, places=found.places)]
            alarm = replace(alarm, discrepancy=discrepancy)
            runs = (retried, self._whole, self._case.evidence.twice[-1])
            found = judge_retry(*(self._outcome(e).with_bookkeeping() for e in runs)) or found
        if lost:
            return [replace(alarm, kind=Harm.LOST_AMOUNT, places=lost, counterparts=before.places)]
        alarm = replace(alarm, kind=found.harm, places=found.places, retry=retried.replies[-1])
        rows = (each for each in before.places if each.aspect is Aspect.ADDED)
        missing = [each for each in rows if is_missing(each, part.facts, whole.facts)]
        alarm = replace(alarm, counterparts=missing)
        if outcome.acknowledged[-1] and self._are_notes(found) and not found.needs_read:
            return [replace(alarm, kind=Advisory.MISSING_NOTE)]
        return [alarm]

    def _may_matter(self, part: RunOutcome) -> bool:
        """Return whether a retry or a read can show that some wrong bookkeeping does harm."""
        has_view = any(read.is_view for read in self._known.session.reads)
        return has_view or any(is_amount(place, part.facts) for place in part.facts)

    def _retried(self, run: Run) -> Judging[Run]:
        """Send the write again, as its user would."""
        for _ in range(_RETRIES):
            run = yield from Retry(run)
            if not is_broken(run.replies[-1]):
                break
        return run

    def _after_repairs_of_retry(self, retried: Run) -> Judging[Run]:
        """A sweeper may finish the first attempt, which leaves the write stored twice."""
        repairs = Repairs(retried.change.tables)
        while (yield from repairs.pause()):
            if self._outcome(retried).has_effect_of(self._outcome(self._whole)):
                break
            retried = yield from Reread(retried)
        return retried

    def _is_locked_out(self, alarm: Alarm, retried: Run) -> Judging[bool]:
        """Return whether the retry is refused without the remainder too, as if logged out."""
        may_end_login = alarm.trial.method is not Method.LOST_ANSWER
        if self._outcome(retried).acknowledged[-1]:
            return False
        if not (may_end_login and self._known.session.may_restore):
            return False
        return not self._entry.acknowledgement.matches((yield from RetryWithoutRemainder(retried)))

    def _difference_of_retry(self, retried: Run) -> Judging[Difference | None]:
        """This may replace the state of the tables."""
        evidence = self._case.evidence

        def difference() -> Difference | None:
            twice = evidence.twice[-1] if evidence.twice else self._whole
            return judge_retry(*map(self._outcome, (retried, self._whole, twice)))

        if difference() and self._has_restarted and not (yield from NewReferences()):
            raise Void
        while difference() and len(evidence.twice) < 2:
            yield from Twice(self._start, self._write)
        return difference()


def _may_block_retry(part: RunOutcome) -> bool:
    """Return whether a write has added bookkeeping, which may be its idempotency key.

    One that has removed some may have used up the token of its form, which a user fetches again.
    """
    aspects = {place.aspect for place in part.all_facts}
    return Aspect.ADDED in aspects and Aspect.REMOVED not in aspects
