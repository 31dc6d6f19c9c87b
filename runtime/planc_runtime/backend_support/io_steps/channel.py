"""The connection between the test process and the interceptor of one incarnation.

It carries one JSON object per packet. Neither end ever blocks, because on `docker` each of them can
be waiting for the other on a different socket.
"""

import binascii
import contextlib
import json
import socket
from collections import deque
from typing import Any

from planc_host.system_calls.descriptors import short_socket_path
from planc_runtime.backend_support.io_steps.attempt import Attempt
from planc_vocabulary.io_steps import Verb

_MAX_PACKET = 1 << 18


class Channel:
    def __init__(self, connection: socket.socket) -> None:
        connection.setblocking(False)
        self._connection = connection
        self._unsent: deque[bytes] = deque()

    @classmethod
    def connect(cls, path: str) -> Channel:
        connection = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with short_socket_path(path) as address:
            connection.connect(address)
        return cls(connection)

    def fileno(self) -> int:
        return self._connection.fileno()

    @property
    def is_behind(self) -> bool:
        """True if `flush` must be called again."""
        return bool(self._unsent)

    def send(self, **message: object) -> None:
        self._unsent.append(json.dumps(message).encode())
        self.flush()

    def flush(self) -> None:
        while self._unsent:
            try:
                self._connection.send(self._unsent[0])
            except BlockingIOError:
                return
            except OSError:
                pass  # The other end has gone, which `receive` reports.
            self._unsent.popleft()

    def receive(self) -> list[dict[str, Any]] | None:
        """Return the messages that have arrived, or None after the last one."""
        messages: list[dict[str, Any]] = []
        while True:
            try:
                packet = self._connection.recv(_MAX_PACKET)
            except BlockingIOError:
                return messages
            except ConnectionResetError:
                continue  # The other end left messages unread. Its own are still queued.
            if not packet:
                return messages or None
            messages.append(json.loads(packet))

    def close(self) -> None:
        self.flush()
        # A fork may hold a copy of the socket.
        with contextlib.suppress(OSError):
            self._connection.shutdown(socket.SHUT_RDWR)
        self._connection.close()


def encode_attempt(attempt: Attempt, *, with_content: bool) -> list[Any]:
    content = binascii.b2a_base64(attempt.content).decode() if with_content else ""
    return [attempt.verb, attempt.texts, content, attempt.address]


def decode_attempt(fields: list[Any]) -> Attempt:
    verb, texts, content, address = fields
    return Attempt(Verb(verb), tuple(texts), binascii.a2b_base64(content), address)
