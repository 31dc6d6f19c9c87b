"""Transport for server-sent events. h11 reads the response, and httpx decodes its body."""

import asyncio
import itertools
from collections.abc import AsyncIterator, Mapping
from contextlib import suppress
from dataclasses import replace
from http import HTTPStatus
from typing import Any

import h11
import httpx

from planc_runtime.clients.errors import MAX_REPLY, NoResponse, NotSent, Rejected, ReplyTooLarge
from planc_runtime.clients.http.encoder import RequestEncoder, merge_headers
from planc_runtime.clients.http.parser import join_headers
from planc_runtime.clients.http.redirects import (
    MAX_REDIRECTS,
    SEE_OTHER,
    is_unsafe,
    redirect_target,
)
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.outcome import outcome_of_status
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.clients.streaming.http_streams import (
    message_fields,
    opening_request,
    store_cookies,
    with_cookies,
)
from planc_runtime.clients.streaming.sse_parser import EventParser
from planc_runtime.clients.streams import POSITION, RESUME, first_message
from planc_runtime.clients.tcp.connection import host_port
from planc_runtime.clients.tcp.stream_connection import Inbox, StreamConnection
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass

MEDIA_TYPE = "text/event-stream"
_HEADERS = {"Accept": MEDIA_TYPE, "Cache-Control": "no-store"}


class SseTransport:
    def __init__(self, spec: ClientSpec) -> None:
        self._spec = spec
        self._requests = RequestEncoder(merge_headers(_HEADERS, spec.headers))
        self._dismissed = False
        """True after a 204, with which a server tells a subscriber never to reconnect."""
        self.sent = False

    async def subscribe(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope
    ) -> _EventStream:
        """See `StreamingTransport`."""
        if self._dismissed:
            raise Rejected(HTTPStatus.NO_CONTENT.value)
        # An event without text can hold a written value only in its other fields.
        used = operation.used_names
        wants_empty = used is None or not used.isdisjoint(("event", "id"))
        try:
            return await self._open(endpoint, operation, scope, wants_empty=wants_empty)
        except Rejected as rejected:
            self._dismissed = rejected.status == HTTPStatus.NO_CONTENT
            raise

    async def _open(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope, *, wants_empty: bool
    ) -> _EventStream:
        self.sent = False
        request = opening_request(operation, scope)
        if operation.resume is None and (last := scope.get(POSITION)):
            request = replace(request, headers={**request.headers, "Last-Event-ID": last})
        for hops in itertools.count():
            connection, status, headers = await self._send(endpoint, request)
            media_type = headers.get("content-type", "").partition(";")[0].strip().lower()
            if status == HTTPStatus.OK and media_type == MEDIA_TYPE:
                break
            try:
                body = await connection.start_of_body(
                    self._spec.refusal_wait if status >= 400 else 0
                )
            finally:
                connection.close()
            if status == HTTPStatus.OK:
                raise _NoEventStream(media_type)
            redirect = redirect_target(request, status, headers, endpoint, (), self._spec.headers)
            # After a 303 the request has taken effect, which a failed redirect would hide.
            applied = status == SEE_OTHER and is_unsafe(request)
            if redirect is None or applied or hops == MAX_REDIRECTS:
                raise Rejected(status, b"" if "content-encoding" in headers else body)
            request, self.sent = redirect[1], False
        return _EventStream(connection, headers.get("content-encoding", "identity"), wants_empty)

    async def _send(
        self, endpoint: Endpoint, request: HttpRequest
    ) -> tuple[_Response, int, Mapping[str, str]]:
        """Return a new connection with the status and the headers of its response."""
        request = with_cookies(request, self._spec, endpoint)
        data = self._requests.encode(host_port(endpoint.address, endpoint.port), request)
        connection = _Response()
        try:
            await connection.open(endpoint, self._spec)
            self.sent = True
            connection.write(data)
            head = await connection.inbox.get()
            assert isinstance(head, h11.Response)
            headers = join_headers(head.headers)
            store_cookies(headers, request, self._spec)
        except BaseException:
            connection.close()
            raise
        return connection, head.status_code, headers

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        """Return the first event of a stream."""
        names = {RESUME: operation.resume_from, **scope}
        # Servers send empty events as heartbeats, and those are never JSON.
        wants_empty = "json" not in (operation.used_names or ())
        try:
            stream = await self._open(endpoint, operation, names, wants_empty=wants_empty)
        except Rejected as rejected:
            # The request has arrived, so its status decides the outcome.
            outcome = outcome_of_status(self._spec, rejected.status)
            outcome = Outcome.UNKNOWN if outcome is Outcome.OK else outcome
            fields = dict(rejected.fields)
            found = rejected.error_class if outcome is Outcome.FAIL else ReplyClass.ERROR
            return Reply(outcome, error=rejected.word, fields=fields, error_class=found)
        try:
            return await first_message(stream, operation, scope)
        finally:
            stream.close()

    async def drop(self, endpoint: Endpoint) -> None:
        """Each stream closes its own connection."""

    async def close(self) -> None:
        """Each stream closes its own connection."""


