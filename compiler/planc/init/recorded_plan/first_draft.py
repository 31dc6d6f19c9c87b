"""The requests before any replay. Each value is as recorded, unless the server has made it."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from itertools import islice
from urllib.parse import unquote, urlsplit

from planc.init.binding.binder import unfolded_requests
from planc.init.binding.credentials import LONG, Credentials
from planc.init.binding.nouns import path_noun
from planc.init.binding.offers import Page
from planc.init.binding.shapes import is_plain, is_trivial
from planc.init.binding.steps import (
    BoundRequests,
    Credential,
    Fixed,
    FormField,
    Given,
    Slot,
    Step,
    slots_of,
)
from planc.init.recorded_plan.dates import relative_date
from planc.init.recorded_plan.replayed_recording import (
    Purpose,
    ReplayedRecording,
    ReplayedRequest,
    words_of,
)
from planc.init.recorded_plan.users import users_of
from planc.init.recorded_plan.value_places import found_by_context
from planc.init.recording.exchanges import Recording, header

_LOGOUT = re.compile(r"(?i)(?<![a-z])(log|sign)[_-]?out(?![a-z])")
_TOKEN = re.compile(r"[\w.~+=:-]{5,}")
_FORGERY = re.compile(r"(?i)(?!x-).*([cx]srf|authenticity)")


def first_draft(recording: Recording, credentials: Credentials) -> ReplayedRecording:
    notes = list(recording.notes)
    originals = {id(exchange.answer): exchange for exchange in recording.exchanges}
    bound = unfolded_requests(recording.exchanges, notes, credentials)
    _open_paths(bound)
    requests, typed = [], set[str]()
    for step, user in zip(bound.steps, users_of(bound.steps), strict=True):
        for slot in step.slots:
            _choose_origin(slot, bound.steps[: step.index], typed, recording.made_at)
        sent = originals[id(step.answer)].request
        purpose = Purpose.READ if step.is_read else Purpose.WRITE
        referer, location = header(sent.headers, "referer"), Page(step.answer).location
        leads_back = bool(referer) and urlsplit(referer).path == urlsplit(location).path
        requests.append(
            ReplayedRequest(step, user, Purpose.LOGIN if _is_logout(step) else purpose, leads_back)
        )
    return ReplayedRecording(bound, list(_before_last_logouts(requests, notes)), notes)


def _is_logout(step: Step) -> bool:
    return bool(_LOGOUT.search(step.label)) and not any(slots_of(step.path))


def _before_last_logouts(
    requests: Sequence[ReplayedRequest], notes: list[str]
) -> Iterator[ReplayedRequest]:
    """No restore brings back a session in memory, so a user who is done stays logged in."""
    done: set[int | None] = set()
    givers = {*request.step.needs for request in requests}
    for at, request in enumerate(requests):
        if request.purpose is Purpose.LOGIN:
            rest = [later for later in requests[at:] if later.user == request.user]
            if not any(e.purpose is Purpose.WRITE or e.step.index in givers for e in rest):
                done.add(request.user)
                notes.append(
                    f"a user stays logged in, because no write follows {request.step.label}"
                )
        if request.user not in done:
            yield request


def _open_paths(bound: BoundRequests) -> None:
    """Turn into values the parts of paths that are no words, or that repeat a typed text."""
    typed, routes, opened = set[str](), set[str](), set[str]()
    is_open = not any(isinstance(slot.origin, Credential) for slot in bound.slots)
    for step in bound.steps:
        for at, part in enumerate(step.path):
            if isinstance(part, Slot):
                opened.add(part.spelling)
                continue
            value = unquote(part, errors="surrogateescape")
            is_typed = (
                part not in routes and {e for e in words_of(value) if not e.isdigit()} <= typed
            )
            # Without any other authorization, a long word may be a key, as in `/hooks/open-sesame`.
            may_be_key = (
                is_open
                and at
                and len(value) >= LONG
                and part not in routes
                and (part in opened or not step.is_read)
            )
            if not is_trivial(value) and (is_typed or may_be_key or not is_plain(value)):
                name = path_noun(step.path[:at]) or "path"
                step.path[at] = Slot(name, value, [Fixed(value)], spelling=part)
                opened.add(part)
            else:
                routes.add(part)
        for slot in step.slots:
            if not (slot.is_choice or step.is_read or isinstance(slot.origin, Given)):
                typed |= words_of(slot.recorded)
    opened.discard("")
    bound.loosen_patterns(opened)
    for slot in bound.slots:
        for at, option in enumerate(slot.options):
            if isinstance(option, Given) and isinstance(source := option.source, FormField):
                parts = re.split("""([/"'])""", source.form)
                form = "".join(r"[\w-]+" if part in opened else part for part in parts)
                slot.options[at] = replace(option, source=replace(source, form=form))


def _choose_origin(slot: Slot, earlier: Sequence[Step], typed: set[str], made_at: datetime) -> None:
    """`typed` collects the values that a client has sent before any response had them."""
    value = str(slot.recorded)
    givens = [option for option in slot.options if isinstance(option, Given)]
    if value in typed and not value.isdigit():
        givens = []
    elif not givens and _TOKEN.fullmatch(value) and not (is_plain(value) or value in typed):
        givens = list(islice(found_by_context(value, {e: Page(e.answer) for e in earlier}), 1))
    page = next((step for step in reversed(earlier) if step.answer.status == 200), None)
    if not givens and _FORGERY.match(slot.name) and page and page.answer.text is None:
        givens = [Given(page.index, FormField(slot.name))]  # The recording lacks that page.
    constants = [option for option in slot.options if isinstance(option, Fixed | Credential)]
    as_recorded = relative_date(value, made_at) or next(iter(constants), Fixed(slot.recorded))
    slot.options = [option for option in slot.options if not isinstance(option, Given)]
    slot.choose(as_recorded)
    slot.options[:0] = givens
    if not (givens or slot.spelling):
        typed.add(value)
