"""The HTTP/1 requests that the network answers with an error, in place of their server.

The switch of the test network uses this module, so it needs only the standard library.
"""

import re
from http.client import responses
from random import Random

_REQUEST_LINE = re.compile(rb"[A-Z]+ \S+ HTTP/1\.[01]\r\n")
_LENGTH = re.compile(rb"\r\ncontent-length:\s*(\d+)")
_CHUNKED = re.compile(rb"\r\ntransfer-encoding:[^\r]*chunked")
_EXPECTS = re.compile(rb"\r\nexpect:\s*100-continue")
_END_OF_HEAD, _LAST_CHUNK = b"\r\n\r\n", b"\r\n0\r\n\r\n"


class Refusals:
    """The choices of one fault."""

    def __init__(self, share: float, status: int, seed: str) -> None:
        self._share, self._random = share, Random(seed)
        self.count = 0
        # Without a body, it is also a valid response to HEAD.
        self.response = (
            f"HTTP/1.1 {status} {responses.get(status, 'Error')}\r\n"
            "Content-Length: 0\r\nConnection: close\r\n\r\n"
        ).encode()

    def choose(self, data: bytes) -> RefusedRequest | None:
        """Return the request that a client's data begins, if it is one to refuse."""
        if not _REQUEST_LINE.match(data) or self._random.random() >= self._share:
            return None
        self.count += 1
        return RefusedRequest()


class RefusedRequest:
    """It is answered at its end, because many clients take an earlier answer for a broken pipe."""

    def __init__(self) -> None:
        self._head = b""
        self._has_head = False
        self._body_size = 0
        self._tail = b"\r\n"
        self.is_complete = False

    def receive(self, data: bytes) -> None:
        if not self._has_head:
            self._head, end, data = (self._head + data).partition(_END_OF_HEAD)
            self._has_head = bool(end)
        if self._has_head and not self.is_complete:
            self._body_size += len(data)
            self._tail = (self._tail + data)[-len(_LAST_CHUNK) :]
            self.is_complete = self._has_whole_body()

    def _has_whole_body(self) -> bool:
        head = self._head.lower()
        if _EXPECTS.search(head):
            return True
        if _CHUNKED.search(head):
            return self._tail == _LAST_CHUNK
        length = _LENGTH.search(head)
        return length is None or self._body_size >= int(length[1])
