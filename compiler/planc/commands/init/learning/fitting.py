"""Choice among the options of a script's values, by replays against a fresh system."""

from __future__ import annotations

import itertools
import re
import time
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import ExitStack
from dataclasses import replace
from functools import partial

from planc.commands.init.binding.credentials import LONG
from planc.commands.init.binding.missing_origins import propose_missing_origins, spare_headers
from planc.commands.init.binding.nouns import ID, USER, short_name
from planc.commands.init.binding.offers import Page
from planc.commands.init.binding.replay import Refusal, Replayer, Visit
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
    anchor_of,
    as_constant,
    slots_of,
)
from planc.commands.init.learning.concealment import Concealment
from planc.commands.init.learning.effects import Effects
from planc.commands.init.learning.sign_ups import sign_up
from planc.commands.init.recording.survey.request_templates import DISRUPTIVE
from planc_host.secret_variables import PASSWORD_FIELD, SECRET_FIELD

MAX_WRITES = 30
_MAX_ATTEMPTS, _MAX_SECONDS = 35, 300.0
_MAX_EFFECT_ATTEMPTS, _EFFECT_SECONDS = 10, 1.0
_WORD = re.compile(r"[A-Za-z_/+-]+")
_Change = Callable[[ExitStack], object]
"""Changes a script, and registers how to undo that."""