_DECODED_AT_ONCE = 4096
"""httpx decompresses a piece without a limit, and gzip expands it up to a thousandfold."""


class _NoEventStream(NoResponse):
    error_class = ReplyClass.ERROR

    def __init__(self, media_type: str) -> None:
        self.word = f"the response is {media_type or 'untyped'}, not {MEDIA_TYPE}"
        super().__init__(self.word)


class _Response(StreamConnection[h11.Response | bytes]):
    """Yields the head of one response and then the pieces of its body."""

    def __init__(self) -> None:
        super().__init__()
        self._parser = h11.Connection(h11.CLIENT)
        self._parser.send(h11.Request(method="GET", target="/", headers=[("Host", "-")]))
        self._parser.send(h11.EndOfMessage())

    async def start_of_body(self, seconds: float) -> bytes:
        if seconds:
            with suppress(TimeoutError, NotSent, NoResponse):
                async with asyncio.timeout(seconds):
                    self.inbox.items.appendleft(await self.inbox.get())
        return b"".join(each for each in self.inbox.items if isinstance(each, bytes))

    def data_received(self, data: bytes) -> None:
        try:
            self._parser.receive_data(data)
            while (event := self._parser.next_event()) is not h11.NEED_DATA:
                if isinstance(event, h11.Response):
                    self.inbox.put(event)
                elif isinstance(event, h11.Data):
                    self.inbox.put(bytes(event.data))
                elif not isinstance(event, h11.InformationalResponse):
                    self.end(NoResponse("the server ended the stream"))
                    return
        except h11.RemoteProtocolError as error:
            self.end(NoResponse(str(error)))


class _EventStream(httpx.AsyncByteStream):
    """Implements `MessageStream`, and is the body from which httpx reads."""

    def __init__(self, connection: _Response, coding: str, wants_empty: bool) -> None:
        self._connection = connection
        self._events: Inbox[dict[str, Any]] = Inbox()
        self._undecoded = 0
        headers = {"content-type": MEDIA_TYPE, "content-encoding": coding}
        response = httpx.Response(200, headers=headers, stream=self)
        # An event stream is always UTF-8, and this codec removes its byte order mark.
        response.encoding = "utf-8-sig"
        # A task always leaves the library's generators at a point where cancelling ends them.
        self._decoder = asyncio.create_task(self._decode(response, wants_empty))

    async def __aiter__(self) -> AsyncIterator[bytes]:
        while True:
            piece = await self._connection.inbox.get()
            assert isinstance(piece, bytes)
            for start in range(0, len(piece), _DECODED_AT_ONCE):
                yield piece[start : start + _DECODED_AT_ONCE]

    async def _decode(self, response: httpx.Response, wants_empty: bool) -> None:
        parser = EventParser()
        try:
            if "," in response.headers["content-encoding"]:
                raise NoResponse("the stream has several content codings")
            async for text in response.aiter_text():
                self._undecoded += len(text)
                if self._undecoded > MAX_REPLY:
                    raise ReplyTooLarge
                for data, event, position in parser.feed(text):
                    self._undecoded = 0
                    # Before its first id, a connection keeps the position of the previous one.
                    fields: dict[str, Any] = {} if position is None else {POSITION: position}
                    if data or (data is not None and wants_empty):
                        fields |= {**message_fields(data), "event": event, "id": position or ""}
                    self._events.put(fields)
        except httpx.DecodingError as error:
            self._events.end(NoResponse(str(error)))
        except Exception as error:
            self._events.end(error)
        finally:
            self._connection.close()

    async def receive(self) -> dict[str, Any]:
        return await self._events.get()

    def close(self) -> None:
        self._decoder.cancel()
        self._connection.close()
