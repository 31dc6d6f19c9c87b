"""Search for the form in which a write succeeds, and for the id by which its record is read."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import product

from planc.init.binding.steps import Source
from planc.init.guessing.body_repairs import repairing
from planc.init.guessing.operation_trials import OperationTrials, polls
from planc.init.guessing.path_search import NO_ROUTE, Candidate, usual_steps
from planc.init.guessing.record_references import (
    created_noun,
    names_record,
    needs,
    noun_of,
    owners,
    within,
)
from planc.init.guessing.visitor import NO_RESPONSE, Response
from planc.init.recording.survey.entries import NEEDS_LOGIN
from planc.init.recording.survey.request_templates import (
    NUMBER,
    NUMBERS,
    ExampleRequest,
    filled,
    leaves,
    numbered,
)

_MAX_KEYED, _MAX_LISTS, _MAX_REPEATS = 6, 12, 6

Key = Source | str | None
"""Where the id of a record is: in the response, in a field of its write, or nowhere."""


class Creation:
    """The attempts at one write. Its attributes are those of the latest that has succeeded."""

    def __init__(self, trials: OperationTrials, candidate: Candidate) -> None:
        self._trials, self._candidate = trials, candidate
        self.form, self._number, self.response = candidate.request, 0, NO_RESPONSE
        self.ids: dict[Key, object] = {}
        """What may identify the record, with the likeliest first."""
        self.key: Key = None

    @property
    def id(self) -> object:
        return self.ids.get(self.key)

    def find_form(self) -> bool:
        """Send the forms until one repeats. Of several guesses, one that a read shows wins."""
        candidate, unseen = self._candidate, []
        for guess in self._forms():
            form, response = repairing(guess, self.write)
            if not _has_succeeded(form, response):
                is_unknown = response.status in NO_ROUTE and not candidate.is_documented
                if is_unknown or response.status in NEEDS_LOGIN:
                    break
            elif not self._repeats():
                continue
            elif candidate.is_documented and not candidate.is_guessed:
                return True
            # A server without validation accepts any body, but stores only the right fields.
            elif shown := self.find_read():
                self._prune(shown[1].text)
                return True
            else:
                unseen.append(form)
        if unseen and self.form != unseen[0]:
            self.write(unseen[0])
        return bool(unseen)

    def _repeats(self) -> bool:
        """Write again until the recording can tell the id from others, and from an example's 1.

        A write that names a record need not work twice for it, as the payment of an order does not.
        """
        scope, taken = self._trials.scope, {"0", "1"}
        if self.steps():
            taken.update(filter(str.isdigit, map(str, scope.values())))
        is_usable = any(noun in scope for noun in needs(self.form))
        for _ in range(_MAX_REPEATS):
            is_done = is_usable and str(self.id) not in taken
            if is_done or not _has_succeeded(self.form, self.write(self.form)):
                break
            is_usable = True
        return is_usable

    def _forms(self) -> Iterator[ExampleRequest]:
        for form in (form for form in self._candidate.forms if self._trials.has_time()):
            if form.method == "PUT" and form.route and owners(form)[-1] not in self._trials.scope:
                # The request chooses the id.
                for key in (f"example{NUMBER}", NUMBER):
                    yield replace(form, chosen_key=key)
            yield form

    def _prune(self, shown: str) -> None:
        """Leave out the guessed fields that the server neither shows nor needs."""
        form, whole = self.form, self.form.json[0] if self.form.json else {}
        body = {name: value for name, value in whole.items() if f'"{name}"' in shown}
        if body and body != whole:
            self.write(replace(form, json=[body]))
            if not self.find_read():
                self.write(form)

    def write(self, form: ExampleRequest) -> Response:
        """Send a form with new texts. It names the records that it needs, and none of its kind."""
        scope, number = self._trials.scope, next(NUMBERS)
        parents = {noun: scope[noun] for noun in needs(form) if noun in scope}
        sent = numbered(within(parents, form, filled(form.chosen_key, number) or None), number)
        response = self._trials.send(sent, self._candidate)
        if _has_succeeded(form, response):
            known_key = self.key if form == self.form else None
            self.form, self._number, self.response = form, number, response
            self.ids = self._possible_ids(sent)
            self.key = known_key or next(iter(self.ids), None)
        return response

    def _possible_ids(self, sent: ExampleRequest) -> dict[Key, object]:
        if sent.chosen_key:
            return {"key": filled(sent.chosen_key, self._number)}
        names = {*[*step.request.parameters][-1:] for step in self.steps()}
        fields = ((str(place[1]), value) for place, value in leaves(sent.json) if len(place) == 2)
        typed = [(name, value) for name, value in fields if self._has_number(value)]
        named = [(name, value) for name, value in typed if name in ("id", "key", *names)]
        return dict([*named, *self.response.ids(names).items(), *typed])

    def _has_number(self, value: object) -> bool:
        return str(self._number) in str(value)

    def steps(self) -> list[Candidate]:
        """Return the operations that may work for the record, with its own read first."""
        noun = created_noun(self.form)
        if noun in needs(self.form):
            return []
        steps = [step for step in self._trials.keyed if owners(step.request)[-1] == noun]
        steps = [step for step in steps if step.request.method != "POST"]
        if not self._candidate.is_documented and self.form.method == "POST":
            known = {step.request.label for step in steps}
            steps[:0] = [step for step in usual_steps(self.form) if step.request.label not in known]
        steps.sort(key=lambda step: (not step.request.is_read, not names_record(step.request)))
        return steps

    def lists(self) -> list[ExampleRequest]:
        """Return the reads of the collection that the write adds to."""
        keyed = (candidate.request for candidate in self._trials.keyed)
        nested = [read for read in keyed if read.is_read and owners(read) == owners(self.form)]
        nested = [read for read in nested if not names_record(read)]
        plain = [read for read, _ in self._trials.reads if not read.guesses_key]
        plain.sort(key=lambda read: len(read.path))
        return [read for read in (*nested, *plain) if noun_of(read) == noun_of(self.form)]

    def find_read(self) -> tuple[ExampleRequest, Response] | None:
        """Return a read that shows the write's text, and take the id that it needs."""
        own = self.steps()
        # The id of a job is often looked up under another path.
        steps = [*own, *(step for step in self._trials.keyed if step not in own)]
        keyed = [step.request for step in steps if step.request.is_read][:_MAX_KEYED]
        lists = [*self.lists(), *(read for read, _ in self._trials.reads[:_MAX_LISTS])]
        lookups = [*product(self.ids, keyed), *product([None], lists)]
        if not lookups or not self.form.is_unique:
            return None
        for _ in polls():
            for key, read in lookups:
                value = self.ids.get(key)
                response = self._showing(read, value)
                # A search page shows any text that it is asked for.
                if response and not (self._has_number(value) and self._showing(read, f"{value}0")):
                    self.key = key or self.key
                    return read, response
        return None

    def _showing(self, read: ExampleRequest, key: object) -> Response | None:
        response = self._trials.send_for(key, read)
        return response if response.is_ok and self._has_number(response.text) else None


def _has_succeeded(form: ExampleRequest, response: Response) -> bool:
    # A form is answered with a redirect.
    return response.is_ok or (response.status in (301, 302) and form.method == "POST")
