"""Reverse proxy on loopback, which reports each request that it forwards to a stack."""

import asyncio
import itertools
import socket
import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any

import h11

from planc.init.recording.bodies import MAX_BODY, READABLE_CODINGS, as_text, uncompressed
from planc.init.recording.exchanges import Answer, Headers, SentRequest, header
from planc.init.recording.traffic_filter import (
    CONDITIONS,
    Captured,
    Origin,
    is_stream,
    is_write,
    origin_of,
    target_of,
)
from planc.live.loopback_port import LOOPBACK
from planc_runtime.clients.http.parser import join_headers

_CHUNK, _MAX_HEAD = 2**16, 2**20
_LAST_WRITES = 5.0
"""Seconds for which the end of a recording waits for the responses to writes."""
_OTHER_PROTOCOLS = (b"PRI * HTTP/2", b"\x16\x03")
_HOP_BY_HOP = (b"connection", b"keep-alive", b"proxy-connection", b"upgrade", b"http2-settings")
_BROKEN = (OSError, h11.ProtocolError)
_RawHeaders = list[tuple[bytes, bytes]]


@dataclass(frozen=True)
class Forwarding:
    """A port of the proxy."""

    sockets: Sequence[socket.socket]
    upstream: int
    """The port on loopback that leads to the stack. No request can select another."""
    report: Callable[[int, Captured | None], None]
    """Gets the number of a request, by its start. None is a connection in another protocol."""
    host: str = ""
    """The Host header that the stack requires, if the client's is not good enough."""


