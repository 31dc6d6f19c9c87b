"""Trials that find out in which form a write succeeds, and by which id its record is known."""

from __future__ import annotations

import itertools
import time
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from urllib.parse import unquote

from planc.commands.init.binding.steps import Source
from planc.commands.init.guessing.body_repairs import repairing
from planc.commands.init.guessing.path_search import NO_ROUTE, Candidate, usual_steps
from planc.commands.init.guessing.record_references import (
    Scope,
    names_record,
    noun_of,
    owners,
    references,
    within,
)
from planc.commands.init.guessing.visitor import Response, Sender
from planc.commands.init.recording.exchanges import Answer
from planc.commands.init.recording.survey.entries import NEEDS_LOGIN
from planc.commands.init.recording.survey.request_templates import (
    FIRST_NUMBER,
    KEY,
    NUMBER,
    Request,
    is_unique,
    leaves,
    numbered,
)

NUMBERS = itertools.count(FIRST_NUMBER)
"""All entry points share the numbers, because several may lead to one database."""
VISIBLE_WITHIN = 3.0
"""Seconds in which a write that goes through a queue must become readable."""
_BUDGET_SECONDS = 90.0
"""The time after which no further operation is tried."""
_RESTART_SECONDS = 15.0
_MAX_KEYED, _MAX_LISTS, _MAX_TYPED = 6, 12, 3

Key = Source | str | int
"""Where the id of a record is: in the response, or in a field or a path segment of its write."""


@dataclass(frozen=True)
class Record:
    """A write without marks, such as `POST /boards/2/cards`, and its response."""

    request: Request
    response: Response
    scope: Scope
    """The records that it names."""

    def id_at(self, key: Key | None) -> object:
        match key:
            case int():
                return unquote(self.request.path.partition("?")[0].split("/")[key])
            case str():
                return self.request.json[0][key]
        return key and self.response.read(key, {})


@dataclass
class Write:
    request: Request
    steps: list[Candidate]
    """The requests that may work for its record."""
    key: Key | None = None
    read: Request | None = None
    """A request whose response has shown the write's text."""
    shown: str = ""
    """That response."""
    is_read_by_key: bool = False
    is_lost: bool = False
    """Whether the documented read of a new record did not find it."""

    @property
    def noun(self) -> str:
        return owners(self.request)[-1] if self.request.chosen_key else noun_of(self.request)


