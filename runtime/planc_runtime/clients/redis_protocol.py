"""Encoder and incremental parser for RESP, the Redis wire protocol."""

from __future__ import annotations

import json
from functools import lru_cache
from typing import Any, NamedTuple

from planc_runtime.interfaces.text_conversion import WrittenNumber

MAX_LINE_SIZE = 1 << 16


class RedisReply(NamedTuple):
    """A parsed reply. Strings that are not UTF-8 keep their bytes as surrogate escapes."""

    value: Any = None
    error: str | None = None
    """The text of an error reply."""


class Incomplete(Exception):
    """The reply is incomplete and needs at least `least` bytes in total."""

    def __init__(self, least: int) -> None:
        self.least = least


class ReplyParser:
    """Parser for the consecutive replies of one connection."""

    __slots__ = ("_held", "_wanted", "keep_alive")

    def __init__(self) -> None:
        self.keep_alive = True
        self._held = bytearray()
        self._wanted = 0

    def feed(self, data: bytes) -> RedisReply | None:
        """Return the reply once it is complete. Raises ValueError if it is malformed."""
        if not data:
            raise ValueError("the server hung up without a reply")
        if self._held:
            self._held += data
            if len(self._held) < self._wanted:
                return None
            data = bytes(self._held)
        try:
            value, end = _read(data, 0)
        except Incomplete as more:
            self._wanted = more.least
            self._held = self._held or bytearray(data)
            return None
        if self._held:
            self._held = bytearray()
        self.keep_alive = end == len(data)
        return RedisReply(None, str(value)) if type(value) is ErrorString else RedisReply(value)


def parse_replies(data: bytes, at: int) -> tuple[list[Any], int]:
    """Return the complete replies from an offset on, and their end. An error is an ErrorString."""
    found = []
    try:
        while True:
            value, at = _read(data, at)
            found.append(value)
    except Incomplete:
        return found, at


def parse_string_reply(data: bytes) -> str:
    """Parse a complete reply that is a single string. Raises ValueError for any other reply."""
    size = len(data)
    begin = _BULK_PREFIXES[size] if size < len(_BULK_PREFIXES) else b""
    if begin and data.startswith(begin):
        return data[len(begin) : -2].decode("utf-8", "surrogateescape")
    if data.startswith(b"+") and data.find(b"\r\n") == size - 2:
        return text_of(data[1:-2])
    raise ValueError("another form of reply")


def _bulk_prefixes(longest: int) -> list[bytes]:
    """Return the bulk string prefix for each total reply length."""
    begins = [b""] * (longest + 10)
    for size in range(longest):
        begin = b"$%d\r\n" % size
        begins[len(begin) + size + 2] = begin
    return begins


_BULK_PREFIXES = _bulk_prefixes(1024)


class ErrorString(str):
    """An error value, which can also be nested inside a reply."""

    __slots__ = ()


def _read(data: bytes, at: int) -> tuple[Any, int]:
    """Parse the value at an offset, and return it with its end offset."""
    line = data.find(b"\r\n", at)
    if line < 0:
        if len(data) - at > MAX_LINE_SIZE:
            raise ValueError("a line without an end")
        raise Incomplete(len(data) + 1)
    kind, payload, at = data[at : at + 1], data[at + 1 : line], line + 2
    if kind == b"$":
        size = int(payload)
        if size < 0:
            return None, at
        end = at + size
        if len(data) < end + 2:
            raise Incomplete(end + 2)
        return text_of(data[at:end]), end + 2
    if kind == b"+":
        return text_of(payload), at
    if kind == b":":
        return int(payload), at
    if kind == b"-":
        return ErrorString(payload.decode("utf-8", "replace")), at
    if kind not in (b"*", b"~"):
        return _read_resp3(kind, payload, data, at)
    size = int(payload)
    if size < 0:
        return None, at
    values = []
    for _ in range(size):
        value, at = _read(data, at)
        values.append(value)
    return values, at


def _read_resp3(kind: bytes, line: bytes, data: bytes, at: int) -> tuple[Any, int]:
    """Read one of the types that a server sends only after HELLO 3."""
    match kind:
        case b"_":
            return None, at
        case b"#":
            return line == b"t", at
        case b",":
            return float(line), at
        case b"(":
            return int(line), at
        case b"=" | b"!":
            end = at + int(line)
            if len(data) < end + 2:
                raise Incomplete(end + 2)
            text = text_of(data[at:end])
            return ErrorString(text) if kind == b"!" else text.partition(":")[2], end + 2
        case b"%" | b"|" | b">":
            values = []
            for _ in range(int(line) * (1 if kind == b">" else 2)):
                value, at = _read(data, at)
                values.append(value)
            if kind == b"%":
                return dict(zip(map(str, values[::2]), values[1::2], strict=True)), at
            return _read(data, at)  # Attributes and pushes precede the reply.
    raise ValueError(f"no reply of Redis: {data[:40]!r}")


def text_of(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


def encode_command(words: tuple[Any, ...]) -> bytes:
    """Encode a command. Raises ValueError for a string that cannot be encoded."""
    return b"*%d\r\n%b" % (len(words), b"".join(map(bulk_string, words)))


def bulk_string(value: Any) -> bytes:
    """Encode one argument of a command as a bulk string."""
    if type(value) is str:
        try:
            data = value.encode()
        except UnicodeEncodeError:
            data = value.encode("utf-8", "surrogateescape")
    elif isinstance(value, bytes):
        data = value
    else:
        data = b"" if value is None else _text(value).encode("utf-8", "surrogateescape")
    return _size(len(data)) + data + b"\r\n"


@lru_cache(maxsize=1024)
def _size(size: int) -> bytes:
    return b"$%d\r\n" % size


def _text(value: Any) -> str:
    if isinstance(value, WrittenNumber):
        return value.text
    if isinstance(value, bool | list | tuple | dict):
        return json.dumps(value, ensure_ascii=False, default=str)
    return repr(value) if isinstance(value, int | float) else str(value)
