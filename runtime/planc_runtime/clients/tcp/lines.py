"""Transport for line-based TCP protocols: it sends a line and reads the lines of its reply."""

import asyncio

from planc_runtime.clients.errors import MAX_REPLY, NoResponse, NotSent, ReplyTooLarge, Unsendable
from planc_runtime.clients.issued_tokens import note_tokens_in
from planc_runtime.clients.outcome import build_reply
from planc_runtime.clients.spec import ClientSpec, Endpoint, Line, OperationSpec, Scope
from planc_runtime.clients.tls.errors import HandshakeFailed, is_handshake_alert, reason_of
from planc_runtime.clients.tls.streams import open_streams
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome

Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]


class LineTransport:
    def __init__(self, spec: ClientSpec) -> None:
        self._streams: dict[str, Streams] = {}
        self.sent = False

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        assert operation.build is not None
        request = operation.build(scope)
        assert isinstance(request, Line)
        self.sent = False
        try:
            line = request.text.encode("utf-8", "surrogateescape") + b"\n"
        except UnicodeEncodeError as error:
            raise Unsendable(str(error)) from error
        reader, writer = await self._open(endpoint)
        self.sent = True
        try:
            writer.write(line)
            await writer.drain()
            reply = await _read_reply(reader, request, scope)
        except (OSError, ValueError) as error:
            if is_handshake_alert(error):
                raise HandshakeFailed(reason_of(error, endpoint.tls)) from error
            raise NoResponse(str(error)) from error
        fields = {"reply": reply}
        note_tokens_in(fields)
        return build_reply(operation, Outcome.OK, {**fields, **scope}, fields)

    async def drop(self, endpoint: Endpoint) -> None:
        if streams := self._streams.pop(endpoint.node, None):
            streams[1].transport.abort()

    async def close(self) -> None:
        for _, writer in self._streams.values():
            writer.transport.abort()
        self._streams.clear()

    async def _open(self, endpoint: Endpoint) -> Streams:
        if (idle := self._streams.get(endpoint.node)) and not self._is_reusable(*idle):
            await self.drop(endpoint)
        if endpoint.node not in self._streams:
            try:
                self._streams[endpoint.node] = await open_streams(
                    endpoint.address, endpoint.port, endpoint.tls, limit=MAX_REPLY
                )
            except OSError as error:
                raise NotSent(str(error)) from error
        return self._streams[endpoint.node]

    def _is_reusable(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> bool:
        # A request on a connection that the server has closed would count as an outage.
        if reader.at_eof() or writer.is_closing():
            return False
        # Skipping the unread data would not be enough, because more of it may be on its way.
        return not _has_unread_data(reader)


def _has_unread_data(reader: asyncio.StreamReader) -> bool:
    """asyncio has no public way to ask this without waiting."""
    return bool(reader._buffer)  # type: ignore[attr-defined]


async def _read_reply(reader: asyncio.StreamReader, request: Line, scope: Scope) -> str:
    reply = await _read_line(reader)
    while not _is_complete(reply, request, scope):
        if len(reply) > MAX_REPLY:
            raise ReplyTooLarge
        # Reading a buffered line does not yield, so a flood of lines would delay the timeout.
        await asyncio.sleep(0)
        reply += "\n" + await _read_line(reader)
    return reply


async def _read_line(reader: asyncio.StreamReader) -> str:
    try:
        line = await reader.readline()
    except ValueError:
        raise ReplyTooLarge from None
    if not line.endswith(b"\n"):
        raise NoResponse("the connection was closed before the end of the reply")
    return line.decode("utf-8", "surrogateescape").rstrip("\r\n")


def _is_complete(reply: str, request: Line, scope: Scope) -> bool:
    try:
        return request.until is None or bool(request.until({"reply": reply, **scope}))
    except LookupError, TypeError, ValueError:
        # The condition reads a part that has not arrived yet.
        return False
