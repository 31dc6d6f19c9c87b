"""Recorder of one session at an entry point, in which each write that works has a record's life.

It keeps the requests that succeed. Later stages find out what they do, as for any recording.
"""

import re
from collections.abc import Sequence
from dataclasses import replace

from planc.init.binding.steps import JsonField
from planc.init.guessing.account_login import Account
from planc.init.guessing.body_repairs import repairing
from planc.init.guessing.operation_trials import OperationTrials, polls
from planc.init.guessing.path_search import Candidate
from planc.init.guessing.record_creation import Creation, Key
from planc.init.guessing.record_references import (
    created_noun,
    names_record,
    needs,
    noun_of,
    owners,
    within,
)
from planc.init.guessing.visitor import NO_RESPONSE, Response, Sender
from planc.init.recording.survey.entries import MAX_READS, MAX_WRITES, SurveyedPort
from planc.init.recording.survey.request_templates import HEALTH, KEY, ExampleRequest, leaves

_JOB = re.compile(r"(?i)task|job|status|result")
_MAX_STEPS, _MAX_FORMS = 4, 4
_SMALLEST_PAGE = 10
_USER_IDS = ("id", "_id", "user_id", "userId")


class GuessedSession:
    def __init__(
        self, entry: SurveyedPort, sender: Sender, candidates: Sequence[Candidate], account: Account
    ) -> None:
        self._entry, self._candidates = entry, candidates
        self._trials = OperationTrials(entry, sender, candidates)
        self._records: list[Creation] = []
        for label, response in account.items():
            self._trials.keep(label, response)
            ids = response.ids().items()
            if users := [value for key, value in ids if _field_of(key) in _USER_IDS]:
                self._trials.scope["user"] = users[0]

    def record(self, *, may_write: bool, is_fresh: bool) -> None:
        """Add to the entry. Unless `is_fresh`, a record may exist only because of the survey."""
        entry, trials = self._entry, self._trials
        self._add_reads(is_fresh=is_fresh)
        before = list(entry.exchanges), set(entry.exercised)
        if may_write:
            self._add_writes()
        # If no read works any more, the writes have broken the service.
        plain = [read for read, _ in trials.reads if not read.guesses_key]
        if plain and not any(trials.send(read).is_ok for read in plain):
            entry.doubts.append(f"an answer to {plain[0].label} after a write")
            entry.exchanges, entry.exercised = before
        for label, (request, status) in trials.statuses.items():
            if label not in entry.exercised and 200 <= status < 300:
                entry.omitted.append(f"{label} (left out to keep the plan short and repeatable)")
            elif label not in entry.exercised:
                entry.rejected.append((request, status))
        tried = {*entry.exercised, *trials.statuses}
        documented = [known.request.label for known in self._candidates if known.is_documented]
        entry.omitted += (f"{label} (not tried)" for label in documented if label not in tried)

    def _propose(
        self, key: object, form: ExampleRequest, step: Candidate | None = None
    ) -> Response:
        """Send a request for a record, and record it if it works."""
        response = self._trials.send_for(key, form, step)
        if response.is_ok:
            self._trials.keep(form.label, response)
        return response

    def _add_reads(self, *, is_fresh: bool) -> None:
        trials, reads = self._trials, self._trials.reads
        for candidate in self._candidates:
            read = within(trials.scope, candidate.request)
            is_known = is_fresh or {*owners(read)} <= {*trials.scope}
            is_tried = read.is_read and is_known and trials.has_time()
            if is_tried and (response := trials.send(read, candidate)).is_ok:
                reads.append((read, response))
        # Data tests more of a stack than a page does, and that more than a health check.
        reads.sort(key=lambda pair: (bool(HEALTH.search(pair[0].path)), pair[1].json is None))
        for read, response in reads[:MAX_READS]:
            trials.keep(read.label, response)

    def _add_writes(self) -> None:
        writes = [write for write in self._candidates if not write.request.is_read]
        writes = [write for write in writes if not write.request.is_removal]
        writes.sort(key=lambda write: len(owners(write.request)))
        # A rejection may name a field for a record that only a later write creates.
        for _ in range(2):
            pending = list(writes)
            while pending:
                self._add_after_parents(pending.pop(0), pending)
            if not self._records:
                break
        for record in reversed(self._records):
            self._add_deletion(record)

    def _add_after_parents(self, candidate: Candidate, pending: list[Candidate]) -> None:
        """First add the writes of the records that a write names, as a board before a card."""
        for noun in dict.fromkeys(noun for form in candidate.forms for noun in needs(form)):
            parents = [write for write in pending if noun_of(write.request) == noun]
            if parents and noun != noun_of(candidate.request):
                pending.remove(parents[0])
                self._add_after_parents(parents[0], pending)
        is_nested = self._is_nested(candidate.request)
        alike = [record for record in self._records if self._is_nested(record.form) == is_nested]
        is_done = candidate.request.label in self._entry.exercised
        is_step = any(candidate in record.steps() for record in self._records)
        creation = Creation(self._trials, candidate)
        if len(alike) < MAX_WRITES and not is_done and not is_step and creation.find_form():
            self._add_life(creation)

    def _is_nested(self, write: ExampleRequest) -> bool:
        return bool(({*owners(write)} - {noun_of(write)}) & {*self._trials.scope})

    def _add_life(self, record: Creation) -> None:
        """Record the creation of a record, the reads that may show it, and its updates."""
        shown = record.find_read()
        if not shown and self._is_lost(record):
            # The stack may lose only some of its writes.
            record.write(record.form)
            if not (shown := record.find_read()) and self._is_lost(record):
                self._entry.doubts.append(f"a read that finds a record of {record.form.label}")
        self._trials.keep(record.form.label, record.response)
        if shown:
            self._trials.keep(shown[0].label, shown[1])
        page = self._add_own_read(record)
        self._add_list(record)
        self._add_job(record, has_page=page.is_ok)
        if record.id is not None:
            self._add_steps(record, page)
            self._trials.scope.setdefault(created_noun(record.form), record.id)
        self._records.append(record)

    def _is_lost(self, record: Creation) -> bool:
        """Return whether the documented read finds a new record by none of its ids."""
        reads = [step.request for step in _own_reads(record) if step.is_documented]
        pages = [self._trials.send_for(key, read) for read in reads for key in record.ids.values()]
        statuses = {page.status for page in pages}
        return record.form.is_unique and 404 in statuses and 200 not in statuses

    def _add_own_read(self, record: Creation) -> Response:
        if record.id is None or not (reads := _own_reads(record)):
            return NO_RESPONSE
        return self._propose(record.id, reads[0].request)

    def _add_list(self, record: Creation) -> None:
        for read in record.lists()[:1]:
            fresh = next((page for plain, page in self._trials.reads if plain == read), NO_RESPONSE)
            if _must_grow(record.form, read, fresh):
                pages = (self._trials.send_for(None, read) for _ in polls())
                if all(page.text == fresh.text for page in pages):
                    self._entry.doubts.append(f"a record of {record.form.label} in {read.label}")
            self._propose(None, read)

    def _add_job(self, record: Creation, *, has_page: bool) -> None:
        others = [keyed.request for keyed in self._trials.keyed if keyed not in record.steps()]
        reads = [read for read in others if read.is_read and _JOB.search(read.path)]
        for source, value in record.response.ids().items():
            is_named = isinstance(source, JsonField) and _JOB.search(str(source.place))
            # The serial number of a record may also be that of an unrelated job.
            is_own = type(value) is str and not has_page
            is_job = is_named or is_own or record.response.status == 202
            if is_job and any(self._propose(value, read).is_ok for read in reads):
                return

    def _add_steps(self, record: Creation, page: Response) -> None:
        """Record the updates of a record and its other reads."""
        steps = [step for step in record.steps() if not step.request.is_removal]
        steps = [step for step in steps if step.request.label not in self._entry.exercised]
        if record.form.chosen_key:
            steps.insert(0, Candidate([record.form]))
        count = 0
        for step in steps:
            is_own = names_record(step.request)
            if (is_own or count < _MAX_STEPS) and (response := self._add_step(record, step, page)):
                count += 1
                if is_own and isinstance(record.key, JsonField) and not step.request.is_read:
                    # An update of a title may change the slug.
                    moved = response.read(record.key, {})
                    if isinstance(moved, str) and moved != record.id:
                        record.ids[record.key] = moved
                        self._add_own_read(record)

    def _add_step(self, record: Creation, step: Candidate, page: Response) -> Response | None:
        def send(form: ExampleRequest) -> Response:
            return self._propose(record.id, _as_update(form, record.key, page), step)

        forms, body = step.forms[:_MAX_FORMS], record.form.json
        if step.is_guessed or (not step.is_documented and step.request.json and body):
            # The body that has created a record is the best guess at one that updates it.
            forms.insert(0, replace(step.request, json=body))
        responses = (repairing(form, send)[1] for form in forms)
        return next((response for response in responses if response.is_ok), None)

    def _add_deletion(self, record: Creation) -> None:
        steps = [step for step in record.steps() if step.request.is_removal]
        step = next((step for step in steps if names_record(step.request)), None)
        if step is None or record.id is None:
            return
        response = self._propose(record.id, step.request, step)
        if response.is_ok or response.status in (404, 405):
            return
        # Another record may still refer to this one.
        is_new = record.write(record.form).is_ok
        if is_new and (response := self._trials.send_for(record.id, step.request, step)).is_ok:
            self._trials.keep(record.form.label, record.response)
            self._trials.keep(step.request.label, response)


