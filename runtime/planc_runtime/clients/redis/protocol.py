"""Encoder of commands and parser of replies for RESP, the Redis wire protocol."""

from collections.abc import Iterator
from functools import lru_cache
from typing import Any, NamedTuple

import hiredis

from planc_runtime.interfaces.exact_json import json_text
from planc_runtime.interfaces.text_conversion import WrittenNumber

_INCOMPLETE = sentinel("_INCOMPLETE")
"""hiredis's default, False, is also a reply."""


class RedisReply(NamedTuple):
    """A parsed reply. Strings that are not UTF-8 keep their bytes as surrogate escapes."""

    value: Any = None
    error: str | None = None
    """The text of an error reply."""


class ErrorString(str):
    """An error value, which can also be nested inside a reply."""

    __slots__ = ()


class ReplyParser:
    """Parser for the consecutive replies of one connection. Its methods raise ValueError."""

    __slots__ = ("_reader", "keep_alive")

    def __init__(self) -> None:
        self.keep_alive = True
        self.reset()

    def reset(self) -> None:
        """Discard the data of an incomplete reply."""
        self._reader = hiredis.Reader(
            # Its type demands an exception, but hiredis returns the value and never raises it.
            replyError=ErrorString,  # type: ignore[arg-type]
            encoding="utf-8",
            errors="surrogateescape",
            notEnoughData=_INCOMPLETE,
        )

    def feed(self, data: bytes) -> RedisReply | None:
        """Return the reply to a single command once it is complete."""
        if not data:
            raise ValueError("the server hung up without a reply")
        for value in self.values(data):
            self.keep_alive = not self._reader.has_data()
            return RedisReply(None, str(value)) if type(value) is ErrorString else RedisReply(value)
        return None

    def values(self, data: bytes) -> Iterator[Any]:
        """Yield the replies that the data completes. An error is an ErrorString."""
        self._reader.feed(data)
        try:
            while (value := self._reader.gets()) is not _INCOMPLETE:
                # After HELLO 3, a server may send messages that answer no command.
                if type(value) is not hiredis.PushNotification:
                    yield value
        # The last two mean a map with a list as a key, and an absurd length.
        except hiredis.ProtocolError, TypeError, MemoryError:
            raise ValueError(f"no reply of Redis: {data[:40]!r}") from None


def parse_string_reply(data: bytes) -> str:
    """Parse a complete reply that is a single string. Raises ValueError for any other reply.

    The load's fast path calls this for each reply, and a new hiredis reader takes longer to create.
    """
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
        return json_text(value, ensure_ascii=False, default=str)
    return repr(value) if isinstance(value, int | float) else str(value)
