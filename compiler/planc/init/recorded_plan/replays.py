"""The replays of a recording against a running stack, which show what each request needs."""

import re
from collections.abc import Callable, Iterator
from functools import partial
from urllib.parse import unquote

from planc.init.binding.credentials import Credentials, occurs_in
from planc.init.binding.nouns import ID, USER, VERBS, path_noun, path_words, short_name
from planc.init.binding.offers import Page
from planc.init.binding.shapes import is_plain, is_trivial
from planc.init.binding.steps import (
    Credential,
    Fixed,
    FormField,
    Given,
    JsonField,
    Slot,
    as_constant,
    slots_of,
)
from planc.init.recorded_plan.actions import in_actions
from planc.init.recorded_plan.first_draft import first_draft
from planc.init.recorded_plan.id_replay import IdReplay
from planc.init.recorded_plan.made_up_replay import MadeUpReplay
from planc.init.recorded_plan.player import Moment, Player
from planc.init.recorded_plan.private_values import PrivateValues
from planc.init.recorded_plan.reference_replay import ReferenceReplay
from planc.init.recorded_plan.replayed_recording import (
    Purpose,
    ReplayedRecording,
    ReplayedRequest,
    words_of,
)
from planc.init.recorded_plan.running_stack import RunningStack
from planc.init.recorded_plan.slow_jobs import find_slow_jobs
from planc.init.recorded_plan.varied_texts import varied_texts
from planc.init.recording.exchanges import REDIRECTS, Recording
from planc_host.secret_variables import PASSWORD_FIELD, SECRET_FIELD


def replay_recording(
    recording: Recording,
    stack: RunningStack,
    first_state: int | None,
    variables: dict[str, str],
    show: Callable[[str], None],
) -> ReplayedRecording:
    """Replay from `first_state`, or else only once, on a stack that must be unused.

    `variables` are the secrets of earlier recordings. Raises NotRestored.
    """
    credentials = Credentials(dict(variables))
    replayed = first_draft(recording, credentials)
    player, values = Player(replayed, stack), PrivateValues(replayed, credentials)
    progress = partial(_show_progress, show, credentials)
    if recording.is_guessed:
        _publish(replayed)
    start = None if first_state is None else Moment(first_state, {}, {})
    if start is not None:
        player.return_to(start)
        ReferenceReplay(replayed, player).run(partial(progress, "recorded values"))
        player.return_to(start)
    made_up_replay = MadeUpReplay(replayed, player, values, start)
    made_up_replay.run(partial(progress, "made-up values"))
    for slot in replayed.bound.slots:
        if slot.recorded not in credentials.found:
            _spell_out_default(slot, player)
    if start is not None:
        _check_ids(replayed, stack, player, start, partial(progress, "other ids"))
    values.finish()
    private_words = replayed.private_words
    for request in replayed.requests:
        for slot in request.step.slots:
            player.bind(slot)
        request.bound_path = request.step.path
        request.step.path = [as_constant(part) for part in request.step.path]
    replayed.stores = stack.stores(sorted(player.cookies))
    _find_purposes(replayed, values)
    if start is not None:
        replayed.varied = varied_texts(replayed, player, made_up_replay.ends)
        if replayed.stores.has_workers and not recording.is_guessed:
            find_slow_jobs(replayed, stack, player, start, show)
    _rename(replayed, private_words)
    for request in replayed.requests:
        request.user = request.user if player.cookies or replayed.refused_writes else None
        request.refusal = _without_private_paths(request.refusal, private_words)
    replayed.actions = in_actions(replayed, stack, start, partial(progress, "the plan's calls"))
    for each in filter(None, (replayed, replayed.actions)):
        each.requests = list(_without_idle_reads(each))
    return replayed


def _check_ids(
    replayed: ReplayedRecording,
    stack: RunningStack,
    player: Player,
    start: Moment,
    on_request: Callable[[ReplayedRequest], None],
) -> None:
    end, replay = player.now(), IdReplay(replayed, player)
    if replay.requests:
        player.return_to(start)
        if stack.spread_ids(start.state, end.state):
            replay.run(on_request)
        player.return_to(end)


def _show_progress(
    show: Callable[[str], None], credentials: Credentials, kind: str, request: ReplayedRequest
) -> None:
    if not request.step.is_read:
        path = "/".join(map(partial(_shown_part, credentials), request.step.path))
        show(f"  replaying {request.step.method} {request.step.routed(f'/{path}')} with {kind}")


def _shown_part(credentials: Credentials, part: str | Slot) -> str:
    """A recorded word of a path may be a secret, until a replay has shown that it is none."""
    if isinstance(part, Slot) and part.origin == Fixed(part.recorded):
        value = str(part.recorded)
        if not (part.is_choice or is_trivial(value)) or occurs_in(value, credentials.found):
            return "***"
    constant = as_constant(part)
    return constant if isinstance(constant, str) else "{id}"


def _publish(replayed: ReplayedRecording) -> None:
    """The values of guessed requests are planc's own."""
    for slot in replayed.bound.slots:
        if isinstance(slot.origin, Fixed | Credential):
            slot.choose(Fixed(slot.recorded))
            slot.is_choice = True