def _own_reads(record: Creation) -> list[Candidate]:
    return [step for step in record.steps() if step.request.is_read and names_record(step.request)]


def _must_grow(write: ExampleRequest, read: ExampleRequest, fresh: Response) -> bool:
    """Return whether a list is at a write's own path, and has room for its record."""
    paths = {request.path.partition("?")[0].rstrip("/") for request in (write, read)}
    rows = max(_list_lengths(fresh.json), default=_SMALLEST_PAGE)
    has_room = fresh.text.strip() == "null" or rows < _SMALLEST_PAGE
    return write.is_unique and len(paths) == 1 and has_room


def _list_lengths(value: object) -> list[int]:
    """A list may be inside an envelope."""
    if isinstance(value, dict):
        return [*_list_lengths(field) for field in value.values()]
    return [len(value)] if isinstance(value, list) else []


def _as_update(request: ExampleRequest, key: Key, page: Response) -> ExampleRequest:
    """Return a request that keeps a record's id. Without a text, it flips flags such as `done`."""
    if not request.json or not isinstance(body := request.json[0], dict):
        return request
    changes: dict[object, object] = {}
    if not request.is_unique:
        changes = {at[-1]: not flag for at, flag in leaves(page.json) if at and type(flag) is bool}
    changes |= {"id": KEY, _field_of(key): KEY}
    return replace(request, json=[{name: changes.get(name, body[name]) for name in body}])


def _field_of(key: Key) -> object:
    return key.place[-1] if isinstance(key, JsonField) and key.place else key
