"""Selection of the writes that a load can repeat, by replays against a fresh system.

A refused write is tried with fewer unique texts, or with a new id of its own. The recorded plan has
already found where its other ids come from. A write that needs more, such as a full cart or
another role, is left out.
"""

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack

from planc.init.binding.nouns import USER
from planc.init.binding.offers import Page
from planc.init.binding.replay import Refusal, Replayer, Visit
from planc.init.binding.steps import (
    Origin,
    Repeat,
    Slot,
    Step,
    Unique,
    as_constant,
    slots_of,
)
from planc.init.learning.learned_load import Obstacle
from planc.init.recording.survey.request_templates import DISRUPTIVE
from planc_host.secret_variables import PASSWORD_FIELD

MAX_WRITES = 30
_MAX_SINGLES, _MAX_SECONDS = 8, 300.0

_Variant = dict[Slot, Origin | Repeat]


class Fitter:
    """Opens the session of some requests, and finds the writes that succeed twice in it."""

    def __init__(self, replayer: Replayer, send_twice: Callable[[Step], Refusal | None]) -> None:
        self._replayer, self._bound, self._send_twice = replayer, replayer.bound, send_twice
        self._deadline = time.monotonic() + _MAX_SECONDS
        self.writes: list[Step] = []
        """The writes that succeed each time, and that leave a trace which can be sought."""
        self.left_out: dict[Step, str] = {}
        """The other writes, each with the reason."""
        self._unusable = set(self._bound.omitted)

    def fit(self) -> None:
        bound = self._bound
        self._set_up()
        self._log_in()
        needed = {*step.needs for step in bound.steps}
        for step in bound.steps:
            if step.is_read or step.index in (*bound.account, *self._unusable):
                continue
            is_tried = step.index in needed or self._is_traceable(step)
            if is_tried and (reason := self._obstacle(step) or self._fit(step)):
                self._leave_out(step, reason)
            # The attempt that was accepted may have given up the only unique text.
            elif self._is_traceable(step):
                self.writes.append(step)
            else:
                self.left_out[step] = Obstacle.UNTRACEABLE
        for step in bound.steps:
            step.path = [as_constant(part) for part in step.path]

    def _leave_out(self, step: Step, reason: str) -> None:
        self.left_out[step] = reason
        self._unusable.add(step.index)

    def _set_up(self) -> None:
        """Send the sign-ups and the logins in their recorded order."""
        bound, replayer = self._bound, self._replayer
        for step in [bound.steps[index] for index in bound.account]:
            if step.index in bound.visits and replayer.session.cookies:
                bound.begin_visit(step)
            if step.entry_point != bound.steps[bound.account[0]].entry_point:
                self._leave_out(step, Obstacle.SECOND_LOGIN)
            elif refusal := self._enter(step):
                advice = "; record the sign-up too, or let the Compose file create the account"
                self._leave_out(step, refusal.described(advice if refusal.is_denial else ""))
            if step in self.left_out:
                bound.account.remove(step.index)

    def _log_in(self) -> None:
        """Open the session as a plan does after a crash, without anything from a sign-up."""
        bound, replayer = self._bound, self._replayer
        replayer.session = Visit(had_cookies=replayer.session.had_cookies)
        for index in bound.account:
            if index not in bound.sign_ups and self._enter(bound.steps[index]):
                bound.sign_ups.add(index)

    def _enter(self, step: Step) -> Refusal | None:
        visit, refusal = self._replayer.repeat(step)
        if refusal is None:
            self._replayer.session = visit
        return refusal

    def _obstacle(self, step: Step) -> str | None:
        """Return why a write is not even tried."""
        if step.is_writing_link:
            return Obstacle.LINK
        if step.index in self._bound.with_twins:
            return Obstacle.TWINS
        if DISRUPTIVE.search(step.route) and not (step.has_number or any(slots_of(step.path))):
            return Obstacle.DISRUPTIVE
        if self._changes_account(step):
            return Obstacle.CHANGES_ACCOUNT
        if len(self.writes) >= MAX_WRITES or time.monotonic() > self._deadline:
            return Obstacle.TOO_MANY
        if unusable := self._unusable.intersection(self._bound.prerequisites(step)):
            return f"it needs {self._bound.steps[min(unusable)].label}"
        return None

    def _is_traceable(self, step: Step) -> bool:
        return step.has_number or self._bound.subject(step) is not None

    def _changes_account(self, step: Step) -> bool:
        """With another password, address or name, the user could no longer log in."""
        bound = self._bound
        logins = (bound.steps[index] for index in bound.account if index not in bound.sign_ups)
        fields = {slot.name: slot.recorded for login in logins for slot in login.body_slots}
        passwords = [value for name, value in fields.items() if PASSWORD_FIELD.search(name)]
        if any(slot.recorded in passwords for slot in step.body_slots):
            return True
        has_new_key = any(isinstance(slot.origin, Unique) for slot in slots_of(step.path))
        if has_new_key or bound.subject(step) is not None:
            return False
        return any(
            step.method != "POST" or slot.recorded == fields[slot.name]
            for slot in step.body_slots
            if slot.is_typed and slot.name in fields and (bound.sign_ups or USER.search(slot.name))
        )

    def _fit(self, step: Step) -> str | None:
        """Keep the first variant with which a step repeats. Without one, return the reason."""
        if (refusal := self._attempt(step, {})) is None:
            return None
        if refusal.step is not step:
            return f"{refusal.step.label} failed: {refusal}"
        if refusal.page is None:
            return Obstacle.NEEDS_SET_UP if step.needs & self._bound.sign_ups else str(refusal)
        for variant in _variants(step, refusal.page):
            if (latest := self._attempt(step, variant)) is None:
                return None
            if time.monotonic() > self._deadline or (latest.page and latest.page.status == 429):
                break
        return str(refusal)

    def _attempt(self, step: Step, variant: _Variant) -> Refusal | None:
        """Send a variant twice, and undo it if it is refused."""
        with ExitStack() as undo:
            for slot, option in variant.items():
                slot.try_out(option, undo)
            if (refusal := self._send_twice(step)) is None:
                undo.pop_all()
        return refusal


def _variants(step: Step, refusal: Page) -> Iterator[_Variant]:
    for constants in _fewer_unique_texts(step, refusal):
        yield {
            slot: next(each for each in slot.options if not isinstance(each, Unique | Repeat))
            for slot in constants
        }
    # An id that the client chooses may be taken by the first call.
    for slot in step.slots:
        for option in slot.options[1:]:
            if isinstance(option, Unique):
                yield {slot: option}


def _fewer_unique_texts(step: Step, refusal: Page) -> Iterator[list[Slot]]:
    """Yield the texts to keep constant. One with a number may be too long, or no known word."""
    typed = [slot for slot in step.slots if slot.is_typed]
    named = [slot for slot in typed if refusal.json and slot.name in refusal.text]
    # Without a named text, this is a second attempt. A server that has just started may be busy.
    if named != typed:
        yield named
    if len(typed) > 1:
        for unique in typed[:_MAX_SINGLES]:
            yield [slot for slot in typed if slot is not unique]
    yield typed
