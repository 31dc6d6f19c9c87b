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
    KEY,
    NUMBER,
    Place,
    Request,
    filled,
    is_unique,
    leaves,
    part_at,
)
from planc.scaffold.stack_facts import HEALTH, MAX_READS, MAX_WRITES, NEEDS_LOGIN, Entry, Operation
from planc.scaffold.survey.background_work import find_completion, is_pending
from planc.scaffold.survey.body_repairs import MAX_REPAIRS, repaired
from planc.scaffold.survey.http_sender import Response, Sender
from planc.scaffold.survey.node_networks import NodeNetworks
from planc.scaffold.survey.path_search import NO_ROUTE, Candidate, usual_steps
from planc.scaffold.survey.record_changes import ChangeTrials, keeping_key, names_record
from planc.scaffold.survey.record_lists import (
    larger_pages,
    listing_in,
    measure_pages,
    row_count,
    spans,
)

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
_BACKLOG_SECONDS = 60.0
"""A worker must first get through the writes of the earlier trials."""
_RESTART_SECONDS = 15.0
_SMALLEST_PAGE = 10
_JOB = re.compile(r"(?i)task|job|status|result")
_ID = re.compile(r"(?i)_?(id|uuid|key|slug|code)|\w+_?id")
_ACTION = re.compile(r"/(create|add|new|list|all|mine|my|get|update|edit|delete|remove)$")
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
        self._backlog = _BACKLOG_SECONDS * has_worker
        self._latest = Response(0)
        self._delay = 0.0
        """The seconds after which the latest write became readable, if not at once."""
        self._entry = entry
        self._sender = sender
        self._networks = networks
        self._deadline = time.monotonic() + _BUDGET_SECONDS
        self._reads: list[Operation] = []
        self._fresh: dict[str, Response] = {}
        """The response to each read before the first write, by its path."""
        self._accepted: dict[str, list[int]] = {}
        """The numbers of the successful requests of each operation, by its label."""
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
                self._fresh[each.forms[0].path] = self._latest
        writes = [e for e in candidates if not e.forms[0].is_read and not e.forms[0].is_removal]
        kept = self._writes(writes) if may_write else []
        reads = sorted(self._reads, key=_rank)
        covered = {step.label for each in kept for step in each.steps}
        reads = [each for each in reads if each.request.label not in covered]
        # A guessed write may have stored something that a read cannot handle. If no read works any
        # more, the writes have broken the service, and the plan does without them.
        working = [each for each in reads if self._still_works(each)]
        if reads and not working:
            self._entry.doubts.append(f"an answer to {reads[0].request.label} after a write")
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

    def _exempt_from_budget(self, began: float) -> None:
        """Add the time since `began` to the budget, unless a dead service has ended it."""
        if self._deadline:
            self._deadline += time.monotonic() - began

    def _still_works(self, read: Operation) -> bool:
        response = self._send(read.request)
        read.has_rows &= _has_rows(response)
        self._statuses[read.request.label] = read.request, response.status
        return response.is_ok

    def _writes(self, candidates: Sequence[Candidate]) -> list[Operation]:
        """Return the writes in an order in which each has what it needs from the earlier ones."""
        kept: list[Operation] = []
        pending = sorted(candidates, key=lambda each: _is_keyed(each.forms[0]))
        for _ in range(2):
            before = len(kept)
            for candidate in list(pending):
                covered = {step.label for each in kept for step in each.steps}
                if len(kept) >= MAX_WRITES or candidate.forms[0].label in covered:
                    continue
                if operations := self._write(candidate):
                    kept += operations
                    pending.remove(candidate)
            if len(kept) == before:
                break
        return kept

    def _write(self, candidate: Candidate) -> list[Operation]:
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
            if candidate.is_documented and not candidate.is_guessed and self._is_lost(operation):
                # The stack may lose only some of its writes.
                operation.steps, operation.key_template = [], key_template
                self._follow(operation, candidate)
                if self._is_lost(operation):
                    self._entry.doubts.append(f"a read that finds a record of {request.label}")
            # A server without validation accepts any body, but stores only the right fields.
            is_guessed = candidate.is_guessed or not candidate.is_documented
            if operation.read_back or not is_guessed:
                best = self._pruned(candidate, operation) if is_guessed else operation
                break
            best = best or operation
        if best is None:
            return []
        self._find_listing(best)
        self._find_changes(best, candidate)
        self._await_work(best)
        job = None if best.completion else self._job_of(best)
        if job and not (best.read_back or best.listing):
            best, job = job, None
        return [best, *filter(None, [job])] if self._endures(best, job or best) else []

    def _is_lost(self, write: Operation) -> bool:
        """Return whether the documented read of a new record did not find it."""
        return not write.read_back and any(
            read.is_read and status == 404 and names_record(read) and _belongs(read, write.request)
            for read, status in self._statuses.values()
        )

    def _find_listing(self, write: Operation) -> None:
        request = write.request
        if request.method == "GRPC" or not request.is_unique:
            return
        own = _collection(request)
        reads = [each.request for each in self._reads if not each.request.guesses_key]
        # Another list, such as a log of events, may show a record several times, or for ever.
        for read in sorted(reads, key=lambda each: len(each.path)):
            if _resource(_collection(read)) == _resource(own) or read is write.read_back:
                response = self._send(read)
                write.listing = listing_in(
                    read, self._fresh[read.path], response, self._accepted[request.label]
                )
                if write.listing:
                    return
        for read in (each for each in reads if _collection(each) == own):
            rows = row_count((fresh := self._fresh[read.path]).json)
            is_short = fresh.text.strip() == "null" or (rows is not None and rows < _SMALLEST_PAGE)
            if is_short and row_count(self._send(read).json) == rows:
                self._entry.doubts.append(f"a record of {request.label} in {read.label}")

    def _find_changes(self, write: Operation, candidate: Candidate) -> None:
        if not (write.read_back or write.listing):
            return

        def create(number: int) -> object:
            key = _key_of(write, self._send(write.request, number), number)
            time.sleep(self._delay)
            return key

        trials = ChangeTrials(write, self._send, _NUMBERS, create, self._entry.doubts)
        steps, request = list(write.steps), write.request
        if request.method == "PUT" and request.route and write.key_template:
            steps.insert(0, replace(_with_key(request), name=f"{request.name}_again"))
        described = [e for e in (candidate, *self._keyed) if e.is_documented and not e.is_guessed]
        for step in steps:
            if step.method == "DELETE" and names_record(step):
                write.changes += filter(None, [trials.deletion(step)])
            elif step.method in ("PUT", "PATCH"):
                is_documented = any(each.forms[0].label == step.label for each in described)
                write.changes += filter(None, [trials.update(step, is_documented=is_documented)])

    def _job_of(self, write: Operation) -> Operation | None:
        """Return a write with the read that polls its job, if that has a path of its own."""
        reads = [_with_key(e.forms[0]) for e in self._keyed if e.forms[0].method == "GET"]
        reads = [each for each in reads if _JOB.search(each.path) and each != _record_read(write)]
        response = self._send(write.request) if reads else Response(0)
        for place, _, key in _keys(Operation(write.request), response, 0):
            # The serial number of a record may also be that of an unrelated job.
            if not place or not (
                _JOB.search(str(place))
                or response.status == 202
                or (isinstance(key, str) and not _record_read(write))
            ):
                continue
            for read in (each for each in reads if self._send(each, key=key).is_ok):
                job = Operation(
                    write.request, write.statuses, write.reaches, key_place=place, steps=[read]
                )
                self._await_work(job)
                if job.completion:
                    return job
        return None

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
        key = _key_of(write, response, number)
        return response, lambda: self._send(write.read_back or write.steps[0], key=key)

    def _await_work(self, write: Operation) -> None:
        """Find out whether a write causes work in the background, and how its record shows that."""
        if (read := _record_read(write)) is None:
            return

        samples: list[tuple[Response, Callable[[], Response]]] = []

        def create() -> tuple[Any, Callable[[], Any]]:
            response, look_up = self._create(replace(write, read_back=read))
            samples.append((response, look_up))
            return response.json, lambda: look_up().json

        began, sent = time.monotonic(), write.request.json
        write.completion = find_completion(create, sent, self._work_within, self._backlog)
        self._exempt_from_budget(began)
        if write.completion and write.read_back is not read:
            write.read_back, write.marker = read, ""
            for change in write.changes:
                change.is_read_back = False
        if not write.completion:
            response, look_up = samples[0]
            write.stays_pending = is_pending(look_up().json, write.request.json)
            is_job = _JOB.search(str(write.key_place)) and not write.has_update
            if write.stays_pending and (response.status == 202 or is_job):
                self._entry.doubts.append(f"the end of the work of {write.request.label}")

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
        number = number or next(_NUMBERS)
        response = self._latest = self._sender.send(request, number, key)
        if _succeeded(request, response):
            self._accepted.setdefault(request.label, []).append(number)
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
        write.key_place, write.key_template = place, template
        for each in keyed if key != "" else ():
            is_wanted = len(write.steps) < 4 or names_record(_with_key(each.forms[0]))
            if each is not candidate and is_wanted:
                write.steps += (steps := self._step(each, key, write))
                if steps and not steps[0].is_read and not steps[0].is_removal and place:
                    # An update of a title may change the slug.
                    moved = part_at(self._latest.json, place)
                    key = moved if str(self._accepted[steps[0].label][-1]) in str(moved) else key
        if not (write.steps or write.is_keyed or (write.read_back and write.request.route)):
            write.key_place, write.key_template = None, ""

    def _step(self, candidate: Candidate, key: object, write: Operation) -> list[Request]:
        # The body that has created a record is the best guess at one that updates it.
        first, body = candidate.forms[0], write.request.json
        is_guessed = candidate.is_guessed or (not candidate.is_documented and first.json and body)
        like_create = [replace(first, json=body)] if is_guessed else []
        for form in (*like_create, *candidate.forms[:4]):
            request = keeping_key(_with_key(form), write)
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
        self._delay = 0.0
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
            self._delay += 0.5
        return None

    def _echoes(self, read: Request, key_template: str, marker: str) -> bool:
        """Return whether a read shows the marker even for a key that was never written."""
        number = next(_NUMBERS)
        response = self._send(read, key=filled(key_template, number) or number)
        return response.is_ok and str(filled(marker, number)) in response.text

    def _endures(self, write: Operation, job: Operation) -> bool:
        """Send a write many times, and find out how much of that its lists show."""
        listing = write.listing
        is_listed = write.read_back is not None and not write.is_keyed
        began, least = time.monotonic(), min(_BURST, _MIN_LISTED) * bool(is_listed or listing)
        numbers: list[int] = []
        # A long queue would delay the trials of the other writes.
        most = _BURST_SECONDS / job.completion.seconds if job.completion else _BURST
        while len(numbers) < min(max(most, least / 4), _BURST):
            # Some lists end at 200 or 250 rows.
            usual = _LISTED_SECONDS / 3 if least else _BURST_SECONDS
            seconds = _LISTED_SECONDS if len(numbers) < least else usual
            if time.monotonic() - began > seconds:
                break
            response = self._send(write.request, number := next(_NUMBERS))
            if response.status not in write.statuses:
                self._statuses[write.request.label] = write.request, response.status
                return False
            numbers.append(number)
        for change in write.changes:
            # A cached list that only a change refreshes must not pass for a full page.
            response = self._send(write.request, number := next(_NUMBERS))
            self._send(change.request, key=_key_of(write, response, number))
        is_enough = len(numbers) >= least
        if write.read_back and is_listed:
            write.read_back = self._whole_list(write.read_back, numbers) if is_enough else None
        if listing:
            listing.widest = self._whole_list(listing.read, numbers) if is_enough else None
            listing.is_whole = listing.widest is not None
            initial = row_count(self._fresh[listing.read.path].json) or 0
            measure_pages(listing, self._send, numbers, initial)
        self._exempt_from_budget(began)
        return True

    def _whole_list(self, read: Request, numbers: Sequence[int]) -> Request | None:
        deadline = time.monotonic() + _VISIBLE_WITHIN
        while True:
            for form in larger_pages(read):
                if spans(self._send(form), numbers):
                    return form
            if time.monotonic() > deadline:
                return None
            time.sleep(0.5)


