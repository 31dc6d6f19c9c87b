"""Search for the recorded reads that show a write, and for what they show of it.

The application may be broken already, so a read must not depend on having been right in all
replays. The record of the first replay is never read before it has settled, so no cache has it.
"""

import html
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from planc.init.binding.acknowledgements import State
from planc.init.binding.nouns import VERBS, path_words
from planc.init.binding.offers import Page
from planc.init.binding.replay import Replayer, Visit
from planc.init.binding.steps import BoundRequests, Given, Step, Unique
from planc.init.learning.learned_load import ReadBack
from planc.init.recording.exchanges import Answer
from planc.init.recording.survey.request_templates import DISRUPTIVE, Place, leaves
from planc_host.secret_variables import SECRET_FIELD
from planc_libraries.record_queries import text_of

_MAX_READS = 4
_WAITING = re.compile(r"(?i)pending|(en)?queued|processing|waiting|running|started|in.progress")
_NO_VERDICT = (0, 401, 429, 502, 503, 504)
"""Statuses that say nothing about a record. A 401 would also make the client log in again."""


def is_action_link(bound: BoundRequests, step: Step) -> bool:
    """Return whether a `GET` has a verb such as `delete` or a page's token, and gets no page."""
    if step.method != "GET" or step.answer.status == 304:
        return False
    choices = [slot.recorded for _, slot in step.query if slot.is_choice]
    words = [*path_words([*step.path, *choices]), *step.action.split("_")]
    has_verb = any(VERBS.get(word, "get") != "get" for word in words)
    if step.answer.status == 200:
        return has_verb and step.answer.text is not None and "<" not in step.answer.text
    tokens = (slot.origin for _, slot in step.query if SECRET_FIELD.search(slot.name))
    return has_verb or any(
        isinstance(token, Given) and token.step not in bound.account for token in tokens
    )


def is_harmless_read(bound: BoundRequests, step: Step) -> bool:
    """Return whether a check may send a request. A link that redirects may have changed data."""
    if not step.is_read or Page(step.answer).location or DISRUPTIVE.search(step.route):
        return False
    return step.index not in bound.omitted and not is_action_link(bound, step)


def keyed_reads(bound: BoundRequests, write: Step) -> list[Step]:
    """Return the recorded reads that name a record of a write's flow, with the likeliest first."""
    flow = {*bound.prerequisites(write), write.index}
    found: dict[object, Step] = {}
    for step in (e for e in bound.steps if e.is_read and e.entry_point == write.entry_point):
        needs = set(bound.prerequisites(step))
        has_key = any(not bound.steps[each].is_read for each in needs)
        if has_key and needs <= flow and is_harmless_read(bound, step):
            found.setdefault((step.label, step.graphql, *(e.origin for e in step.slots)), step)
    own, noun = {write.index, bound.subject(write)}, write.noun
    ranked = sorted(
        found.values(),
        key=lambda e: (not own & e.needs, e.noun != noun, len(e.path), bool(e.query)),
    )
    return ranked[:_MAX_READS]


