"""Replay of bound requests, as the client of a plan would send them."""

import random
import re
import time
from base64 import b64decode, b64encode
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

from planc.init.binding.acknowledgements import is_accepted, new_texts
from planc.init.binding.bodies import CONTENT_TYPES
from planc.init.binding.credentials import pattern_of
from planc.init.binding.nouns import USER
from planc.init.binding.offers import Page
from planc.init.binding.shapes import is_trivial
from planc.init.binding.steps import (
    Base64,
    BoundRequests,
    Credential,
    Document,
    Encoding,
    Fixed,
    Given,
    HiddenFields,
    JarCookie,
    RelativeDate,
    Slot,
    Step,
    Unique,
    slots_of,
)
from planc.init.recording.exchanges import GRPC, Answer, SentRequest
from planc.init.recording.plan_client import Send, exchange, new_jar
from planc.init.recording.survey.request_templates import (
    LOGIN,
    filled,
    leaves,
)
from planc_runtime.clients.http.cookies import CookieJar
from planc_runtime.clients.http.encoder import body_of
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.expressions.form_encoding import multipart, urlencoded
from planc_runtime.plan.expressions.url_encoding import UrlTemplate, url_encode
from planc_runtime.plan.functions.builtin_functions import text_of
from planc_runtime.plan.functions.dates import date_after
from planc_runtime.plan.values.scope import Scope

_FORM_ENCODERS = {Encoding.FORM: urlencoded, Encoding.MULTIPART: multipart}
_NUMBERS = range(7_000_000, 9_000_000)
"""They are as long as those of a run, and far from ids, dates and ports."""
_QUEUED_SECONDS = 0.9
_RATE_WINDOW = 1.2
"""The seconds after which a limit for each second lets requests pass again."""
_MAX_EXCERPT = 160


class MissingValueError(Exception):
    """An earlier response of the replay lacks a value that a step needs."""

    def __init__(self, slot: Slot) -> None:
        self.slot = slot


@dataclass
class Visit:
    """The state of one client."""

    cookies: CookieJar = field(default_factory=new_jar)
    pages: dict[int, Page] = field(default_factory=dict)
    """The response to each step."""
    numbers: dict[int, int] = field(default_factory=dict)
    had_cookies: bool = False
    """Whether it needs a jar, although a later response may have emptied that."""

    def copy(self) -> Visit:
        return Visit(self.cookies.copy(), dict(self.pages), dict(self.numbers), self.had_cookies)


@dataclass(frozen=True)
class Refusal:
    step: Step
    page: Page | None
    """None if the step was not sent, because `missing` has no value."""
    missing: Slot | None = None
    bound: BoundRequests | None = None

    def _excerpt(self) -> str:
        """Return what the response says, without the recorded values and without tokens."""
        if self.bound is None or self.page is None or self.page.location:
            return ""
        text = " ".join(" ".join(new_texts(self.bound, self.page)).split())
        values = {str(each.recorded) for each in self.bound.slots if not each.is_choice}
        for value in sorted(values, key=len, reverse=True):
            if not is_trivial(value) and value in text:
                text = re.sub(pattern_of(value), "***", text)
        return re.sub(r"(?=[\w+/=%-]*\d)[\w+/=%-]{16,}", "***", text[: 2 * _MAX_EXCERPT])[
            :_MAX_EXCERPT
        ]

    @property
    def is_denial(self) -> bool:
        """Whether the application doubts who is asking, and not what is asked."""
        if self.page is None:
            return False
        place = self.step.route_of(self.page.location)
        return self.page.status in (401, 403, 407, 419, 423, 429) or bool(LOGIN.search(place))

    def reveals(self, slot: Slot) -> bool:
        """Return whether it names the recorded word in reply to another, which no key's would."""
        word = str(slot.recorded)
        if not (self.page and self.page.json and word.isalpha()) or USER.search(slot.name):
            return False
        is_echo = any(word in str(each.recorded) for each in self.step.slots if each is not slot)
        texts = (str(each) for _, each in leaves(self.page.json))
        return not is_echo and any(word in re.findall(r"\w+", each) for each in texts)

    def __str__(self) -> str:
        return self.described()

    def described(self, remark: str = "") -> str:
        if self.page is None:
            return f"no response had its `{self.missing.name if self.missing else ''}`{remark}"
        if not self.page.status:
            return f"it got no response{remark}"
        text = f"it got {self.page.status}"
        if self.page.status != self.step.answer.status:
            text += f" instead of {self.step.answer.status}"
        elif self.page.is_ok:
            text += ", but not the recorded result"
        if place := self.step.route_of(self.page.location):
            text += f", to {place}"
            if urlsplit(self.page.location).netloc not in ("", self.step.entry_point.host):
                text += f" on another host than {self.step.entry_point.host}"
        text += remark
        if self.step.differences:
            text += f"; unlike the recorded request, {' and '.join(self.step.differences)}"
        excerpt = self._excerpt()
        return f"{text}; the response: {excerpt}" if excerpt.strip("{}[]") else text


