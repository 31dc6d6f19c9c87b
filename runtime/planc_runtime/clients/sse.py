"""Transport for server-sent events. h11 reads the response, and httpx-sse decodes its events."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from typing import Any

import h11
import httpx
from httpx_sse import EventSource

from planc_runtime.clients.errors import NoResponse, Rejected
from planc_runtime.clients.http_encoder import RequestEncoder, merge_headers
from planc_runtime.clients.http_parser import join_headers
from planc_runtime.clients.outcome import outcome_of_status
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.clients.stream_connection import (
    MAX_MESSAGE,
    Inbox,
    StreamConnection,
    message_fields,
    opening_request,
    store_cookies,
    with_cookies,
)
from planc_runtime.clients.streams import POSITION, RESUME, first_message
from planc_runtime.clients.tcp_connection import host_port
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass

MEDIA_TYPE = "text/event-stream"
_HEADERS = {"Accept": MEDIA_TYPE, "Cache-Control": "no-store"}


class SseTransport:
    def __init__(self, spec: ClientSpec) -> None:
        self._spec = spec
        self._requests = RequestEncoder(merge_headers(_HEADERS, spec.headers))
        self.sent = False

    async def subscribe(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope
    ) -> _EventStream:
        """See `StreamingTransport`."""
        self.sent = False
        request = with_cookies(opening_request(operation, scope), self._spec, endpoint)
        if operation.resume is None and (last := scope.get(POSITION)):
            request = replace(request, headers={**request.headers, "Last-Event-ID": last})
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
            if head.status_code != 200:
                raise Rejected(head.status_code)
            if (found := headers.get("content-type", "").partition(";")[0].lower()) != MEDIA_TYPE:
                raise _NoEventStream(found.strip())
        except BaseException:
            connection.close()
            raise
        return _EventStream(connection, headers.get("content-encoding", "identity"))

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        """Return the first event of a stream."""
        try:
            stream = await self.subscribe(
                endpoint, operation, {RESUME: operation.resume_from, **scope}
            )
        except Rejected as rejected:
            # The request has arrived, so its status decides the outcome.
            outcome = outcome_of_status(self._spec, rejected.status)
            outcome = Outcome.UNKNOWN if outcome is Outcome.OK else outcome
            fields = {"status": rejected.status}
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
    """Implements `MessageStream`, and is the body from which httpx-sse reads."""

    def __init__(self, connection: _Response, coding: str) -> None:
        self._connection = connection
        self._events: Inbox[dict[str, Any]] = Inbox()
        self._undecoded = 0
        headers = {"content-type": MEDIA_TYPE, "content-encoding": coding}
        response = httpx.Response(200, headers=headers, stream=self)
        # An event stream is always UTF-8, and this codec removes its byte order mark.
        response.encoding = "utf-8-sig"
        # A task always leaves the library's generators at a point where cancelling ends them.
        self._decoder = asyncio.create_task(self._decode(EventSource(response)))

    async def __aiter__(self) -> AsyncIterator[bytes]:
        while self._undecoded <= MAX_MESSAGE:
            piece = await self._connection.inbox.get()
            assert isinstance(piece, bytes)
            self._undecoded += len(piece)
            yield piece
        raise NoResponse(f"an event is larger than {MAX_MESSAGE >> 20} MiB")

    async def _decode(self, source: EventSource) -> None:
        has_ids = False
        try:
            async for event in source.aiter_sse():
                self._undecoded, has_ids = 0, has_ids or bool(event.id)
                # Before its first id, a connection keeps the position of the previous one.
                fields: dict[str, Any] = {POSITION: event.id} if has_ids else {}
                if event.data:
                    fields |= {**message_fields(event.data), "event": event.event, "id": event.id}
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
