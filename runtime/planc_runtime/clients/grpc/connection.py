"""HTTP/2 connection that carries one gRPC call at a time. The library h2 implements the protocol.

A complete gRPC library would retry calls, and would hide whether a server had refused one. The
outcome of an operation depends on both.
"""

import asyncio
import contextlib
from dataclasses import replace
from typing import Any

from h2 import events
from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.errors import ErrorCodes
from h2.exceptions import H2Error
from h2.settings import SettingCodes
from hpack import HPACKError

from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.grpc.call import BrokenResponse, Call, NotProcessed
from planc_runtime.clients.grpc.fast_path import (
    GOAWAY,
    HEADER_SIZE,
    FastPath,
    RequestHeaders,
    header_fields,
    unindexed,
)
from planc_runtime.clients.spec import Endpoint
from planc_runtime.clients.tcp.connection import host_port, open_connection, resolve_future
from planc_runtime.interfaces.reply_class import ReplyClass

_WINDOW = 1 << 24
"""The flow control window for responses, in bytes."""
_LAST_STREAM = 2**31 - 3
_SETTINGS = 4
_CONFIGURATION = H2Configuration(
    validate_outbound_headers=False,
    normalize_outbound_headers=False,
    validate_inbound_headers=False,
    normalize_inbound_headers=False,
)


class NotHttp2(NotSent):
    lasting = True

    def __init__(self) -> None:
        super().__init__("the server does not speak HTTP/2")
        self.word = "cannot be sent: the port does not serve gRPC, or it needs `tls`"
        self.error_class = ReplyClass.NOT_SENT


async def connect(endpoint: Endpoint, seconds: float) -> GrpcConnection:
    """Open a connection, and wait for the server's settings. Raises NotSent."""
    connection = GrpcConnection(endpoint)
    tls = endpoint.tls and replace(endpoint.tls, alpn="h2")
    try:
        await open_connection(connection, endpoint.address, endpoint.port, seconds, tls)
        await connection.ready
    except BaseException as error:
        connection.abort()
        if isinstance(error, NoResponse):
            raise NotSent(str(error)) from error
        raise
    return connection


