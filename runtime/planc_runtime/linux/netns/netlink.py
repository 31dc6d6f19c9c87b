"""A minimal netlink client, with the encoding of messages and attributes.

The supervisor needs little of netlink and starts without site-packages, so it uses no library.
"""

import os
import socket
import struct
from collections.abc import Iterator
from typing import NamedTuple

REQUEST, ACK, DUMP = 0x1, 0x4, 0x300
EXCLUSIVE, CREATE, APPEND, REPLACE = 0x200, 0x400, 0x800, 0x100
_NESTED = 0x8000
_ERROR, _DONE = 2, 3
_HEADER = struct.Struct("=IHHII")
_PROTOCOLS = {0: "rtnetlink", 4: "inet_diag", 12: "nf_tables"}
_BATCH_SIZE = 256
"""The number of requests per batch, which is well within a socket's buffer."""


class Response(NamedTuple):
    kind: int
    body: bytes


def attribute(kind: int, value: bytes) -> bytes:
    length = 4 + len(value)
    return struct.pack("=HH", length, kind) + value + bytes(-length % 4)


def text(kind: int, value: str) -> bytes:
    return attribute(kind, value.encode() + b"\0")


def number(kind: int, value: int) -> bytes:
    """Encode a number attribute in host byte order, as rtnetlink expects."""
    return attribute(kind, struct.pack("=I", value))


def nested(kind: int, *attributes: bytes) -> bytes:
    return attribute(kind | _NESTED, b"".join(attributes))


def message(kind: int, flags: int, body: bytes, sequence: int) -> bytes:
    return _HEADER.pack(_HEADER.size + len(body), kind, flags | REQUEST, sequence, 0) + body


def messages(data: bytes) -> Iterator[tuple[int, int, bytes]]:
    """Split received data into (kind, sequence, body)."""
    while data:
        length, kind, _, sequence, _ = _HEADER.unpack_from(data)
        yield kind, sequence, data[_HEADER.size : length]
        data = data[(length + 3) & ~3 :]


def attributes(data: bytes) -> dict[int, bytes]:
    """Parse attributes and keep the last one of each kind."""
    return dict(attribute_list(data))


def attribute_list(data: bytes) -> Iterator[tuple[int, bytes]]:
    while len(data) >= 4:
        length, kind = struct.unpack_from("=HH", data)
        yield kind & 0x3FFF, data[4:length]
        data = data[(length + 3) & ~3 :]


def failure(body: bytes) -> int:
    """Return the errno of an error message. An acknowledgement has 0."""
    return -int(struct.unpack_from("=i", body)[0])


class Netlink:
    """A netlink socket for the network namespace in which it was opened."""

    def __init__(self, protocol: int) -> None:
        try:
            self.socket = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, protocol)
        except OSError as error:
            what = _PROTOCOLS.get(protocol, str(protocol))
            raise OSError(error.errno, error.strerror, f"netlink ({what})") from None
        self.socket.bind((0, 0))
        self._sequence = 0

    def request(self, kind: int, flags: int, body: bytes, what: str) -> list[Response]:
        """Send one request and return the messages that precede its acknowledgement.

        Raises OSError with `what` as the file name if the kernel rejects it.
        """
        self._sequence += 1
        dump = flags & DUMP == DUMP
        self.socket.send(message(kind, flags if dump else flags | ACK, body, self._sequence))
        answers: list[Response] = []
        while True:
            for answer, sequence, content in messages(self.socket.recv(1 << 18)):
                if sequence != self._sequence:
                    continue
                if answer == _ERROR and (code := failure(content)):
                    raise OSError(code, os.strerror(code), what)
                if answer in (_ERROR, _DONE):
                    return answers
                answers.append(Response(answer, content))

    def request_all(self, kind: int, flags: int, bodies: list[bytes], what: str) -> None:
        """Send requests of one kind in batches. Only errors and the last request get a response."""
        for first in range(0, len(bodies), _BATCH_SIZE):
            *rest, last = bodies[first : first + _BATCH_SIZE]
            unacknowledged = b"".join(message(kind, flags, body, 0) for body in rest)
            self._sequence += 1
            self.socket.send(unacknowledged + message(kind, flags | ACK, last, self._sequence))
            code, answered = 0, False
            while not answered:
                for answer, sequence, content in messages(self.socket.recv(1 << 18)):
                    if answer == _ERROR:
                        code = code or failure(content)
                    answered = answered or sequence == self._sequence
            if code:
                raise OSError(code, os.strerror(code), what)

    def close(self) -> None:
        self.socket.close()
