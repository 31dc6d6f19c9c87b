"""Incremental HTTP/1.1 response parser with a fast path.

A simple response has a well-formed head, which is cached, and a known body length. It is parsed in
one step. Every other response (fragmented, folded, malformed, or delimited by the end of the
connection) is passed to h11. Both paths give the same results.
"""

import re
from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import NamedTuple

import h11

MAX_HEAD_SIZE = 100 * 1024
"""Maximum size in bytes of an incomplete response head."""

_HEAD = re.compile(
    rb"HTTP/1\.1 ([2-9][0-9]{2})(?: [^\x00\r\n\f\v]*)?\r\n"
    rb"((?:[-!#$%&'*+.^_`|~0-9a-zA-Z]+:[^\x00\r\n\f\v]*\r\n)*)\r\n"
)
_CHUNK = re.compile(rb"([0-9A-Fa-f]{1,16})\r\n")
_WITHOUT_BODY = frozenset({204, 304})
_SPECIAL_METHODS = frozenset({"HEAD", "CONNECT"})
"""Methods whose responses have no body although their headers may announce one."""


class HttpResponse(NamedTuple):
    status: int
    headers: Mapping[str, str]
    """Keyed by lower-case name. The values of a repeated header are joined by commas."""
    body: bytes
    """The raw body. The module `body` removes the content codings."""
    complete: bool = True
    """False if only the connection delimits the body and it did not close cleanly."""


class CutResponse(HttpResponse):
    """A response whose body ended with a connection that a fault may have closed."""

    __slots__ = ()


_new_tuple = tuple.__new__
"""Builds a named tuple in a third of the time that its own constructor takes."""


class CookieLines(str):
    """Several Set-Cookie headers. Their joined text cannot be split again (RFC 6265, 3)."""

    lines: tuple[str, ...]


class ResponseHead(NamedTuple):
    status: int
    headers: Mapping[str, str]
    length: int | None
    """Body length in bytes, or None for a chunked body."""
    keep_alive: bool


class ResponseParser:
    """Parser for the consecutive responses of one connection."""

    __slots__ = ("_h11", "_have", "_method", "_parts", "_simple", "_wanted", "keep_alive")

    def __init__(self) -> None:
        self.keep_alive = True
        """True if the connection can carry another request after this response."""
        self.expect("GET")

    def expect(self, method: str) -> None:
        """Prepare for the response to a method. After that response, the parser assumes GET."""
        self._method = method
        self._h11: _H11Parser | None = None
        self._wanted = 0
        """Total size of a partially received simple response, or 0 if it is unknown."""
        self._parts: list[bytes] = []
        self._have = 0
        self._simple = method not in _SPECIAL_METHODS
        """True at the start of a response that is eligible for the fast path."""

    def feed(self, data: bytes) -> HttpResponse | None:
        """Return the response once it is complete. Raises ValueError if it is malformed.

        Empty `data` signals the end of the connection.
        """
        if self._simple:
            # The common case is a cached head followed by the entire body.
            begin = data.find(b"\r\n\r\n") + 4
            if begin > 3 and (head := parse_simple_head(data[:begin])) is not None:
                status, headers, length, keep_alive = head
                if len(data) - begin == length:
                    self.keep_alive = keep_alive
                    return _new_tuple(HttpResponse, (status, headers, data[begin:], True))
        if self._h11 is None:
            if self._wanted and data:
                return self._append(data)
            if data and ((response := self._parse_simple(data)) is not None or self._wanted):
                return response
            self._h11, self._simple = _H11Parser(self._method), False
            if self._parts:
                self._h11.feed(b"".join(self._parts))
        response = self._h11.feed(data)
        self.keep_alive = self._h11.keep_alive
        if response is not None:
            self.expect("GET")
        return response

    def reset(self) -> None:
        """Discard the data of an incomplete response."""
        self.expect("GET")

    def cut(self) -> HttpResponse | None:
        """Return the response so far, if only the end of the connection could have ended it."""
        try:
            response = self.feed(b"")
        except ValueError:
            return None
        return None if response is None else response._replace(complete=False)

    def _append(self, data: bytes) -> HttpResponse | None:
        """Append data to a partially received simple response."""
        self._parts.append(data)
        self._have += len(data)
        if self._have < self._wanted:
            return None
        response = self._parse_simple(b"".join(self._parts))
        self.expect("GET")
        return response

    def _parse_simple(self, data: bytes) -> HttpResponse | None:
        """Parse a complete simple response. Returns None if it is incomplete or not simple."""
        begin = data.find(b"\r\n\r\n") + 4
        special = self._method in _SPECIAL_METHODS
        head = parse_simple_head(data[:begin]) if begin > 3 and not special else None
        if head is None:
            return None
        status, headers, length, keep_alive = head
        if length is None:
            body, end = _parse_chunks(data, begin)
            if body is None:
                return None
        else:
            end = begin + length
            if len(data) < end:
                self._wanted, self._have, self._parts = end, len(data), [data]
                self._simple = False
                return None
            body = data[begin:end]
        self.keep_alive = keep_alive and len(data) == end
        return HttpResponse(status, headers, body)