class GrpcConnection(asyncio.Protocol):
    def __init__(self, endpoint: Endpoint) -> None:
        self.ready: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self.usable = False
        """True if the connection can carry another call."""
        self.accepts_calls = asyncio.Event()
        """Clear while the server allows no streams, which is temporary (RFC 9113, 6.5.2)."""
        self._origin: RequestHeaders = (
            (":method", "POST"),
            (":scheme", endpoint.scheme),
            (":authority", host_port(endpoint.address, endpoint.port)),
        )
        self._http2 = H2Connection(_CONFIGURATION)
        self._fast_path = FastPath(self._http2)
        self._transport: Any = None
        self._buffer = b""
        self._acknowledgements = b""
        """Responses to pings. Go servers send one with every response, to estimate the bandwidth.
        The next request carries its acknowledgement, which saves a system call.
        """
        self._call: Call | None = None
        self._unsent = memoryview(b"")
        self._half_close = False
        """True if the request must end after its unsent bytes."""
        self._sending = False

    def start(
        self, headers: RequestHeaders, body: bytes, *, unary: bool = False, keep_open: bool = False
    ) -> Call:
        """Send a request. With `keep_open`, the request stream stays open.

        If the first header is `:authority`, it replaces the node's address.
        """
        call = self._call = Call(self._http2.get_next_available_stream_id())
        self.usable = call.stream < _LAST_STREAM
        headers = (self._origin[:-1] if headers[0][0] == ":authority" else self._origin) + headers
        if unary and (frames := self._fast_path.request(call, headers, body)) is not None:
            self._transport.write(self._acknowledgements + frames)
            self._acknowledgements = b""
            return call
        try:
            self._http2.send_headers(call.stream, unindexed(headers))
        except H2Error as error:
            self.abort()
            raise NotSent(str(error)) from error
        self._unsent, self._half_close, self._sending = memoryview(body), not keep_open, True
        self._flush()
        return call

    def cancel(self, call: Call) -> None:
        """End a call that the server has not ended."""
        if call is self._call and not call.ended:
            call.end(NoResponse("the call was cancelled"))
            self._release(call)
            self._flush()

    def abort(self) -> None:
        """Close the connection without waiting, because a partitioned peer would never confirm."""
        self.ready.cancel()
        self.connection_lost(None)

    def _release(self, call: Call) -> None:
        """Close the stream of an ended call, if either side has left it open."""
        self._call, self._sending = None, False
        with contextlib.suppress(H2Error):
            self._http2.reset_stream(call.stream, ErrorCodes.CANCEL)

    def _flush(self) -> None:
        """Send as much of the request as flow control allows, and h2's own frames."""
        http2 = self._http2
        while self._sending and self._call is not None:
            stream = self._call.stream
            room = min(http2.local_flow_control_window(stream), http2.max_outbound_frame_size)
            if room < 0 or (self._unsent and not room):
                break
            chunk, self._unsent = bytes(self._unsent[:room]), self._unsent[room:]
            self._sending = bool(self._unsent)
            http2.send_data(stream, chunk, end_stream=self._half_close and not self._sending)
        data, self._acknowledgements = self._acknowledgements + http2.data_to_send(), b""
        if data and self._transport is not None:
            self._transport.write(data)

    def _on_frame(self, frame: bytes) -> None:
        if (response := self._fast_path.handle(frame)) is not None:
            self._acknowledgements += response
        elif frame[3] == GOAWAY:
            self._on_goaway(frame[HEADER_SIZE:])
        else:
            for event in self._http2.receive_data(self._fast_path.hand_over() + frame):
                self._on_event(event)
            self._fast_path.refresh()
            self._flush()

    def _on_goaway(self, payload: bytes) -> None:
        """Let the current call finish, as a graceful shutdown intends. h2 would reject its
        frames.
        """
        self.usable = False
        self.accepts_calls.set()
        call, graceful = self._call, payload[4:8] == bytes(4)
        last_processed = int.from_bytes(payload[:4], "big") & 0x7FFF_FFFF
        if call is not None and call.stream > last_processed:
            self._fast_path.hand_over()
            proven = graceful and call.headers is None
            call.end(NotProcessed() if proven else NoResponse("the server closed the connection"))

    def _on_event(self, event: events.Event) -> None:
        call = self._call
        if isinstance(event, events.RemoteSettingsChanged):
            if not self.ready.done():
                self.usable = True
                self.ready.set_result(None)
            if self._http2.remote_settings.max_concurrent_streams:
                self.accepts_calls.set()
            else:
                self.accepts_calls.clear()
        if isinstance(event, events.DataReceived):
            self._http2.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
        if call is None or getattr(event, "stream_id", None) != call.stream:
            return
        match event:
            case events.ResponseReceived() | events.TrailersReceived():
                call.add_headers(header_fields(event.headers))
            case events.DataReceived():
                call.add_data(event.data)
            case events.StreamEnded():
                call.end()
            case events.StreamReset():
                refused = event.error_code == ErrorCodes.REFUSED_STREAM and call.headers is None
                call.end(NotProcessed() if refused else NoResponse("the call was reset"))
        if call.ended:
            self._release(call)

    # The following methods implement asyncio.Protocol.

    def connection_made(self, transport: Any) -> None:
        self._transport = transport
        self._http2.initiate_connection()
        self._http2.update_settings(
            {SettingCodes.ENABLE_PUSH: 0, SettingCodes.INITIAL_WINDOW_SIZE: _WINDOW}
        )
        self._http2.increment_flow_control_window(_WINDOW)
        self._flush()

    def data_received(self, data: bytes) -> None:
        data, start = self._buffer + data, 0
        if not self.ready.done() and len(data) > 3 and data[3] != _SETTINGS:
            self.connection_lost(NotHttp2())
        try:
            while len(data) - start >= HEADER_SIZE and self._transport is not None:
                end = start + HEADER_SIZE + int.from_bytes(data[start : start + 3], "big")
                if end > len(data):
                    break
                self._on_frame(data[start:end])
                start = end
        except (H2Error, HPACKError) as error:
            self.connection_lost(BrokenResponse(f"invalid HTTP/2: {error}"))
        self._buffer = data[start:]
        if self._acknowledgements and self._call is not None and not self._call.ended:
            self._flush()

    def eof_received(self) -> None:
        self.connection_lost(None)

    def connection_lost(self, error: Exception | None) -> None:
        transport, self._transport, self.usable = self._transport, None, False
        self.accepts_calls.set()
        if transport is not None:
            transport.abort()
        if not isinstance(error, NotSent | NoResponse):
            error = NoResponse(str(error or "the connection was closed"))
        resolve_future(self.ready, error)
        if self._call is not None:
            self._call.end(error)