def _spell_out_default(slot: Slot, player: Player) -> None:
    """An edit sends back many fields of its form or its record, and few are ids or tokens."""
    given, value = slot.origin, str(slot.recorded)
    if not isinstance(given, Given) or slot.spelling:
        return
    may_be_id = value.isdigit() and value != "0"
    if not isinstance(given.source, FormField if may_be_id else FormField | JsonField):
        return
    is_made = ID.fullmatch(short_name(slot.name)) or SECRET_FIELD.search(slot.name)
    is_word = (is_plain(value) or is_trivial(value) or value.isdigit()) and sum(
        map(str.isdigit, value)
    ) < 5
    if is_word and not is_made and str(player.value_of(given)) == value:
        slot.choose(Fixed(slot.recorded))
        slot.is_choice = True


def _find_purposes(replayed: ReplayedRecording, values: PrivateValues) -> None:
    sessions = set(replayed.stores.session_tables)
    for at, request in enumerate(replayed.requests):
        if request.purpose is not Purpose.WRITE:
            continue
        tables = {touch.table for touch in request.effect}
        known = values.made_up_in(replayed.requests[:at])
        new = [
            slots[0] for value, slots in values.made_up_in([request]).items() if value not in known
        ]
        if _is_login(replayed, request, new):
            request.purpose = Purpose.LOGIN
        elif request.step.index in replayed.bound.account and any(
            PASSWORD_FIELD.search(slot.name) for slot in new
        ):
            replayed.bound.sign_ups.add(request.step.index)
        elif tables and tables <= sessions:
            request.purpose = Purpose.SESSION_WRITE
    written = {
        touch.table
        for each in replayed.writes
        if each.purpose is Purpose.WRITE
        for touch in each.effect
    }
    pages = [each for each in replayed.requests if each.step.is_read and not _may_write(each)]
    records = written - sessions - {touch.table for page in pages for touch in page.effect}
    for request in replayed.requests:
        tables = {touch.table for touch in request.effect if touch.adds_rows}
        # Only a run can tell whether the updates of a link that logs in are more than stamps.
        if tables.isdisjoint(sessions):
            tables = {touch.table for touch in request.effect}
        if request.purpose is Purpose.READ and tables & records:
            request.purpose = Purpose.WRITE
        if request.purpose is not Purpose.READ and request.step.method == "GET":
            request.step.is_writing_link = True


def _without_private_paths(reason: str, private_words: set[str]) -> str:
    """A reason may have a path with the recorded values, such as the target of a redirect."""

    def masked(part: re.Match[str]) -> str:
        return "/***" if words_of(unquote(part[0])) & private_words else part[0]

    return re.sub(r"/[^/\s,;]+", masked, reason)


def _rename(replayed: ReplayedRecording, private_words: set[str]) -> None:
    """An id is named after the part of the path before it, which may have been typed."""
    nouns = {path_noun([word]) for word in private_words} | private_words
    for request in replayed.requests:
        step = request.step
        tables = {touch.table for touch in request.effect} - set(replayed.stores.session_tables)
        step.table = min(sorted(tables), key=len, default="")
        for slot in slots_of(step.path):
            if words_of(slot.name) & nouns:
                slot.name = path_noun(step.path[: step.path.index(slot)]) or "record"


def _is_login(replayed: ReplayedRecording, request: ReplayedRequest, new: list[Slot]) -> bool:
    """A request that accepts a made-up user or password creates an account instead."""
    step, bound = request.step, replayed.bound
    has_password = any(PASSWORD_FIELD.search(slot.name) for slot in step.slots)
    creates = any(USER.search(slot.name) or PASSWORD_FIELD.search(slot.name) for slot in new)
    is_entry = step.index in bound.account and step.index not in bound.sign_ups
    gives_token = any(
        isinstance(slot.origin, Given)
        and slot.origin.step == step.index
        and SECRET_FIELD.search(slot.name)
        for slot in bound.slots
    )
    opens = gives_token or step.index in bound.logins or bool(request.page and request.page.cookies)
    return has_password and is_entry and opens and not creates


def _may_write(request: ReplayedRequest) -> bool:
    """Return whether a GET is like a link "Close". A page may count its views."""
    step = request.step
    words = path_words([*step.path, *step.selectors, step.action])
    has_verb = any(VERBS.get(word, "get") != "get" for word in words)
    is_receipt = step.answer.status == 204 or step.answer.status in REDIRECTS
    return is_receipt or (has_verb and "<" not in Page(step.answer).text)


def _without_idle_reads(replayed: ReplayedRecording) -> Iterator[ReplayedRequest]:
    """Each trial sends all reads, so one is repeated only if a write has come in between."""
    origins = (slot.origin for request in replayed.requests for slot in request.step.slots)
    givers = {origin.step for origin in origins if isinstance(origin, Given)}
    in_forms = {*request.own_pages for request in replayed.requests}
    seen: set[object] = set()
    for request in replayed.requests:
        step, cookies = request.step, request.page.cookies if request.page else {}
        kind = (
            request.user,
            step.entry_point,
            step.label,
            bool(request.refusal),
            *(slot.recorded for slot in step.slots),
            *cookies,
        )
        is_needed = request.purpose is not Purpose.READ or step.index in givers or request.effect
        if step.index in in_forms or (request.is_listed and (is_needed or kind not in seen)):
            yield request
        if request.purpose is not Purpose.READ:
            seen.clear()
        elif request.is_listed:
            seen.add(kind)
