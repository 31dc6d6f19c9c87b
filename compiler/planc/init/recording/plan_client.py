"""The HTTP client of plans, for the blocking code of the survey and the learner.

Whatever `planc init` sends goes through the runtime's encoder, parser and cookie jar. A request
that works while it learns therefore works in the plan that it prints.
"""

import asyncio
import time
from collections.abc import Callable

from planc.init.recording.bodies import MAX_BODY
from planc.init.recording.exchanges import Answer, EntryPoint, Exchange, SentRequest
from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.http.body import fields_of
from planc_runtime.clients.http.cookies import CookieJar, site_name
from planc_runtime.clients.http.encoder import RequestEncoder, body_of, request_target
from planc_runtime.clients.http.parser import CookieLines, HttpResponse, ResponseParser
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.http.step_client import ask_once
from planc_runtime.clients.spec import Endpoint

Send = Callable[[EntryPoint, SentRequest], Answer]
"""Carries a request to an entry point. The status is 0 if there was no complete response."""
TIMEOUT = 10.0


def new_jar() -> CookieJar:
    """Return a jar that needs no event loop."""
    return CookieJar(time.monotonic)


def exchange(send: Send, entry_point: EntryPoint, request: HttpRequest, jar: CookieJar) -> Exchange:
    """Send a request as a client with `cookies` does, and return what a recording would hold."""
    request = jar.added_to(request, {}, secure=False)
    headers = {name.lower(): value for name, value in request.headers.items()}
    if request.has_json:
        headers.setdefault("content-type", "application/json")
    target = request_target(request.path)
    sent = SentRequest(request.method, target, tuple(headers.items()), body_of(request))
    answer = send(entry_point, sent)
    dates = {name: value for name, value in answer.headers if name == "date"}
    for name, value in answer.headers:
        if name == "set-cookie":
            jar.store({**dates, name: value}, target, site=site_name({"Host": entry_point.host}))
    return Exchange(entry_point, sent, answer)


def send_to(address: str, entry_point: EntryPoint, request: SentRequest) -> Answer:
    """The `Send` for the node at an address."""
    try:
        return ask(address, entry_point, request)
    except NotSent, NoResponse, TimeoutError:
        return Answer(0)


def ask(address: str, entry_point: EntryPoint, request: SentRequest) -> Answer:
    """Send a request on a new connection. Raises NotSent, NoResponse and TimeoutError."""
    body = request.body.decode(errors="surrogateescape")
    message = HttpRequest(request.method, request.target, dict(request.headers), body=body)
    data = RequestEncoder({}).encode(entry_point.host, message)
    reader = _FiniteParser()
    reader.expect(request.method)
    response = asyncio.run(
        ask_once(Endpoint(entry_point.host, address, entry_point.port), data, reader, TIMEOUT)
    )
    headers = [
        (name, line)
        for name, value in response.headers.items()
        for line in (value.lines if isinstance(value, CookieLines) else [value])
    ]
    text = fields_of(response, frozenset({"text"}))["text"]
    return Answer(response.status, tuple(headers), text if isinstance(text, str) else None)


class _FiniteParser(ResponseParser):
    """Gives up at once on what would last until the timeout: a stream, or another protocol."""

    _start, _size = b"", 0

    def feed(self, data: bytes) -> HttpResponse | None:
        self._size += len(data)
        if b"\r\n\r\n" not in self._start:
            self._start += data
        head = self._start.partition(b"\r\n\r\n")[0].lower()
        if not b"http/".startswith(head[:5]):
            raise ValueError("the response is not HTTP/1")
        if b"content-type: text/event-stream" in head or self._size > 2 * MAX_BODY:
            raise ValueError("the response is a stream")
        return super().feed(data)
