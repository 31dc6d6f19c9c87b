"""The survey's visitor of an entry point, which opens a form's page first and follows redirects.

It turns a proposed request into the exchanges that a person would have recorded.
"""

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Protocol
from urllib.parse import unquote, urlencode, urljoin, urlsplit

from planc.init.binding.offers import Page
from planc.init.guessing.html_pages import HtmlPage
from planc.init.recording.exchanges import (
    Answer,
    EntryPoint,
    Exchange,
    SentRequest,
    header,
)
from planc.init.recording.plan_client import exchange, new_jar, send_to
from planc.init.recording.survey.request_templates import LOGIN, ExampleRequest
from planc_runtime.clients.http.cookies import CookieJar
from planc_runtime.clients.http.redirects import MAX_REDIRECTS, redirect_target
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.spec import Endpoint


class Response(Page):
    """The page at the end of a request's redirects, which is at `path`.

    A redirect to a login page counts as 401. `location` is the other path that the first response
    names, and `exchanges` are the page of a form, the request itself, and its redirects.
    """

    def __init__(self, answer: Answer, path: str = "", exchanges: Sequence[Exchange] = ()) -> None:
        super().__init__(answer)
        self.path, self.exchanges = path, exchanges


NO_RESPONSE = Response(Answer(0))


class Sender(Protocol):
    def send(self, request: ExampleRequest) -> Response:
        """Send a request that has no marks."""


@dataclass(frozen=True)
class Visitor:
    address: str
    entry_point: EntryPoint
    deadline: float = float("inf")
    """The monotonic time after which nothing is sent."""
    headers: Mapping[str, str] = field(default_factory=dict)
    cookies: CookieJar = field(default_factory=new_jar)
    """Those of the login. A request changes only a copy, because the recording may omit it."""

    def get(self, path: str) -> Response:
        return self.send(ExampleRequest("", "GET", path))

    def send(self, request: ExampleRequest) -> Response:
        return self.submit(request, self.cookies.copy())

    def submit(self, request: ExampleRequest, jar: CookieJar) -> Response:
        """Send a request, and keep its cookies in `jar`."""
        page = (
            self.submit(ExampleRequest("", "GET", request.page), jar)
            if request.page
            else NO_RESPONSE
        )
        headers = {**self.headers, **request.headers}
        text = request.text and "&".join(filter(None, [_hidden(page, request.path), request.text]))
        body = request.json[0] if request.json else None
        sent = HttpRequest(request.method, request.path, headers, body, text, bool(request.json))
        node, hops = Endpoint("", self.address, self.entry_point.port), list[Exchange]()
        try:
            for _ in range(MAX_REDIRECTS + 1):
                hops.append(exchange(self._send, self.entry_point, sent, jar))
                answer = hops[-1].answer
                redirect = redirect_target(
                    sent,
                    answer.status,
                    dict(answer.headers),
                    node,
                    (),
                    {"Host": self.entry_point.host},
                )
                is_login = answer.status // 100 == 3 and LOGIN.search(_location(hops[-1]))
                if is_login and not LOGIN.search(request.path):
                    return Response(Answer(401), redirect[1].path if redirect else "")
                if redirect is None:
                    break
                sent = redirect[1]
            location = _location(hops[0])
        except ValueError:  # A guessed value cannot be encoded, or the location is no URL.
            return NO_RESPONSE
        hops[0] = replace(hops[0], name=request.own_name)
        fields = [each for each in answer.headers if each[0] != "location"]
        if location.strip("/") != request.path.strip("/"):
            fields.append(("location", unquote(location)))
        return Response(replace(answer, headers=tuple(fields)), sent.path, [*page.exchanges, *hops])

    def _send(self, entry_point: EntryPoint, request: SentRequest) -> Answer:
        if time.monotonic() > self.deadline:
            return Answer(0)
        return send_to(self.address, entry_point, request)


def _location(hop: Exchange) -> str:
    location = header(hop.answer.headers, "location")
    return location and urlsplit(urljoin(hop.request.target, location)).path


def _hidden(page: Response, action: str) -> str:
    """Return the hidden fields of a page's form, such as its CSRF token."""
    for form in HtmlPage(page.text).forms:
        try:
            if urlsplit(urljoin(page.path, form.action)).path == action:
                return urlencode(form.hidden)
        except ValueError:
            continue
    return ""
