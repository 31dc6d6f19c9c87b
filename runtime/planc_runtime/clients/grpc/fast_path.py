"""Fast path that takes ordinary unary calls past h2, which would cost more than the rest of a load.

It touches only frames that leave the header compression state unchanged. At the first other frame,
it replays the call into h2, which continues as if it had handled the call from the start.
"""

import struct
from functools import lru_cache

import hpack
from h2.connection import H2Connection

from planc_runtime.clients.grpc.call import Call, Headers

RequestHeaders = tuple[tuple[str, str], ...]

DATA, HEADERS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 6, 7, 8
HEADER_SIZE = 9
_END_STREAM, _ACK, _END_HEADERS = 1, 1, 4
_FRAME = struct.Struct("!IBI")
_INDEXED_FIELDS = bytes(range(0x81, 0xFF))
"""The one-byte references to a table entry (RFC 7541, 6.1)."""
_ACKNOWLEDGE_AFTER = 1 << 20
_MAX_HELD = 1 << 20
"""The size from which h2 takes over a response, because only h2 opens the window during a call."""
_MAX_KNOWN_BLOCKS = 64


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    return _FRAME.pack(len(payload) << 8 | kind, flags, stream) + payload


def unindexed(headers: RequestHeaders) -> list[hpack.NeverIndexedHeaderTuple]:
    """Mark headers so that encoding them does not change the compression state."""
    return [hpack.NeverIndexedHeaderTuple(name.encode(), value.encode()) for name, value in headers]


def header_fields(pairs: object) -> dict[str, str]:
    """Decode headers. The values of a repeated name are joined with commas."""
    fields: dict[str, str] = {}
    for raw_name, raw_value in pairs:  # type: ignore[attr-defined]
        name, value = raw_name.decode("latin-1"), raw_value.decode("utf-8", "replace")
        fields[name] = f"{fields[name]},{value}" if name in fields else value
    return fields


@lru_cache(maxsize=256)
def _header_block(headers: RequestHeaders) -> bytes:
    return hpack.Encoder().encode(unindexed(headers), huffman=False)


class FastPath:
    def __init__(self, http2: H2Connection) -> None:
        self._http2 = http2
        self._call: Call | None = None
        self._request: tuple[RequestHeaders, bytes] = ((), b"")
        self._held: list[bytes] = []
        """The frames of the response so far: its headers, and then its data."""
        self._held_size = 0
        self._first: Headers = {}
        self._known: dict[bytes, Headers] = {}
        self._unacknowledged = 0
        self._limit = 0
        """The size up to which a request fits into one frame. It is 0 before h2's first call."""

    def refresh(self) -> None:
        """Forget what may have changed because h2 has handled frames."""
        http2 = self._http2
        self._known.clear()
        usable = http2.highest_outbound_stream_id and not http2.encoder.header_table.resized
        window = http2.remote_settings.initial_window_size
        self._limit = min(http2.max_outbound_frame_size, window) if usable else 0

    def request(self, call: Call, headers: RequestHeaders, body: bytes) -> bytes | None:
        """Return the frames of a request, or None if h2 must send it."""
        http2, block = self._http2, _header_block(headers)
        if max(len(body), len(block)) > min(self._limit, http2.outbound_flow_control_window):
            return None
        http2.outbound_flow_control_window -= len(body)
        self._call, self._request, self._held, self._held_size = call, (headers, body), [], 0
        frames = frame(HEADERS, _END_HEADERS, call.stream, block)
        frames += frame(DATA, _END_STREAM, call.stream, body)
        if self._unacknowledged >= _ACKNOWLEDGE_AFTER:
            frames += frame(WINDOW_UPDATE, 0, 0, self._unacknowledged.to_bytes(4, "big"))
            self._unacknowledged = 0
        return frames

    def handle(self, data: bytes) -> bytes | None:
        """Handle a frame and return the bytes to send, or return None if h2 must handle it."""
        size_and_kind, flags, stream = _FRAME.unpack_from(data)
        kind, payload, call = size_and_kind & 0xFF, data[HEADER_SIZE:], self._call
        if call is None:
            return None
        if kind == PING and not flags and len(payload) == 8:
            return frame(PING, _ACK, 0, payload)
        if kind == WINDOW_UPDATE and len(payload) == 4 and stream in (0, call.stream):
            if not stream:
                self._http2.outbound_flow_control_window += int.from_bytes(payload, "big")
            return b""
        if stream != call.stream:
            return None
        if kind == DATA and not flags and self._held and self._held_size < _MAX_HELD:
            self._held.append(data)
            self._held_size += size_and_kind >> 8
            return b""
        if kind != HEADERS or (fields := self._fields(payload)) is None:
            return None
        if flags == _END_HEADERS and not self._held:
            self._first = fields
            self._held.append(data)
        elif flags == _END_HEADERS | _END_STREAM:
            self._finish(call, fields)
        else:
            return None
        return b""

    def hand_over(self) -> bytes:
        """Open the current call in h2, and return the frames that h2 has missed."""
        call, self._call = self._call, None
        if call is None:
            return b""
        http2, (headers, body) = self._http2, self._request
        http2.outbound_flow_control_window += len(body)
        http2.send_headers(call.stream, unindexed(headers))
        http2.send_data(call.stream, body, end_stream=True)
        http2.data_to_send()  # The server has received these frames already.
        return b"".join(self._held)

    def _fields(self, block: bytes) -> Headers | None:
        fields = self._known.get(block)
        if fields is None and not block.translate(None, _INDEXED_FIELDS):
            if len(self._known) >= _MAX_KNOWN_BLOCKS:
                self._known.clear()
            fields = self._known[block] = header_fields(self._http2.decoder.decode(block, raw=True))
        return fields

    def _finish(self, call: Call, trailers: Headers) -> None:
        self._call = None
        self._http2.highest_outbound_stream_id = call.stream
        if self._held:
            call.add_headers(self._first)
        self._unacknowledged += self._held_size
        for data in self._held[1:]:
            call.add_data(data[HEADER_SIZE:])
        call.add_headers(trailers)
        call.end()
