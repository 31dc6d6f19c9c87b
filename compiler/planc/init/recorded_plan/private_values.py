"""What becomes of each recorded value: it is made up, it remains, or it is a secret."""

import re
from base64 import b64encode
from collections.abc import Collection, Sequence
from urllib.parse import unquote

from planc.init.binding.bodies import MADE_UP_BYTES
from planc.init.binding.credentials import LONG, MADE_UP, Credentials, occurs_in
from planc.init.binding.made_up_values import MadeUpValues
from planc.init.binding.nouns import ID, USER
from planc.init.binding.replay import Refusal
from planc.init.binding.shapes import is_plain, is_trivial
from planc.init.binding.steps import Credential, Fixed, MadeUp, Slot, slots_of
from planc.init.recorded_plan.replayed_recording import (
    ReplayedRecording,
    ReplayedRequest,
    words_of,
)
from planc.init.recording.survey.request_templates import UUID
from planc_host.secret_variables import PASSWORD_FIELD, SECRET_FIELD

Values = dict[str, list[Slot]]
"""The slots that send each recorded value."""


def is_free_text(value: str) -> bool:
    """Return whether a value is a sentence or an address, which an application rarely checks."""
    return bool(re.search(r"[^\W\d]{2}\W? [^\W\d]|\w@\w", value))


class PrivateValues:
    def __init__(self, replayed: ReplayedRecording, credentials: Credentials) -> None:
        self._replayed, self._credentials = replayed, credentials
        self._like = MadeUpValues().like
        slots = (slot for slot in replayed.bound.slots if PASSWORD_FIELD.search(slot.name))
        texts = (slot.recorded for slot in slots if isinstance(slot.origin, Credential))
        self._passwords = list(dict.fromkeys(text for text in texts if not text.isdigit()))
        self._remaining: set[tuple[str, str]] = set()
        self._secrets: set[str] = set()

    def made_up_in(self, requests: Sequence[ReplayedRequest]) -> Values:
        found: Values = {}
        for slot in (slot for request in requests for slot in request.step.slots):
            if isinstance(slot.origin, MadeUp):
                found.setdefault(str(slot.recorded), []).append(slot)
        return found

    def to_try(self, request: ReplayedRequest, earlier: Sequence[ReplayedRequest]) -> Values:
        """Return the values of a request that need a replay, and decide on the others."""
        step, made_up = request.step, self.made_up_in(earlier)
        typed_words = {*words_of(value) for value in made_up}
        is_login = step.index in self._replayed.bound.logins
        found: Values = {}
        for slot in step.slots:
            value = str(slot.recorded)
            is_secret = isinstance(slot.origin, Credential)
            if not is_secret and (slot.origin != Fixed(slot.recorded) or is_trivial(value)):
                continue
            is_echo = value in made_up or (words_of(value) <= typed_words and not is_secret)
            if (slot.name, value) in self._remaining or slot.name in step.routing:
                slot.is_choice = True
            elif is_echo and value not in self._secrets:
                found.setdefault(value, []).append(slot)
            elif (
                is_login
                and (is_secret or USER.search(slot.name))
                and not slot.spelling
                and not slot.is_choice
            ):
                self._make_secret(slot)  # A failed login counts towards a lockout.
            elif is_secret and slot not in step.body_slots:
                self._make_secret(slot)  # A public page would accept any key.
            elif slot.is_choice or (not is_secret and self._was_offered(slot, earlier)):
                slot.is_choice = True
            elif value in self._secrets:
                self._make_secret(slot)
            else:
                found.setdefault(value, []).append(slot)
        return found

    def _was_offered(self, slot: Slot, earlier: Sequence[ReplayedRequest]) -> bool:
        """A word that a fresh system shows by itself, as in a menu, tells nothing about anyone."""
        value = str(slot.recorded)
        if value in self._secrets or not (is_plain(value) or value.isdigit()):
            return False
        quoted = re.compile(rf"""["'/]{re.escape(value)}["'/]""")
        return any(request.page and quoted.search(request.page.text) for request in earlier)

    def choose(self, values: Values, kept: Collection[str]) -> None:
        """Send some values as they were recorded, and make up the others."""
        for value, slots in values.items():
            for slot in slots:
                slot.choose(Fixed(slot.recorded) if value in kept else self._made_up(slot))

    def _made_up(self, slot: Slot) -> MadeUp:
        if slot.is_binary:
            return MadeUp(b64encode(MADE_UP_BYTES).decode())
        if slot.recorded in self._passwords:
            return MadeUp(f"{MADE_UP}{self._passwords.index(slot.recorded) or ''}")
        return MadeUp(self._like(slot.recorded))

    def keep(self, slots: Sequence[Slot], refusal: Refusal | None) -> None:
        """Decide on a needed value. `refusal` is the response to its replacement, if known."""
        for slot in slots:
            if self._may_remain(slot, refusal):
                slot.is_choice = True
                self._remaining.add((slot.name, str(slot.recorded)))
            else:
                self._make_secret(slot)

    def _may_remain(self, slot: Slot, refusal: Refusal | None) -> bool:
        """A wrong key may also get 400 or 404, so only an id or a word of the application may."""
        value, bound = str(slot.recorded), self._replayed.bound
        step = next(step for step in bound.steps if slot in step.slots)
        is_in_path = slot in slots_of(step.path)
        if slot.is_choice:
            return True
        if is_in_path and is_plain(value):
            return bool(bound.account) or not (refusal and refusal.is_denial)
        is_key = SECRET_FIELD.search(slot.name) or slot.name.lower().endswith("key")
        if refusal is None or is_key or value in self._credentials.found:
            return False
        if refusal.reveals(slot):
            return True
        if refusal.is_denial or step.index in bound.account:
            return False
        is_id = ID.fullmatch(slot.name) and slot.name.lower().rstrip("s").endswith("id")
        if is_id and (value.isdigit() or UUID.fullmatch(value)):
            return True
        # A response repeats the member of an enumeration, but not a passphrase.
        is_shown = any(value in (step.answer.text or "") for step in bound.steps)
        return is_plain(value) and (is_shown or len(value) < LONG or "/" in value)

    def _make_secret(self, slot: Slot) -> None:
        self._secrets.add(str(slot.recorded))
        slot.choose(self._credentials.observed(slot.name, str(slot.recorded)))

    def finish(self) -> None:
        """Take as secrets the values on which no replay has decided, and those that have one."""
        secrets = [each for each in self._secrets if len(each) >= LONG or not is_plain(each)]
        for slot in (slot for request in self._replayed.requests for slot in request.step.slots):
            value = str(slot.recorded)
            is_public = (slot.is_choice or is_trivial(value)) and not occurs_in(value, secrets)
            if slot.origin == Fixed(slot.recorded) and not is_public:
                self._make_secret(slot)
        self._hide_secrets_in_paths()
        self._replayed.bound.credentials = list(self._credentials.found.values())

    def _hide_secrets_in_paths(self) -> None:
        """The name of an account may be in a path. A route such as `/admin/` begins with it."""
        steps = self._replayed.bound.steps
        secrets = self._secrets.difference(step.path[0] for step in steps)
        for step in steps:
            for at, part in enumerate(step.path):
                if isinstance(part, str) and unquote(part) in secrets and not is_trivial(part):
                    step.path[at] = slot = Slot("user", unquote(part), [], spelling=part)
                    self._make_secret(slot)
