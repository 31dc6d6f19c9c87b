"""Proposals for a sign-up and a login, which the survey keeps if they unlock an operation."""

import itertools
import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Any
from urllib.parse import parse_qsl, urlencode

from planc.init.binding.offers import SCHEMES
from planc.init.guessing.body_guesses import PASSWORD
from planc.init.guessing.body_repairs import repairing
from planc.init.guessing.path_search import LOG_IN, SIGN_UP, Candidate
from planc.init.guessing.visitor import Response, Visitor
from planc.init.recording.plan_client import new_jar
from planc.init.recording.survey.entries import NEEDS_LOGIN
from planc.init.recording.survey.request_templates import (
    FORM,
    KEY,
    NUMBERS,
    ExampleRequest,
    filled,
    numbered,
)
from planc_runtime.clients.http.cookies import CookieJar

_USER, _EMAIL = "planctester", "planctester@example.com"
_USUAL_BODIES = (
    {"email": "", "password": ""},
    {"username": "", "password": ""},
    {"username": "", "email": "", "password": "", "name": "Example"},
)
_ACCOUNT = re.compile(
    r"(?i)passw|/auth/|/(me|users?|accounts?|profiles?|refresh|api[_-]?keys?)(/(\d+|\W))?/?$"
)
_MAX_PROBES = 30

Account = dict[str, Response]
"""The responses to the sign-up and to the login, by the labels of their requests."""


def changes_account(request: ExampleRequest) -> bool:
    """Return whether a request may end a session or change the credentials."""
    path = request.path.partition("?")[0]
    return not request.is_read and any(each.search(path) for each in (_ACCOUNT, LOG_IN, SIGN_UP))


def logged_in(guest: Visitor, candidates: Sequence[Candidate]) -> tuple[Visitor, Account]:
    """Return the visitor of a new account, as after `POST /users` and `POST /login`.

    If no login unlocks an operation, it is the guest, with an empty account.
    """
    usable = [e for e in candidates if e.request.is_harmless and not e.request.has(KEY)]
    posts = [each for each in usable if each.request.method == "POST"]
    if not (logins := [each for each in posts if LOG_IN.search(each.request.path)]):
        return guest, {}
    for candidate in (each for each in posts if SIGN_UP.search(each.request.path)):
        if not (sign_up := _accepted(guest, candidate, new_jar(), _USER)):
            continue
        # A field `username` often takes the email address.
        for login, user in itertools.product(logins, (_USER, _EMAIL)):
            if not (response := _accepted(guest, login, jar := new_jar(), user)):
                continue
            tokens = [scheme + each for each in response.tokens().values() for scheme in SCHEMES]
            members = [replace(guest, headers={"Authorization": each}) for each in tokens]
            if jar:
                members.append(replace(guest, cookies=jar))
            if member := next((each for each in members if _unlocks(guest, each, usable)), None):
                return member, {candidate.request.label: sign_up, login.request.label: response}
    return guest, {}


def _accepted(guest: Visitor, candidate: Candidate, jar: CookieJar, user: str) -> Response | None:
    for form in _forms(candidate):
        _, response = repairing(form, lambda each: guest.submit(_with_account(each, user), jar))
        if 200 <= response.status < 400:
            return response
    return None


def _unlocks(guest: Visitor, member: Visitor, candidates: Sequence[Candidate]) -> bool:
    probes = [numbered(each.request, next(NUMBERS)) for each in candidates]
    probes = [each for each in probes if not changes_account(each) and not each.is_removal]
    return any(
        guest.send(each).status in NEEDS_LOGIN and member.send(each).status not in (0, *NEEDS_LOGIN)
        for each in sorted(probes, key=lambda each: not each.is_read)[:_MAX_PROBES]
    )


def _forms(candidate: Candidate) -> list[ExampleRequest]:
    first = candidate.request
    own = [e for e in candidate.forms if re.search("(?i)pass", f"{e.json}{e.text}")][:2]
    usual = [replace(first, json=[each], text=None, headers={}) for each in _USUAL_BODIES]
    form = replace(first, json=[], text="username=&password=", headers={"Content-Type": FORM})
    # A server without validation would store an account that lacks the field of its login.
    usual = usual[::-1] if SIGN_UP.search(first.path) else usual
    return [*own, *usual, form] if candidate.is_documented else [*usual, *own, form]


def _with_account(request: ExampleRequest, user: str) -> ExampleRequest:
    """Return a request whose values are constant, and name one account."""
    values = {"pass": PASSWORD, "mail": _EMAIL, "^(user_?(name)?|login|identifier)$": user}

    def replaced(name: str, value: Any) -> Any:
        if isinstance(value, dict):
            return {key: replaced(key, item) for key, item in value.items()}
        known = (new for pattern, new in values.items() if re.search(pattern, name.lower()))
        return next(known, filled(value, 1)) if isinstance(value, str) else value

    pairs = parse_qsl(request.text or "", keep_blank_values=True)
    text = urlencode(replaced("", dict(pairs))) if pairs else request.text
    return replace(request, json=[replaced("", each) for each in request.json], text=text)
