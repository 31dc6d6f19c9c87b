"""The JSON Lines framing of the messages between the test process and the supervisors.

A text protocol on a stream socket works across namespaces and is readable in strace.
"""

import json
import socket
from collections.abc import Callable
from typing import Any

Message = dict[str, Any]


def encode(message: Message) -> bytes:
    return json.dumps(message, separators=(",", ":")).encode() + b"\n"


class LineBuffer:
    """A buffer that splits a byte stream into messages, regardless of how it was chunked."""

    def __init__(self) -> None:
        self._rest = b""

    def feed(self, chunk: bytes) -> list[Message]:
        *lines, self._rest = (self._rest + chunk).split(b"\n")
        return [json.loads(line) for line in lines if line]


class Outbox:
    """A sender of whole messages in order, which never waits: its peer may be waiting for it.

    It calls `watch(True)` when the socket is full, and `watch(False)` once everything is sent. In
    between, its owner calls `flush` whenever the socket is writable.
    """

    def __init__(self, channel: socket.socket, watch: Callable[[bool], object]) -> None:
        self._channel = channel
        self._watch = watch
        self._unsent = bytearray()
        self._is_watched = False

    def send(self, message: Message) -> None:
        self._unsent += encode(message)
        self.flush()

    def flush(self) -> None:
        try:
            del self._unsent[: self._channel.send(self._unsent, socket.MSG_DONTWAIT)]
        except BlockingIOError:
            pass
        except OSError:
            # The peer has exited, which the next read detects.
            self._unsent.clear()
        if self._is_watched != bool(self._unsent):
            self._is_watched = not self._is_watched
            self._watch(self._is_watched)
