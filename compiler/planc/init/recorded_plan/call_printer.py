"""Printer of the clients and the calls of a recorded plan."""

import itertools
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import replace
from typing import NamedTuple

from planc.init.binding.acknowledgements import Acknowledgement, State, acknowledgement_of
from planc.init.binding.offers import Page
from planc.init.binding.shapes import is_plain
from planc.init.binding.steps import Given, Unique, slots_of
from planc.init.printable_text import printable
from planc.init.printing.draft import Client
from planc.init.printing.operation_names import (
    button_name,
    differences,
    noun_of,
    operation_name,
    value_name,
)
from planc.init.printing.request_printer import RequestPrinter, doubt
from planc.init.recorded_plan.replayed_recording import (
    Purpose,
    ReplayedRecording,
    ReplayedRequest,
    words_of,
)
from planc.init.recording.exchanges import EntryPoint
from planc.init.starting.stack_names import StackNames
from planc.syntax.printer import comment, literal, printed
from planc.syntax.printer.generated_nodes import binary, name, value_node
from planc_formats.compose.stack import plan_name

_ORDINALS = ("first", "second", "third", "fourth", "fifth", "sixth")


class _Call(NamedTuple):
    """A step of a flow."""

    request: ReplayedRequest
    operation: str
    results: Mapping[Given, str]


