"""Selection of the writes that a load can repeat, by replays against a fresh system.

A refused write gets a few variants, each with another origin for some of its values. A write that
needs more, such as a full cart or another role, is left out.
"""

from __future__ import annotations

import itertools
import re
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack
from functools import partial
from types import UnionType

from planc.commands.init.binding.credentials import LONG
from planc.commands.init.binding.missing_origins import propose_missing_origins, spare_headers
from planc.commands.init.binding.nouns import USER
from planc.commands.init.binding.replay import Refusal, Replayer
from planc.commands.init.binding.shapes import is_opaque, is_plain
from planc.commands.init.binding.steps import (
    Credential,
    Fixed,
    FormField,
    Given,
    Origin,
    Pieces,
    Repeat,
    Slot,
    Step,
    Unique,
    as_constant,
    slots_of,
)
from planc.commands.init.learning.concealment import Concealment
from planc.commands.init.learning.lessons import Obstacle
from planc.commands.init.learning.sign_ups import sign_up
from planc.commands.init.recording.survey.request_templates import DISRUPTIVE
from planc_host.secret_variables import PASSWORD_FIELD, SECRET_FIELD

MAX_WRITES = 30
_MAX_VARIANTS, _MAX_SECONDS = 15, 300.0
_WORD = re.compile(r"[A-Za-z_/+-]+")
_Attempt = Callable[[], Refusal | None]
_Variant = Callable[[ExitStack], object]
"""Changes a script, and registers how to undo that."""


