"""Recorder of one session at an entry point, in which each write that works has a record's life.

The trials come between its requests, but use records of their own, and are not recorded.

An update or a deletion is left out if a new record cannot be found at once, as when a queue stores
it.
"""

from __future__ import annotations

import re
import time
from collections.abc import Sequence
from dataclasses import replace

from planc.commands.init.binding.steps import JsonField
from planc.commands.init.guessing import operation_trials
from planc.commands.init.guessing.account_login import Account
from planc.commands.init.guessing.body_repairs import repairing
from planc.commands.init.guessing.operation_trials import (
    Key,
    OperationTrials,
    Record,
    Write,
    needs,
    placed,
    succeeded,
)
from planc.commands.init.guessing.path_search import Candidate
from planc.commands.init.guessing.plain_words import PlainWords
from planc.commands.init.guessing.record_references import (
    names_record,
    noun_of,
    owners,
    within,
)
from planc.commands.init.guessing.visitor import NO_RESPONSE, Response, Sender
from planc.commands.init.recording.survey.entries import MAX_READS, MAX_WRITES, Entry
from planc.commands.init.recording.survey.request_templates import (
    HEALTH,
    KEY,
    Request,
    leaves,
    numbered,
    part_at,
)

_JOB = re.compile(r"(?i)task|job|status|result")
_MAX_STEPS, _MAX_FORMS, _MAX_ATTEMPTS = 4, 4, 6
_SMALLEST_PAGE = 10
_USER_IDS = ("id", "_id", "user_id", "userId")