@dataclass
class ReadTrial:
    """The responses of one read around the replays of one write."""

    replayer: Replayer
    write: Step
    read: Step
    done: Sequence[Visit]
    """The replays so far."""
    before: list[Page] = field(default_factory=list)
    early: list[Page] = field(default_factory=list)
    hides_absence: bool = False
    """Whether a record that was never written gets a response like that of an outage."""

    def _as_check(self, visit: Visit) -> Page:
        """Read a replay's record with the cookies of another replay.

        The client of the final checks has sent the same flow, but has not written this record.
        """
        other = next(each for each in self.done if each is not visit)
        return self.replayer.read(replace(visit, cookies=other.cookies), self.read)

    def look_before(self, visit: Visit) -> None:
        if self.write.index not in self.read.needs:
            self.before.append(self._as_check(visit))

    def look_early(self, visit: Visit) -> None:
        self.early.append(self._as_check(visit))

    def progress(self, visit: Visit) -> object:
        """Return what changes while a write's work goes on."""
        page = self.replayer.read(visit, self.read)
        return _shows(page, visit.numbers[self.write.index]), _states(page)

    def is_pending(self, visit: Visit) -> bool:
        """Return whether a field that the request did not set says that a record awaits work."""
        own = {each.name for each in self.write.body_slots}
        states = _states(self.replayer.read(visit, self.read)).items()
        return any(at[-1] not in own and _WAITING.fullmatch(str(value)) for at, value in states)

    def results(self) -> Iterator[ReadBack]:
        """Yield what the read shows of the settled replays."""
        after = [self._as_check(each) for each in self.done]
        return (replace(each, values=_values(after[0])) for each in self._results(after))

    def _results(self, after: Sequence[Page]) -> Iterator[ReadBack]:
        write, read, visits = self.write, self.read, self.done
        subject = self.replayer.bound.subject(write)

        def shown(pages: Sequence[Page], step: int | None, skipped: int = 0) -> list[bool]:
            pairs = zip(pages, visits[skipped:], strict=False)
            return [step is not None and _shows(p, v.numbers[step]) for p, v in pairs]

        own = shown(after, write.index if write.has_number else None)
        was_shown = bool(self.before) and all(shown(self.before, subject, 1))
        is_stale = was_shown and all(shown(after, subject)) and self._replaces()
        is_own = all(own) or (subject is not None and any(own)) or is_stale
        number, unwritten = self._unwritten(visits[0])
        self.hides_absence = unwritten.status in _NO_VERDICT
        # A search page shows any text that it is asked for.
        if is_own and not _shows(unwritten, number):
            late = self._late_states(visits, after)
            is_late = bool(late) or (all(own) and not all(shown(self.early, write.index, 1)))
            status = _absent_status(unwritten)
            yield ReadBack(read, write.index, late, absent_status=status, is_late=is_late)
        elif was_shown:
            gone = [p for p, is_in in zip(after, shown(after, subject), strict=True) if not is_in]
            states = self._changed_states(after)
            if gone and gone[0].status not in _NO_VERDICT:
                status = _absent_status(gone[0])
                yield ReadBack(read, subject, is_removed=True, absent_status=status)
            elif states:
                yield ReadBack(read, subject, states[:1])
            elif write.method == "DELETE" and write.route == read.route and not gone:
                yield ReadBack(read, subject, is_removed=True)
        elif write.index in read.needs and (late := self._late_states(visits, after)):
            yield ReadBack(read, None, late, is_late=True)

    def _changed_states(self, after: Sequence[Page]) -> tuple[State, ...]:
        """Return what the write changes in each record. A read that lacks it may be stale."""
        olds, news = [_states(page) for page in self.before], [_states(page) for page in after]
        return tuple(
            state
            for state in _changes(olds[0], news[0])
            if len(was := {old.get(state.place) for old in olds}) == 1
            and all(new.get(state.place) in (*was, news[0][state.place]) for new in news)
        )

    def _replaces(self) -> bool:
        """Return whether the write sets a field again that the read showed of the same record."""
        own = [e for e in self.write.body_slots if isinstance(e.origin, Unique)]
        names = {each.name for each in own if each.options[0] is each.origin}
        fields = {place[-1] for place, _ in leaves(self.before[0].json) if place}
        return self.write.route == self.read.route and bool(names & fields)

    def _unwritten(self, visit: Visit) -> tuple[int, Page]:
        """Read a key that was never written, if requests choose the keys."""
        if not any(isinstance(each.origin, Unique) for each in self.read.slots):
            return 0, Page(Answer(404))
        unwritten, number = visit.copy(), self.replayer.number()
        unwritten.numbers = dict.fromkeys(visit.numbers, number)
        return number, self._as_check(unwritten)

    def _late_states(self, visits: Sequence[Visit], after: Sequence[Page]) -> tuple[State, ...]:
        """Return the state that a job leaves. A replay that lacks it has lost its job."""
        is_same_record = any(
            isinstance(each.origin, Given) and each.origin.step == self.write.index
            for each in self.read.slots
        )
        answers = [each.pages[self.write.index] for each in visits] * is_same_record
        pairs = [*zip(self.early, after[1:], strict=False), *zip(answers, after, strict=False)]
        for early, settled in pairs:
            first = _states(early)
            last = {place: value for place, value in _states(settled).items() if place in first}
            for state in _changes(first, last):
                was = first[state.place]
                state = State(state.place, None) if was is None else state
                is_number = type(state.value) is int and state.value != 1
                is_open = _WAITING.fullmatch(str(state.value))
                ends = {_states(each).get(state.place) for each in after} - {was}
                is_sole = state.value is None or ends == {state.value}
                if is_sole and not (is_number or is_open or _is_provenance(state)):
                    return (state,)
        return ()


def _is_provenance(state: State) -> bool:
    """Return whether a field says where a response came from. Reads change that, and not jobs."""
    return bool(re.search("(?i)cache|source|served", f"{state.place[-1]} {state.value}"))


def _absent_status(page: Page) -> int:
    return 404 if page.status < 400 or page.status in _NO_VERDICT else page.status


def _shows(page: Page, number: int) -> bool:
    return page.is_ok and str(number) in page.text


def _values(page: Page) -> frozenset[str]:
    if page.json is not None:
        return frozenset(text_of(value) for _, value in leaves(page.json))
    return frozenset(html.unescape(each).strip() for each in re.split("<[^>]*>", page.text))


_ANY = sentinel("_ANY")


def _states(page: Page) -> dict[Place, Any]:
    """Return the fields of a record. Only flags, words and small numbers keep their values."""

    def state(value: Any) -> Any:
        is_word = isinstance(value, str) and re.fullmatch(r"[A-Za-z][A-Za-z_ -]{0,20}", value)
        is_plain = value is None or is_word or (isinstance(value, int) and abs(value) < 100)
        return value if is_plain else _ANY

    fields = leaves(page.json) if page.is_ok else ()
    return {at: state(e) for at, e in fields if 0 < len(at) < 4 and int not in map(type, at)}


def _changes(old: dict[Place, Any], new: dict[Place, Any]) -> list[State]:
    """Return the fields that differ before and after. Words and flags come first."""
    found = [
        State(place, None if value is _ANY else value)
        for place, value in new.items()
        if value not in (None, old.get(place)) and (value is not _ANY or old.get(place) is None)
    ]
    return sorted(found, key=lambda each: (each.value is None, type(each.value) is int))