class Fitter:
    """Opens the session of a script, and finds the writes that succeed twice in it.

    There is no `concealment` for requests that planc has guessed, whose values are its own.
    """

    def __init__(self, replayer: Replayer, concealment: Concealment | None) -> None:
        self.replayer, self.concealment = replayer, concealment
        self._script = replayer.script
        self._deadline = time.monotonic() + _MAX_SECONDS
        self._outcomes: dict[int, bool] = {}
        self.writes: list[Step] = []
        """The writes that succeed each time, and that leave a trace which can be sought."""
        self.left_out: list[tuple[Step, str]] = []
        """The other writes, each with the reason."""

    def fit(self, *, own_passwords: bool) -> None:
        script = self._script
        for step in script.steps:
            if step.index in script.account:
                self._open(step, own_passwords=own_passwords)
            elif step.is_read or step.index in script.repeats:
                continue
            elif obstacle := self._obstacle(step):
                self.left_out.append((step, obstacle))
            elif self._repeats(step):
                # The variant that was accepted may have given up the only unique text.
                if self._is_traceable(step):
                    self.writes.append(step)
                else:
                    self.left_out.append((step, Obstacle.UNTRACEABLE))
        last_write = max((step.index for step in self.writes), default=0)
        script.one_time = [index for index in script.one_time if index < last_write]

    def _obstacle(self, step: Step) -> Obstacle | None:
        """Return why a write is not even tried."""
        if DISRUPTIVE.search(step.route) and not (step.has_number or any(slots_of(step.path))):
            return Obstacle.DISRUPTIVE
        if self._changes_account(step):
            return Obstacle.CHANGES_ACCOUNT
        if not self._is_traceable(step):
            return Obstacle.UNTRACEABLE
        if len(self.writes) >= MAX_WRITES or time.monotonic() > self._deadline:
            return Obstacle.TOO_MANY
        return None

    def _is_traceable(self, step: Step) -> bool:
        return step.has_number or self._script.subject(step) is not None

    def _changes_account(self, step: Step) -> bool:
        """With another password, address or name, the user could no longer log in."""
        script = self._script
        if any(slot.origin in script.account_credentials for slot in step.body_slots):
            return True
        has_new_key = any(isinstance(slot.origin, Unique) for slot in slots_of(step.path))
        if has_new_key or script.subject(step) is not None:
            return False
        logins = (script.steps[index] for index in script.account if index not in script.sign_ups)
        fields = {slot.name: slot.recorded for login in logins for slot in login.body_slots}
        return any(
            step.method != "POST" or slot.recorded == fields[slot.name]
            for slot in step.body_slots
            if slot.is_typed and slot.name in fields and (script.created or USER.search(slot.name))
        )

    def _open(self, step: Step, *, own_passwords: bool) -> None:
        """Send a step of the account, with a password of planc's own if it creates the account."""
        script = self._script
        earlier = (script.steps[index] for index in script.account if index < step.index)
        known = {slot.origin for other in earlier for slot in other.slots}
        known |= {slot.origin for header in step.headers.values() for slot in slots_of(header)}
        new = set(_passwords(step)) - known if own_passwords else set()
        cookies = self.replayer.session.cookies
        forms = [script.steps[index].form for index in script.created]
        is_sign_up = step.index in script.sign_ups or step.form in forms

        def attempt() -> Refusal | None:
            visit = self.replayer.session.copy()
            if step.index in script.visits and cookies:
                script.begin_visit(step)
            refusal = self.replayer.run(visit, [*script.prerequisites(step), step.index])
            if not (refusal and cookies):
                self.replayer.session = visit
            return refusal

        def note_creation() -> None:
            script.created |= {step.index} - script.logins
            # Without a login, the sign-up has to open each session.
            if script.logins:
                script.sign_ups |= script.created
            # The plan's clients have the cookies of the login, and not those of a later sign-up.
            if (
                step.index in script.sign_ups
                and min(script.logins, default=step.index) < step.index
            ):
                self.replayer.session.cookies = cookies

        denials = self.replayer.denials
        for password in new:
            password.is_made_up = True
        may_create = own_passwords and (new or is_sign_up)
        if may_create and self.concealment and sign_up(script, step, self.concealment, attempt):
            note_creation()
            return
        # A denial of everything new shows that this is a login, which one more failure may lock.
        is_login = self.replayer.denials > denials and step.index not in script.sign_ups
        if new and not is_login and attempt() is None:
            note_creation()
            return
        for password in new:
            password.is_made_up = False
        if refusal := self._search(step, attempt):
            script.account.remove(step.index)
            self._outcomes[step.index] = False
            advice = ""
            if _passwords(step) and refusal.page and 0 < refusal.page.status < 500:
                advice = "; record the sign-up too, or let the Compose file create the account"
            self.left_out.append((step, refusal.described(advice)))
        elif is_sign_up:
            note_creation()

    def _repeats(self, step: Step) -> bool:
        """Return whether a step succeeds twice. One that succeeds once becomes set-up."""
        if step.index not in self._outcomes:
            reason = self._fit(step)
            self._outcomes[step.index] = reason is None
            if reason:
                self.left_out.append((step, reason))
        return self._outcomes[step.index]

    def _fit(self, step: Step) -> str | None:
        """Return why a step does not repeat, if no variant of it does."""
        script, replayer = self._script, self.replayer
        for index in script.prerequisites(step):
            needed = script.steps[index]
            if not (needed.is_read or self._repeats(needed) or index in script.one_time):
                return f"it needs {needed.label}"
        for password in _passwords(step):
            if password not in replayer.values:
                password.is_made_up = step.index not in script.logins
        successes = []

        def attempt() -> Refusal | None:
            for _ in range(2):
                visit = replayer.session.copy()
                if refusal := replayer.run(visit, [*script.prerequisites(step), step.index]):
                    return refusal
                successes.append((visit, {slot: slot.options for slot in step.slots}))
            return None

        texts = {slot: slot.origin for slot in step.slots if slot.is_typed}
        ids = {slot: slot.origin for slot in slots_of(step.path)}
        denials = replayer.denials
        if (refusal := self._search(step, attempt)) is None:
            restored = [slot for slot in texts if not slot.is_typed]
            if len(restored) > 1 or replayer.denials > denials:
                for slot in restored:
                    self._vary_again(slot, texts[slot], attempt)
            if restored and all(slot.is_choice or slot.is_typed for slot in restored):
                replayer.denials = denials  # The denial of a word leads to no lockout.
            for slot, proposed in ids.items():
                self._share_id(slot, proposed)
            return None
        if successes and script.subject(step) is None:
            script.one_time.append(step.index)
            replayer.session, accepted = successes[0]
            for slot, options in accepted.items():
                slot.options = options
            return Obstacle.ONLY_ONCE
        return str(refusal) if refusal.step is step else f"{refusal.step.label} failed: {refusal}"

    def _share_id(self, slot: Slot, proposed: Origin) -> None:
        """Correct the same id in the paths that were not tried. A read is never fitted itself."""
        untried = (each for each in self._script.steps if each.index not in self._outcomes)
        for other in (each for step in untried for each in slots_of(step.path)):
            is_same = (other.name, other.origin) == (slot.name, proposed)
            if is_same and isinstance(slot.origin, Given) and slot.origin in other.options:
                other.choose(slot.origin)

    def _vary_again(self, slot: Slot, text: Origin, attempt: _Attempt) -> None:
        """Find out whether a text that a variant has restored is free, a choice or a key."""
        if (refusal := _try(partial(slot.try_out, text), attempt)) is None:
            return
        if refusal.reveals(slot):
            for other in self._script.slots:
                other.is_choice |= (other.name, other.recorded) == (slot.name, slot.recorded)
        elif _is_locked(refusal) and self.concealment and slot.origin == Fixed(slot.recorded):
            self.concealment.make_secret(slot, is_refused=True)

    def _search(self, step: Step, attempt: _Attempt) -> Refusal | None:
        """Keep the first variant with which an attempt succeeds. Otherwise return the refusal."""
        first = attempt()
        # A server that has just started may still be busy.
        if first and first.page and first.page.status in (0, 502, 503, 504):
            first = attempt()
        if first is None:
            return None
        propose_missing_origins(self.replayer, step)
        for variant in itertools.islice(self._variants(step, first), _MAX_VARIANTS):
            if (refusal := _try(variant, attempt)) is None:
                return None
            if time.monotonic() > self._deadline or (refusal.page and refusal.page.status == 429):
                break
        return first

    def _variants(self, step: Step, refusal: Refusal) -> Iterator[_Variant]:
        """Yield the ways to change a refused step, with the likeliest first."""
        if refusal.missing:
            yield from _other_origins([refusal.missing])
            return
        texts = [slot for slot in step.slots if slot.is_typed]
        # Keys come first, because a longer search would lock the account.
        if self.concealment:
            yield from self._recorded_keys(step, texts, refusal)
        if not _is_locked(refusal):
            yield from _recorded_words(texts, refusal)
        yield from _other_origins(step.slots, Given | Repeat)
        for headers in spare_headers(self.replayer, step):
            yield partial(_add_headers, self._script.steps, step, headers)
        yield from _other_origins(
            (slot for slot in step.slots if slot not in texts), Fixed | Unique
        )
        if texts:
            yield partial(_as_recorded, texts)

    def _recorded_keys(self, step: Step, texts: list[Slot], refusal: Refusal) -> Iterator[_Variant]:
        for password in _passwords(step):
            if password.is_made_up and password not in self._script.account_credentials:
                yield partial(_recorded_password, password)
        if keys := [slot for slot in texts if is_opaque(str(slot.recorded))]:
            yield partial(_as_recorded, keys)
        if step.spare_cookies:
            yield partial(_add_headers, self._script.steps, step, {"cookie": step.spare_cookies})
        if _is_locked(refusal) and keys != texts:
            yield partial(_as_recorded, texts)

    def drop_constants(self) -> None:
        """Spell out the values that were the same in the recording and in all replays."""
        for step in self._script.steps:
            for slot in step.slots:
                given = slot.options[0]
                fixed = next((each for each in slot.options if isinstance(each, Fixed)), None)
                if not (fixed and isinstance(given, Given)) or SECRET_FIELD.search(slot.name):
                    continue
                # The first issue of each project has the number 1, but only once it is created.
                if slot in step.path and self._is_new_id(slot, given):
                    continue
                if self.replayer.values.get(given) == {text := str(fixed.value)}:
                    slot.choose(fixed)
                    is_default = isinstance(given.source, FormField) or len(text) < LONG
                    slot.is_choice |= is_default and is_plain(text)
            step.path = [as_constant(each) for each in step.path]

    def _is_new_id(self, slot: Slot, given: Given) -> bool:
        """Return whether a part of a path comes from the write that creates such a record."""
        giver = self._script.steps[given.step]
        return given.step not in self._script.once and giver.has_number and giver.noun == slot.name


