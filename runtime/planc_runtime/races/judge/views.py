"""What the structured reads of a block show, and whether that tells a trial from serial runs."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from planc_runtime.races.judge.case import LONGEST_PERIOD, Case, Repairs
from planc_runtime.races.judge.discrepancies import Discrepancy, discrepancy_among
from planc_runtime.races.judge.relevance import CLOCK_STEP, Relevance
from planc_runtime.races.record.answers import is_broken
from planc_runtime.races.record.calls import Start, StudiedCall, views_among
from planc_runtime.races.record.changes import tables_at
from planc_runtime.races.record.needs import Judging, Read, ReadInSeries, Wait
from planc_runtime.races.record.runs import Order, Run, View
from planc_runtime.races.record.sql_traces import mentions

_POLL = 0.5


@dataclass(frozen=True, slots=True)
class Views:
    """The comparison for one trial. Serial runs are made only on demand."""

    case: Case

    def read(self, run: Run, among: Collection[StudiedCall] | None = None) -> Judging[View]:
        reads = views_among(e for e in self.case.known.session.reads if among is None or e in among)
        return (yield from Read(run, reads)) if reads else {}

    def read_after_fault(self, run: Run) -> Judging[View]:
        """The first read after a fault may only make the service notice a broken connection."""
        view = yield from self.read(run)
        broken = [read for read, reply in view.items() if is_broken(reply)]
        return {**view, **(yield from self.read(run, among=broken))}

    def await_usual(self, run: Run, start: Start, orders: Sequence[Order]) -> Judging[View]:
        """Give the reads time to show what they have shown after one of some orders."""
        view, repairs = (yield from self.read_after_fault(run)), Repairs()
        while self.known_discrepancy(view, start, orders) and (yield from repairs.pause()):
            view = yield from self.read(run)
        return view

    def known_discrepancy(
        self, view: View, start: Start, orders: Sequence[Order]
    ) -> Discrepancy | None:
        """Like `discrepancy`, but only with the serial runs that have been made so far."""
        known = (seen for order in orders if (seen := self.case.evidence.views[start, order]))
        found = [discrepancy_among(view, seen) for seen in known]
        return found[0] if found and all(found) else None

    def discrepancy(
        self, view: View, start: Start, orders: Sequence[Order]
    ) -> Judging[Discrepancy | None]:
        """Compare a view with those after some orders. This replaces the state of the tables."""
        if not view:
            return None
        found = None
        for order in dict.fromkeys(orders):
            if (found := (yield from self._discrepancy_after(view, start, order))) is None:
                return None
        subject, repeated = self.case.subject.number, self.case.results.waits.repeated_later
        if unrepeated := [e for e in orders if (subject, start, e) not in repeated]:
            yield from Wait(CLOCK_STEP)
        for order in dict.fromkeys(unrepeated):
            # A later run shows what follows the clock, and a second read what reads change.
            repeated.add((subject, start, order))
            yield from ReadInSeries(start, order)
            yield from ReadInSeries(start, order, is_new_run=False)
            if (found := discrepancy_among(view, self.case.evidence.views[start, order])) is None:
                return None
        return found

    def _discrepancy_after(
        self, view: View, start: Start, order: Order
    ) -> Judging[Discrepancy | None]:
        seen = self.case.evidence.views[start, order]
        # Views from before and after a trial show which values only depend on the clock.
        wanted = max(2, len(seen) + 1)
        while len(seen) < wanted and (not seen or discrepancy_among(view, seen)):
            yield from ReadInSeries(start, order)
        broken = (read for read in view if all(is_broken(each[read]) for each in (view, *seen)))
        self.case.results.tally.broken_in_series.update((read, order) for read in broken)
        found = discrepancy_among(view, seen)
        if found and may_show_timer(found.read, self.case.known.relevance):
            yield from self._outlast_timers(view, start, order)
        return discrepancy_among(view, seen)

    def _outlast_timers(self, view: View, start: Start, order: Order) -> Judging[None]:
        """Two quick runs agree on a value that a timer changes, so one of them has to last."""
        known, outlasted = self.case.known, self.case.results.waits.outlasted
        if (key := (self.case.subject.number, start, order)) in outlasted:
            return
        yield from ReadInSeries(start, order)
        end = known.now + LONGEST_PERIOD
        while discrepancy_among(view, self.case.evidence.views[start, order]):
            if known.now >= end:
                outlasted.add(key)
                return
            yield from Wait(_POLL)
            yield from ReadInSeries(start, order, is_new_run=False)


def may_show_timer(read: StudiedCall, relevance: Relevance) -> bool:
    timed = tables_at(relevance.timed)
    # The queries of a read are unknown on SQLite, and behind a view.
    return bool(timed) and (not read.trace or any(mentions(each, timed) for each in read.trace))
