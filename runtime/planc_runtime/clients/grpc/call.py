"""State of one gRPC call: the messages that have arrived, and how the call ended."""

from __future__ import annotations

import asyncio
import struct
from collections import deque
from collections.abc import Iterable, Mapping
from urllib.parse import unquote

from planc_runtime.clients.errors import NoResponse
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.grpc.statuses import STATUSES

Headers = Mapping[str, str]
MAX_BUFFERED = 64 << 20
"""The maximum size of a message in bytes, and of all messages that one operation returns."""
_PREFIX = struct.Struct("!BI")
_STATUS_BY_NUMBER = {str(number): name for number, name in enumerate(STATUSES)}


class BrokenResponse(NoResponse):
    """The server's response violates the protocol, so the result of the call is unknown."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.word = f"cannot read the answer: {reason}"
        self.error_class = ReplyClass.ERROR


class NotProcessed(NoResponse):
    """The server guarantees that it did not process the call (RFC 9113, 8.7)."""

    word = "REFUSED_STREAM"
    error_class = ReplyClass.ERROR


def frame_messages(messages: Iterable[bytes]) -> bytes:
    return b"".join([_PREFIX.pack(0, len(each)) + each for each in messages])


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
        if self.headers is None and headers.get(":status") != "200":
            # Only a proxy responds in this way, and it may have forwarded the call.
            self.end(BrokenResponse(f"HTTP status {headers.get(':status')} instead of gRPC"))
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
            if compressed:
                self.end(BrokenResponse("a message is compressed, which was not negotiated"))
            elif size > MAX_BUFFERED:
                self.end(BrokenResponse(f"a message is larger than {MAX_BUFFERED >> 20} MiB"))
            elif len(partial) < end:
                return
            else:
                self.messages.append(bytes(partial[_PREFIX.size : end]))
                del partial[:end]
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

    def _wake(self) -> None:
        if self._waiter is not None and not self._waiter.done():
            self._waiter.set_result(None)