class RecordingProxy:
    """Serves in a thread of its own. A redirect to an origin in `moved` leads to its new URL."""

    def __init__(self, ports: Iterable[Forwarding], moved: Mapping[Origin, str]) -> None:
        self._moved, self._numbers = moved, itertools.count()
        self._connections: set[asyncio.Task[Any]] = set()
        self._writes: set[asyncio.Future[None]] = set()
        self._loop = asyncio.SelectorEventLoop()
        self._servers = [
            self._loop.run_until_complete(
                asyncio.start_server(partial(self._accept, port), sock=each, backlog=1024)
            )
            for port in ports
            for each in port.sockets
        ]
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    def close(self) -> None:
        asyncio.run_coroutine_threadsafe(self._stop(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    async def _stop(self) -> None:
        for server in self._servers:
            server.close()
        if self._writes:
            await asyncio.wait(self._writes, timeout=_LAST_WRITES)
        while others := asyncio.all_tasks() - {asyncio.current_task()}:
            for task in others:
                task.cancel()
            await asyncio.gather(*others, return_exceptions=True)

    def _accept(
        self, port: Forwarding, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        task = asyncio.create_task(self._serve(port, _Peer(h11.SERVER, reader, writer)))
        self._connections.add(task)
        task.add_done_callback(self._connections.discard)

    async def _serve(self, port: Forwarding, client: _Peer) -> None:
        with closing(client), suppress(*_BROKEN):
            client.http.receive_data(first := await client.reader.read(_CHUNK))
            if first.startswith(_OTHER_PROTOCOLS):
                port.report(next(self._numbers), None)
                with closing(await _connect(port)) as server:
                    await _relay(client, server)
                return
            try:
                while isinstance(request := await client.next_event(), h11.Request):
                    await self._forward(port, client, request)
                    client.http.start_next_cycle()
            except h11.RemoteProtocolError as error:
                await client.refuse(error.error_status_hint, "this is not a valid HTTP/1 request")

    async def _forward(self, port: Forwarding, client: _Peer, request: h11.Request) -> None:
        target = request.target.decode("latin-1")
        if (named := origin_of(target)) and named.is_loopback:
            target = target_of(target)
        if request.method == b"CONNECT" or not target.startswith(("/", "*")):
            await client.refuse(421, "this address serves only the stack, and is no forward proxy")
            return
        number, ended = next(self._numbers), self._loop.create_future()
        transfer = _Transfer(port, client, request, target, self._moved)
        if is_write(request.method.decode()):
            self._writes.add(ended)
        try:
            await transfer.run()
        except _BROKEN:
            await client.refuse(502, "the stack did not answer")
        finally:
            port.report(number, transfer.captured())
            self._writes.discard(ended)
            ended.set_result(None)


class _Peer:
    def __init__(
        self, role: Any, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        self.http = h11.Connection(role, max_incomplete_event_size=_MAX_HEAD)
        self.reader, self.writer = reader, writer

    async def next_event(self) -> object:
        while (event := self.http.next_event()) is h11.NEED_DATA:
            self.http.receive_data(await self.reader.read(_CHUNK))
        return event

    async def send(self, event: h11.Event) -> None:
        await self.write(self.http.send(event) or b"")

    async def write(self, data: bytes) -> None:
        if self.writer.is_closing():
            raise ConnectionResetError
        self.writer.write(data)
        await self.writer.drain()

    async def refuse(self, status: int, reason: str) -> None:
        """Raises h11.LocalProtocolError if a response has already begun."""
        body = f"planc: {reason}\n".encode()
        headers = [("Content-Length", str(len(body))), ("Connection", "close")]
        await self.send(h11.Response(status_code=status, headers=headers))
        await self.send(h11.Data(body))
        await self.send(h11.EndOfMessage())

    def close(self) -> None:
        self.writer.close()


@dataclass
class _Body:
    """The start of a body, which is enough to see that it exceeds the limit."""

    data: bytearray = field(default_factory=bytearray)
    is_complete: bool = False

    def add(self, chunk: bytes) -> None:
        self.data += chunk[: MAX_BODY + 1 - len(self.data)]

    def plain(self, headers: Headers) -> bytes | None:
        return uncompressed(bytes(self.data), headers) if self.is_complete else None


@dataclass
class _Transfer:
    """One request. It gets a connection of its own, which the server cannot have closed as idle."""

    port: Forwarding
    client: _Peer
    request: h11.Request
    target: str
    moved: Mapping[Origin, str]
    _response: h11.Response | h11.InformationalResponse | None = None
    _sent: _Body = field(default_factory=_Body)
    _received: _Body = field(default_factory=_Body)

    async def run(self) -> None:
        with closing(await _connect(self.port)) as server:
            method, target = self.request.method, self.target.encode("latin-1")
            await server.send(h11.Request(method=method, target=target, headers=self._headers()))
            # A server may answer before it has the body, as it does for `Expect: 100-continue`.
            upload = asyncio.create_task(self._upload(server))
            try:
                await self._download(server, upload)
                if self._received.is_complete:
                    await upload
            finally:
                upload.cancel()

    def captured(self) -> Captured:
        sent, answer = _decoded(self.request), Answer(0, text=None)
        if self._response is not None:
            received = _decoded(self._response)
            data, status = self._received.plain(received), self._response.status_code
            text = None if data is None else as_text(data, received)
            answer = Answer(status, received, text)
        body = self._sent.plain(sent)
        request = SentRequest(self.request.method.decode(), self.target, sent, body or b"")
        return Captured(self._origin(), request, answer, lacks_body=body is None)

    def _origin(self) -> Origin:
        own = Origin("localhost", self.port.sockets[0].getsockname()[1])
        return origin_of(f"http://{header(_decoded(self.request), 'host')}") or own

    def _headers(self) -> _RawHeaders:
        headers, given = list[tuple[bytes, bytes]](), _decoded(self.request)
        is_read = not is_write(self.request.method.decode())
        for name, value in _end_to_end(self.request):
            key, text = name.decode().lower(), value.decode("latin-1")
            if key == "accept-encoding":
                offered = [e for e in text.split(",") if e.strip().startswith(READABLE_CODINGS)]
                text = ",".join(offered).strip() or "identity"
            elif self.port.host and key in ("origin", "referer"):
                text = text.replace(f"//{self._origin()}", f"//{self.port.host}", 1)
            # A status 304 would hide the body from the recording.
            if key != "host" and not (is_read and key in CONDITIONS):
                headers.append((name, text.encode("latin-1")))
        if header(given, "upgrade").lower() == "websocket":
            headers += [(b"Connection", b"Upgrade"), (b"Upgrade", b"websocket")]
        host = self.port.host or header(given, "host") or str(self._origin())
        return [(b"Host", host.encode("latin-1", "replace")), *headers]

    async def _upload(self, server: _Peer) -> None:
        try:
            while isinstance(event := await self.client.next_event(), h11.Data):
                self._sent.add(event.data)
                with suppress(*_BROKEN):  # Its response may still be on the way.
                    await server.send(event)
        except _BROKEN:
            server.close()
            return
        self._sent.is_complete = True
        with suppress(*_BROKEN):
            await server.send(h11.EndOfMessage())

    async def _download(self, server: _Peer, upload: asyncio.Task[None]) -> None:
        while isinstance(event := await server.next_event(), h11.InformationalResponse):
            if self.request.http_version != b"1.0":
                await self.client.send(event)
            if event.status_code == 101:
                self._response = event
                await upload
                await _relay(self.client, server)
                return
        if not isinstance(event, h11.Response):
            raise ConnectionResetError
        self._response = event
        headers = [(name, self._redirected(name, value)) for name, value in _end_to_end(event)]
        head = h11.Response(status_code=event.status_code, headers=headers, reason=event.reason)
        if is_stream(_decoded(event)):
            await self.client.send(head)
            await upload
            # A stream may be silent for long, so no failed write shows that its client has left.
            await _first_of(self._stream(server), self._await_departure())
            return
        # The response to a write counts even if the page that sent it is gone.
        await self._offer(head)
        while isinstance(event := await server.next_event(), h11.Data):
            self._received.add(event.data)
            await self._offer(event)
        self._received.is_complete = True
        await self._offer(h11.EndOfMessage())

    async def _offer(self, event: h11.Event) -> None:
        try:
            await self.client.send(event)
        except _BROKEN:
            if len(self._received.data) > MAX_BODY or not is_write(self.request.method.decode()):
                raise

    async def _stream(self, server: _Peer) -> None:
        while isinstance(event := await server.next_event(), h11.Data):
            await self.client.send(event)
        await self.client.send(h11.EndOfMessage())

    async def _await_departure(self) -> None:
        self.client.http.receive_data(data := await self.client.reader.read(_CHUNK))
        if data:
            await asyncio.Event().wait()

    def _redirected(self, name: bytes, value: bytes) -> bytes:
        url = value.decode("latin-1")
        if name.lower() == b"location" and (origin := origin_of(url)) and origin in self.moved:
            return (self.moved[origin] + target_of(url)).encode("latin-1")
        return value


async def _connect(port: Forwarding) -> _Peer:
    return _Peer(h11.CLIENT, *await asyncio.open_connection(LOOPBACK, port.upstream))


async def _relay(client: _Peer, server: _Peer) -> None:
    async def copy(source: _Peer, sink: _Peer) -> None:
        await sink.write(source.http.trailing_data[0])
        while data := await source.reader.read(_CHUNK):
            await sink.write(data)

    await _first_of(copy(client, server), copy(server, client))


async def _first_of(*works: Any) -> None:
    tasks = [asyncio.create_task(each) for each in works]
    try:
        await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


def _end_to_end(message: h11.Request | h11.Response) -> _RawHeaders:
    return [each for each in message.headers.raw_items() if each[0].lower() not in _HOP_BY_HOP]


def _decoded(message: h11.Request | h11.Response | h11.InformationalResponse) -> Headers:
    """Decode each header as the plan's client does, which sends it as UTF-8."""
    return tuple(pair for each in message.headers for pair in join_headers([each]).items())
