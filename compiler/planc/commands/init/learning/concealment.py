"""The changes of a script that take a recorded value out of it, wherever the value stands."""

from __future__ import annotations

import re
from base64 import b64encode
from collections.abc import Collection, Iterable
from contextlib import ExitStack
from dataclasses import replace
from urllib.parse import unquote

from planc.commands.init.binding.bodies import MADE_UP_BYTES
from planc.commands.init.binding.credentials import LONG, Credentials, occurs_in
from planc.commands.init.binding.made_up_values import MadeUpValues
from planc.commands.init.binding.nouns import MadeUpPart, path_noun
from planc.commands.init.binding.replay import numbered
from planc.commands.init.binding.shapes import is_plain, is_trivial
from planc.commands.init.binding.steps import (
    Credential,
    Fixed,
    Given,
    MadeUp,
    Script,
    Slot,
    Unique,
    slots_of,
)
from planc.commands.init.recording.exchanges import GRPC

_ONLY_NUMBER = 999_999
"""The number of a step that is sent once. No workload sends it."""


def undecided(slots: Iterable[Slot]) -> dict[str, list[Slot]]:
    """Return the slots that send a recorded value without a known need, by that value."""
    found: dict[str, list[Slot]] = {}
    for slot in slots:
        value = str(slot.recorded)
        if slot.origin == Fixed(slot.recorded) and not slot.is_choice and not is_trivial(value):
            found.setdefault(value, []).append(slot)
    return found


class Concealment:
    def __init__(self, script: Script, credentials: Credentials) -> None:
        self._script, self._credentials = script, credentials
        self.like = MadeUpValues().like
        # The account comes first, so that another recording gives it the same name.
        own = (each for index in script.account for each in script.steps[index].slots)
        for slots in undecided(own).values():
            self._made_up(slots[0])
        self._make_up_texts()

    @property
    def secrets(self) -> list[Credential]:
        return list(self._credentials.found.values())

    def private_values(self) -> list[str]:
        """Return what no check may rely on: the secrets, and what a later probe may replace."""
        script = self._script
        steps = [each for each in script.steps if not each.is_read or each.index in script.account]
        parts = (unquote(part) for each in steps for part in each.path if isinstance(part, str))
        found = {*undecided(slot for each in steps for slot in each.slots)}
        found -= {str(each.recorded) for each in script.slots if each.is_choice}
        found |= {each for each in parts if not is_plain(each)}
        return self._except_routes([*found, *(each.recorded for each in self.secrets)])

    def _except_routes(self, values: Iterable[str]) -> list[str]:
        """A redirect to `/admin/` says nothing new about the user `admin`, and shows a success."""
        parts = {part for step in self._script.steps for part in step.path}
        return [each for each in values if not (each in parts and is_plain(each))]

    def _make_up_texts(self) -> None:
        """Give each typed text a made-up template in place of the recorded one."""
        for slot in self._script.slots:
            for position, option in enumerate(slot.options):
                if isinstance(option, Unique):
                    slot.options[position] = replace(option, shape=self.like(option.shape))

    def make_up(self, slots: Iterable[Slot], undo: ExitStack) -> None:
        for slot in slots:
            slot.try_out(self._made_up(slot), undo)

    def _made_up(self, slot: Slot) -> MadeUp:
        if slot.is_binary:
            return MadeUp(b64encode(MADE_UP_BYTES).decode())
        return MadeUp(self.like(slot.recorded))

    def rename(self, values: Collection[str], after: int) -> None:
        """Let later steps use the replacements of some values too, also as a slug in a path."""
        names = {*values, *(re.sub(r"[\W_]+", "-", each.lower()) for each in values)}
        names |= {each.lower() for each in values}
        for step in self._script.steps[after + 1 :]:
            for slot in (each for each in step.slots if str(each.recorded) in names):
                if (recorded := Fixed(slot.recorded)) in slot.options:
                    slot.options.insert(slot.options.index(recorded), self._made_up(slot))
            path = [_as_spelled(each) for each in step.path]
            for at, part in enumerate(path):
                if isinstance(part, str) and (slot := _slot_for(part)).recorded in names:
                    step.recorded_path = step.recorded_path or path
                    step.path[at] = MadeUpPart(slot.spelled(self.like(slot.recorded)))
        self._forget_in_paths(names)

    def make_secret(self, slot: Slot, *, is_refused: bool = False) -> None:
        """Take a value from the environment. With `is_refused`, other steps stop varying it."""
        secret = self._credentials.observed(slot.name, str(slot.recorded))
        for each in (e for e in self._script.slots if str(e.recorded) == secret.recorded):
            is_twin = each.name == slot.name and isinstance(each.options[0], Unique)
            if each is slot or (is_twin and is_refused) or undecided([each]):
                each.options = [secret, *(e for e in each.options if isinstance(e, Given))]

    def open_paths(self, keys: Collection[str]) -> None:
        """Turn the parts of paths that are `keys`, or no words, into values that can be probed."""
        known = {*keys, *(e.recorded for e in self.secrets if len(e.recorded) >= LONG)}
        made_up = {str(e.origin.value) for e in self._script.slots if isinstance(e.origin, MadeUp)}
        for step in (each for each in self._script.steps if each.method != GRPC):
            for at, part in enumerate(step.path):
                if not isinstance(part, str) or (value := _slot_for(part).recorded) in made_up:
                    continue
                if value in known or not is_plain(value):
                    step.path[at] = _slot_for(part)

    def finish(self) -> None:
        """Hide the copies of secrets, and give the steps that are sent once their texts."""
        script, secrets = self._script, [each.recorded for each in self.secrets]
        for slot in script.slots:
            origin, value = slot.origin, str(slot.recorded)
            is_recorded = origin == Fixed(slot.recorded)
            if is_recorded and occurs_in(
                value, (e for e in secrets if len(e) >= LONG or not is_plain(e))
            ):
                self.make_secret(slot)
            elif isinstance(origin, Unique) and origin.step in script.once:
                text = numbered(origin.shape, _ONLY_NUMBER)
                slot.choose(MadeUp(type(slot.recorded)(text)))
        self._forget_in_paths(self._except_routes(secrets))

    def _forget_in_paths(self, parts: Collection[str]) -> None:
        """An id is named after the part of the path before it, and found in a link by that part."""
        self._script.loosen_patterns(parts)
        nouns = {path_noun([each]) for each in parts}
        for slot in (each for step in self._script.steps for each in slots_of(step.path)):
            if slot.name and slot.name in nouns:
                slot.name = "record"


def _slot_for(part: str) -> Slot:
    value = unquote(part, errors="surrogateescape")
    return Slot("path", value, [Fixed(value)], spelling=part)


def _as_spelled(part: str | Slot) -> str | Slot:
    """Return a constant part of a path as it was recorded."""
    if isinstance(part, Slot) and isinstance(part.origin, Fixed):
        return part.spelling
    return part
