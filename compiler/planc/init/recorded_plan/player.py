"""The sending of a recording's requests, and the way back to any earlier moment of a replay."""

import re
from collections import defaultdict
from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import NamedTuple
from urllib.parse import urlsplit

from planc.init.binding.acknowledgements import new_texts
from planc.init.binding.offers import Page
from planc.init.binding.replay import Refusal, Replayer, Visit
from planc.init.binding.steps import Fixed, Given, JarCookie, Slot, TextPart
from planc.init.recorded_plan.replayed_recording import (
    ReplayedRecording,
    ReplayedRequest,
    words_of,
)
from planc.init.recorded_plan.running_stack import Effect, RunningStack
from planc.init.recording.exchanges import EntryPoint
from planc.init.recording.plan_client import new_jar
from planc.init.recording.survey.request_templates import NUMBER
from planc_runtime.clients.http.cookies import CookieJar

_Jars = dict[tuple[int | None, EntryPoint], CookieJar]


class Moment(NamedTuple):
    state: int
    jars: _Jars
    pages: dict[int, Page]


class Player:
    def __init__(self, replayed: ReplayedRecording, stack: RunningStack) -> None:
        self._replayed, self._stack = replayed, stack
        self.replayer = Replayer(replayed.bound, stack.send)
        self._jars: _Jars = defaultdict(new_jar)
        self._pages: dict[int, Page] = {}
        self.cookies: set[str] = set()
        """The values of all cookies so far."""
        parts = (part for step in replayed.bound.steps for part in step.path)
        self._route_words = {part for part in parts if isinstance(part, str) and part.isalpha()}

    def now(self) -> Moment:
        jars = {owner: jar.copy() for owner, jar in self._jars.items()}
        return Moment(self._stack.save(), jars, dict(self._pages))

    def return_to(self, moment: Moment) -> None:
        """Raises NotRestored."""
        self._stack.restore(moment.state)
        self._jars = defaultdict(new_jar, {owner: jar.copy() for owner, jar in moment.jars.items()})
        self._pages = dict(moment.pages)

    def page_of(self, request: ReplayedRequest) -> Page:
        return self._pages[request.step.index]

    def value_of(self, given: Given) -> object:
        page = self._pages.get(given.step)
        return page.read(given.source, {}) if page else None

    def effect_since(self, moment: Moment) -> Effect:
        return self._stack.effect(moment.state, self._stack.save())

    def bookkeeping_since(self, moment: Moment, shown: Collection[str] = ()) -> set[str]:
        return self._stack.bookkeeping(moment.state, self._stack.save(), shown)

    def has_workers(self) -> bool:
        return self._stack.stores(sorted(self.cookies)).has_workers

    def await_late_work(self) -> None:
        self._stack.await_late_work()

    def send(self, request: ReplayedRequest) -> Refusal | None:
        """Return None if the response says what the recorded one said."""
        step = request.step
        if request.must_wait:
            self._stack.await_late_work()
        for slot in step.slots:
            self.bind(slot)
        jar = new_jar() if request.user is None else self._jars[request.user, step.entry_point]
        visit = self.replayer.session = Visit(jar, self._pages)
        refusal = self.replayer.run(visit, [step.index])
        self.cookies.update(jar.values())
        differs = self._lacks_record if step.is_read else self._says_something_else
        if refusal is None and differs(request):
            return Refusal(step, self.page_of(request), bound=self._replayed.bound)
        return refusal

    def send_as_before(self, request: ReplayedRequest, before: Moment) -> Refusal | None:
        """Also require the kind of response and the effect of the last accepted replay."""
        if (refusal := self.send(request)) or request.page is None:
            return refusal
        page, earlier = self.page_of(request), request.page
        is_alike = (page.status, _outline(page.json)) == (earlier.status, _outline(earlier.json))
        if is_alike and (request.step.is_read or self._has_its_effect(request, before)):
            return None
        return Refusal(request.step, page, bound=self._replayed.bound)

    def _has_its_effect(self, request: ReplayedRequest, before: Moment) -> bool:
        return not request.effect or self._stack.await_effect(before.state, request.effect)

    def token_pages(self, request: ReplayedRequest) -> list[ReplayedRequest]:
        """Return the reads since the last write of its user that give a write its values."""
        givers, pages = {given.step for given in request.step.givens}, list[ReplayedRequest]()
        for earlier in self._replayed.requests[: self._replayed.requests.index(request)]:
            if earlier.user == request.user and not earlier.step.is_read:
                pages.clear()
            elif earlier.user == request.user and earlier.step.index in givers:
                pages.append(earlier)
        return pages

    def send_all(self, requests: Sequence[ReplayedRequest]) -> Refusal | None:
        """Stop at the first refusal."""
        return next(filter(None, map(self.send, requests)), None)

    def bind(self, slot: Slot) -> None:
        """Choose the first response that has the value. A small id may repeat by itself."""
        slot.options = [self._labelled(e) if isinstance(e, Given) else e for e in slot.options]
        if not isinstance(chosen := slot.origin, Given) or isinstance(chosen.source, JarCookie):
            return
        givens = [option for option in slot.options if isinstance(option, Given)]
        if found := next((given for given in givens if self.value_of(given) is not None), None):
            slot.choose(found)

    def _labelled(self, given: Given) -> Given:
        """A pattern may find an id beside a typed text, which must be the text that was sent."""
        template = self._replayed.templates.get(given, given)
        source = template.source
        if not isinstance(source, TextPart) or source.anchor is None:
            return given
        slots = self._replayed.bound.steps[source.anchor].slots
        origin = next((slot.origin for slot in slots if slot.recorded == source.label), None)
        label = str(origin.value) if isinstance(origin, Fixed) else ""
        pattern = source.pattern.replace(NUMBER, re.escape(label).replace("\\ ", " "))
        labelled = replace(template, source=replace(source, pattern=pattern, anchor=None))
        self._replayed.templates[labelled] = template
        return labelled

    def _lacks_record(self, read: ReplayedRequest) -> bool:
        """A denial with the status 200 has none of the fields of the recorded record."""
        recorded, found = Page(read.step.answer).json, self.page_of(read).json
        if not (isinstance(recorded, dict) and isinstance(found, dict) and found):
            return False
        sent = {slot.name for step in self._replayed.bound.steps for slot in step.body_slots}
        return not sent.isdisjoint(recorded) and found.keys().isdisjoint(recorded)

    def _says_something_else(self, request: ReplayedRequest) -> bool:
        """A refused form may get the status of a saved one, with another target or other words."""
        recorded, page = Page(request.step.answer), self.page_of(request)
        if not recorded.is_ok:
            old, new = (urlsplit(each.location).path.split("/") for each in (recorded, page))
            is_elsewhere = len(old) != len(new) or any(
                word in self._route_words and word != other
                for word, other in zip(old, new, strict=True)
            )
            return is_elsewhere and not request.leads_back
        if recorded.status != 200 or recorded.json is not None:
            return False
        typed = {*words_of(slot.recorded) for slot in self._replayed.bound.slots}
        phrases = [
            text
            for text in new_texts(self._replayed.bound, recorded)
            if " " in text and not re.search(r"\d", text) and typed.isdisjoint(words_of(text))
        ]
        return bool(phrases) and not any(phrase in page.text for phrase in phrases)


def _outline(document: object) -> object:
    """A made-up filter or list of fields must not empty a read, which would then show no harm."""
    if isinstance(document, list):
        return bool(document)
    if isinstance(document, dict):
        return sum(value not in (None, [], {}) for value in document.values())
    return None
