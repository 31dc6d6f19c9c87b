"""The learning of one session's writes against a fresh system, phase by phase."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator, Sequence
from functools import partial

from planc.commands.init.binding.binder import login_carriers, script_of
from planc.commands.init.binding.credentials import Credentials, occurs_in
from planc.commands.init.binding.offers import Page
from planc.commands.init.binding.replay import RATE_WINDOW, Refusal, Replayer, Visit
from planc.commands.init.binding.steps import Fixed, MadeUp, Step
from planc.commands.init.learning.concealment import Concealment
from planc.commands.init.learning.effects import Effects
from planc.commands.init.learning.fitting import Fitter
from planc.commands.init.learning.lessons import Lesson, ReadBack, Write
from planc.commands.init.learning.own_accounts import (
    hand_over,
    keep_login_repeatable,
    wanted_writes,
)
from planc.commands.init.learning.read_back_lists import (
    find_listing,
    find_single_record,
    is_creation,
    listing_of_change,
)
from planc.commands.init.learning.shared_session import SessionReplay
from planc.commands.init.learning.stores.system_stores import SystemStores
from planc.commands.init.learning.value_probes import ValueProbes
from planc.commands.init.learning.write_trials import WriteTrials
from planc.commands.init.learning.writing_links import WritingLinks
from planc.commands.init.recording.exchanges import Exchange
from planc.commands.init.recording.plan_client import Send
from planc.commands.init.recording.survey.request_templates import DISRUPTIVE

Reach = Callable[[], Callable[[], frozenset[str]]]
"""Starts to count packets. Its result returns the services that have received any since."""
_MAX_READS = 12
_OWN_SHARE = 4
"""How many times fewer writes the flows with their own users send."""
_BURST, _BURST_SECONDS, _LISTED_SECONDS = 300, 4.0, 20.0
"""More writes than a scenario sends, and the time for them: with footprints, and without."""


def sessions_of(exchanges: Sequence[Exchange]) -> list[list[Exchange]]:
    """Split a recording if several of its ports have logins of their own."""
    if len({each.door for each in exchanges}) < 2:
        return [list(exchanges)]
    script = script_of(exchanges, [], Credentials({}))
    doors = list(dict.fromkeys(script.steps[each].door for each in script.account))
    is_shared = any(
        script.steps[e].door != step.door
        for step in script.steps
        if step.door in doors[1:]
        for e in step.needs
    )
    apart = [] if is_shared else doors[1:]
    rest = [each for each in exchanges if each.door not in apart]
    return [rest, *([each for each in exchanges if each.door == door] for door in apart)]


class Learner:
    """`variables` has the secrets that are named already, and gets the new ones.

    With the learner of the `shared` session, it learns what that one has left to new users.
    """

    def __init__(
        self,
        exchanges: Sequence[Exchange],
        send: Send,
        reach: Reach,
        notes: list[str],
        variables: dict[str, str] | None = None,
        *,
        is_guessed: bool = False,
        shared: Learner | None = None,
        stores: SystemStores | None = None,
    ) -> None:
        variables = {} if variables is None else variables
        self._shared = shared
        self._again = partial(
            Learner, exchanges, send, reach, [], variables, shared=self, stores=stores
        )
        self._left_out: dict[int, str] = {}

        def fitted(
            notes: list[str], *, is_own: bool, carriers: Collection[str] = ()
        ) -> tuple[Replayer, Fitter, Concealment | None]:
            credentials = Credentials(variables)
            known = shared.lesson if shared else None
            script = script_of(exchanges, notes, credentials, known, carriers)
            replayer = Replayer(script, send)
            concealment = None if is_guessed else Concealment(replayer.script, credentials)
            effects = Effects(replayer, stores) if stores and not is_guessed else None
            fitter = Fitter(replayer, concealment, effects)
            if shared:
                fitter.fit_with_own_accounts(wanted_writes(shared.lesson))
            else:
                fitter.fit(own_passwords=is_own)
            return replayer, fitter, concealment

        self._reach = reach
        self._replayer, self._fitter, self._concealment = fitted(notes, is_own=True)
        script = self._replayer.script
        is_renamed = any(isinstance(each.origin, MadeUp) for each in script.slots)
        is_own = is_renamed or any(each.is_made_up for each in script.credentials)
        # A form may answer a wrong password like the right one, and rights may go with a name.
        has_failed = (is_own and not self._fitter.writes) or (
            is_renamed and self._fitter.was_denied
        )
        # If no made-up account was accepted, what looked like a sign-up may be an ordinary write.
        carriers = () if is_own else login_carriers(exchanges)
        if (has_failed or carriers) and not shared:
            replayer, fitter, concealment = fitted([], is_own=False, carriers=carriers)
            if len(fitter.writes) > len(self._fitter.writes):
                self._replayer, self._fitter, self._concealment = replayer, fitter, concealment
        self._script = self._replayer.script
        self.lesson = Lesson(self._script, is_recorded=not is_guessed)
        self.lesson.has_cookies = self._replayer.session.had_cookies
        self._trials: WriteTrials
        self._reaches = {each.index: self._reached_by(each) for each in self._fitter.writes}
        self._fitter.drop_constants()
        if self._concealment:
            ValueProbes(self._replayer, self._concealment).probe_stored(self._fitter.writes)
        self._find_reads()

    def with_own_accounts(self) -> Learner | None:
        """After `conclude`, begin the lesson in which each flow has its own users, if it can."""
        if not (self.lesson.is_recorded and self._script.created):
            keep_login_repeatable(self.lesson)
            return None
        return self._again()

    @property
    def numbers(self) -> list[int]:
        return self._replayer.used

    def _find_reads(self) -> None:
        plain = {
            step.label: step
            for step in reversed(self._script.steps)
            if step.is_read
            and step.index not in self._script.closure(self._script.once)
            and not self._script.prerequisites(step)
            and not DISRUPTIVE.search(step.route)
            and step.answer.status // 100 != 3
        }
        for step in sorted(plain.values(), key=lambda each: each.index)[:_MAX_READS]:
            if (services := self._reached_by(step)) is not None:
                self.lesson.reads[step.index] = services
                earlier = (
                    e for e in self._script.steps[: step.index] if e.index not in self._script.once
                )
                pages = Page(step.answer), self._replayer.read(self._replayer.session, step)
                has_rows = all(isinstance(each.json, list) and each.json for each in pages)
                if has_rows and all(each.is_read for each in earlier):
                    self.lesson.filled.add(step.index)

    def _reached_by(self, step: Step) -> frozenset[str] | None:
        """Return the services that a step reaches twice, or None if it fails."""
        found = []
        for _ in range(2):
            visit = self._replayer.session.copy()
            refusal = self._replayer.run(visit, self._script.prerequisites(step))
            reached, began = self._reach(), time.monotonic()
            if refusal or self._replayer.run(visit, [step.index]):
                return None
            seconds = time.monotonic() - began
            found.append(reached())
            self.lesson.has_cookies |= visit.had_cookies
        self.lesson.slowest = max(self.lesson.slowest, seconds)
        return found[0] & found[1]

    def prepare(self, stores: SystemStores, *, has_worker: bool) -> None:
        self._stores, self._has_worker = stores, has_worker
        if self._concealment and not self._shared:
            self._find_writing_links(self._concealment)
        self._trials = WriteTrials(
            self._replayer, self._fitter.writes, stores, has_worker=has_worker
        )
        self._trials.prepare()

    def _find_writing_links(self, concealment: Concealment) -> None:
        self._stores.snapshot(self._replayer.used)  # The first write may have created the database.
        links = WritingLinks(
            self._replayer, Effects(self._replayer, self._stores), concealment, self._fitter.writes
        )
        for step in links.find():
            self._fitter.fit_link(step)
            self._reaches[step.index] = self._reached_by(step)
        self._left_out |= {step.index: reason for step, reason in links.left_out}

    def send(self, *, is_held: bool) -> None:
        self._trials.send(is_held=is_held)

    def conclude(self) -> None:
        lesson, trials = self.lesson, self._trials
        private = self._concealment.private_values() if self._concealment else []
        results = list(trials.conclude(partial(occurs_in, secrets=private)))
        left_out = [*self._fitter.left_out, *trials.left_out]
        writes = {write.step.index: write for write, _ in results}
        shown = [e for write, visits in results for e in self._showing(write, visits[0])]
        refusals, numbers = self._fill(results)
        for write, visits in results:
            # A page that names one record may list the others too, up to a limit.
            crowded = set(shown) - {*self._showing(write, visits[0])}
            write.reads = [each for each in write.reads if (write, each) not in crowded]
        for write, visits in results:
            step, subject = write.step, self._script.subject(write.step)
            visit, refusal = self._replay(step)
            is_change = subject in writes and not write.listing and not refusal
            if is_change and (created := writes[subject or 0].listing):
                later = numbers.get(created.number_of, [])
                sent = [*visits, visit]
                write.listing = listing_of_change(self._replayer, created, step, sent, later)
            if not write.is_checked and lesson.is_recorded and not self._shared:
                reads = [self._script.steps[each] for each in lesson.reads]
                write.listing = find_single_record(self._replayer, step, reads)
            write.reaches = self._reaches[step.index] or frozenset()
            # A quota may be used up by now, or a new record no longer on the first page.
            if refusal := refusals.get(step.index) or refusal:
                left_out.append(
                    (step, refusal.described(" after many writes; raise the limit, if it has one"))
                )
            elif write.is_checked:
                lesson.writes.append(write)
            else:
                whom = " to another client" * lesson.has_cookies
                reason = f"no table and no recorded read shows its effect{whom}"
                if places := write.footprint.left_out:
                    reason = f"it shows only in {'; '.join(places)}"
                left_out.append((step, reason))
        self._forget_searched_lists()
        if lesson.is_recorded:
            lesson.preparations = self._fitter.spare([each.step for each in lesson.writes])
        if self._stores.databases:
            repeatable = list(writes.values())
            lesson.session = SessionReplay(
                self._replayer, repeatable, self._fitter.harmful
            ).session()
            lesson.has_cookies |= lesson.session.has_cookies
        if self._concealment:
            self._conceal(self._concealment, private)
        has_update = any(self._script.subject(each.step) is not None for each in lesson.writes)
        lesson.doubts += (
            f"the end of the work of {each.label}"
            for each in trials.pending
            if each in trials.jobs
            or each.answer.status == 202
            or (self._has_worker and not has_update)
        )
        lesson.job_seconds = trials.job_seconds
        reasons = {step.index: reason for step, reason in left_out}
        if self._shared:
            hand_over(self._shared.lesson, lesson)
        (self._shared or self)._explain(reasons, lesson.writes)

    def _forget_searched_lists(self) -> None:
        """A list that has become the search for one record shows no others."""
        lesson, script = self.lesson, self._script
        for index in [each for each in lesson.reads if script.prerequisites(script.steps[each])]:
            del lesson.reads[index]
        for write in lesson.writes:
            if write.listing and write.listing.step.index not in lesson.reads:
                write.listing = None

    def _explain(self, reasons: dict[int, str], writes: Sequence[Write]) -> None:
        """Name each write that neither lesson checks, with the latest reason."""
        self._left_out |= reasons
        checked = {each.step.index for each in (*self.lesson.writes, *writes)}
        found = (
            (self._script.steps[k].label, v) for k, v in self._left_out.items() if k not in checked
        )
        self.lesson.left_out = list(dict.fromkeys(found))

    def _conceal(self, concealment: Concealment, private: Sequence[str]) -> None:
        lesson = self.lesson
        probes = ValueProbes(self._replayer, concealment)
        sent = [*lesson.checked_steps, *lesson.reads, *lesson.session.steps]
        sent += (each.index for each in lesson.preparations)
        probes.probe_rest([each.step for each in lesson.writes], sent)
        secrets = (
            {e.recorded for e in self._shared.lesson.script.credentials} if self._shared else ()
        )
        for slot in self._script.slots:
            if slot.origin == Fixed(slot.recorded) and slot.recorded in secrets:
                concealment.make_secret(slot)
        concealment.finish()
        self._script.credentials = concealment.secrets
        hidden = [*private, *concealment.private_values()]
        for write in {*lesson.writes, *lesson.session.writes}:
            write.withhold(partial(occurs_in, secrets=hidden))

    def _showing(self, write: Write, visit: Visit) -> Iterator[tuple[Write, ReadBack]]:
        for read in (each for each in write.reads if each.number_of is not None):
            page = self._replayer.read(visit, read.step)
            # A stale or lost record is for the checks to find.
            if not page.is_ok or str(visit.numbers[read.number_of or 0]) in page.text:
                yield write, read

    def _replay(self, step: Step) -> tuple[Visit, Refusal | None]:
        for _ in range(2):
            visit = self._replayer.session.copy()
            refusal = self._replayer.run(visit, [*self._script.prerequisites(step), step.index])
            # The load of a plan stays below a limit for each second.
            if not (refusal and refusal.page and refusal.page.status == 429):
                break
            time.sleep(RATE_WINDOW)
        return visit, refusal

    def _fill(
        self, results: Sequence[tuple[Write, list[Visit]]]
    ) -> tuple[dict[int, Refusal], dict[int, list[int]]]:
        """Send each creation many times, and find its list. Return its refusal and its numbers."""
        # Any write of a new user may use up a stock, or a limit on logins.
        is_own = self._script.has_own_accounts
        creations = [e for e in results if is_own or is_creation(self._script, e[0].step)]
        count = _BURST // _OWN_SHARE if is_own else _BURST
        reads = [self._script.steps[each] for each in self.lesson.reads]
        refusals, bursts = {}, {}
        for write, visits in creations:
            step, needs_list = write.step, bool(reads) and not write.footprint.marks
            seconds = (_LISTED_SECONDS if needs_list or is_own else _BURST_SECONDS) / len(creations)
            deadline = time.monotonic() + seconds
            numbers = [each.numbers[step.index] for each in visits]
            while len(numbers) < count and time.monotonic() < deadline:
                visit, refusal = self._replay(step)
                if refusal and (refusal := self._replay(step)[1]):
                    refusals[step.index] = refusal
                    break
                numbers += [visit.numbers[step.index]] if step.index in visit.numbers else []
            bursts[step.index] = numbers[len(visits) :]
            # A cached list that only a change refreshes must not pass for a full page.
            for change, _ in results:
                if self._script.subject(change.step) == step.index:
                    self._replay(change.step)
            write.listing = find_listing(self._replayer, step, reads, numbers, widens=needs_list)
        return refusals, bursts