class GuessedSession:
    def __init__(
        self,
        entry: Entry,
        sender: Sender,
        candidates: Sequence[Candidate],
        words: PlainWords,
        account: Account,
    ) -> None:
        self._entry = entry
        self._candidates = candidates
        self._words = words
        self._scope: dict[str, object] = {}
        for label, response in account.items():
            self._keep(label, response)
            ids = response.ids().items()
            if users := [value for key, value in ids if _field_of(key) in _USER_IDS]:
                self._scope["user"] = users[0]
        self._trials = OperationTrials(sender, candidates, dict(self._scope))
        self._keys = {"0", "1", *map(str, self._scope.values())}
        """The ids so far, and the numbers that bodies and responses have anyway."""
        self._kept: list[tuple[Write, object]] = []
        self._pending: list[Candidate] = []
        self._fresh: dict[str, Response] = {}
        """The response to each plain read before the first write, by its path."""

    def record(self, *, may_write: bool, is_fresh: bool) -> None:
        """Add to the entry. Unless `is_fresh`, a record may exist only because of the survey."""
        entry, trials = self._entry, self._trials
        self._add_reads(is_fresh=is_fresh)
        before = list(entry.exchanges), set(entry.exercised)
        if may_write:
            self._add_writes()
        # If no read works any more, the writes have broken the service.
        plain = [each for each in trials.reads if not each.guesses_key]
        if plain and not any(trials.send(each).is_ok for each in plain):
            entry.doubts.append(f"an answer to {plain[0].label} after a write")
            entry.exchanges, entry.exercised = before
        for candidate in (each for each in self._candidates if each.is_documented):
            trials.statuses.setdefault(candidate.forms[0].label, (candidate.forms[0], -1))
        for label, (request, status) in trials.statuses.items():
            if label in entry.exercised:
                continue
            if status < 0:
                entry.omitted.append(f"{label} (not tried)")
            elif 200 <= status < 300:
                entry.omitted.append(f"{label} (left out to keep the plan short and repeatable)")
            else:
                entry.rejected.append((request, status))

    def _keep(self, label: str, response: Response) -> None:
        self._entry.exchanges += response.exchanges
        self._entry.exercised.add(label)

    def _propose(self, request: Request, key: object, step: Candidate | None = None) -> Response:
        """Send a request for a record, as `GET /notes/7` for the key 7. Record it if it works."""
        concrete = within(self._scope, request, key)
        response = self._trials.send(self._words.worded(concrete) if step else concrete, step)
        if response.is_ok:
            self._keep(request.label, response)
        return response

    def _add_reads(self, *, is_fresh: bool) -> None:
        trials, working = self._trials, []
        for candidate in self._candidates:
            read = within(self._scope, candidate.forms[0])
            is_known = is_fresh or {*owners(candidate.forms[0])} <= {*self._scope}
            if read.is_read and not read.has(KEY) and is_known and trials.has_time():
                response = trials.send(read, candidate)
                working += [(read, response)] if response.is_ok else []
        # Data tests more of a stack than a page does, and that more than a health check.
        working.sort(key=lambda e: (bool(HEALTH.search(e[0].path)), e[1].json is None))
        trials.reads = [read for read, _ in working]
        self._fresh = {read.path: response for read, response in working}
        for read, response in working[:MAX_READS]:
            self._keep(read.label, response)

    def _add_writes(self) -> None:
        writes = [e for e in self._candidates if not e.forms[0].is_read]
        writes = [each for each in writes if not each.forms[0].is_removal]
        writes.sort(key=lambda each: len(owners(each.forms[0])))
        # A rejection may name a field for a record that only a later write creates.
        for _ in range(2):
            count, self._pending = len(self._kept), list(writes)
            while self._pending:
                self._add_write(self._pending.pop(0))
            if len(self._kept) == count:
                break
        for write, key in reversed(self._kept):
            self._add_deletion(write, key)

    def _add_write(self, candidate: Candidate) -> None:
        first, trials = candidate.forms[0], self._trials
        wanted = {noun for each in candidate.forms for noun in needs(each)} - {noun_of(first)}
        while parent := next((e for e in self._pending if noun_of(e.forms[0]) in wanted), None):
            self._pending.remove(parent)
            wanted.remove(noun_of(parent.forms[0]))
            self._add_write(parent)
        is_nested = self._is_nested(first)
        alike = [each for each, _ in self._kept if self._is_nested(each.request) == is_nested]
        is_step = any(candidate in each.steps for each, _ in self._kept)
        if len(alike) >= MAX_WRITES or first.label in self._entry.exercised or is_step:
            return
        if not (write := trials.working_form(candidate)) or not (sent := self._create(write)):
            return
        if write.is_lost:
            self._entry.doubts.append(f"a read that finds a record of {first.label}")
        key = sent.id_at(write.key)
        record = self._add_look_ups(write, key)
        self._add_job(write, sent.response, has_record=record.is_ok)
        if key is not None:
            key = self._add_steps(write, key, record)
            if write.noun not in self._scope:
                self._scope[write.noun], trials.creations[write.noun] = key, write
        self._kept.append((write, key))

    def _is_nested(self, write: Request) -> bool:
        return any(each != noun_of(write) and each in self._scope for each in owners(write))

    def _create(self, write: Write) -> Record | None:
        """Record a write. Its id differs from all earlier ones, or it could not be traced."""
        found = None
        for attempt in range(_MAX_ATTEMPTS):
            template = placed(self._scope, write.request)
            request = self._words.worded(template)
            if attempt and not found:
                # The server may demand a digit, or more characters.
                request = numbered(template, next(operation_trials.NUMBERS))
            sent = Record(request, self._trials.send(request), self._scope)
            if not succeeded(request, sent.response):
                if attempt:
                    break
                continue
            found, key = sent, str(sent.id_at(write.key))
            if not write.steps or not key.isdigit() or key not in self._keys:
                self._keys.add(key)
                break
        if found:
            self._keep(write.request.label, found.response)
        return found

    def _add_look_ups(self, write: Write, key: object) -> Response:
        """Record the reads of a new record and of its list. Return the response to the first."""
        own = [e.forms[0] for e in write.steps if e.forms[0].is_read and names_record(e.forms[0])]
        lists, shown, deadline = self._trials.lists_of(write.request), NO_RESPONSE, 0.0
        if write.read:
            (own if write.is_read_by_key else lists).insert(0, write.read)
            deadline = time.monotonic() + operation_trials.VISIBLE_WITHIN
        if own and key is not None:
            while not (shown := self._propose(own[0], key)).is_ok and time.monotonic() < deadline:
                time.sleep(0.1)
        for read in lists[:1]:
            response = self._propose(read, None)
            if _stays_short(write.request, read, self._fresh.get(read.path), response):
                self._entry.doubts.append(f"a record of {write.request.label} in {read.label}")
        return shown

    def _add_job(self, write: Write, response: Response, *, has_record: bool) -> None:
        reads = [each.forms[0] for each in self._trials.keyed if each not in write.steps]
        reads = [e for e in reads if e.is_read and _JOB.search(e.path) and e != write.read]
        for source, value in response.ids().items():
            is_named = isinstance(source, JsonField) and _JOB.search(str(source.place))
            # The serial number of a record may also be that of an unrelated job.
            is_job = is_named or response.status == 202 or (type(value) is str and not has_record)
            if is_job and any(self._propose(read, value).is_ok for read in reads):
                return

    def _add_steps(self, write: Write, key: object, record: Response) -> object:
        """Record the updates of a record and its other reads. Return the id that it then has."""
        steps = [each for each in write.steps if not each.forms[0].is_removal]
        steps = [e for e in steps if e.forms[0].label not in self._entry.exercised]
        if write.request.chosen_key:
            steps.insert(0, Candidate([write.request]))
        count = 0
        for step in steps:
            first = step.forms[0]
            if count >= _MAX_STEPS and not names_record(first):
                continue
            if not (response := self._step(write, step, key, record)):
                continue
            count += 1
            if first.is_read:
                continue
            if isinstance(write.key, JsonField) and names_record(first):
                # An update of a title may change the slug.
                moved = response.read(write.key, {})
                key = moved if isinstance(moved, str) else key
            if write.read:
                self._propose(write.read, key if write.is_read_by_key else None)
        return key

    def _step(
        self, write: Write, step: Candidate, key: object, record: Response
    ) -> Response | None:
        def send(form: Request) -> Response:
            return self._propose(_as_update(form, write.key, record), key, step)

        forms, body = step.forms[:_MAX_FORMS], write.request.json
        if step.is_guessed or (not step.is_documented and forms[0].json and body):
            # The body that has created a record is the best guess at one that updates it.
            forms.insert(0, replace(forms[0], json=body))
        responses = (repairing(each, send)[1] for each in forms)
        return next((each for each in responses if each.is_ok), None)

    def _add_deletion(self, write: Write, key: object) -> None:
        steps = [each for each in write.steps if each.forms[0].is_removal and key is not None]
        for step in [each for each in steps if names_record(each.forms[0])][:1]:
            response = self._propose(step.forms[0], key, step)
            if response.is_ok or response.status in (404, 405):
                return
            # Another record may still refer to this one.
            count, other = len(self._entry.exchanges), self._create(write)
            if other and not self._propose(step.forms[0], other.id_at(write.key), step).is_ok:
                del self._entry.exchanges[count:]


