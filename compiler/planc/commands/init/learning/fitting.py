"""Selection of the writes that a load can repeat, by replays against a fresh system.

A refused write gets a few variants, with fewer new texts or with another source for an id. A write
that needs more, such as a full cart or another role, is left out.
"""

from __future__ import annotations

import itertools
import time
from collections.abc import Iterator
from contextlib import ExitStack

from planc.commands.init.binding.nouns import USER
from planc.commands.init.binding.replay import Refusal, Replayer, Visit
from planc.commands.init.binding.steps import (
    Credential,
    Fixed,
    Origin,
    Repeat,
    Slot,
    Step,
    Unique,
    as_constant,
    slots_of,
)
from planc.commands.init.learning.lessons import Obstacle
from planc.commands.init.recording.survey.request_templates import DISRUPTIVE
from planc_host.secret_variables import PASSWORD_FIELD

MAX_WRITES = 30
_MAX_VARIANTS, _MAX_SECONDS = 20, 300.0

_Variant = dict[Slot, Origin | Repeat]


class Fitter:
    """Opens the session of a script, and finds the writes that succeed twice in it."""

    def __init__(self, replayer: Replayer) -> None:
        self._replayer, self._script = replayer, replayer.script
        self._deadline = time.monotonic() + _MAX_SECONDS
        self.writes: list[Step] = []
        """The writes that succeed each time, and that leave a trace which can be sought."""
        self.left_out: dict[Step, str] = {}
        """The other writes, each with the reason."""
        self._unusable: set[int] = set()

    def fit(self) -> None:
        script = self._script
        self._set_up()
        self._log_in()
        needed = {index for step in script.steps for index in step.needs}
        for step in script.steps:
            if step.is_read or step.index in (*script.account, *script.omitted, *self._unusable):
                continue
            is_first = step.index not in script.repeats
            is_tried = step.index in needed or (is_first and self._is_traceable(step))
            if is_tried and (reason := self._obstacle(step) or self._fit(step)):
                self._leave_out(step, reason)
            # The variant that was accepted may have given up the only unique text.
            elif is_first and self._is_traceable(step):
                self.writes.append(step)
            elif is_first:
                self.left_out[step] = Obstacle.UNTRACEABLE
        for step in script.steps:
            step.path = [as_constant(part) for part in step.path]

    def _leave_out(self, step: Step, reason: str) -> None:
        self.left_out[step] = reason
        self._unusable.add(step.index)

    def _set_up(self) -> None:
        """Send the sign-ups and the logins in their recorded order."""
        script, replayer = self._script, self._replayer
        for step in [script.steps[index] for index in script.account]:
            if step.index in script.visits and replayer.session.cookies:
                script.begin_visit(step)
            if step.door != script.steps[script.account[0]].door:
                self._leave_out(step, Obstacle.SECOND_LOGIN)
            elif refusal := self._enter(step):
                advice = "; record the sign-up too, or let the Compose file create the account"
                self._leave_out(step, refusal.described(advice if refusal.is_denial else ""))
            if step in self.left_out:
                script.account.remove(step.index)

    def _log_in(self) -> None:
        """Open the session as a plan does after a crash, without anything from a sign-up."""
        script, replayer = self._script, self._replayer
        signed_up = replayer.session
        replayer.session = Visit(had_cookies=signed_up.had_cookies)
        for index in script.account:
            if index not in script.sign_ups and self._enter(script.steps[index]):
                script.sign_ups.add(index)
        if script.may_sign_up_again and script.sign_ups.issuperset(script.account):
            replayer.session, script.sign_ups = signed_up, set()

    def _enter(self, step: Step) -> Refusal | None:
        visit, refusal = self._replayer.repeat(step)
        if refusal is None:
            self._replayer.session = visit
        return refusal

    def _obstacle(self, step: Step) -> str | None:
        """Return why a write is not even tried."""
        if step.is_writing_link:
            return Obstacle.LINK
        if DISRUPTIVE.search(step.route) and not (step.has_number or any(slots_of(step.path))):
            return Obstacle.DISRUPTIVE
        if self._changes_account(step):
            return Obstacle.CHANGES_ACCOUNT
        if len(self.writes) >= MAX_WRITES or time.monotonic() > self._deadline:
            return Obstacle.TOO_MANY
        if unusable := self._unusable.intersection(self._script.prerequisites(step)):
            return f"it needs {self._script.steps[min(unusable)].label}"
        return None

    def _is_traceable(self, step: Step) -> bool:
        return step.has_number or self._script.subject(step) is not None

    def _changes_account(self, step: Step) -> bool:
        """With another password, address or name, the user could no longer log in."""
        script = self._script
        logins = (script.steps[index] for index in script.account if index not in script.sign_ups)
        fields = {slot.name: slot.recorded for login in logins for slot in login.body_slots}
        passwords = [value for name, value in fields.items() if PASSWORD_FIELD.search(name)]
        if any(slot.recorded in passwords for slot in step.body_slots):
            return True
        has_new_key = any(isinstance(slot.origin, Unique) for slot in slots_of(step.path))
        if has_new_key or script.subject(step) is not None:
            return False
        return any(
            step.method != "POST" or slot.recorded == fields[slot.name]
            for slot in step.body_slots
            if slot.is_typed and slot.name in fields and (script.sign_ups or USER.search(slot.name))
        )

    def _fit(self, step: Step) -> str | None:
        """Keep the first variant with which a step repeats. Without one, return the reason."""
        if (first := self._attempt(step, {})) is None:
            return None
        ids = {slot: slot.origin for slot in slots_of(step.path)}
        for variant in itertools.islice(_variants(step, first), _MAX_VARIANTS):
            if (refusal := self._attempt(step, variant)) is None:
                self._share_ids(ids)
                return None
            if time.monotonic() > self._deadline or (refusal.page and refusal.page.status == 429):
                break
        if first.missing and first.step.needs & self._script.sign_ups:
            return Obstacle.NEEDS_SET_UP
        return str(first) if first.step is step else f"{first.step.label} failed: {first}"

    def _attempt(self, step: Step, variant: _Variant) -> Refusal | None:
        """Send a variant twice, and undo it if it is refused."""
        with ExitStack() as undo:
            for slot, option in variant.items():
                slot.try_out(option, undo)
            for _ in range(2):
                _, refusal = self._replayer.repeat(step)
                if refusal:
                    return refusal
            undo.pop_all()
        return None

    def _share_ids(self, proposals: dict[Slot, Origin]) -> None:
        """Correct the same ids in the paths of the reads, which are never fitted themselves."""
        reads = (step for step in self._script.steps if step.is_read)
        for other in (slot for read in reads for slot in slots_of(read.path)):
            for slot, proposed in proposals.items():
                is_same = (other.name, other.origin) == (slot.name, proposed)
                if is_same and slot.origin in other.options:
                    other.choose(slot.origin)


def _variants(step: Step, refusal: Refusal) -> Iterator[_Variant]:
    """Yield the ways to change a refused step, with the likeliest first."""
    if refusal.missing:
        yield from ({refusal.missing: option} for option in refusal.missing.options[1:])
        return
    if refusal.page and refusal.page.status in (0, 502, 503, 504):
        yield {}  # A server that has just started may still be busy.
    constants: _Variant = {
        slot: option
        for slot in step.slots
        for option in reversed(slot.options)
        if slot.is_typed and isinstance(option, Fixed | Credential)
    }
    # A text with a number may be too long, or no member of an enumeration.
    complaint = refusal.page.text if refusal.page and refusal.page.json else ""
    groups = [tuple(slot for slot in constants if slot.name in complaint)]
    groups += [(slot,) for slot in constants]
    groups += [tuple(slot for slot in constants if slot is not free) for free in constants]
    for group in dict.fromkeys(groups):
        if 0 < len(group) < len(constants):
            yield {slot: constants[slot] for slot in group}
    # In a fresh system, the ids of several records are equal.
    for slot in step.slots:
        yield from ({slot: option} for option in slot.options[1:] if option != constants.get(slot))
    if constants:
        yield constants
