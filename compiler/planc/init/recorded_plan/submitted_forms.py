"""The form with which a recorded write was sent: its page, its button and its hidden fields."""

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from itertools import takewhile
from typing import Any
from urllib.parse import parse_qsl, unquote, urljoin, urlsplit

from planc.init.binding.credentials import LONG
from planc.init.binding.offers import Page
from planc.init.binding.shapes import is_plain
from planc.init.binding.steps import (
    Credential,
    Encoding,
    Fixed,
    FormField,
    Given,
    HiddenFields,
    JarCookie,
    Slot,
    Step,
)
from planc.init.recorded_plan.page_places import names_of
from planc.init.recorded_plan.replayed_recording import (
    Purpose,
    ReplayedRecording,
    ReplayedRequest,
    words_of,
)
from planc_runtime.plan.html.elements import Element
from planc_runtime.plan.html.forms import controls_of, hidden_values

_MAX_PAGES = 5
"""The number of earlier pages in which a form is sought, since a user may have gone back."""
_FIELD_NAME = re.compile(r"[A-Za-z_.\[\]-]+")


@dataclass(frozen=True)
class SubmittedForm:
    page: ReplayedRequest
    button: str = ""
    """Its label."""
    hidden: HiddenFields | None = None
    """The place of the hidden fields, if the write has sent them as the page had them."""
    slots: tuple[Slot, ...] = ()
    """Those fields of the write."""


def submitted_form(replayed: ReplayedRecording, write: ReplayedRequest) -> SubmittedForm | None:
    step = write.step
    is_form = step.encoding in (Encoding.FORM, Encoding.MULTIPART, Encoding.NONE)
    if step.method != "POST" or not is_form or write.refusal:
        return None
    givers = {given.step for given in step.givens if isinstance(given.source, FormField)}
    if any(replayed.request_at(index).purpose is not Purpose.READ for index in givers):
        return None  # Its form was the response to another write, as in a wizard.
    earlier = reversed(replayed.requests[: replayed.requests.index(write)])
    pages = [each for each in earlier if _is_page_for(each, write)][:_MAX_PAGES]
    for page in pages:
        if found := _FormSearch(replayed, write, page).best():
            return found
    # JavaScript may build the form, and take only its token from the page.
    if pages and pages[0].step.index in givers and step.encoding is not Encoding.NONE:
        return SubmittedForm(pages[0])
    return None


def _is_page_for(read: ReplayedRequest, write: ReplayedRequest) -> bool:
    is_own = (read.user, read.step.entry_point) == (write.user, write.step.entry_point)
    is_page = read.page is not None and read.page.is_ok and read.page.json is None
    return is_own and is_page and read.purpose is Purpose.READ