def _stays_short(write: Request, read: Request, fresh: Response | None, now: Response) -> bool:
    """Return whether the list at a write's own path has not grown, although it has room."""
    paths = {each.path.partition("?")[0].rstrip("/") for each in (write, read)}
    if fresh is None or len(paths) > 1 or not write.is_unique:
        return False
    rows = _row_count(fresh.json)
    is_short = fresh.text.strip() == "null" or (rows is not None and rows < _SMALLEST_PAGE)
    return is_short and now.text == fresh.text


def _row_count(value: object) -> int | None:
    """Return the length of the longest list in an envelope, or None if it has no list."""
    if isinstance(value, dict):
        return max((n for n in map(_row_count, value.values()) if n is not None), default=None)
    return len(value) if isinstance(value, list) else None


def _as_update(request: Request, key: Key | None, record: Response) -> Request:
    """Return a request that keeps a record's id. Without a text, it flips flags such as `done`."""
    if not isinstance(body := part_at(request.json, (0,)), dict):
        return request
    changes: dict[object, object] = {}
    if not request.is_unique:
        changes |= {at[-1]: not e for at, e in leaves(record.json) if at and type(e) is bool}
    changes |= {"id": KEY, "key" if isinstance(key, int) else _field_of(key): KEY}
    return replace(request, json=[{name: changes.get(name, each) for name, each in body.items()}])


def _field_of(key: Key | None) -> object:
    return key.place[-1] if isinstance(key, JsonField) and key.place else key