@lru_cache(maxsize=4096)
def parse_simple_head(data: bytes) -> ResponseHead | None:
    """Parse a response head. Returns None if it needs the h11 parser."""
    if (found := _HEAD.fullmatch(data)) is None:
        return None
    status = int(found[1])
    split = (line.partition(b":") for line in found[2].split(b"\r\n")[:-1])
    headers = join_headers((name, value.strip(b" \t")) for name, _, value in split)
    framing = [name for name in ("content-length", "transfer-encoding") if name in headers]
    if len(framing) != 1 and not (status in _WITHOUT_BODY and not framing):
        return None
    keep_alive = "close" not in map(str.strip, headers.get("connection", "").lower().split(","))
    length: int | None = 0
    if framing == ["transfer-encoding"]:
        if headers["transfer-encoding"].lower() != "chunked":
            return None
        length = None
    elif framing:
        size = headers["content-length"]
        if not (size.isascii() and size.isdigit() and len(size) < 16):
            return None
        length = int(size)
    if status in _WITHOUT_BODY:
        length = 0
    return ResponseHead(status, frozendict(headers), length, keep_alive)


def _parse_chunks(data: bytes, at: int) -> tuple[bytes | None, int]:
    """Return the chunked body at an offset, and its end. The body is None if it is incomplete."""
    parts: list[bytes] = []
    while (found := _CHUNK.match(data, at)) is not None:
        begin, size = found.end(), int(found[1], 16)
        at = begin + size + 2
        if data[at - 2 : at] != b"\r\n":
            break
        if not size:
            return b"".join(parts), at
        parts.append(data[begin : begin + size])
    return None, at


class _H11Parser:
    """Parser for a single response, based on h11."""

    def __init__(self, method: str) -> None:
        self.keep_alive = False
        self._state = h11.Connection(h11.CLIENT, max_incomplete_event_size=MAX_HEAD_SIZE)
        # h11 accepts a 101 only after a request that asked for an upgrade, as a plan's may.
        headers = [("Host", "-"), ("Upgrade", "-")]
        self._state.send(h11.Request(method=method, target="/", headers=headers))
        self._state.send(h11.EndOfMessage())
        self._head: h11.Response | None = None
        self._body: list[bytes] = []

    def feed(self, data: bytes) -> HttpResponse | None:
        """Parse more data. Raises ValueError if the response is malformed or truncated."""
        if not data and self._head is None:
            raise ValueError("the server hung up without an answer")
        try:
            self._state.receive_data(data)
            while (event := self._state.next_event()) is not h11.NEED_DATA:
                match event:
                    case h11.Data(data=part):
                        self._body.append(bytes(part))
                    case h11.Response():
                        self._head = event
                    case h11.InformationalResponse(status_code=101):
                        return _response(event, [])
                    case h11.PAUSED if self._head is not None:
                        # A successful CONNECT turns the connection into a tunnel.
                        return _response(self._head, [])
                    case h11.EndOfMessage() if self._head is not None:
                        done = self._state.their_state is h11.DONE
                        self.keep_alive = done and self._state.trailing_data == (b"", False)
                        return _response(self._head, self._body)
        except h11.RemoteProtocolError as error:
            raise ValueError(str(error)) from error
        return None


def _response(head: h11.Response | h11.InformationalResponse, body: list[bytes]) -> HttpResponse:
    return HttpResponse(head.status_code, join_headers(head.headers), b"".join(body))


def join_headers(pairs: Iterable[tuple[bytes, bytes]]) -> dict[str, str]:
    """Return headers by lower-case name. Lines of one name form one list (RFC 9110, 5.3)."""
    headers: dict[str, str] = {}
    cookies = []
    for raw_name, raw_value in pairs:
        name = raw_name.decode("latin-1").lower()
        try:
            value = raw_value.decode()
        except UnicodeDecodeError:
            value = raw_value.decode("latin-1")
        headers[name] = f"{headers[name]}, {value}" if name in headers else value
        if name == "set-cookie":
            cookies.append(value)
    if len(cookies) > 1:
        joined = headers["set-cookie"] = CookieLines(headers["set-cookie"])
        joined.lines = tuple(cookies)
    return headers