class CallPrinter:
    def __init__(self, replayed: ReplayedRecording, names: StackNames) -> None:
        self._replayed, self._names = replayed, names
        self.clients: dict[tuple[int | None, EntryPoint], Client] = {}
        self.calls: dict[ReplayedRequest, str] = {}
        """The name of each request's call, such as `web_client.create_note`."""
        self.variables: dict[str, str] = {}
        """The secrets that the plan reads."""
        self._proposals: dict[Given, str] = {}
        self._in_block: dict[Given, str] = {}
        self._operations: dict[ReplayedRequest, str] = {}
        self._listed = [request for request in replayed.requests if request.is_listed]
        # A redirect may have the slug of a text, which differs for each of its variants.
        varied_words = (words_of(variant.shape) for variant in replayed.varied.values())
        self._private_words = replayed.private_words.union(*varied_words)
        for request in replayed.requests:
            for slot in request.step.slots:
                if isinstance(given := slot.origin, Given) and given in request.step.givens:
                    giver, is_in_path = replayed.bound.steps[given.step], slot in request.step.path
                    self._proposals.setdefault(
                        given, value_name(slot, giver, is_in_path=is_in_path)
                    )
        self._numbers: dict[int, str] = {}
        """What the block passes as the unique number of each step."""
        with ExitStack() as undo:
            for slot, variant in replayed.varied.items():
                slot.try_out(variant, undo)
            self.lines = [*self._lines(request) for request in self._listed]

    def _lines(self, request: ReplayedRequest) -> Iterator[str]:
        client, results = self._client(request), self._results(request)
        if request.is_form:
            operation = self._declare_form(request)
        else:
            operation = self._operations[request] = self._declare(request, results)
            if request.own_pages:
                operation = self._declare_token_flow(request)
        arguments = [self._in_block[given] for given in self._arguments(request)]
        yield from self._draw_number(request)
        arguments += (self._numbers[index] for index in self._numbers_of(request))
        if request.step.is_writing_link:
            arguments.append('"a write"')
        self.calls[request] = f"{client.name}.{operation}"
        if request.refusal:
            yield comment(f"This did not replay: {printable(request.refusal)}")
        line = client.call(operation, *arguments)
        if any(given in results for later in self._listed for given in self._arguments(later)):
            variable = self._variable(request)
            self._in_block |= _parts(variable, results)
            line = f"let {variable} = {line}"
        yield line

    def _draw_number(self, request: ReplayedRequest) -> Iterator[str]:
        """Yield a `let` if later requests repeat the unique texts of this one."""
        index = request.step.index
        self._numbers[index] = "unique_number()"
        if any(index in self._numbers_of(e) for e in self._listed if e is not request):
            self._numbers[index] = self._free_name(f"{noun_of(request.step)}_number")
            yield f"let {self._numbers[index]} = unique_number()"

    def _numbers_of(self, request: ReplayedRequest) -> dict[int, str]:
        """Return the steps whose unique numbers a call takes, each with its parameter."""
        requests = [request, *map(self._replayed.request_at, request.own_pages)]
        origins = (slot.origin for each in requests for slot in each.step.slots)
        steps = dict.fromkeys(origin.step for origin in origins if isinstance(origin, Unique))
        return dict(zip(steps, _numbered("n"), strict=False))

    def _variable(self, request: ReplayedRequest) -> str:
        proposal, *others = self._results(request).values()
        if others:
            proposal = f"{noun_of(request.step)}_{'page' if request.step.is_read else 'answer'}"
        return self._free_name(proposal)

    def _free_name(self, proposal: str) -> str:
        return self._names.unique(next(filter(self._names.is_free, _numbered(proposal))))

    def _named(self, givens: Sequence[Given]) -> dict[Given, str]:
        names: dict[Given, str] = {}
        for given in givens:
            candidates = _numbered(self._proposals[given])
            names[given] = next(each for each in candidates if each not in names.values())
        return names

    def _results(self, request: ReplayedRequest) -> dict[Given, str]:
        """Return what its line gives to others. A form fetches the values of its page itself."""
        needed = {
            given
            for later in self._listed
            for given in (self._arguments(later) if later.is_form else self._givens(later))
        }
        givens = (given for given in self._proposals if given in needed)
        return self._named([given for given in givens if given.step == request.step.index])

    def _givens(self, request: ReplayedRequest) -> list[Given]:
        """Return the values that a request and its own pages take from responses."""
        requests = [*map(self._replayed.request_at, request.own_pages), request]
        return list(dict.fromkeys(given for each in requests for given in each.step.givens))

    def _arguments(self, request: ReplayedRequest) -> list[Given]:
        return [given for given in self._givens(request) if given.step not in request.own_pages]

    def _printer(
        self, parameters: Mapping[Given, str], numbers: Mapping[int, str]
    ) -> RequestPrinter:
        return RequestPrinter(numbers.get, lambda given: name(parameters[given]), self.variables)

    def _of_same_client(self, request: ReplayedRequest) -> list[ReplayedRequest]:
        owner = request.user, request.step.entry_point
        return [
            other
            for other in self._replayed.requests
            if (other.user, other.step.entry_point) == owner
        ]

    def _client(self, request: ReplayedRequest) -> Client:
        user, entry_point = request.user, request.step.entry_point
        if (user, entry_point) not in self.clients:
            client = Client.at(entry_point, self._client_name(request), self._names)
            for header, value in self._shared_headers(request).items():
                client.settings.append(f"header {literal(header.title())} {value}")
            if user is not None:
                client.settings.append("cookies")
            statuses = {other.step.answer.status for other in self._of_same_client(request)}
            client.accept_redirects(statuses)
            self.clients[user, entry_point] = client
        return self.clients[user, entry_point]

    def _client_name(self, request: ReplayedRequest) -> str:
        user, users = request.user, {other.user for other in self._replayed.requests}
        if user is None and len(users) > 1:
            return "visitor"
        if user is None or users <= {0, None}:
            return f"{plan_name(request.step.entry_point.service)}_client"
        return f"{_ORDINALS[user]}_user" if user < len(_ORDINALS) else f"user_{user + 1}"

    def _shared_headers(self, request: ReplayedRequest) -> dict[str, str]:
        """Return the constant headers that all requests of a client have."""
        printer = self._printer({}, {})
        first, *others = (
            {
                header: printed(printer.text(pieces))
                for header, pieces in other.step.headers.items()
                if header not in ("content-type", "host")
                if not any(isinstance(slot.origin, Given | Unique) for slot in slots_of(pieces))
            }
            for other in self._of_same_client(request)
        )
        return {
            header: text
            for header, text in first.items()
            if all(other.get(header) == text for other in others)
        }

    def _declare(
        self, request: ReplayedRequest, results: Mapping[Given, str], proposal: str = ""
    ) -> str:
        step, bound = request.step, self._replayed.bound
        parameters = self._named(step.givens)
        numbers = self._numbers_of(request)
        printer = self._printer(parameters, numbers)
        fields = {field: printer.extraction(step, given.source) for given, field in results.items()}
        qualifiers = []
        if not proposal:
            proposal = operation_name(bound, step).removesuffix("_another")
            rivals = [other.step for other, taken in self._operations.items() if taken == proposal]
            qualifiers = [e for e in differences(step, rivals) if e not in proposal.split("_")]
        words, unknown = [*parameters.values(), *numbers.values()], None
        if request.purpose is not Purpose.READ:
            unknown = doubt(step, self._acknowledgement(request))
        if step.is_writing_link:
            # With `unknown when`, such a parameter tells a run that a GET is a write.
            words.append("other mark")
            unknown = unknown or binary(name("code"), ">=", 400)
        return self._client(request).request(
            proposal,
            words,
            printer.action(step, self._shared_headers(request)),
            [*filter(self._is_public, qualifiers), *(f"for_{e}" for e in reversed(fields))],
            returns=value_node(fields) if len(fields) > 1 else next(iter(fields.values()), None),
            unknown_when=unknown,
        )

    def _declare_token_flow(self, request: ReplayedRequest) -> str:
        requests = [*map(self._replayed.request_at, request.own_pages), request]
        calls = [_Call(e, self._operations[e], self._results(e)) for e in requests]
        return self._declare_flow(f"{self._operations[request]}_from_page", calls)

    def _declare_form(self, request: ReplayedRequest) -> str:
        """Declare the flow that fetches the page of a form and submits it."""
        bound, givens = self._replayed.bound, self._givens(request)
        proposal = self._form_name(request)
        calls = []
        for page in map(self._replayed.request_at, request.own_pages):
            results = self._named([given for given in givens if given.step == page.step.index])
            page_name = f"{proposal}_form" if results else operation_name(bound, page.step)
            calls.append(_Call(page, self._declare(page, results, page_name), results))
        results = self._results(request)
        calls.append(_Call(request, self._declare(request, results, f"post_{proposal}"), results))
        return self._declare_flow(proposal, calls)

    def _form_name(self, request: ReplayedRequest) -> str:
        """Two forms with one button, such as "Save changes", differ by their routes."""
        step, bound = request.step, self._replayed.bound
        by_route = operation_name(bound, step).removesuffix("_another")
        by_button = button_name(bound, step, request.button)
        alike = (e for e in self._of_same_client(request) if e.button == request.button)
        rivals = (e.step for e in alike if e.step.label != step.label)
        is_shared = any(button_name(bound, each, request.button) == by_button for each in rivals)
        return by_route if is_shared or not by_button else by_button

    def _declare_flow(self, proposal: str, calls: Sequence[_Call]) -> str:
        request = calls[-1].request
        parameters = self._named(self._arguments(request))
        known, numbers, lines = dict(parameters), self._numbers_of(request), []
        for at, (each, operation, results) in enumerate(calls, start=1):
            arguments = [known[given] for given in each.step.givens]
            arguments += (numbers[index] for index in self._numbers_of(each))
            line = f"call {operation}({', '.join(arguments)})"
            variable = f"answer_{at}" if results else ""
            if request.is_form and results and each is calls[-2].request:
                variable = "page"
            known |= _parts(variable, results)
            lines.append(f"let {variable} = {line}" if variable else line)
        words = [*parameters.values(), *numbers.values()]
        return self._client(request).flow(proposal, words, lines, variable)

    def _acknowledgement(self, request: ReplayedRequest) -> Acknowledgement:
        """Return what tells a refusal with the status 200 or a redirect from a success."""
        step, recorded = request.step, Page(request.step.answer)
        found = acknowledgement_of(self._replayed.bound, step, [request.page or recorded, recorded])
        if found.redirect:
            parts = found.location.split("/")
            public = list(itertools.takewhile(self._is_public, parts))
            return (
                found
                if public == parts
                else Acknowledgement(found.redirect, "/".join([*public, ""]))
            )
        if not request.refusal:
            # A second call may succeed with other values, which the trials learn by themselves.
            return Acknowledgement()
        signs = [
            sign if isinstance(sign.value, int) else State(sign.place, None)
            for sign in found.signs
            if all(self._is_public(str(key)) for key in sign.place)
        ]
        is_public = self._private_words.isdisjoint(words_of(found.phrase))
        return replace(found, signs=tuple(signs), phrase=found.phrase if is_public else "")

    def _is_public(self, text: str) -> bool:
        return is_plain(text) and self._private_words.isdisjoint(words_of(text))


def _numbered(proposal: str) -> Iterator[str]:
    yield proposal
    yield from (f"{proposal}_{number}" for number in itertools.count(2))


def _parts(variable: str, results: Mapping[Given, str]) -> dict[Given, str]:
    """An operation returns its only value, or else a record."""
    if len(results) == 1:
        return dict.fromkeys(results, variable)
    return {given: f"{variable}.{field}" for given, field in results.items()}
