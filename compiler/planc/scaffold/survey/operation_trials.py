"""Trials that select the operations of an entry point which a plan can rely on.

A check that fails on a healthy stack is a false alarm, so an operation is kept only if it succeeds
many times over, with the values that the plan will send.
"""

from __future__ import annotations

import itertools
import re
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from planc.scaffold.request_templates import (
    DIGITS,
    FIRST_NUMBER,
    INTEGER,
    KEY,
    NUMBER,
    Place,
    Request,
    filled,
    leaves,
)
from planc.scaffold.stack_facts import HEALTH, MAX_READS, MAX_WRITES, NEEDS_LOGIN, Entry, Operation
from planc.scaffold.survey.background_work import find_completion
from planc.scaffold.survey.body_repairs import MAX_REPAIRS, repaired
from planc.scaffold.survey.http_sender import Response, Sender
from planc.scaffold.survey.node_networks import NodeNetworks
from planc.scaffold.survey.path_search import NO_ROUTE, Candidate, usual_steps

_BURST, _BURST_SECONDS = 300, 4.0
"""More writes than a scenario sends, to find a stock that runs out."""
_MIN_LISTED, _LISTED_SECONDS = 110, 60.0
"""More rows than the usual page has. A slow server gets this long to store them."""
_BUDGET_SECONDS = 90.0
"""The time after which no further operation is tried."""
_VISIBLE_WITHIN = 3.0
"""Seconds in which a write that goes through a queue must become readable."""
_WORK_WITHIN, _INLINE_WORK_WITHIN = 20.0, 1.5
"""Seconds in which the work that a write causes must be done, with and without a worker."""
_RESTART_SECONDS = 15.0
_PAGE_SIZES = ("limit", "size", "per_page", "page_size", "pageSize", "take")
_ID = re.compile(r"(?i)_?(id|uuid|key|slug|code)|\w+_?id")
_VERB = re.compile(r"\.[A-Z][a-z]+(?=\w*$)")
_NUMBERS = itertools.count(FIRST_NUMBER)
"""All entry points share the numbers, because several may lead to one database."""

_Key = tuple[Place | None, str, object]
"""An id: its place in the response or else its template, and its value."""