class OperationTrials:
    def __init__(self, sender: Sender, candidates: Sequence[Candidate], account: Scope) -> None:
        self._sender = sender
        self._account = account
        self._deadline = time.monotonic() + _BUDGET_SECONDS
        self.keyed = [each for each in candidates if owners(each.forms[0])]
        self.reads: list[Request] = []
        """Those that work without a record."""
        self.creations: dict[str, Write] = {}
        """The write that creates each kind of record, by its noun."""
        self.statuses: dict[str, tuple[Request, int]] = {}
        """The latest status of each operation, by its label."""

    def has_time(self) -> bool:
        return time.monotonic() < self._deadline

    def send(self, request: Request, candidate: Candidate | None = None) -> Response:
        """Send a request without marks, and note the status if it is that of a candidate."""
        if request.has(KEY):
            return Response(Answer(404))
        response = self._sender.send(request)
        if candidate and (candidate.is_documented or response.status not in (0, *NO_ROUTE)):
            self.statuses[candidate.forms[0].label] = candidate.forms[0], response.status
        if response.status in (0, 502, 503) and not request.is_read and self.reads:
            # A body that the service does not expect may have crashed it.
            deadline = time.monotonic() + _RESTART_SECONDS
            while self.has_time() and not self._sender.send(self.reads[0]).is_ok:
                if time.monotonic() > deadline:
                    self._deadline = 0.0
                time.sleep(0.2)
        return response

    def working_form(self, candidate: Candidate) -> Write | None:
        best = None
        is_guessed = candidate.is_guessed or not candidate.is_documented
        for form in self._forms(candidate):
            if not self.has_time():
                break
            request, response = repairing(form, lambda e: self._create(e, candidate).response)
            if not succeeded(request, response):
                if response.status in NEEDS_LOGIN:
                    break
                if response.status in NO_ROUTE and not candidate.is_documented:
                    break
            elif write := self._followed(candidate, request):
                if not is_guessed:
                    # The stack may lose only some of its writes.
                    return (write.is_lost and self._followed(candidate, request)) or write
                # A server without validation accepts any body, but stores only the right fields.
                if write.read:
                    return self._pruned(candidate, write)
                best = best or write
        return best

    def _forms(self, candidate: Candidate) -> Iterator[Request]:
        for form in candidate.forms:
            if form.method == "PUT" and form.route and owners(form)[-1] not in self.creations:
                # The request chooses the id.
                for key in (f"example{NUMBER}", NUMBER):
                    yield replace(form, chosen_key=key)
            yield form

    def _create(
        self, request: Request, candidate: Candidate | None, number: int = 0, depth: int = 0
    ) -> Record:
        """Send a write after new writes of the records that it names, as a board before a card."""
        scope = dict(self._account)
        for noun in needs(request):
            parent = self.creations.get(noun)
            if parent and noun not in scope and depth < len(self.creations):
                above = self._create(parent.request, None, depth=depth + 1)
                scope |= {**above.scope, noun: above.id_at(parent.key)}
        concrete = numbered(placed(scope, request), number or next(NUMBERS))
        return Record(concrete, self.send(concrete, candidate), scope)

    def _followed(self, candidate: Candidate, request: Request) -> Write | None:
        """Send a write once more, and look for its text. Return None if it fails this time."""
        record = self._create(request, candidate, number := next(NUMBERS))
        if not succeeded(request, record.response):
            return None
        write, scope = Write(request, self._steps(candidate, request)), record.scope
        names = {name for each in write.steps for name in [*each.forms[0].parameters][-1:]}
        keys = _keys(placed(scope, request), record.response, names)
        own = [each.forms[0] for each in write.steps if each.forms[0].is_read]
        # The id of a job is often looked up under another path.
        others = [e.forms[0] for e in self.keyed if e.forms[0].is_read and e.forms[0] not in own]
        lookups: list[tuple[Request, Key | None]] = [
            (read, key) for key in keys for read in [*own, *others][:_MAX_KEYED]
        ]
        lookups += [(each, None) for each in (*self.lists_of(request), *self.reads[:_MAX_LISTS])]
        write.key = next(iter(keys), None)
        statuses: dict[str, set[int]] = {}
        deadline = time.monotonic() + VISIBLE_WITHIN
        while placed(scope, request).is_unique and lookups:
            for read, key in lookups:
                value = record.id_at(key)
                response = self.send(within(scope, read, value))
                statuses.setdefault(read.label, set()).add(response.status)
                is_shown = response.is_ok and str(number) in response.text
                if is_shown and not self._echoes(scope, read, value, number):
                    write.is_read_by_key = read not in (*self.reads, *self.lists_of(request))
                    return replace(write, key=key or write.key, read=read, shown=response.text)
            if time.monotonic() > deadline:
                break
            time.sleep(0.5)
        described = [e.forms[0] for e in write.steps if e.is_documented and e.forms[0].is_read]
        found = [statuses.get(each.label, set()) for each in described if names_record(each)]
        write.is_lost = any(404 in each and 200 not in each for each in found)
        return write

    def lists_of(self, write: Request) -> list[Request]:
        """Return the reads of the collection that a write adds to."""
        nested = [e.forms[0] for e in self.keyed if e.forms[0].is_read]
        nested = [e for e in nested if not names_record(e) and owners(e) == owners(write)]
        plain = sorted((e for e in self.reads if not e.guesses_key), key=lambda e: len(e.path))
        return [each for each in (*nested, *plain) if noun_of(each) == noun_of(write)]

    def _steps(self, candidate: Candidate, write: Request) -> list[Candidate]:
        noun = Write(write, []).noun
        if noun in needs(write):
            return []
        steps = [e for e in self.keyed if owners(e.forms[0])[-1] == noun]
        steps = [each for each in steps if each.forms[0].method != "POST"]
        if not candidate.is_documented and write.method == "POST":
            labels = {each.forms[0].label for each in steps}
            steps = [e for e in usual_steps(write) if e.forms[0].label not in labels] + steps
        return sorted(steps, key=lambda e: (not e.forms[0].is_read, not names_record(e.forms[0])))

    def _echoes(self, scope: Scope, read: Request, key: object, number: int) -> bool:
        """Return whether a read shows the number even for a key that was never written."""
        if str(number) not in str(key):
            return False
        other = str(next(NUMBERS))
        response = self.send(within(scope, read, str(key).replace(str(number), other)))
        return response.is_ok and other in response.text

    def _pruned(self, candidate: Candidate, write: Write) -> Write:
        """Return a write without the guessed fields that the server neither shows nor needs."""
        if not write.request.json:
            return write
        whole = write.request.json[0]
        body = {name: each for name, each in whole.items() if f'"{name}"' in write.shown}
        if not body or body == whole:
            return write
        shorter = self._followed(candidate, replace(write.request, json=[body]))
        return shorter if shorter and shorter.read else write


def needs(write: Request) -> list[str]:
    """Return the kinds of records that a write names, the innermost first."""
    above = owners(write)[: -1 if write.chosen_key else None]
    others = [each for each in references(write).values() if each != noun_of(write)]
    return list(dict.fromkeys([*reversed(above), *others]))


def placed(scope: Scope, write: Request) -> Request:
    """Return a write that names the records which it needs, and no earlier one of its own kind."""
    scope = {noun: scope[noun] for noun in needs(write) if noun in scope}
    return within(scope, write, write.chosen_key or None)


def _keys(write: Request, response: Response, names: Collection[str]) -> list[Key]:
    """Return where a record's id may be. Its write may choose it, as in `PUT /files/{name}`."""
    if chosen := [at for at, each in enumerate(write.path.split("/")) if is_unique(each)]:
        return [chosen[-1]]
    fields = [at[1] for at, each in leaves(write.json) if is_unique(each) and len(at) == 2]
    named = [each for each in fields if each in ("id", "key", *names)]
    others = [each for each in fields if isinstance(each, str) and each not in named]
    return [*named, *response.ids(names), *others[:_MAX_TYPED]]


def succeeded(request: Request, response: Response) -> bool:
    # A form is answered with a redirect.
    return response.is_ok or (response.status in (301, 302) and request.method == "POST")