class Replayer:
    def __init__(self, bound: BoundRequests, send: Send) -> None:
        self.bound, self._send = bound, send
        self.session = Visit()
        self._absent: set[int] = set()
        """The steps for which waiting did not help."""
        self.used: list[int] = []
        """The numbers of all requests so far."""
        self.sent: dict[int, list[int]] = {}
        """Those of each step."""
        # Without an order, a list that is sorted by its texts cannot pass for one by age.
        self._random = random.Random()

    def number(self) -> int:
        while (number := self._random.choice(_NUMBERS)) in self.used:
            pass
        self.used.append(number)
        return number

    def run(self, visit: Visit, indexes: Iterable[int]) -> Refusal | None:
        """Send steps in order, up to the first that does not get its recorded kind of response."""
        for step in (self.bound.steps[each] for each in indexes):
            try:
                page = self._awaited(visit, step)
            except MissingValueError as error:
                return Refusal(step, None, error.slot)
            if not is_accepted(step, page):
                return Refusal(step, page, bound=self.bound)
            self._forget_differences(step)
        return None

    def repeat(self, step: Step) -> tuple[Visit, Refusal | None]:
        """Send a step after all that it needs, in a copy of the session."""
        visit = self.session.copy()
        return visit, self.run(visit, [*self.bound.prerequisites(step), step.index])

    def _forget_differences(self, step: Step) -> None:
        """What a route has accepted does not explain its refusals."""
        if accepted := step.differences:
            for other in (each for each in self.bound.steps if each.route == step.route):
                other.differences = [each for each in other.differences if each not in accepted]

    def _awaited(self, visit: Visit, step: Step) -> Page:
        """Send a step, and once more after a rate limit or if its record may be in a queue."""
        if (page := self.send(visit, step)).status == 429:
            time.sleep(_RATE_WINDOW)  # A plan stays below a limit for each second.
            page = self.send(visit, step)
        may_wait = not step.is_read and step.index not in self._absent
        if page.status == 404 and may_wait and self.bound.subject(step) is not None:
            time.sleep(_QUEUED_SECONDS)
            if (page := self.send(visit, step)).status == 404:
                self._absent.add(step.index)
        return page

    def read(self, visit: Visit, step: Step, query: str = "") -> Page:
        """Send a read without changing the visit. `query` replaces the fields that it has."""
        try:
            return self.send(visit.copy(), step, query)
        except MissingValueError:
            return Page(Answer(0))

    def send(self, visit: Visit, step: Step, query: str = "") -> Page:
        if not step.is_read:
            visit.numbers[step.index] = self.number()
            self.sent.setdefault(step.index, []).append(visit.numbers[step.index])
        try:
            request = self._request(visit, step, query)
            if step.method == GRPC:
                answer = self._send(
                    step.entry_point, SentRequest(GRPC, step.route, (), body_of(request))
                )
            else:
                answer = exchange(self._send, step.entry_point, request, visit.cookies).answer
        except ValueError:  # The plan's client cannot encode these values either.
            answer = Answer(0)
        visit.had_cookies |= bool(visit.cookies)
        visit.pages[step.index] = Page(answer)
        return visit.pages[step.index]

    def _request(self, visit: Visit, step: Step, query: str) -> HttpRequest:
        """Evaluate the request that `request_printer` prints, with the functions of the runtime."""
        pieces = [self._in_url(visit, each) for each in step.url_before(query)]
        if any(slots_of(step.url_before(query))):
            url = UrlTemplate((*pieces, query)).value(Scope())
        else:
            url = "".join(map(str, pieces)) + query
        headers = {name: self._text(visit, each) for name, each in step.headers.items()}
        body = self._filled(visit, step.sent_body)
        if step.encoding is Encoding.JSON:
            return HttpRequest(step.method, url, headers, body, has_json=True)
        if encode := _FORM_ENCODERS.get(step.encoding):
            headers.setdefault("content-type", CONTENT_TYPES[step.encoding])
            body = encode(body)
        return HttpRequest(step.method, url, headers, body=body)

    def _in_url(self, visit: Visit, piece: str | Slot) -> str | Expr:
        if isinstance(piece, str):
            return piece
        value = self._value(visit, piece)
        if isinstance(piece.origin, Unique):
            return piece.spelled(value)
        return url_encode(value) if piece.needs_encoding else text_of(value)

    def _filled(self, visit: Visit, body: Any) -> Any:
        match body:
            case dict():
                return {self._filled(visit, k): self._filled(visit, v) for k, v in body.items()}
            case list():
                return [self._filled(visit, each) for each in body]
            case Document():
                return self._text(visit, body.pieces)
            case Slot(origin=Given(source=HiddenFields())):
                return self._value(visit, body)
            case Slot(is_binary=True):
                return b64decode(self._value(visit, body)).decode(errors="surrogateescape")
            case Slot(recorded=float()):
                return float(self._value(visit, body))
            case Slot():
                value = self._value(visit, body)
                is_integer = type(body.recorded) is int and str(value).lstrip("-").isdigit()
                return int(value) if is_integer else str(value)
        return body

    def _text(self, visit: Visit, pieces: Iterable[str | Slot | Base64]) -> str:
        return "".join(
            b64encode(self._text(visit, each.pieces).encode()).decode()
            if isinstance(each, Base64)
            else str(self._value(visit, each) if isinstance(each, Slot) else each)
            for each in pieces
        )

    def _value(self, visit: Visit, slot: Slot) -> Any:
        value: Any = None
        match origin := slot.origin:
            case Fixed():
                value = origin.value
            case Credential():
                value = origin.recorded
            case RelativeDate():
                value = date_after(origin.days, origin.format, origin.weekday)
            case Unique() if origin.step in visit.numbers:
                value = str(filled(origin.shape, visit.numbers[origin.step]))
            case Given(_, JarCookie(name)):
                value = visit.cookies.value_of(name)
            case Given() if origin.step in visit.pages:
                value = visit.pages[origin.step].read(origin.source, visit.numbers)
        is_record = isinstance(origin, Given) and isinstance(origin.source, HiddenFields)
        if type(value) not in ((dict,) if is_record else (str, int, type(slot.recorded))):
            raise MissingValueError(slot)
        return value