class _FormSearch:
    """It compares the page and the write of the last replay, whose values fit each other."""

    def __init__(
        self, replayed: ReplayedRecording, write: ReplayedRequest, read: ReplayedRequest
    ) -> None:
        assert read.page is not None
        self._replayed, self._step, self._read = replayed, write.step, read
        self._page: Page = read.page
        records = write.step.body if isinstance(write.step.body, list) else [write.step.body or {}]
        self._sent = {self._value(name): value for each in records for name, value in each.items()}

    def best(self) -> SubmittedForm | None:
        forms = filter(self._targets, self._page.document.find("form"))
        if (form := max(forms, key=self._likeness, default=None)) is None:
            return None
        fields, button = hidden_values(self._page.document, form), self._button(form)
        # A server may rely on the order of repeated fields that alternate, which a record loses.
        if fields and isinstance(self._step.body, dict) and self._has_sent_hidden(form):
            for place in map(HiddenFields, self._selectors(form)):
                if self._page.read(place, {}) == fields:
                    slots = tuple(_first(self._sent[name]) for name in fields if name in self._sent)
                    return SubmittedForm(self._read, button, place, slots)
        return SubmittedForm(self._read, button)

    def _value(self, part: object) -> str:
        """Return what the last replay has sent for a part of a request."""
        origin = part.origin if isinstance(part, Slot) else Fixed(part)
        if isinstance(origin, Given):
            page = self._replayed.request_at(origin.step).page
            return str(page and page.read(origin.source, {}))
        if isinstance(origin, Credential):
            return origin.recorded
        return str(origin.value) if isinstance(origin, Fixed) else ""

    def _path(self, step: Step) -> str:
        return "".join(f"/{self._value(each)}" for each in step.path)

    def _targets(self, form: Element) -> list[str]:
        """Return the queries with which a form or its buttons lead to the path of the write."""
        controls = controls_of(self._page.document, form)
        buttons = (each.attributes.get("formaction") for each in controls)
        found = []
        for action in (form.attributes.get("action", ""), *filter(None, buttons)):
            with suppress(ValueError):
                url = urlsplit(urljoin(self._path(self._read.step), action))
                if unquote(url.path).rstrip("/") == unquote(self._path(self._step)).rstrip("/"):
                    found.append(url.query)
        return found

    def _likeness(self, form: Element) -> tuple[int, ...]:
        """Several forms may have one target, such as those for a login and for a sign-up."""
        names = {each.attributes.get("name") for each in controls_of(self._page.document, form)}
        query = {(slot.name, self._value(slot)) for _, slot in self._step.query}
        in_query = max(len(query.intersection(parse_qsl(each))) for each in self._targets(form))
        shared = len(names.intersection(self._sent))
        return in_query, shared, self._has_sent_hidden(form), -len(names)

    def _has_sent_hidden(self, form: Element) -> bool:
        hidden = hidden_values(self._page.document, form).items()
        return all(self._is_unchanged(_first(self._sent.get(name)), each) for name, each in hidden)

    def _is_unchanged(self, sent: object, value: object) -> bool:
        if not (isinstance(sent, Slot) and isinstance(value, str)):
            return sent is None and value == ""  # JavaScript may omit an empty field.
        if not isinstance(given := sent.origin, Given):
            return value in (sent.recorded, self._value(sent))
        if isinstance(given.source, JarCookie):
            return True
        # An id that was found in another way names one record, and not the one that is shown.
        if not isinstance(given.source, FormField):
            return False
        return value == self._value(sent) or len(value) >= 2 * LONG

    def _selectors(self, form: Element) -> Iterator[str]:
        private = self._replayed.private_words
        yield from (each for each in names_of(form, private) if "." not in each)
        path = self._step.path
        start = "".join(f"/{each}" for each in takewhile(_is_route, path))
        end = "".join(f"/{each}" for each in [*takewhile(_is_route, path[::-1])][::-1])
        if all(map(_is_route, path)):
            routes = [f"form[action='{start}']", f"form[action*='{start}']"]
        else:
            routes = [f"form[action*='{each}']" for each in (end, f"{start}/") if each.strip("/")]
        yield from routes
        for name in filter(_FIELD_NAME.fullmatch, reversed(self._sent)):
            value = self._value(sent := self._sent[name])
            marks = [f"[name='{name}']"]
            if isinstance(sent, Slot) and type(sent.origin) is Fixed and _is_route(value):
                marks.append(f"[name='{name}'][value='{value}']")
            yield from (f"{each}:has({mark})" for mark in marks for each in ("form", *routes))
        yield "form"

    def _button(self, form: Element) -> str:
        buttons = list(filter(_submits, controls_of(self._page.document, form)))
        pressed = [each for each in buttons if self._was_pressed(each)]
        unnamed = [each for each in buttons if "name" not in each.attributes]
        candidates = pressed or unnamed or buttons
        labels = set(map(_label, candidates))
        label = labels.pop() if len(labels) == 1 else ""
        return label if self._replayed.private_words.isdisjoint(words_of(label)) else ""

    def _was_pressed(self, button: Element) -> bool:
        sent = self._sent.get(button.attributes.get("name", ""))
        return isinstance(sent, Slot) and sent.recorded == button.attributes.get("value", "")


def _first(sent: Any) -> Any:
    """A box that is checked repeats the name of the hidden field before it."""
    return sent[0] if isinstance(sent, list) else sent


def _is_route(part: object) -> bool:
    if not isinstance(part, str) or not re.fullmatch(r"[\w.-]*", part):
        return False
    return not part or part.isdigit() or is_plain(part)


def _label(button: Element) -> str:
    return button.text if button.tag == "button" else button.attributes.get("value", "")


def _submits(control: Element) -> bool:
    default = "submit" if control.tag == "button" else ""
    return control.attributes.get("type", default).lower() == "submit"