def _try(variant: _Variant, attempt: _Attempt) -> Refusal | None:
    """Apply a variant, and undo it if it is refused."""
    with ExitStack() as undo:
        variant(undo)
        if (refusal := attempt()) is None:
            undo.pop_all()
    return refusal


def _other_origins(slots: Iterable[Slot], kind: type | UnionType = object) -> Iterator[_Variant]:
    for slot in slots:
        for option in slot.options[1:]:
            if isinstance(option, kind):
                yield partial(slot.try_out, option)


def _recorded_words(texts: Sequence[Slot], refusal: Refusal) -> Iterator[_Variant]:
    """Restore the texts that may be members of an enumeration, but not all texts of a write."""
    complaint = refusal.page.text if refusal.page and refusal.page.json else ""
    named = tuple(slot for slot in texts if slot.name in complaint)
    words = tuple(slot for slot in texts if _WORD.fullmatch(str(slot.recorded)))
    for group in dict.fromkeys([named, words, *((slot,) for slot in texts)]):
        if 0 < len(group) < len(texts):
            yield partial(_as_recorded, group)


def _passwords(step: Step) -> list[Credential]:
    origins = (slot.origin for slot in step.body_slots if PASSWORD_FIELD.search(slot.name))
    return [origin for origin in origins if isinstance(origin, Credential)]


def _as_recorded(slots: Iterable[Slot], undo: ExitStack) -> None:
    for slot in slots:
        slot.try_out(Fixed(slot.recorded), undo)


def _is_locked(refusal: Refusal) -> bool:
    return refusal.page is not None and refusal.page.status in (401, 403, 419)


def _recorded_password(password: Credential, undo: ExitStack) -> None:
    undo.callback(setattr, password, "is_made_up", True)
    password.is_made_up = False


def _add_headers(
    steps: Sequence[Step], first: Step, headers: dict[str, Pieces], undo: ExitStack
) -> None:
    """Add headers to a step and to all others that follow the steps which give their values."""
    origins = (each.origin for pieces in headers.values() for each in slots_of(pieces))
    start = max((each.step + 1 for each in origins if isinstance(each, Given)), default=0)
    for step in (each for each in steps[start:] if each.door == first.door):
        undo.callback(setattr, step, "headers", step.headers)
        step.headers = headers | step.headers
