"""The HTTP/1.1 connection of a mock, whose messages h11 reads and writes."""

import asyncio
import re
import string
from collections import defaultdict
from typing import Any, NamedTuple
from urllib.parse import quote

import h11

from planc_runtime.clients.http.body import fields_of
from planc_runtime.clients.http.parser import HttpResponse
from planc_runtime.interfaces.http_headers import Headers
from planc_runtime.plan.expressions.undecodable_body import Undecodable
from planc_vocabulary.limits import REPLY_SIZE

_MAX_HEAD_BYTES = 64 * 1024
_WITHOUT_BODY = (204, 304)
_ORIGIN = re.compile(r"(?i)^https?://[^/?]*/?")
"""The start of an absolute target, which a client sends to a proxy."""


class Response(NamedTuple):
    status: int
    headers: dict[str, str]
    body: bytes
    cut_at: int | None = None
    """The number of bytes of the body after which the connection ends."""


class InvalidResponse(Exception):
    """The plan declares a status or a header that HTTP does not allow."""


class RequestTooLarge(Exception):
    """The body of a request exceeds the limit of a reply."""


class MockConnection:
    """Its methods raise OSError, EOFError or h11.RemoteProtocolError if the client misbehaves."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer
        self._http = h11.Connection(h11.SERVER)
        self._method = ""
        self.received: tuple[h11.Request, bytes] | None = None
        """The head and the undecoded body of the last request."""
        self.body_problem = ""
        """Why the body of the last request is still compressed, or ""."""

    async def read_request(self) -> dict[str, Any]:
        """Return the fields that a plan can read of the next request."""
        data = self._http.trailing_data[0]
        while b"\r\n\r\n" not in data and len(data) <= _MAX_HEAD_BYTES:
            data += await self._receive()
        self._http = http = h11.Connection(h11.SERVER, _MAX_HEAD_BYTES)
        http.receive_data(_repaired(data))
        head = await self._next_event()
        if http.they_are_waiting_for_100_continue:
            go_on = h11.InformationalResponse(status_code=100, headers=[], reason="Continue")
            self._writer.write(http.send(go_on))
        body = bytearray()
        while isinstance(event := await self._next_event(), h11.Data):
            body += event.data
            if len(body) > REPLY_SIZE.most:
                raise RequestTooLarge(f"a request is larger than {REPLY_SIZE.most_written}")
        self._method = head.method.decode()
        self.received = head, bytes(body)
        path, _, query = target_of(head).partition("?")
        headers = Headers(_headers(head))
        fields = {"method": self._method.upper(), "path": path, "query": query, "headers": headers}
        return fields | self._body_fields(headers, bytes(body))

    def _body_fields(self, headers: dict[str, str], body: bytes) -> dict[str, Any]:
        # A request has the same content codings and charsets as a response.
        fields = fields_of(HttpResponse(200, headers, body))
        if isinstance(fields["text"], Undecodable):
            self.body_problem = fields["text"].reason
            return {"text": body.decode("utf-8", "replace"), "json": None}
        self.body_problem = ""
        return {"text": fields["text"], "json": fields["json"]}

    async def send(self, response: Response) -> bool:
        """Return whether the connection stays open. Raises InvalidResponse before it writes."""
        http, status, headers = self._http, response.status, dict(response.headers)
        body = b"" if status in _WITHOUT_BODY else response.body
        if self._method == "HEAD":
            headers.setdefault("content-length", str(len(body)))
            body = b""
        else:
            headers["content-length"] = str(len(body))
        headers.setdefault("connection", "keep-alive")
        try:
            encoded = [
                (name.encode(), text.strip().encode("latin-1", "replace"))
                for name, text in headers.items()
            ]
            reason = "OK" if status < 400 else "Error"
            head = h11.Response(status_code=status, headers=encoded, reason=reason)
        except (h11.LocalProtocolError, UnicodeError) as error:
            raise InvalidResponse(str(error)) from None
        data = http.send(head)
        if sent := body[: response.cut_at]:
            data += http.send(h11.Data(sent))
        if sent == body:
            data += http.send(h11.EndOfMessage())
        self._writer.write(data)
        await self._writer.drain()
        return http.our_state is h11.DONE

    async def relay(self, event: h11.Event) -> bool:
        """Send a part of another server's response. Return whether the next request may follow."""
        # This version has neither informational responses nor trailers.
        if self._http.their_http_version == b"1.0":
            if isinstance(event, h11.InformationalResponse):
                return False
            if isinstance(event, h11.EndOfMessage):
                event = h11.EndOfMessage()
        if data := self._http.send(event):
            self._writer.write(data)
            await self._writer.drain()
        return self._http.our_state is h11.DONE

    async def wait_for_end_of_input(self) -> bool:
        """Wait until the client sends no more, and return whether it may still be listening.

        Any further requests are kept for `read_request`.
        """
        try:
            while True:
                self._http.receive_data(await self._receive())
        except EOFError:
            return True
        except OSError:
            return False

    async def _next_event(self) -> Any:
        while (event := self._http.next_event()) is h11.NEED_DATA:
            self._http.receive_data(await self._receive())
        return event

    async def _receive(self) -> bytes:
        if data := await self._reader.read(2 * _MAX_HEAD_BYTES):
            return data
        raise EOFError


def target_of(head: h11.Request) -> str:
    """Return the path and the query of a request."""
    return _ORIGIN.sub("/", head.target.decode())


def _repaired(data: bytes) -> bytes:
    """Accept a hand-written request without `Host`, or with a path that is not encoded."""
    line, newline, rest = data.partition(b"\r\n")
    has_host = b"\r\nhost:" in data.partition(b"\r\n\r\n")[0].lower()
    line = quote(line, safe=f" {string.punctuation}").encode()
    return line + (b"" if has_host else b"\r\nhost:") + newline + rest


def _headers(head: h11.Request) -> dict[str, str]:
    """Return the headers, with the values of a repeated one joined."""
    values = defaultdict(list)
    for name, value in head.headers:
        if (name, value) != (b"host", b""):
            values[name.decode()].append(value.decode("latin-1"))
    return {name: ("; " if name == "cookie" else ", ").join(each) for name, each in values.items()}
