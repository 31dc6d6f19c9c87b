"""WebSocket transport, based on wsproto: subscriptions, and requests with responses.

A message that may have been sent is never sent again. After a timeout its connection is closed, so
that a late response cannot be mistaken for the response to the next request.
"""

import asyncio
import re
from contextlib import suppress
from typing import Any

from wsproto import ConnectionType, WSConnection, events
from wsproto.utilities import ProtocolError

from planc_runtime.clients.errors import (
    MAX_REPLY,
    NoResponse,
    NotSent,
    Rejected,
    ReplyTooLarge,
    Unsendable,
)
from planc_runtime.clients.http.encoder import checked_headers, merge_headers, request_target
from planc_runtime.clients.http.parser import join_headers
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.spec import ClientSpec, DialogueSpec, Endpoint, OperationSpec, Scope
from planc_runtime.clients.streaming.dialogue import Dialogue, Unanswered
from planc_runtime.clients.streaming.http_streams import (
    message_fields,
    opening_request,
    store_cookies,
    with_cookies,
)
from planc_runtime.clients.streams import RESUME, first_message
from planc_runtime.clients.tcp.connection import host_port
from planc_runtime.clients.tcp.stream_connection import StreamConnection
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.exact_json import json_text

_MAX_CONNECTIONS = 16
"""The number of connections that a client keeps, one for each node, path and set of headers."""
_FRAMED_JSON = re.compile(
    r"[0-9]+(?:/[^,]*,[0-9]*)?([\[{].*)|[A-Z]+\r?\n(?:[^\r\n]+\r?\n)*\r?\n(.*)\x00[\r\n]*",
    re.DOTALL,
)
"""Matches a Socket.IO packet or a STOMP frame, and captures its content."""


class WebSocketTransport:
    def __init__(self, spec: ClientSpec) -> None:
        self._spec = spec
        self._connections: dict[tuple[Any, ...], _WebSocket] = {}
        self.sent = False

    async def subscribe(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope
    ) -> _WebSocket:
        """See `StreamingTransport`."""
        self.sent = False
        request = opening_request(operation, scope)
        message = _message_of(request)
        connection = await self._connect(endpoint, request)
        if message is not None:
            self.sent = True
            connection.send(message)
        if operation.dialogue is not None:
            self.sent = True
            await connection.converse(operation.dialogue, scope, self._spec.timeout / 2)
        return connection

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        """Send a message and return its response, or return the first message of a stream."""
        self.sent, scope = False, {RESUME: operation.resume_from, **scope}
        request = opening_request(operation, scope)
        if request.method == "LISTEN":
            stream = await self.subscribe(endpoint, operation, scope)
            try:
                return await first_message(stream, operation, scope)
            finally:
                stream.close()
        message = _message_of(request)
        key: tuple[Any, ...] = (endpoint.node, request.path, *request.headers.items())
        if (dialogue := operation.dialogue) is not None:
            key += (dialogue, *(repr(scope[name]) for name in dialogue.parameters))
        connection = self._connections.pop(key, None)
        if connection is not None and isinstance(connection.inbox.error, CannotRun):
            raise connection.inbox.error
        if connection is None or connection.inbox.error is not None:
            connection = await self._connect(endpoint, request)
            if dialogue is not None:
                try:
                    await connection.converse(dialogue, scope, self._spec.timeout / 2)
                except NoResponse as error:
                    unsent = NotSent(str(error), silence=True)
                    unsent.word, unsent.fields = error.word, error.fields
                    raise unsent from error
        self._connections[key] = connection
        if len(self._connections) > _MAX_CONNECTIONS:
            self._connections.pop(next(iter(self._connections))).close()
        if connection.inbox.error is not None:
            raise NotSent("the server closed the connection before the message was sent")
        # What has arrived before a request cannot be its response.
        connection.inbox.items.clear()
        self.sent = connection.listening = True
        connection.send(message or "")
        reply = await first_message(connection, operation, scope)
        connection.listening = False
        return reply

    async def drop(self, endpoint: Endpoint) -> None:
        for key in [each for each in self._connections if each[0] == endpoint.node]:
            self._connections.pop(key).close()

    async def close(self) -> None:
        for connection in self._connections.values():
            connection.close()
        self._connections.clear()

    async def _connect(self, endpoint: Endpoint, request: HttpRequest) -> _WebSocket:
        """Open a connection. Every failure raises NotSent, because no message has been sent."""
        request = with_cookies(request, self._spec, endpoint)
        host = {"Host": host_port(endpoint.address, endpoint.port)}
        headers = checked_headers(merge_headers(host, self._spec.headers, request.headers))
        headers = {name.lower(): value for name, value in headers.items()}
        protocols = headers.pop("sec-websocket-protocol", "").replace(",", " ").split()
        connection = _WebSocket(self._spec.refusal_wait)
        try:
            handshake = connection.protocol.send(
                events.Request(
                    headers.pop("host"),
                    request_target(request.path),
                    extra_headers=[(k.encode(), v.encode()) for k, v in headers.items()],
                    subprotocols=protocols,
                )
            )
        except Exception as error:  # wsproto passes on the errors of h11 and of codecs.
            raise Unsendable(f"the handshake is invalid: {error}") from error
        try:
            await connection.open(endpoint, self._spec)
            connection.write(handshake)
            store_cookies(await connection.inbox.get(), request, self._spec)
        except BaseException as error:
            connection.close()
            if isinstance(error, NoResponse):
                raise NotSent(str(error), silence=True) from error
            raise
        return connection


