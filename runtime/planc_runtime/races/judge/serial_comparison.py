"""The comparison of one overlap with the serial runs of its pair.

It covers the answers, the tables, the requests to mocks and the reads. Reads come last, because
their serial runs replace the state that the trial has left.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from planc_runtime.races.judge import answer_values
from planc_runtime.races.judge.alarms import Advisory, Alarm, Excuse
from planc_runtime.races.judge.answer_values import Orders
from planc_runtime.races.judge.broken_reads import broken_reads
from planc_runtime.races.judge.case import Case
from planc_runtime.races.judge.discrepancies import Discrepancy
from planc_runtime.races.judge.lost_jobs import lost_jobs
from planc_runtime.races.judge.oracle import (
    Difference,
    RunOutcome,
    Serial,
    judge_effects,
    judge_overlap,
    possible_orders,
)
from planc_runtime.races.judge.relevance import CLOCK_STEP
from planc_runtime.races.judge.stale_reads import await_expiry
from planc_runtime.races.judge.views import Views
from planc_runtime.races.record.answers import is_broken, is_throttled
from planc_runtime.races.record.calls import Write
from planc_runtime.races.record.flow_requests import SentRequests, requests_of
from planc_runtime.races.record.needs import Judging, NewReferences, ReturnTo, SerialOrders, Wait
from planc_runtime.races.record.runs import Order, Run, View
from planc_runtime.races.record.sql_traces import mentions
from planc_vocabulary.overlaps import Harm

_MAY_BE_RANDOM = (Harm.NOT_SERIAL, Harm.UNFINISHED_WRITE, Harm.BOTH_SUCCEED)
"""A value that no equal run has shown to be random yet makes a difference with these names."""
_OF_READS = (Harm.BROKEN_READ, Harm.STALE_READ)
"""These may be in a service's memory, so a trial's tables do not show them a second time."""


@dataclass(slots=True)
class SerialComparison:
    case: Case
    own_references: list[Sequence[Run]] | None = None
    """They replace those of the subject if the flows of the trial have sent other requests."""

    @property
    def references(self) -> list[Sequence[Run]]:
        """Each has the runs A, B, AB and BA. The last one is the reference."""
        return self.own_references or [each.runs for each in self.case.evidence.references]

    @property
    def serial(self) -> Serial:
        return Serial(*map(self.outcome, self.references[-1]))

    @property
    def _equal_runs(self) -> list[Orders]:
        return [Orders(*each[2:]) for each in self.references]

    def outcome(self, run: Run) -> RunOutcome:
        known = self.case.known
        return replace(known.outcome(run), renewed=known.relevance.renewals(run.change))

    def alarms(self, alarm: Alarm, *, were_apart: bool) -> Judging[list[Alarm]]:
        """Judge the latest run. `alarm` has its evidence, and any kind."""
        found = yield from self._alarms(alarm, were_apart=were_apart)
        of_reads = [each for each in found if each.kind in _OF_READS]
        has_harm = any(each.fails and each.kind not in _OF_READS for each in found)
        # A call that was refused and has stored nothing fits into any order.
        is_open = has_harm or all(self.outcome(alarm.run).acknowledged)
        if not (is_open and (writes := self._with_requests_of(alarm.run))):
            return found
        other = yield from self._for_requests(alarm.run, writes)
        references = dict(zip(alarm.references, other.references[-1][2:], strict=True))
        alarm = replace(alarm, run=replace(alarm.run, writes=writes), references=references)
        # A cache now has the answers of the last serial run, so a stale answer means nothing.
        again = yield from other._alarms(alarm, were_apart=were_apart)
        again = [each for each in again if each.kind is not Harm.STALE_READ]
        excuse = [replace(alarm, kind=Excuse.OTHER_REQUESTS)] if has_harm else []
        return (of_reads + again) or excuse

    def _with_requests_of(self, run: Run) -> tuple[Write, Write] | None:
        """Return calls that repeat the requests of an overlap, if a serial order sent others.

        Fresh records have other ids in each run, so their requests cannot be repeated.
        """
        if run.start.is_fresh or not self.case.known.session.may_restore:
            return None
        (a, b), (only_a, only_b, ab, ba) = run.writes, self.references[-1]
        in_orders = list(zip(ab.replies, ba.replies, strict=True))
        if a == b and not all(map(requests_of, ab.replies)):
            # The page withdraws its form after one use, so it has refused a second submission.
            return None
        first, second = (
            SentRequests.of(reply, (*alone.replies, *ordered))
            for reply, alone, ordered in zip(run.replies, (only_a, only_b), in_orders, strict=True)
        )
        sent = zip((first, second), in_orders, strict=True)
        if all(own is None or all(map(own.were_sent_by, replies)) for own, replies in sent):
            return None
        if a == b and first and second and first.were_sent_by(run.replies[1]):
            second = first
        return a._replace(requests=first), b._replace(requests=second)

    def _for_requests(self, run: Run, writes: tuple[Write, Write]) -> Judging[SerialComparison]:
        """Return a comparison with new serial runs, and bring back the tables of a trial."""
        other = SerialComparison(self.case, [(yield from SerialOrders(run.start, writes, ()))])
        if self.case.is_confirmation:
            yield from other._repeat_references()
        yield from ReturnTo(run)
        return other

    def _repeat_references(self) -> Judging[None]:
        if self.own_references is None:
            yield from NewReferences()
            return
        earlier = self.own_references[-1]
        in_order = earlier[2]
        a, b = in_order.writes
        self.own_references.append((yield from SerialOrders(in_order.start, (a, b), earlier)))

    def _alarms(self, alarm: Alarm, *, were_apart: bool) -> Judging[list[Alarm]]:
        run = alarm.run
        if self._is_one_call(run):
            return [self._with_wrong_answers(alarm)]
        effects = judge_effects(self.outcome(run), self.serial, were_apart=were_apart)
        found = [replace(alarm, kind=effects.harm, places=effects.places)] if effects else []
        if of_state := (yield from self._judge_state(alarm)):
            found.append(of_state)
        return found or self._minor_difference(alarm)

    def _with_wrong_answers(self, alarm: Alarm) -> Alarm:
        """Its places are what the calls have stored, so that a line can name their table."""
        return replace(alarm, kind=Harm.WRONG_ANSWER, places=sorted(self.outcome(alarm.run).facts))

    def _minor_difference(self, alarm: Alarm) -> list[Alarm]:
        """Return how a trial with the right records differs from each serial order, if it does."""
        outcome, serial = self.outcome(alarm.run), self.serial
        if not possible_orders(outcome, serial):
            return [self._with_wrong_answers(alarm)]
        if batched := judge_effects(outcome, serial, were_apart=True):
            # The bodies are not compared, so only the plan can say that one request serves both.
            return [replace(alarm, kind=Harm.LOST_JOB, places=batched.places)]
        has_tested = any(outcome.acknowledged) and not any(map(is_throttled, alarm.run.replies))
        if has_tested and (minor := self._difference(alarm.run)):
            return [replace(alarm, kind=Excuse.BOOKKEEPING, places=minor.places)]
        return []

    def _judge_state(self, alarm: Alarm) -> Judging[Alarm | None]:
        case, run = self.case, alarm.run
        difference = self._difference(run)
        is_open = difference is None or difference.needs_read or difference.harm in _MAY_BE_RANDOM
        view = (yield from self._view(run, has_right_tables=difference is None)) if is_open else {}
        # If the tables prove the harm, the reads only add to the evidence of its confirmation.
        is_proven = not is_open and case.known.session.may_restore and not case.is_confirmation
        if not is_proven and (difference or any(map(is_broken, (*run.replies, *view.values())))):
            breakage = yield from broken_reads(case, run, run.start, self._orders(run))
            alarm = replace(alarm, broken=breakage.replies)
        is_doubtful = is_open and (difference or self._has_unusual_answer(run))
        if is_doubtful and len(self.references) == 1:
            yield from Wait(self.references[0][-1].answered + CLOCK_STEP - case.known.now)
            yield from self._repeat_references()
            difference = self._difference(run)
        if difference is not None:
            alarm = replace(
                alarm,
                kind=difference.harm,
                places=difference.places,
                counterparts=difference.counterparts,
            )
            if difference.culprit is not None:
                alarm = replace(alarm, culprit=run.writes[difference.culprit].entry)
        if alarm.broken and is_open:
            return replace(alarm, kind=Harm.BROKEN_READ)
        if difference is None:
            return self._wrong_answer(alarm) or (yield from self._stale_read(alarm, view))
        if not difference.needs_read:
            return alarm
        if discrepancy := (yield from Views(case).discrepancy(view, run.start, self._orders(run))):
            return replace(alarm, discrepancy=discrepancy)
        if difference.harm is Harm.UNFINISHED_WRITE:
            return replace(alarm, kind=Advisory.REMAINDER)
        if not all(self.outcome(run).acknowledged):
            return None
        return self._wrong_answer(alarm) or replace(alarm, kind=Advisory.BOOKKEEPING)

    def _difference(self, run: Run) -> Difference | None:
        outcome, serial = self.outcome(run), self.serial
        bookkeeping = self.case.known.relevance.bookkeeping
        notes = bookkeeping.notes_in(run.change)
        difference = judge_overlap(outcome, serial, notes, bookkeeping.histories)
        entries = [write.entry for write in run.writes]
        is_unnamed = difference and difference.harm is Harm.NOT_SERIAL
        if is_unnamed and (lost := lost_jobs(entries, outcome, serial)):
            return Difference(Harm.LOST_UPDATE, lost)
        return difference

    def _is_one_call(self, run: Run) -> bool:
        """Return whether a call and its copy are stored once, and both answers say so."""
        (a, b), (alone, _, in_series, _) = run.writes, self.references[-1]
        is_as_one = a == b and self.outcome(run).has_effect_of(self.outcome(alone))
        return is_as_one and answer_values.name_one_new_row(run, in_series)

    def _view(self, run: Run, *, has_right_tables: bool) -> Judging[View]:
        """If the tables are right, a confirmation gives a cache the time to follow them."""
        views = Views(self.case)
        if not (has_right_tables and self.case.is_confirmation):
            return (yield from views.read(run))
        orders = self._orders_like(run)
        view = yield from views.await_usual(run, run.start, orders)
        if discrepancy := views.known_discrepancy(view, run.start, orders):

            def is_stale() -> Judging[bool]:
                present = yield from views.read(run, among=[discrepancy.read])
                return views.known_discrepancy(present, run.start, orders) is not None

            yield from await_expiry(self.case, run, discrepancy.read, is_stale)
        return view

    def _orders_like(self, run: Run) -> list[Order]:
        """Return the serial runs that leave the same tables, or else all that may apply."""
        (a, b), now = run.writes, self.outcome(run).facts
        runs = zip(((a,), (b,), (a, b), (b, a)), self.serial, strict=True)
        return [order for order, outcome in runs if outcome.facts == now] or self._orders(run)

    def _stale_read(self, alarm: Alarm, view: View) -> Judging[Alarm | None]:
        case, run = self.case, alarm.run
        found = yield from Views(case).discrepancy(view, run.start, self._orders_like(run))
        if found is None:
            return None
        expires = case.results.waits.expires_after_overlap.get(found.read)
        if expires is None and case.is_confirmation:
            # It is new in this repetition, so only the next one can await its end.
            return replace(alarm, kind=Advisory.NOT_RECURRING, discrepancy=found)
        kind = Advisory.REPAIRED if expires else Harm.STALE_READ
        return replace(alarm, kind=kind, culprit=found.read, discrepancy=found)

    def _wrong_answer(self, alarm: Alarm) -> Alarm | None:
        run, references = alarm.run, self._equal_runs
        if not all(self.outcome(run).acknowledged):
            return None
        if dead := answer_values.dead_value(run, references[-1]):
            culprit = run.writes[1 - dead.call].entry
            lost = replace(alarm, kind=Harm.LOST_UPDATE, culprit=culprit)
            return replace(lost, places=[dead.place], discrepancy=dead.answer)
        if len(references) == 1 or not (unusual := self._unusual_answer(run)):
            return None
        if wrong := answer_values.answer_of_no_order(run, references):
            return replace(alarm, kind=Harm.NOT_SERIAL, discrepancy=wrong)
        return replace(self._with_wrong_answers(alarm), discrepancy=unusual)

    def _has_unusual_answer(self, run: Run) -> bool:
        return all(self.outcome(run).acknowledged) and self._unusual_answer(run) is not None

    def _unusual_answer(self, run: Run) -> Discrepancy | None:
        """Serial runs await each job, so they do not show what a call reads of a pending one."""
        of_jobs = {table for write in run.writes for table in write.entry.late.tables}
        for alone in self.references[-1][:2] if of_jobs else ():
            own = [each for each in alone.trace if each.time <= alone.answered]
            if not own or any(mentions(e, of_jobs) for e in own if "INSERT" not in e.label):
                return None
        return answer_values.unlike_answer(run, self._equal_runs)

    def _orders(self, run: Run) -> list[Order]:
        return orders_of(run.writes, has_refusal=not all(self.outcome(run).acknowledged))


def orders_of(writes: Sequence[Write], *, has_refusal: bool) -> list[Order]:
    a, b = writes
    return [(a, b), (b, a), (), (a,), (b,)] if has_refusal else [(a, b), (b, a)]