class OperationTrials:
    def __init__(
        self, entry: Entry, sender: Sender, networks: NodeNetworks, *, has_worker: bool
    ) -> None:
        self._work_within = _WORK_WITHIN if has_worker else _INLINE_WORK_WITHIN
        self._latest = Response(0)
        self._entry = entry
        self._sender = sender
        self._networks = networks
        self._deadline = time.monotonic() + _BUDGET_SECONDS
        self._reads: list[Operation] = []
        self._keyed: list[Candidate] = []
        self._statuses: dict[str, tuple[Request, int]] = {}
        """The best status that each operation got, by its label."""

    def run(self, candidates: Sequence[Candidate], *, may_write: bool) -> None:
        """Fill in the entry's operations, and those that it rejects."""
        self._keyed = [each for each in candidates if _is_keyed(each.forms[0])]
        # Reads come first, so that those that succeed need nothing that the survey has written.
        for each in candidates:
            if each.forms[0].is_read and not each.forms[0].has(KEY) and self._has_time():
                self._reads += filter(None, [self._try(each, each.forms[0])])
        writes = [e for e in candidates if not e.forms[0].is_read and not e.forms[0].is_removal]
        kept = self._writes(writes) if may_write else []
        reads = sorted(self._reads, key=_rank)
        covered = {step.label for each in kept for step in each.steps}
        reads = [each for each in reads if each.request.label not in covered]
        # A guessed write may have stored something that a read cannot handle. If no read works any
        # more, the writes have broken the service, and the plan does without them.
        working = [each for each in reads if self._still_works(each)]
        reads, kept = (working, kept) if working or not reads else (reads, [])
        entry = self._entry
        entry.operations = kept + reads[:MAX_READS]
        sent = {each.label for each in entry.requests}
        for candidate in candidates:
            if candidate.is_documented:
                self._statuses.setdefault(candidate.forms[0].label, (candidate.forms[0], -1))
        for label, (request, status) in self._statuses.items():
            if label in sent:
                continue
            if status < 0:
                entry.omitted.append(f"{label} (not tried)")
            elif 200 <= status < 300:
                entry.omitted.append(f"{label} (left out to keep the plan short and repeatable)")
            else:
                entry.rejected.append((request, status))

    def _has_time(self) -> bool:
        return time.monotonic() < self._deadline

    def _still_works(self, read: Operation) -> bool:
        response = self._send(read.request)
        read.has_rows &= _has_rows(response)
        return response.is_ok

    def _writes(self, candidates: Sequence[Candidate]) -> list[Operation]:
        """Return the writes in an order in which each has what it needs from the earlier ones."""
        kept: list[Operation] = []
        pending = sorted(candidates, key=lambda each: _is_keyed(each.forms[0]))
        for _ in range(2):
            before = len(kept)
            for candidate in list(pending):
                covered = {step.label for each in kept for step in each.steps}
                if len(kept) == MAX_WRITES or candidate.forms[0].label in covered:
                    continue
                if operation := self._write(candidate):
                    kept.append(operation)
                    pending.remove(candidate)
            if len(kept) == before:
                break
        return kept

    def _write(self, candidate: Candidate) -> Operation | None:
        best = None
        for request, key_template in _forms_of(candidate):
            if not self._has_time():
                break
            if (operation := self._try_repairing(candidate, request)) is None:
                status = self._statuses.get(request.label, (request, 404))[1]
                if status in NEEDS_LOGIN or (status in NO_ROUTE and not candidate.is_documented):
                    break
                continue
            operation.key_template = key_template
            self._follow(operation, candidate)
            # A server without validation accepts any body, but stores only the right fields.
            is_guessed = candidate.is_guessed or not candidate.is_documented
            if operation.read_back or not is_guessed:
                best = self._pruned(candidate, operation) if is_guessed else operation
                break
            best = best or operation
        if best:
            self._await_work(best)
        return best if best and self._endures(best) else None

    def _try_repairing(self, candidate: Candidate, request: Request) -> Operation | None:
        for _ in range(MAX_REPAIRS):
            operation = self._try(candidate, request)
            if operation or (better := repaired(request, self._latest)) is None:
                break
            request = better
        return operation

    def _pruned(self, candidate: Candidate, write: Operation) -> Operation:
        """Return a write without the guessed fields that the server neither shows nor needs."""
        if not write.request.json:
            return write
        shown = self._create(write)[1]().text
        body = {name: each for name, each in write.request.json[0].items() if f'"{name}"' in shown}
        if not body or body == write.request.json[0]:
            return write
        if shorter := self._try(candidate, replace(write.request, json=[body])):
            shorter.key_template = write.key_template * (write.request.method == "PUT")
            self._follow(shorter, candidate)
        return shorter if shorter and shorter.read_back else write

    def _create(self, write: Operation) -> tuple[Response, Callable[[], Response]]:
        """Send a write. Return its response, and a function that reads it back."""
        response = self._send(write.request, number := next(_NUMBERS))
        key = dict(leaves(response.json)).get(write.key_place or (), "")
        key = filled(write.key_template, number) or key
        return response, lambda: self._send(write.read_back or write.steps[0], key=key)

    def _await_work(self, write: Operation) -> None:
        """Find out whether a write causes work in the background, and how its record shows that."""
        reads = [each for each in (write.read_back, *write.steps[:1]) if each and each.is_read]
        read = next((each for each in reads if each.has(KEY)), None)
        if read is None or read.method != "GET" or not write.request.is_unique:
            return

        def create() -> tuple[Any, Callable[[], Any]]:
            response, look_up = self._create(replace(write, read_back=read))
            return response.json, lambda: look_up().json

        write.completion = find_completion(create, write.request.json, self._work_within)
        if write.completion and write.read_back is not read:
            write.read_back, write.marker = read, ""

    def _try(self, candidate: Candidate, request: Request) -> Operation | None:
        """Return an operation if a request succeeds twice, with the same class of status."""
        reaches, classes = [], set()
        for _ in range(2):
            before = self._networks.received()
            response = self._send(request)
            self._record(candidate, request, response)
            if not _succeeded(request, response):
                return None
            self._networks.sample()
            reaches.append({e for e, n in self._networks.received().items() if n > before[e]})
            classes.add(response.status // 100 * 100)
        self._entry.slowest = max(self._entry.slowest, response.seconds)
        statuses = range(min(classes), max(classes) + 100)
        has_rows = request.method == "GET" and _has_rows(response)
        return Operation(request, statuses, frozenset(reaches[0] & reaches[1]), has_rows)

    def _record(self, candidate: Candidate, request: Request, response: Response) -> None:
        if candidate.is_documented or response.status not in (0, *NO_ROUTE):
            self._statuses[request.label] = request, response.status

    def _send(self, request: Request, number: int = 0, key: object = "") -> Response:
        response = self._latest = self._sender.send(request, number or next(_NUMBERS), key)
        if response.status in (0, 502, 503) and not request.is_read and self._reads:
            # A body that the service does not expect may have crashed it.
            deadline = time.monotonic() + _RESTART_SECONDS
            probe = min(self._reads, key=_rank).request
            while self._has_time() and not self._sender.send(probe).is_ok:
                if time.monotonic() > deadline:
                    self._deadline = 0.0
                time.sleep(0.2)
        return response

    def _follow(self, write: Operation, candidate: Candidate) -> None:
        """Find the id of what a write creates, a way to read it back, and what else accepts it."""
        number = next(_NUMBERS)
        response = self._send(write.request, number)
        keyed = [each for each in self._keyed if _belongs(each.forms[0], write.request)]
        if not candidate.is_documented and write.request.method == "POST":
            labels = {each.forms[0].label for each in keyed}
            keyed = [
                e for e in usual_steps(write.request) if e.forms[0].label not in labels
            ] + keyed
        keyed.sort(key=lambda each: (each.forms[0].is_removal, not each.forms[0].is_read))
        # The id of a job is often looked up under another path.
        reads = [e for e in (*keyed, *self._keyed) if e.forms[0].is_read][:6]
        keys = list(_keys(write, response, number))
        lookups = [(_with_key(each.forms[0]), key) for key in keys for each in reads]
        lookups += [(each.request, (None, "", "")) for each in sorted(self._reads, key=_rank)[:12]]
        found = self._find_read_back(write, lookups, number)
        place, template, key = found or (keys[0] if keys else (None, "", ""))
        if key == "" and keys:
            place, template, key = keys[0]
        for each in keyed if key != "" else ():
            if each is not candidate and len(write.steps) < 4:
                write.steps += self._step(each, key, write.request)
        if write.steps or (write.read_back and write.read_back.has(KEY)):
            write.key_place, write.key_template = place, template
        else:
            write.key_template = ""

    def _step(self, candidate: Candidate, key: object, create: Request) -> list[Request]:
        # The body that has created a record is the best guess at one that updates it.
        like_create = [replace(candidate.forms[0], json=create.json)] * candidate.is_guessed
        for form in (*like_create, *candidate.forms[:4]):
            request = _with_key(form)
            if better := repaired(request, response := self._send(request, key=key)):
                response = self._send(request := better, key=key)
            self._record(candidate, request, response)
            if response.is_ok:
                return [request]
        return []

    def _find_read_back(
        self, write: Operation, lookups: Sequence[tuple[Request, _Key]], number: int
    ) -> _Key | None:
        markers = _markers(write.request)
        deadline = time.monotonic() + _VISIBLE_WITHIN
        while markers and lookups:
            for request, key in lookups:
                response = self._send(request, key=key[2])
                for marker in markers if response.is_ok else ():
                    if str(filled(marker, number)) in response.text and not self._echoes(
                        request, key[1], marker
                    ):
                        write.read_back, write.marker = request, marker
                        return key
            if time.monotonic() > deadline:
                break
            time.sleep(0.5)
        return None

    def _echoes(self, read: Request, key_template: str, marker: str) -> bool:
        """Return whether a read shows the marker even for a key that was never written."""
        number = next(_NUMBERS)
        response = self._send(read, key=filled(key_template, number) or number)
        return response.is_ok and str(filled(marker, number)) in response.text

    def _endures(self, write: Operation) -> bool:
        """Send a write many times. Drop its read-back unless that still shows all of them."""
        is_listed = write.read_back is not None and not write.read_back.has(KEY)
        began, least = time.monotonic(), min(_BURST, _MIN_LISTED) * is_listed
        markers: list[str] = []
        # A long queue would delay the trials of the other writes.
        most = _BURST_SECONDS / write.completion.seconds if write.completion else _BURST
        while len(markers) < min(most, _BURST):
            seconds = _LISTED_SECONDS if len(markers) < least else _BURST_SECONDS
            if time.monotonic() - began > seconds:
                break
            response = self._send(write.request, number := next(_NUMBERS))
            if response.status not in write.statuses:
                self._statuses[write.request.label] = write.request, response.status
                return False
            markers.append(str(filled(write.marker, number)))
        if write.read_back and is_listed:
            is_enough = len(markers) >= least
            write.read_back = self._whole_list(write.read_back, markers) if is_enough else None
        return True

    def _whole_list(self, read: Request, markers: Sequence[str]) -> Request | None:
        separator = "&" if "?" in read.path else "?"
        paths = [f"{read.path}{separator}{name}=1000" for name in _PAGE_SIZES]
        forms = [read, *(replace(read, path=each) for each in paths if read.method == "GET")]
        deadline = time.monotonic() + _VISIBLE_WITHIN
        while True:
            for form in forms:
                if all(map(self._send(form).text.__contains__, markers)):
                    return form
            if time.monotonic() > deadline:
                return None
            time.sleep(0.5)


def _rank(read: Operation) -> tuple[int, bool]:
    """Order reads by how much of the stack they test."""
    return -len(read.reaches), bool(HEALTH.search(read.request.path))


def _has_rows(response: Response) -> bool:
    return isinstance(response.json, list) and bool(response.json)


def _succeeded(request: Request, response: Response) -> bool:
    # A form is answered with a redirect.
    return response.is_ok or (response.status in (301, 302) and request.method == "POST")


def _is_keyed(request: Request) -> bool:
    return bool(request.route) or request.has(KEY)


def _with_key(request: Request) -> Request:
    return replace(request, path=request.route or request.path)


def _belongs(keyed: Request, create: Request) -> bool:
    """Return whether a request names a member of the collection that another one adds to."""
    if create.method == "GRPC":
        # `Notes.GetNote` belongs to `Notes.CreateNote`.
        return _VERB.sub("", keyed.path) == _VERB.sub("", create.path)
    collection = (create.route or create.path).partition("?")[0].partition(KEY)[0].rstrip("/")
    own = keyed.route.partition(KEY)[0].rstrip("/")
    return own.rstrip("s") == collection.rstrip("s")


def _forms_of(candidate: Candidate) -> Iterator[tuple[Request, str]]:
    """Yield the ways to send a write by itself, each with the key that it chooses, if any."""
    for form in candidate.forms:
        for key in (f"key{NUMBER}", NUMBER) if form.route and form.method == "PUT" else ():
            yield replace(form, path=form.route.replace(KEY, key)), key
        if not form.has(KEY):
            yield form, ""


def _keys(write: Operation, response: Response, number: int) -> Iterator[_Key]:
    """Yield the values that may identify what a write has created."""
    if write.key_template:
        yield None, write.key_template, filled(write.key_template, number)
        return
    for place, template in leaves(write.request.json[:1]):
        if len(place) == 2 and str(place[1]).lower() in ("id", "key") and _is_unique(template):
            yield None, template, filled(template, number)
    named = [
        (place, value)
        for place, value in leaves(response.json)
        if type(value) in (int, str) and len(place) < 3 and _ID.fullmatch(str(("id", *place)[-1]))
    ]
    # `id` comes before `owner_id`.
    named.sort(key=lambda each: (len(str(("id", *each[0])[-1])), len(each[0])))
    yield from ((place, "", value) for place, value in named[:3])


def _markers(write: Request) -> list[str]:
    """Return the templates of the values by which a response could show a write."""
    values = [value for _, value in leaves(write.json) if _is_unique(value)]
    values += re.findall(f"[a-z]+{NUMBER}", write.text or "")
    # The rest of a text, such as `@` or `/`, may be escaped in the response.
    ends = (re.search(f"[A-Za-z-]*[{NUMBER}{DIGITS}]", each) for each in values)
    markers = dict.fromkeys(each[0] if each else NUMBER for each in ends)
    # A bare number is the likeliest to occur by accident.
    return sorted(markers, key=lambda each: each == NUMBER)


def _is_unique(value: object) -> bool:
    return isinstance(value, str) and any(mark in value for mark in (NUMBER, DIGITS, INTEGER))
