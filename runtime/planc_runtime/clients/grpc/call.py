"""State of one gRPC call: the messages that have arrived, and how the call ended."""

import asyncio
import struct
import zlib
from collections import deque
from collections.abc import Iterable, Mapping
from urllib.parse import unquote

from planc_runtime.clients.errors import MAX_REPLY, NoResponse
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.grpc_statuses import STATUSES

Headers = Mapping[str, str]
MAX_BUFFERED = MAX_REPLY
"""The maximum size of a message in bytes, and of all messages that one operation returns."""
_PREFIX = struct.Struct("!BI")
_STATUS_BY_NUMBER = {str(number): name for number, name in enumerate(STATUSES)}
_PROXY_REJECTIONS = {"401": "UNAUTHENTICATED", "403": "PERMISSION_DENIED", "404": "UNIMPLEMENTED"}
"""The part of gRPC's mapping of HTTP statuses in which a proxy has not forwarded the call."""
_WINDOW_BITS = {"gzip": 16 + zlib.MAX_WBITS, "deflate": zlib.MAX_WBITS}


class BrokenResponse(NoResponse):
    """The server's response violates the protocol, so the result of the call is unknown."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.word = f"cannot read the answer: {reason}"
        self.error_class = ReplyClass.ERROR


class UndecodableMessage(BrokenResponse):
    """A message has arrived, but its content is unknown and may be corrupt."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.error_class = ReplyClass.UNDECODABLE


class NotProcessed(NoResponse):
    """The server guarantees that it did not process the call (RFC 9113, 8.7)."""

    word = "REFUSED_STREAM"
    error_class = ReplyClass.ERROR


def frame_messages(messages: Iterable[bytes]) -> bytes:
    return b"".join([_PREFIX.pack(0, len(each)) + each for each in messages])


def _decompressed(message: bytes, coding: str) -> bytes:
    """Raises BrokenResponse. grpcio compresses even if the client has offered no coding."""
    if coding not in _WINDOW_BITS:
        raise UndecodableMessage(f"a message is compressed, and its coding is {coding!r}")
    content = b""
    while message:  # A gzip stream can have several members.
        decoder = zlib.decompressobj(_WINDOW_BITS[coding])
        try:
            content += decoder.decompress(message, MAX_BUFFERED + 1 - len(content))
        except zlib.error:
            raise UndecodableMessage(f"a message is not valid {coding}") from None
        if len(content) > MAX_BUFFERED:
            raise BrokenResponse(f"a message is larger than {MAX_BUFFERED >> 20} MiB")
        if not decoder.eof:
            raise UndecodableMessage(f"a message is not valid {coding}")
        message = decoder.unused_data
    return content


class Call:
    def __init__(self, stream: int) -> None:
        self.stream = stream
        self.headers: Headers | None = None
        """The response's metadata. It includes the trailers after the call has ended."""
        self.messages: deque[bytes] = deque()
        self.ended = False
        self.error: Exception | None = None
        self._partial = bytearray()
        self._waiter: asyncio.Future[None] | None = None

    @property
    def status(self) -> tuple[str, str]:
        """The name and the message of the status that ended the call."""
        headers = self.headers or {}
        name = _STATUS_BY_NUMBER.get(headers["grpc-status"], "UNKNOWN")
        return name, unquote(headers.get("grpc-message", ""))

    def changed(self) -> asyncio.Future[None]:
        """Return a future that completes when headers or a message arrive, or the call ends."""
        self._waiter = asyncio.get_running_loop().create_future()
        return self._waiter

    async def receive(self) -> bytes | None:
        """Return the next message, or None after the status. Raises NoResponse."""
        while not self.messages and not self.ended:
            await self.changed()
        if self.messages:
            return self.messages.popleft()
        if self.error is not None:
            raise self.error
        return None

    def add_headers(self, headers: Headers) -> None:
        if self.ended:
            return
        if self.headers is None and headers.get(":status") != "200":
            self._end_by_proxy(headers)
        elif self.headers is None and not headers.get(
            "content-type", "application/grpc"
        ).startswith("application/grpc"):
            self.end(BrokenResponse(f"{headers['content-type']} instead of gRPC"))
        self.headers = headers if self.headers is None else {**self.headers, **headers}
        self._wake()

    def add_data(self, data: bytes) -> None:
        partial = self._partial
        partial += data
        while len(partial) >= _PREFIX.size and not self.ended:
            compressed, size = _PREFIX.unpack_from(partial)
            end = _PREFIX.size + size
            if size > MAX_BUFFERED:
                self.end(BrokenResponse(f"a message is larger than {MAX_BUFFERED >> 20} MiB"))
            elif len(partial) < end:
                return
            else:
                message = bytes(partial[_PREFIX.size : end])
                del partial[:end]
                if compressed:
                    coding = (self.headers or {}).get("grpc-encoding", "identity")
                    try:
                        message = _decompressed(message, coding)
                    except BrokenResponse as error:
                        self.end(error)
                        return
                self.messages.append(message)
                self._wake()

    def end(self, error: Exception | None = None) -> None:
        if self.ended:
            return
        if error is None and "grpc-status" not in (self.headers or ()):
            error = BrokenResponse("the call ended without a status")
        elif error is None and self._partial:
            error = BrokenResponse("the call ended inside a message")
        self.ended, self.error = True, error
        self._wake()

    def _end_by_proxy(self, headers: Headers) -> None:
        """End a call that got an HTTP error, with which only a proxy responds."""
        status = headers.get(":status", "")
        reason = f"HTTP status {status} instead of gRPC"
        if status in _PROXY_REJECTIONS and "grpc-status" not in headers:
            number = STATUSES.index(_PROXY_REJECTIONS[status])
            self.headers = {"grpc-status": str(number), "grpc-message": reason}
            self.end()
        else:
            self.end(BrokenResponse(reason))

    def _wake(self) -> None:
        if self._waiter is not None and not self._waiter.done():
            self._waiter.set_result(None)