class Fitter:
    """Makes the writes of a script repeatable, and opens the session that they need.

    There is no `concealment` for requests that planc has guessed, whose values are its own.
    """

    def __init__(
        self, replayer: Replayer, concealment: Concealment | None, effects: Effects | None
    ) -> None:
        self._concealment, self._effects = concealment, effects
        self._replayer, self._script = replayer, replayer.script
        self._deadline = time.monotonic() + _MAX_SECONDS
        self._outcomes: dict[int, bool] = {}
        self._unused: dict[tuple[int, ...], Visit] = {}
        self.writes: list[Step] = []
        """The writes that succeed each time, and that leave a trace which can be sought."""
        self.left_out: list[tuple[Step, str]] = []
        """The other writes, each with the reason."""
        self.was_denied = False
        """Whether the account lacked the right to one of them."""

    def fit(self, *, own_passwords: bool) -> None:
        script = self._script
        for step in (
            each for each in script.steps if not each.is_read or each.index in script.account
        ):
            self._keep_login_name(step)
            if step.index in script.account:
                self._open(step, own_passwords=own_passwords)
            elif step.index in script.repeats:
                continue
            elif _is_disruptive(step):
                self.left_out.append((step, "it may end the session or empty the database"))
            elif self._changes_account(step):
                self.left_out.append((step, "it may change the account"))
            elif not self._may_be_traced(step):
                self.left_out.append((step, "it sends no text, and names no recorded record"))
            elif len(self.writes) >= MAX_WRITES or time.monotonic() > self._deadline:
                self.left_out.append((step, "one recording adds only so much; record it by itself"))
            elif not self._repeats(step):
                continue
            elif step.has_number or script.subject(step) is not None:
                self.writes.append(step)
            else:
                self.left_out.append(
                    (step, "it accepts no unique text, and names no recorded record")
                )
        # A search may have sent a write that the system now relies on, and that works only once.
        script.one_time += (
            e.index for e in self.spare(self.writes) if self._replayer.accepted[e.index] == 1
        )
        script.one_time = [e for e in script.one_time if any(e < w.index for w in self.writes)]

    def fit_with_own_accounts(self, wanted: Collection[int]) -> None:
        script = self._script
        for step in (each for each in script.steps if each.index in wanted):
            has_user = not script.sign_ups.isdisjoint(script.closure([step.index]))
            has_time = len(self.writes) < MAX_WRITES and time.monotonic() < self._deadline
            if has_user and has_time and not _is_disruptive(step) and self._repeats(step):
                if step.has_number or script.subject(step) is not None:
                    self.writes.append(step)
                else:
                    self.left_out.append((step, "it accepts no unique text"))

    def fit_link(self, step: Step) -> None:
        if self._repeats(step):
            self.writes = sorted([*self.writes, step], key=lambda each: each.index)

    def spare(self, writes: Sequence[Step]) -> list[Step]:
        """Return the other writes that have prepared the system on which some writes succeeded."""
        script, last = self._script, max((each.index for each in writes), default=0)
        sent = script.closure([*script.once, *(each.index for each in writes)])
        return [
            step
            for step in script.steps[:last]
            if self._replayer.accepted[step.index]
            and not (step.is_read or step.index in sent or script.has_own_accounts)
            and script.subject(step) is None
        ]

    @property
    def harmful(self) -> set[Step]:
        """The writes that may end the session, change the account or empty the database."""
        others = (e for e in self._script.steps if not e.is_read and e not in self.writes)
        if self._script.has_own_accounts:
            return {each for each in others if not self._outcomes.get(each.index)}
        return {each for each in others if _is_disruptive(each) or self._changes_account(each)}

    def _may_be_traced(self, step: Step) -> bool:
        if step.has_number or self._script.records(step):
            return True
        # A record may be created empty, and get its text from an update.
        if texts := [each for each in self._earlier_changes(step) if each.has_number]:
            step.after = {*step.after, texts[0].index}
            return True
        return any(step.index in each.needs for each in self._script.steps[step.index :])

    def _keep_login_name(self, step: Step) -> None:
        """The edit of a seeded user's profile must not vary the name with which it logs in."""
        script = self._script
        if script.created or step.index in script.account:
            return
        logins = (slot for each in script.account for slot in script.steps[each].body_slots)
        names = {(each.name, each.recorded): each for each in logins if USER.search(each.name)}
        typed = [each for each in step.body_slots if isinstance(each.options[0], Unique)]
        same = [each for each in typed if (each.name, each.recorded) in names]
        for slot in same if same != typed else ():
            slot.choose(Repeat(names[slot.name, slot.recorded]))

    def _changes_account(self, step: Step) -> bool:
        script = self._script
        if step.carries_login:
            return False
        if any(each.origin in script.account_credentials for each in step.body_slots):
            return True
        # With another address or name, the user could no longer log in.
        logins = (script.steps[each] for each in script.account if each not in script.sign_ups)
        names = {e.name: e.recorded for login in logins for e in login.body_slots}
        typed = (e for e in step.body_slots if isinstance(e.options[0], Unique) and e.name in names)
        is_renamed = any(step.method != "POST" or e.recorded == names[e.name] for e in typed)
        is_new_key = any(isinstance(each.origin, Unique) for each in slots_of(step.path))
        return (
            bool(script.created) and is_renamed and script.subject(step) is None and not is_new_key
        )

    def _open(self, step: Step, *, own_passwords: bool) -> None:
        """Send a step of the account, with a password of planc's own if it creates the account."""
        script = self._script
        known = {e.origin for i in script.account if i < step.index for e in script.steps[i].slots}
        known |= {e.origin for each in step.headers.values() for e in slots_of(each)}
        new = {e for e in _passwords(step) if e not in known} if own_passwords else set()
        cookies = self._replayer.session.cookies
        forms = [script.steps[each].form for each in script.created]
        is_sign_up = step.index in script.sign_ups or step.form in forms

        def attempt() -> Refusal | None:
            visit = self._replayer.session.copy()
            if step.index in script.visits and cookies:
                script.begin_visit(step)
            refusal = self._replayer.run(visit, [*script.prerequisites(step), step.index])
            if not (refusal and cookies):
                self._replayer.session = visit
            return refusal

        def note_creation() -> None:
            script.created |= {step.index} - script.logins
            # Without a login, the sign-up has to open each session.
            script.sign_ups |= script.created if script.logins else set()
            # The plan's clients have the cookies of the login, and not those of a later sign-up.
            if step.index in script.sign_ups and any(e < step.index for e in script.logins):
                self._replayer.session.cookies = cookies

        denials = self._replayer.denials
        for each in new:
            each.is_made_up = True
        may_create = own_passwords and (new or is_sign_up)
        if may_create and self._concealment and sign_up(script, step, self._concealment, attempt):
            note_creation()
            return
        # A denial of everything new shows that this is a login, which one more failure may lock.
        is_login = self._replayer.denials > denials and step.index not in script.sign_ups
        if new and not is_login and attempt() is None:
            note_creation()
            return
        for each in new:
            each.is_made_up = False
        if refusal := self._search(step, attempt):
            script.account.remove(step.index)
            self._outcomes[step.index] = False
            is_denied = refusal.page is not None and 0 < refusal.page.status < 500
            advice = "; record the sign-up too, or let the Compose file create the account"
            self.left_out.append(
                (step, refusal.described(advice * (bool(_passwords(step)) and is_denied)))
            )
        elif is_sign_up:
            note_creation()

    def _repeats(self, step: Step) -> bool:
        """Return whether a step can be made to succeed twice. One that succeeds once is set-up."""
        if step.index not in self._outcomes:
            self._outcomes[step.index] = self._fit(step)
        return self._outcomes[step.index]

    def _fit(self, step: Step) -> bool:
        script, replayer = self._script, self._replayer
        for each in (script.steps[index] for index in script.prerequisites(step)):
            if not each.is_read and not self._repeats(each) and each.index not in script.one_time:
                self.left_out.append((step, f"it needs {each.label}"))
                return False
        for password in (e for e in _passwords(step) if e not in replayer.values):
            password.is_made_up = step.index not in script.logins
        succeeded = []

        def attempt() -> Refusal | None:
            if step.index in script.visits and script.has_own_accounts:
                script.begin_visit(step)
            for _ in range(2):
                visit, refusal = self._replay(step)
                if refusal:
                    return refusal
                succeeded.append((visit, {each: each.options for each in step.slots}))
            return None

        typed = {e: e.options[0] for e in step.slots if isinstance(e.options[0], Unique)}
        denials, ids = replayer.denials, {each: each.origin for each in slots_of(step.path)}
        if (refusal := self._search(step, attempt)) is None:
            fixed = [each for each in typed.items() if each[0].options[0] is not each[1]]
            for slot, option in fixed:
                is_tried = len(fixed) == 1 and replayer.denials == denials
                self._vary_again(step, slot, [] if is_tried else [option], attempt)
            kept = [each for each in typed if not isinstance(each.origin, Unique)]
            if kept and all(each.is_choice for each in kept):
                replayer.denials = denials  # The denial of a word leads to no lockout.
            for slot in ids:
                self._prefer_new_id(slot, attempt)
            if self._effects and step.answer.status != 202 and step.index not in script.logins:
                self._seek_effect(step, self._effects, attempt)
            for slot, proposed in ids.items():
                self._share_id(slot, proposed)
            return True
        if succeeded and script.subject(step) is None and not script.has_own_accounts:
            script.one_time.append(step.index)
            replayer.session, accepted = succeeded[0]
            for slot, options in accepted.items():
                slot.options = options
            refusal_text = "it succeeds only once"
        else:
            refusal_text = (
                str(refusal) if refusal.step is step else f"{refusal.step.label} failed: {refusal}"
            )
        self.was_denied |= refusal.is_denial
        self.left_out.append((step, refusal_text))
        return False

    def _replay(self, step: Step) -> tuple[Visit, Refusal | None]:
        """Send a step with all that it needs. The records of a refused attempt serve the next."""
        script, flow = self._script, (*self._script.prerequisites(step), step.index)
        visit = self._unused.pop(flow, None)
        sent = [
            e
            for e in flow
            if not visit or e == step.index or (e in step.needs and script.steps[e].is_read)
        ]
        visit = visit or self._replayer.session.copy()
        refusal = self._replayer.run(visit, sent)
        # A denial may have ended the session, and a server error may have changed the records.
        if (
            refusal
            and refusal.step is step
            and refusal.page
            and not (refusal.is_denial or step.index in script.visits)
        ):
            self._unused |= {flow: visit} if 0 < refusal.page.status < 500 else {}
        return visit, refusal

    def _seek_effect(
        self, step: Step, effects: Effects, attempt: Callable[[], Refusal | None]
    ) -> None:
        """If an accepted write does nothing to its records, keep the first variant that does."""
        if step.has_number and not self._is_stored(step, effects, attempt):
            return
        variants: list[Sequence[_Change]] = [
            [partial(slot.try_out, option)]
            for slot in step.slots
            for option in slot.options[1:]
            if self._is_other_record(slot, option)
        ]
        if not step.has_number:
            variants[:0] = ([partial(_precede, step, e.index)] for e in self._earlier_changes(step))

        def changes_record(patience: float = 0.0) -> bool | None:
            found = effects.changed_records(step, patience)
            step.record = max(found) if found and not step.has_number else None
            return None if found is None else bool(found)

        has_choice = variants or (self._script.records(step)[1:] and not step.has_number)
        if has_choice and changes_record(_EFFECT_SECONDS) is False:
            _keep_first(variants, lambda: changes_record() and attempt() is None)

    def _is_other_record(self, slot: Slot, option: Origin | Repeat) -> bool:
        """Return whether a small id may as well be that of the record of another write."""
        if not (isinstance(option, Given) and isinstance(chosen := slot.origin, Given)):
            return False
        if not str(slot.recorded).isdigit() or option.step in self._script.once:
            return False
        if anchor_of(chosen) is not None:
            return anchor_of(option) not in (None, anchor_of(chosen))
        return not any(self._script.steps[each.step].is_read for each in (option, chosen))

    def _is_stored(
        self, step: Step, effects: Effects, attempt: Callable[[], Refusal | None]
    ) -> bool:
        """Return whether the unique values of a write are stored, after giving up ignored ones."""
        if (is_stored := effects.is_stored(step)) is not False:
            return bool(is_stored)
        time.sleep(_EFFECT_SECONDS)
        if effects.is_stored(step):
            return True
        variants: list[Sequence[_Change]] = []
        if Page(step.answer).json is None:
            variants += self._changes(step, Refusal(step, None))
        typed = [each for each in step.slots if isinstance(each.options[0], Unique)]
        as_recorded = [partial(_as_recorded, each) for each in typed]
        return _keep_first(
            variants, lambda: attempt() is None and effects.is_stored(step)
        ) or _keep_first([as_recorded], lambda: effects.changed_records(step) and attempt() is None)

    def _earlier_changes(self, step: Step) -> list[Step]:
        """Return the changes of its record that a step may undo or continue, likeliest first."""
        script, needed = self._script, self._script.prerequisites(step)
        earlier = (e for e in reversed(script.steps[: step.index]) if self._outcomes.get(e.index))
        found = [e for e in earlier if e.index not in needed and script.share_record(step, e)]
        return sorted(found, key=lambda each: (each.has_number, each.route != step.route))[:4]

    def _is_new_id(self, slot: Slot, option: object) -> bool:
        """Return whether a part of a path comes from the write that creates such a record."""
        if not isinstance(option, Given) or option.step in self._script.once:
            return False
        giver = self._script.steps[option.step]
        return giver.has_number and giver.noun == slot.name

    def _prefer_new_id(self, slot: Slot, attempt: Callable[[], Refusal | None]) -> None:
        """All ids are 1 in a fresh system. One that never changes may be that of the owner."""
        values = self._replayer.values
        others = [e for e in slot.options[1:] if isinstance(e, Given) and self._is_new_id(slot, e)]
        for option in (each for each in others if len(values.get(slot.origin, ())) == 1):
            with ExitStack() as undo:
                slot.try_out(option, undo)
                if attempt() is None and len(values[option]) > 1:
                    undo.pop_all()

    def _share_id(self, slot: Slot, proposed: Origin) -> None:
        """Correct the same id in the paths that were not tried. A read is never fitted itself."""
        untried = (each for each in self._script.steps if each.index not in self._outcomes)
        for other in (each for step in untried for each in slots_of(step.path)):
            is_same = (other.name, other.origin) == (slot.name, proposed)
            if is_same and isinstance(slot.origin, Given) and slot.origin in other.options:
                other.choose(slot.origin)

    def _vary_again(
        self, step: Step, slot: Slot, options: list[Unique], attempt: Callable[[], Refusal | None]
    ) -> None:
        """A text that stays the same may be the key under which a replay overwrites another."""
        is_key = is_opaque(text := str(slot.recorded))
        if slot.recorded_shape and not (step.has_number and (is_key or _WORD.fullmatch(text))):
            options = [*options, slot.recorded_shape]
        for option in options:
            with ExitStack() as undo:
                slot.try_out(option, undo)
                if (refusal := attempt()) is None:
                    undo.pop_all()
                    return
            if refusal.reveals(slot):
                for each in self._script.slots:
                    each.is_choice |= (each.name, each.recorded) == (slot.name, slot.recorded)
                return
            if _is_locked(refusal):
                if self._concealment and slot.origin == Fixed(slot.recorded):
                    self._concealment.make_secret(slot, is_refused=True)
                return

    def _search(self, step: Step, attempt: Callable[[], Refusal | None]) -> Refusal | None:
        """Keep the first change with which an attempt succeeds. Otherwise return the refusal."""
        first = attempt()
        # A server that has just started may still be busy.
        if first and first.page and first.page.status in (0, 502, 503, 504):
            first = attempt()
        if first is None:
            return None
        propose_missing_origins(self._replayer, step)
        if (first := self._supply(step, first, attempt)) is None:
            return None
        refusal: Refusal | None = first
        for changes in itertools.islice(self._changes(step, first), _MAX_ATTEMPTS):
            with ExitStack() as undo:
                for each in changes:
                    each(undo)
                if (refusal := attempt()) is None:
                    undo.pop_all()
                    return None
                # A change that gets past the login leaves the refusal of a value to the others.
                if _is_locked(first) and refusal.page and not _is_locked(refusal):
                    kept = undo.pop_all()
                    if self._search(step, attempt) is None:
                        return None
                    kept.close()
            if time.monotonic() > self._deadline + _MAX_SECONDS or (
                refusal.page and refusal.page.status == 429
            ):
                break
        last = refusal.page.status if refusal and refusal.page else 0
        is_other = first.page is not None and first.page.status != last
        return replace(first, limited=last) if last == 429 or (last >= 500 and is_other) else first

    def _supply(
        self, step: Step, refusal: Refusal | None, attempt: Callable[[], Refusal | None]
    ) -> Refusal | None:
        """Give each field that its page has lacked another origin. A form may have several."""
        for slot in step.body_slots:
            is_id = ID.fullmatch(short_name(slot.name))
            options = [e for e in slot.options[1:] if isinstance(e, Given | Fixed) and not is_id]
            while options and refusal and refusal.missing is slot:
                slot.choose(options.pop(0))
                refusal = attempt()
        return refusal

    def _changes(self, step: Step, refusal: Refusal) -> Iterator[Sequence[_Change]]:
        """Yield the ways to change a refused step, with the likeliest first."""
        script = self._script
        reads = [script.steps[e] for e in script.prerequisites(step) if script.steps[e].is_read]
        slots = [each for one in (step, *reads) for each in one.slots]
        typed = [each for each in step.slots if isinstance(each.options[0], Unique)]
        if refusal.missing and refusal.missing in step.slots:
            typed = []  # The step was not sent, so its texts are not the cause.
        complaint = refusal.page.text[:2000] if refusal.page and refusal.page.json else ""
        named = [each for each in typed if each.name in complaint]
        others = [(each, option) for each in slots for option in each.options[1:]]
        bindings = [[partial(Slot.try_out, *e)] for e in others if isinstance(e[1], Given | Repeat)]
        headers = [
            [partial(_add_headers, script.steps, step, e)]
            for e in spare_headers(self._replayer, step)
        ]
        if self._concealment:
            yield from filter(None, self._recorded_keys(step, typed, refusal))
        if refusal.missing or _is_locked(refusal):
            yield from (*bindings, *headers)
        # Enumerations are single words, whereas names, addresses and sentences are free.
        words = [each for each in typed if _WORD.fullmatch(str(each.recorded))]
        groups = [
            named,
            words,
            *([e] for e in typed),
            *([e for e in typed if e is not one] for one in typed),
        ]
        distinct = list(
            dict.fromkeys(tuple(each) for each in groups if each and len(each) < len(typed))
        )
        yield from (
            [partial(_as_recorded, e) for e in each] for each in distinct[: _MAX_ATTEMPTS // 2]
        )
        # A text may need its recorded prefix or domain, and still have to be unique.
        if shapes := [partial(e.try_out, e.recorded_shape) for e in typed if e.recorded_shape]:
            yield shapes
            if words:
                yield [*shapes, *(partial(_as_recorded, each) for each in words)]
        yield from (
            [partial(_precede, step, each.index)]
            for each in self._earlier_changes(step)
            if not (each.has_number or typed)
        )
        if not (refusal.missing or _is_locked(refusal)):
            yield from (*bindings, *headers[:1])
        yield from ([partial(_precede, step, each)] for each in self._neighbours(step))
        if skipped := self._skipped(step):
            yield [partial(_precede, step, each) for each in skipped]
            yield []  # They may have succeeded only the first time.
        for slot, option in others:
            if isinstance(option, Unique) or (
                isinstance(option, Fixed) and not isinstance(slot.options[0], Unique)
            ):
                yield [partial(slot.try_out, option)]
        if typed:
            yield [partial(_as_recorded, each) for each in typed]

    def _recorded_keys(
        self, step: Step, typed: Sequence[Slot], refusal: Refusal
    ) -> Iterator[Sequence[_Change]]:
        """Yield what restores a key. It comes first, because a search would lock the account."""
        account = self._script.account_credentials
        own = [each for each in _passwords(step) if each.is_made_up and each not in account]
        yield [partial(_recorded_password, each) for each in own]
        keys = [each for each in typed if is_opaque(str(each.recorded))]
        yield [partial(_as_recorded, each) for each in keys]
        if step.spare_cookies:
            yield [partial(_add_headers, self._script.steps, step, {"cookie": step.spare_cookies})]
        if _is_locked(refusal) and keys != typed:
            yield [partial(_as_recorded, each) for each in typed]

    def _skipped(self, step: Step) -> list[int]:
        """Return the earlier writes that were never sent, because nothing could check them."""
        earlier = (each for each, _ in self.left_out if each.door == step.door)
        unsent = (e for e in earlier if e.index not in self._outcomes and e.method != "DELETE")
        harmful = self.harmful
        return [each.index for each in unsent if each.index < step.index and each not in harmful]

    def _neighbours(self, step: Step) -> Iterator[int]:
        """Yield the page and the write before a step, on which it may rely without naming them."""
        earlier = [e for e in self._script.steps[: step.index] if not DISRUPTIVE.search(e.route)]
        earlier = [e for e in earlier if e.index not in self._script.once and e.door == step.door]
        earlier = [each for each in earlier if not self._changes_account(each)]
        for is_read in (True, False):
            yield from [each.index for each in earlier if each.is_read == is_read][-1:]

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
                if self._replayer.values.get(given) == {text := str(fixed.value)}:
                    slot.choose(fixed)
                    is_default = isinstance(given.source, FormField) or len(text) < LONG
                    slot.is_choice |= is_default and is_plain(text)
            step.path = [as_constant(each) for each in step.path]


def _keep_first(variants: Iterable[Sequence[_Change]], works: Callable[[], object]) -> bool:
    for changes in itertools.islice(variants, _MAX_EFFECT_ATTEMPTS):
        with ExitStack() as undo:
            for each in changes:
                each(undo)
            if works():
                undo.pop_all()
                return True
    return False


def _passwords(step: Step) -> list[Credential]:
    origins = (each.origin for each in step.body_slots if PASSWORD_FIELD.search(each.name))
    return [each for each in origins if isinstance(each, Credential) and not step.carries_login]


def _is_disruptive(step: Step) -> bool:
    """Return whether a step may end the session or empty the database."""
    return (
        bool(DISRUPTIVE.search(step.route)) and not step.has_number and not any(slots_of(step.path))
    )


def _is_locked(refusal: Refusal) -> bool:
    return refusal.page is not None and refusal.page.status in (401, 403, 419)


def _recorded_password(password: Credential, undo: ExitStack) -> None:
    undo.callback(setattr, password, "is_made_up", True)
    password.is_made_up = False


def _as_recorded(slot: Slot, undo: ExitStack) -> None:
    slot.try_out(Fixed(slot.recorded), undo)


def _precede(step: Step, index: int, undo: ExitStack) -> None:
    undo.callback(setattr, step, "after", step.after)
    step.after = {*step.after, index}


def _add_headers(
    steps: Sequence[Step], first: Step, headers: dict[str, Pieces], undo: ExitStack
) -> None:
    """Add headers to a step and to all others that follow the steps which give their values."""
    origins = (each.origin for pieces in headers.values() for each in slots_of(pieces))
    start = max((each.step + 1 for each in origins if isinstance(each, Given)), default=0)
    for step in (each for each in steps[start:] if each.door == first.door):
        undo.callback(setattr, step, "headers", step.headers)
        step.headers = headers | step.headers