def _key_of(write: Operation, response: Response, number: int) -> object:
    key = dict(leaves(response.json)).get(write.key_place or (), "")
    return filled(write.key_template, number) or key


def _record_read(write: Operation) -> Request | None:
    reads = (write.read_back, *write.steps[:1])
    return next((each for each in reads if each and each.method == "GET" and each.has(KEY)), None)


def _collection(request: Request) -> str:
    return (request.route or request.path).partition("?")[0].partition(KEY)[0].rstrip("/")


def _resource(path: str) -> str:
    """Return what `/notes`, `/note/add` and `/notes/mine` have in common."""
    return _ACTION.sub("", path).rstrip("s")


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
    return _resource(_collection(keyed)) == _resource(_collection(create))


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
        if len(place) == 2 and str(place[1]).lower() in ("id", "key") and is_unique(template):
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
    values = [value for _, value in leaves(write.json) if is_unique(value)]
    values += re.findall(f"[a-z]+{NUMBER}", write.text or "")
    # The rest of a text, such as `@` or `/`, may be escaped in the response.
    ends = (re.search(f"[A-Za-z-]*[{NUMBER}{DIGITS}]", each) for each in values)
    markers = dict.fromkeys(each[0] if each else NUMBER for each in ends)
    # A bare number survives a change of case, but is the likeliest to occur by accident.
    markers |= {NUMBER: None} if markers and NUMBER not in write.path else {}
    return sorted(markers, key=lambda each: each == NUMBER)
