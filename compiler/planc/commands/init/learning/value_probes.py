"""Replays that show which recorded values a plan needs, and which of those are secrets.

A probe replaces some values, sends each request that has one, and compares the responses with those
to the recorded values. A value that cannot be probed, as after a lockout, counts as a secret.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterable, Sequence
from contextlib import ExitStack
from dataclasses import replace
from enum import Enum, auto

from planc.commands.init.binding.credentials import LONG
from planc.commands.init.binding.nouns import ID
from planc.commands.init.binding.offers import Page
from planc.commands.init.binding.replay import RATE_WINDOW, Refusal, Replayer, Visit
from planc.commands.init.binding.shapes import is_plain
from planc.commands.init.binding.steps import MadeUp, Slot, Step, Unique
from planc.commands.init.learning.concealment import Concealment, undecided
from planc.commands.init.recording.plan_client import new_jar
from planc.commands.init.recording.survey.request_templates import UUID, leaves
from planc_host.secret_variables import SECRET_FIELD

_MAX_FAILURES = 2
"""The denials that may precede the trials, because many applications lock an account at three."""
_MAX_SECONDS = 45.0


class _Result(Enum):
    SAME = auto()
    DIFFERENT = auto()
    DENIED = auto()
    UNKNOWN = auto()
    """Even the recorded values are refused."""


class ValueProbes:
    def __init__(self, replayer: Replayer, concealment: Concealment) -> None:
        self._replayer, self._script, self._concealment = replayer, replayer.script, concealment
        self._steps: list[Step] = []
        """The repeatable steps that the probes send."""
        self._writes: Sequence[Step] = ()
        self._deadline = 0.0

    def probe_stored(self, writes: Sequence[Step]) -> None:
        """Decide on what the writes store, before the trials derive checks from that."""
        self._begin(writes, [each.index for each in writes])
        once = undecided(e for index in self._script.once for e in self._script.steps[index].slots)
        found = undecided(slot for each in writes for slot in each.body_slots)
        values = [each for each in found if each not in once]
        # The fitting has seen that these are refused, but not denied.
        for value in [e for e in values if is_plain(e) and _was_varied(found[e])]:
            values.remove(value)
            self._decide(value)
        failures = max(self._replayer.denials, sum(_was_varied(found[each]) for each in values))
        if values[1:] and not failures:
            self._probe(values)
            failures += 1
        for value in values:
            if failures < _MAX_FAILURES and self._decide(value):
                failures += 1
        # A read may ask for what was stored, as in `GET /bookings?day=...`.
        replaced = [e for e, slots in found.items() if isinstance(slots[0].origin, MadeUp)]
        self._concealment.rename(replaced, after=max(self._script.account, default=-1))

    def probe_rest(self, writes: Sequence[Step], sent: Iterable[int]) -> None:
        """Decide on all other values. Nothing is learned afterwards, so a lockout does no harm."""
        self._begin(writes, sent)
        self._concealment.open_paths(self._keys_among_route_words())
        in_login = undecided(slot for each in self._login() for slot in each.slots)
        found = undecided(slot for each in self._steps for slot in each.slots)
        others = [each for each in found if each not in in_login]
        if others[1:] and self._probe(others) is _Result.SAME:
            others = []
        for value in (*others, *in_login):
            self._decide(value)
        for step in (self._script.steps[e] for e in self._script.closure(self._script.once)):
            for value, slots in undecided(step.slots).items():
                is_tried = value in found or _was_varied(slots)
                if not (is_tried and is_plain(value)):
                    self._concealment.make_secret(slots[0])

    def _begin(self, writes: Sequence[Step], sent: Iterable[int]) -> None:
        script = self._script
        self._steps = [script.steps[each] for each in script.closure(sent, without=script.once)]
        self._writes, self._deadline = writes, time.monotonic() + _MAX_SECONDS

    def _login(self) -> list[Step]:
        script = self._script
        indexes = script.closure(script.account, without=[*script.sign_ups, *script.one_time])
        return [script.steps[each] for each in indexes]

    def _slots(self, steps: Iterable[Step], values: Sequence[str]) -> list[Slot]:
        found = undecided(slot for each in steps for slot in each.slots)
        return [slot for value in values for slot in found.get(value, ())]

    def _decide(self, value: str) -> bool:
        """Replace a value, keep it, or make it a secret. Return whether it is a secret."""
        slots = self._slots([*self._steps, *self._login()], [value])
        if not slots or (result := self._probe([value])) is _Result.SAME:
            return False
        if result is _Result.DIFFERENT and self._may_remain(value, slots):
            for each in slots:
                each.is_choice = True
            return False
        self._concealment.make_secret(slots[0])
        return True

    def _may_remain(self, value: str, slots: Sequence[Slot]) -> bool:
        """A wrong key may also get 400 or 404, so only an id or a word of the application may."""
        if any(
            SECRET_FIELD.search(each.name) or each.name.lower().endswith("key") for each in slots
        ):
            return False
        if (value.isdigit() or UUID.fullmatch(value)) and all(map(_is_id, slots)):
            return True
        # A response repeats the member of an enumeration, but not a passphrase.
        is_phrase = len(value) >= LONG and "/" not in value and _was_varied(slots)
        is_shown = any(value in (each.answer.text or "") for each in self._script.steps)
        return is_plain(value) and (is_shown or not is_phrase)

    def _probe(self, values: Sequence[str]) -> _Result:
        """Keep the replacements of some values if no response changes."""
        slots = self._slots([*self._steps, *self._login()], values)
        changed = {each.index for each in self._steps if self._slots([each], values)}
        changed |= {e.index for e in self._writes if changed & {*self._script.prerequisites(e)}}
        for step in (each for each in self._steps if each.index in changed):
            if (result := self._compare(step, slots)) is not _Result.SAME:
                return result
        with ExitStack() as undo:
            needs_login = bool(self._slots(self._login(), values))
            self._concealment.make_up(slots, undo)
            if not needs_login or self._logs_in():
                undo.pop_all()
                return _Result.SAME
        # A success resets the count of failures, and replaces a session that the probe has ended.
        self._logs_in()
        return _Result.DENIED

    def _compare(self, step: Step, slots: Sequence[Slot]) -> _Result:
        visit = self._replayer.session.copy()
        before = self._script.prerequisites(step)
        if time.monotonic() > self._deadline or self._run(visit, [*before, step.index]):
            return _Result.UNKNOWN
        expected = self._outline(step, visit)
        # Two reads can be compared only if they name the same record.
        if not step.is_read:
            visit = self._replayer.session.copy()
        with ExitStack() as undo:
            self._concealment.make_up(slots, undo)
            refusal = self._run(visit, [step.index] if step.is_read else [*before, step.index])
        if refusal:
            self._run(self._replayer.session.copy(), [*before, step.index])
            return _Result.DENIED if refusal.is_denial else _Result.DIFFERENT
        return _Result.SAME if self._outline(step, visit) == expected else _Result.DIFFERENT

    def _logs_in(self) -> bool:
        """A form may answer a wrong password like the right one, so a write must follow."""
        visit = replace(self._replayer.session.copy(), cookies=new_jar())
        if self._run(visit, [each.index for each in self._login()]):
            return False
        flows = ([*self._script.prerequisites(each), each.index] for each in self._writes)
        if not self._writes or any(self._run(visit.copy(), each) for each in flows):
            return False
        self._replayer.session = visit
        return True

    def _run(self, visit: Visit, indexes: Sequence[int]) -> Refusal | None:
        refusal = self._replayer.run(visit, indexes)
        if refusal and refusal.page and refusal.page.status == 429:
            time.sleep(RATE_WINDOW)
            return self._replayer.run(visit, indexes)
        return refusal

    def _outline(self, step: Step, visit: Visit) -> object:
        """Return what checks rely on: the status, the fields, and the records that a read shows."""
        page, used = visit.pages[step.index], set(map(str, self._replayer.used))
        fields = {_without_ids(str(place)) for place, _ in leaves(page.json) if len(place) < 3}
        numbers = [each for each in re.findall(r"\d{7}(?!\d)", page.text) if each in used]
        return page.status, fields, numbers if step.is_read else (bool(numbers), _target(page))

    def _keys_among_route_words(self) -> set[str]:
        """Return the long words in paths that are all the authorization that a request has."""
        found: dict[str, bool] = {}
        if self._script.account or self._concealment.secrets:
            return set()
        for step in self._steps:
            for at, word in enumerate(step.path):
                if isinstance(word, str) and len(word) >= LONG and word not in found:
                    other = [*step.path[:at], self._concealment.like(word), *step.path[at + 1 :]]
                    found[word] = is_plain(word) and self._is_denied(step, other)
        return {word for word, is_key in found.items() if is_key}

    def _is_denied(self, step: Step, path: list[str | Slot]) -> bool:
        visit = self._replayer.session.copy()
        self._run(visit, self._script.prerequisites(step))
        return Refusal(step, self._replayer.read(visit, replace(step, path=path))).is_denial


def _was_varied(slots: Iterable[Slot]) -> bool:
    texts = (each for each in slots if not str(each.recorded).isdigit())
    return any(isinstance(option, Unique) for each in texts for option in each.options)


def _is_id(slot: Slot) -> bool:
    return bool(ID.fullmatch(slot.name)) and slot.name.lower().rstrip("s").endswith("id")


def _target(page: Page) -> int:
    """Return the depth of a redirect. Its words may be a random id."""
    return page.location.partition("?")[0].count("/")


def _without_ids(text: str) -> str:
    return re.sub(r"[\w-]*\d[\w-]*", "", text)
