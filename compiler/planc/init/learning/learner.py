"""The learning of one session's writes against a fresh system, phase by phase."""

import time
from collections.abc import Callable, Iterator, Sequence

from planc.init.binding.credentials import occurs_in
from planc.init.binding.offers import Page
from planc.init.binding.replay import Refusal, Replayer, Visit
from planc.init.binding.shapes import is_plain
from planc.init.binding.steps import BoundRequests, Step
from planc.init.learning.fitting import Fitter
from planc.init.learning.learned_load import LearnedLoad, Obstacle, ReadBack, Write
from planc.init.learning.read_back import is_action_link, is_harmless_read
from planc.init.learning.read_back_lists import (
    find_listing,
    is_creation,
    listing_of_change,
)
from planc.init.learning.stores.system_stores import SystemStores
from planc.init.learning.write_trials import WriteTrials
from planc.init.recording.plan_client import Send

Reach = Callable[[], Callable[[], frozenset[str]]]
"""Starts to count packets. Its result returns the services that have received any since."""
_MAX_READS = 12
_BURST, _BURST_SECONDS, _LISTED_SECONDS = 300, 4.0, 20.0
"""More writes than a scenario sends, and the time for them: with footprints, and without."""


class Learner:
    def __init__(self, bound: BoundRequests, send: Send, reach: Reach) -> None:
        self._bound, self._reach, self._replayer = bound, reach, Replayer(bound, send)
        self.learned_load = LearnedLoad(bound)
        self._reaches: dict[int, frozenset[str]] = {}
        self._trials: WriteTrials
        self._fitter = Fitter(self._replayer, self._send_twice)
        self._fitter.fit()
        self.learned_load.has_cookies |= self._replayer.session.had_cookies
        self._find_reads()

    def _find_reads(self) -> None:
        plain = {
            step.label: step
            for step in reversed(self._bound.steps)
            if is_harmless_read(self._bound, step)
            and step.index not in self._bound.closure(self._bound.account)
            and not self._bound.prerequisites(step)
            and step.answer.status // 100 != 3
        }
        for step in sorted(plain.values(), key=lambda each: each.index)[:_MAX_READS]:
            if self._send_twice(step) is None:
                self.learned_load.reads[step.index] = self._reaches[step.index]
                earlier = (
                    e for e in self._bound.steps[: step.index] if e.index not in self._bound.account
                )
                pages = Page(step.answer), self._replayer.read(self._replayer.session, step)
                has_rows = all(isinstance(each.json, list) and each.json for each in pages)
                if has_rows and all(each.is_read for each in earlier):
                    self.learned_load.filled.add(step.index)

    def _send_twice(self, step: Step) -> Refusal | None:
        """Unless a step is refused, note its duration and the services that it reaches twice."""
        found = []
        for _ in range(2):
            visit = self._replayer.session.copy()
            refusal = self._replayer.run(visit, self._bound.prerequisites(step))
            reached, began = self._reach(), time.monotonic()
            if refusal := refusal or self._replayer.run(visit, [step.index]):
                return refusal
            seconds = time.monotonic() - began
            found.append(reached())
            self.learned_load.has_cookies |= visit.had_cookies
        self.learned_load.slowest = max(self.learned_load.slowest, seconds)
        self._reaches[step.index] = found[0] & found[1]
        return None

    def prepare(self, stores: SystemStores, *, has_worker: bool) -> None:
        self._has_worker = has_worker
        self._trials = WriteTrials(
            self._replayer, self._fitter.writes, stores, has_worker=has_worker
        )
        self._trials.prepare()

    def send(self, *, is_held: bool) -> None:
        self._trials.send(is_held=is_held)

    def conclude(self) -> None:
        learned_load, trials = self.learned_load, self._trials
        results = list(trials.conclude(self._is_private))
        left_out = self._fitter.left_out | dict(trials.left_out)
        for step in self._bound.steps:
            if step.index not in self._bound.omitted and is_action_link(self._bound, step):
                left_out[step] = Obstacle.LINK
        writes = {write.step.index: write for write, _ in results}
        shown = [*self._showing(write, visits[0]) for write, visits in results]
        refusals, numbers = self._fill(results)
        for write, visits in results:
            # A page that names one record may list the others too, up to a limit.
            crowded = set(shown) - {*self._showing(write, visits[0])}
            write.reads = [each for each in write.reads if (write, each) not in crowded]
        for write, visits in results:
            step, subject = write.step, self._bound.subject(write.step)
            visit, refusal = self._replayer.repeat(step)
            is_change = subject in writes and not write.listing and not refusal
            if is_change and (created := writes[subject or 0].listing):
                later = numbers.get(created.number_of, [])
                sent = [*visits, visit]
                write.listing = listing_of_change(self._replayer, created, step, sent, later)
            write.reaches = self._reaches[step.index]
            # A quota may be used up by now, or a new record no longer on the first page.
            if refusal := refusals.get(step.index) or refusal:
                advice = " after many writes; raise the limit, if it has one"
                left_out[step] = refusal.described(advice)
            elif write.is_checked:
                write.withhold(self._is_private)
                learned_load.writes.append(write)
            elif places := write.footprint.left_out:
                left_out[step] = f"it shows only in {'; '.join(places)}"
            else:
                left_out[step] = Obstacle.NO_EFFECT
        learned_load.left_out = [(step.label, reason) for step, reason in left_out.items()]
        has_update = any(self._bound.subject(each.step) is not None for each in learned_load.writes)
        learned_load.doubts += (
            f"the end of the work of {each.label}"
            for each in trials.pending
            if each in trials.jobs
            or each.answer.status == 202
            or (self._has_worker and not has_update)
        )
        learned_load.job_seconds = trials.job_seconds

    def _is_private(self, text: str) -> bool:
        """A redirect to `/admin/` says nothing new about the user `admin`, and shows a success."""
        parts = (part for step in self._bound.steps for part in step.path)
        routes = {part for part in parts if isinstance(part, str) and is_plain(part)}
        return occurs_in(text, {secret.recorded for secret in self._bound.credentials} - routes)

    def _showing(self, write: Write, visit: Visit) -> Iterator[tuple[Write, ReadBack]]:
        for read in (each for each in write.reads if each.number_of is not None):
            page = self._replayer.read(visit, read.step)
            # A stale or lost record is for the checks to find.
            if not page.is_ok or str(visit.numbers[read.number_of or 0]) in page.text:
                yield write, read

    def _fill(
        self, results: Sequence[tuple[Write, list[Visit]]]
    ) -> tuple[dict[int, Refusal], dict[int, list[int]]]:
        """Send each creation many times, and find its list. Return its refusal and its numbers."""
        creations = [
            (write, visits) for write, visits in results if is_creation(self._bound, write.step)
        ]
        reads = [self._bound.steps[each] for each in self.learned_load.reads]
        refusals, bursts = {}, {}
        for write, visits in creations:
            step, needs_list = write.step, bool(reads) and not write.footprint.marks
            seconds = (_LISTED_SECONDS if needs_list else _BURST_SECONDS) / len(creations)
            deadline = time.monotonic() + seconds
            numbers = [each.numbers[step.index] for each in visits]
            while len(numbers) < _BURST and time.monotonic() < deadline:
                visit, refusal = self._replayer.repeat(step)
                if refusal and (refusal := self._replayer.repeat(step)[1]):
                    refusals[step.index] = refusal
                    break
                numbers += [visit.numbers[step.index]] if step.index in visit.numbers else []
            bursts[step.index] = numbers[len(visits) :]
            # A cached list that only a change refreshes must not pass for a full page.
            for change, _ in results:
                if self._bound.subject(change.step) == step.index:
                    self._replayer.repeat(change.step)
            write.listing = find_listing(self._replayer, step, reads, numbers, widens=needs_list)
        return refusals, bursts
