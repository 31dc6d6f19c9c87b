"""The sign-ups and logins of a recording, and the session to which each request belongs."""

import re
from collections.abc import Iterator, Sequence

from planc.init.binding.offers import Page
from planc.init.binding.steps import (
    BoundRequests,
    Given,
    JarCookie,
    Origin,
    Repeat,
    Slot,
    Step,
    Unique,
    as_constant,
    slots_of,
)
from planc.init.recording.survey.request_templates import LOGIN
from planc_host.secret_variables import SECRET_FIELD

_LOGOUT = re.compile(r"(?i)(log|sign)[_-]?(out|off)")
_Cookie = tuple[str, str]


class AccountFinder:
    """Proposes the steps of the account. Replays show which of them create one."""

    def __init__(self, bound: BoundRequests, *, has_cookies: bool) -> None:
        self._bound, self._has_cookies = bound, has_cookies
        self._passwords: dict[Step, set[str]] = {}
        self._owners: dict[_Cookie, int | None] = {}
        self._latest: int | None = None
        self._has_written = False

    def add(
        self, step: Step, cookies: Sequence[_Cookie], passwords: set[str], *, is_reused: bool
    ) -> None:
        """`is_reused` says that a later request may log in with one of the passwords."""
        bound = self._bound
        # Two browsers may both have a short cookie, such as that of the language.
        known = sorted((e for e in cookies if e in self._owners), key=lambda e: len(e[1]))
        # A browser may have removed all cookies from its export.
        assumed = None if self._has_cookies else self._latest
        step.session = self._latest = self._owners[known[-1]] if known else assumed
        if not step.is_read and self._classify(step, passwords, is_reused=is_reused):
            bound.account.append(step.index)
            self._passwords[step], self._latest = passwords, step.index
        elif _LOGOUT.search(step.route):
            self._latest = None
        else:
            self._has_written |= step.has_number
        self._owners |= dict.fromkeys([*cookies, *Page(step.answer).cookies.items()], self._latest)

    def _classify(self, step: Step, passwords: set[str], *, is_reused: bool) -> bool:
        bound = self._bound
        first = next((e for e in self._passwords if e.form == step.form), None)
        earlier = [each for each, known in self._passwords.items() if known & passwords]
        repeated = _repeated_slots(step)
        is_known = any(e.form != step.form and repeated & {*e.slots} for e in earlier)
        is_inside = step.session is not None and bool(self._passwords[bound.steps[step.session]])
        has_new_text = any(
            isinstance(slot.options[0], Unique)
            and not any(isinstance(e, Repeat) for e in slot.options)
            for slot in step.body_slots
        )
        is_return = is_known and step.method == "POST" and len(passwords) == 1
        is_return &= not (has_new_text and step.session in bound.logins)
        if LOGIN.search(step.label) or (first.index in bound.logins if first else is_return):
            bound.logins.add(step.index)
        elif not passwords or (is_inside and not first and not (is_reused and has_new_text)):
            return False  # A member changes a password, or adds a user who never logs in.
        elif is_reused or (first and first.index in bound.sign_ups):
            bound.sign_ups |= {step.index, (first or step).index}
        elif self._has_written and not first:
            return False
        bound.visits |= {step.index} if step.session is None else set()
        return True


def share_account(bound: BoundRequests) -> None:
    """Complete the steps of the account, which a load sends once and with constant texts."""
    for step in bound.steps:
        bound.account += _token_givers(bound, step)
    # Whatever its fields are called, a write whose texts the login repeats is a sign-up.
    for login in list(bound.account):
        repeated = _repeated_slots(bound.steps[login])
        for step in bound.steps[:login]:
            if step.index not in bound.account and len(repeated.intersection(step.slots)) > 1:
                bound.account.append(step.index)
                bound.sign_ups.add(step.index)
    bound.account = sorted(set(bound.account) - bound.omitted)
    # A later mention of a text comes first, while its origin still shows where that was typed.
    for slot in reversed(bound.slots):
        slot.options = [option for option in slot.options if not _varies_account(bound, option)]
    for step in bound.steps:
        step.path = [as_constant(part) for part in step.path]


def _varies_account(bound: BoundRequests, option: Origin | Repeat) -> bool:
    origin = option.slot.origin if isinstance(option, Repeat) else option
    return isinstance(origin, Unique) and origin.step in bound.account


def _repeated_slots(step: Step) -> set[Slot]:
    options = (option for slot in step.slots for option in slot.options)
    return {option.slot for option in options if isinstance(option, Repeat)}


def _token_givers(bound: BoundRequests, step: Step) -> Iterator[int]:
    """Yield the steps whose tokens a request has in its headers, unless they are of one record."""
    for name in ("authorization", "cookie", *filter(_is_key, step.headers)):
        for slot in slots_of(step.headers.get(name, ())):
            token = slot.origin
            if not isinstance(token, Given) or isinstance(token.source, JarCookie):
                continue
            if bound.subject(bound.steps[token.step]) is None:
                yield token.step


def _is_key(name: str) -> bool:
    return bool(SECRET_FIELD.search(name)) and not re.search("[cx]srf|nonce", name)