def _message_of(request: HttpRequest) -> str | bytes | None:
    if request.has_json or request.body is None:
        return json_text(request.json) if request.has_json else None
    return _text_or_binary(request.body)


def _text_or_binary(text: str) -> str | bytes:
    """Return bytes for a string that is not UTF-8, which is sent as a binary message."""
    try:
        text.encode()
    except UnicodeEncodeError:
        try:
            return text.encode(errors="surrogateescape")
        except UnicodeEncodeError as error:
            raise Unsendable(str(error)) from error
    return text


def _unframed(fields: dict[str, Any]) -> dict[str, Any]:
    """Give a Socket.IO packet or a STOMP frame the `json` of its content."""
    if fields["json"] is None and (framed := _FRAMED_JSON.fullmatch(fields["text"])):
        fields["json"] = message_fields(framed[1] or framed[2])["json"]
    return fields


class _WebSocket(StreamConnection[dict[str, Any]]):
    """Implements `MessageStream`. The first item of its inbox is the headers of the handshake."""

    def __init__(self, refusal_wait: float = 0.0) -> None:
        super().__init__()
        self._refusal_wait = refusal_wait
        self._refusal: Rejected | None = None
        self.protocol = WSConnection(ConnectionType.CLIENT)
        self.listening = True
        """False between requests, when messages are discarded."""
        self._accepted = False
        self._fragments: list[Any] = []
        self._size = 0
        self._dialogue: Dialogue | None = None

    async def converse(self, spec: DialogueSpec, arguments: Scope, seconds: float) -> None:
        """Run a dialogue up to its last step. Closes the connection and raises if that fails."""
        dialogue = self._dialogue = Dialogue(
            spec, arguments, lambda text: self.send(_text_or_binary(text)), self.end
        )
        if self.inbox.error is not None:
            dialogue.stop()
        dialogue.advance()
        # A greeting can arrive together with the handshake.
        for fields in self.inbox.items:
            dialogue.observe(_unframed(fields))
        try:
            with suppress(TimeoutError):
                async with asyncio.timeout(seconds):
                    await dialogue.over.wait()
            if isinstance(self.inbox.error, CannotRun | Unsendable):
                raise self.inbox.error
            if (step := dialogue.awaited) is not None:
                raise self.inbox.error or Unanswered(step)
        except BaseException:
            self.close()
            raise

    def end(self, error: Exception) -> None:
        super().end(self._refusal or error)
        if self._dialogue is not None:
            self._dialogue.stop()

    def send(self, message: str | bytes) -> None:
        if self.inbox.error is None:
            kind: Any = events.TextMessage if isinstance(message, str) else events.BytesMessage
            self.write(self.protocol.send(kind(message)))

    async def receive(self) -> dict[str, Any]:
        return await self.inbox.get()

    def close(self) -> None:
        if self._accepted and self.inbox.error is None:
            self.write(self.protocol.send(events.CloseConnection(1000)))
        super().close()

    def data_received(self, data: bytes) -> None:
        try:
            self.protocol.receive_data(data)
            for event in self.protocol.events():
                if self.inbox.error is None:
                    self._handle(event)
        except (ProtocolError, ValueError) as error:
            self.end(NoResponse(str(error)))

    def _handle(self, event: events.Event) -> None:
        match event:
            case events.Message():
                self._add_fragment(event.data, last=event.message_finished)
            case events.Ping():
                self.write(self.protocol.send(event.response()))
            case events.AcceptConnection():
                self._accepted = True
                self.inbox.put(join_headers(event.extra_headers))
            case events.RejectConnection(has_body=True) if self._refusal_wait:
                self._refusal = Rejected(event.status_code)
                asyncio.get_running_loop().call_later(self._refusal_wait, self.close)
            case events.RejectData() if self._refusal:
                self._refusal = Rejected(self._refusal.status, bytes(event.data))
                self.close()
            case events.RejectConnection():
                self.end(Rejected(event.status_code))
            case events.CloseConnection():
                self.write(self.protocol.send(event.response()))
                closed = NoResponse(f"closed with code {event.code:d}")
                closed.word = f"connection lost: {closed}"
                closed.fields = {"close_code": int(event.code)}
                self.end(closed)

    def _add_fragment(self, data: str | bytes | bytearray, *, last: bool) -> None:
        self._size += len(data)
        if self._size > MAX_REPLY:
            self.end(ReplyTooLarge())
            return
        self._fragments.append(data)
        if not last:
            return
        parts, self._fragments, self._size = self._fragments, [], 0
        if self.listening or self._dialogue is not None:
            is_text = isinstance(data, str)
            text = "".join(parts) if is_text else b"".join(parts).decode(errors="surrogateescape")
            fields = message_fields(text)
            if self._dialogue is not None:
                self._dialogue.observe(_unframed(fields))
            if self.listening:
                self.inbox.put(fields)
