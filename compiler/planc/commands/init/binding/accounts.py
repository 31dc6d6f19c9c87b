"""The sign-ups and logins of a recording, and the session to which each request belongs."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence

from planc.commands.init.binding.offers import Page
from planc.commands.init.binding.repetitions import type_alike
from planc.commands.init.binding.steps import Fixed, Repeat, Script, Slot, Step, Unique
from planc.commands.init.recording.survey.request_templates import LOGIN

_LOGOUT = re.compile(r"(?i)(log|sign)[_-]?(out|off)")
_Cookie = tuple[str, str]


class AccountFinder:
    """Proposes the steps of the account. Replays show which of them create one."""

    def __init__(self, script: Script, *, has_cookies: bool) -> None:
        self._script, self._has_cookies = script, has_cookies
        self._passwords: dict[Step, set[str]] = {}
        self._owners: dict[_Cookie, int | None] = {}
        self._latest: int | None = None
        self._has_written = False

    def add(
        self, step: Step, cookies: Sequence[_Cookie], passwords: set[str], *, is_reused: bool
    ) -> None:
        """`is_reused` says that a later request may log in with one of the passwords."""
        script = self._script
        # Two browsers may both have a short cookie, such as that of the language.
        known = sorted((e for e in cookies if e in self._owners), key=lambda e: len(e[1]))
        # A browser may have removed all cookies from its export.
        assumed = None if self._has_cookies else self._latest
        step.session = self._latest = self._owners[known[-1]] if known else assumed
        if not step.is_read and self._classify(step, passwords, is_reused=is_reused):
            script.account.append(step.index)
            self._passwords[step], self._latest = passwords, step.index
        elif _LOGOUT.search(step.route):
            self._latest = None
        else:
            self._has_written |= step.has_number
        self._owners |= dict.fromkeys([*cookies, *Page(step.answer).cookies.items()], self._latest)

    def _classify(self, step: Step, passwords: set[str], *, is_reused: bool) -> bool:
        script = self._script
        first = next((e for e in self._passwords if e.form == step.form), None)
        earlier = [each for each, known in self._passwords.items() if known & passwords]
        repeated = {e.slot for slot in step.slots for e in slot.options if isinstance(e, Repeat)}
        is_known = any(e.form != step.form and repeated & {*e.slots} for e in earlier)
        is_inside = step.session is not None and bool(self._passwords[script.steps[step.session]])
        has_new_text = any(
            isinstance(slot.options[0], Unique)
            and not any(isinstance(e, Repeat) for e in slot.options)
            for slot in step.body_slots
        )
        is_return = is_known and step.method == "POST" and len(passwords) == 1
        is_return &= not (has_new_text and step.session in script.logins)
        carried = (e.recorded for one in script.steps if one.carries_login for e in one.body_slots)
        is_return |= len(passwords) == 1 and not is_inside and not passwords.isdisjoint(carried)
        if LOGIN.search(step.label) or (first.index in script.logins if first else is_return):
            script.logins.add(step.index)
        elif not passwords or (is_inside and not first and not (is_reused and has_new_text)):
            return False  # A member changes a password, or adds a user who never logs in.
        elif is_reused or (first and first.index in script.sign_ups):
            script.sign_ups |= {step.index, (first or step).index}
        elif self._has_written and not first:
            return False
        is_anonymous = first.session is None if first else step.index in script.logins
        if passwords and is_inside and is_anonymous:
            self._leave_session(step)
        script.visits |= {step.index} if step.session is None else set()
        return True

    def _leave_session(self, step: Step) -> None:
        """A login that follows another user's sign-up in one browser does not depend on it."""
        needed = (self._script.steps[each] for each in self._script.closure(step.needs))
        pages = [each for each in needed if each.is_read]
        if all(each.session == step.session for each in pages):
            for each in (*pages, step):
                each.session = None


def give_own_accounts(script: Script, sign_ups: Collection[int], *, has_cookies: bool) -> None:
    """Turn the steps of the account into ordinary ones, so that each flow has new users."""
    script.has_own_accounts, script.sign_ups = True, set(sign_ups)
    script.logins, script.account = set(script.account) - script.sign_ups, []
    typed: dict[str, Slot] = {}
    firsts: dict[object, Step] = {}
    for step in script.steps:
        if not has_cookies:
            step.session = None
        step.after |= set() if step.session is None else {step.session}
        if step.index in sign_ups:
            type_alike(step, firsts.setdefault(step.form, step))
            typed |= {e.recorded: e for e in step.slots if isinstance(e.options[0], Unique)}
        else:
            _name_users(step, typed, is_login=step.index in script.logins)
    if not has_cookies:
        script.visits.clear()


def _name_users(step: Step, typed: Mapping[str, Slot], *, is_login: bool) -> None:
    for slot in step.slots:
        is_new = isinstance(slot.options[0], Unique)
        user = typed.get(slot.recorded)
        if user and isinstance(slot.options[0], Fixed | Unique):
            if is_login or not is_new or slot.name == user.name:
                slot.choose(Repeat(user))
        elif is_login and is_new:
            slot.options = [Fixed(slot.recorded)]
