"""DNS server that answers on 127.0.0.11 of every host, where containers expect Docker's.

A hosts file cannot give the name of a group to every resolver: some read only the first address,
and nginx does not read the file at all. The server runs in a process without third-party
packages. It knows only A records and forwards nothing, so an unknown name fails at once.

`fail names` empties the hosts file and makes the server answer "no such name", because musl retries
a server failure for five seconds.
"""

import contextlib
import socket
import struct
from typing import NamedTuple

from planc_runtime.interfaces.name_table import NameTable

ADDRESS = "127.0.0.11"
RESOLV_CONF = f"nameserver {ADDRESS}\noptions ndots:0\n"

_TTL = 600
"""Docker's value. A client that caches a stale answer there must do so here too."""
_MOVING_TTL = 1
"""A client that respects it finds a moved name within the time of a scenario."""
_HEADER = struct.Struct("!6H")
_RECORD = struct.Struct("!HHHIH4s")
_MAX_MESSAGE = 512
_A, _AAAA, _ANY, _INTERNET = 1, 28, 255, 1
_IS_RESPONSE, _OPCODE, _RECURSION_DESIRED = 0x8000, 0x7800, 0x0100
_RESPONSE_FLAGS = _IS_RESPONSE | 0x0400 | 0x0080
"""An authoritative response from a server that offers recursion."""
_NO_SUCH_NAME = 3
_QUESTION_NAME = 0xC000 | _HEADER.size
"""A compression pointer to the name in the question."""


def open_socket() -> socket.socket:
    """Bind the server's address in the current network namespace."""
    listener = socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    try:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.bind((ADDRESS, 53))
    except OSError:
        listener.close()
        raise
    return listener


class _Query(NamedTuple):
    identifier: int
    flags: int
    question: bytes
    name: str
    kind: int


def serve(listener: socket.socket, table: NameTable | None) -> str | None:
    """Answer one query, and return its name if it asks for the address of an unknown host.

    Without a table, no name exists.
    """
    with contextlib.suppress(OSError):
        message, client = listener.recvfrom(4096)
        if query := _parse(message):
            listener.sendto(_response(query, table), client)
            if query.kind in (_A, _AAAA) and table is not None and query.name not in table.groups:
                return query.name
    return None


def respond(message: bytes, table: NameTable | None) -> bytes | None:
    """Return the response to a query, or None if the message is not a valid query."""
    query = _parse(message)
    return None if query is None else _response(query, table)


def _parse(message: bytes) -> _Query | None:
    try:
        identifier, flags, questions, *_ = _HEADER.unpack_from(message)
        labels, end = [], _HEADER.size
        while 0 < (length := message[end]) < 64:
            labels.append(message[end + 1 : end + 1 + length])
            end += 1 + length
        kind, _ = struct.unpack_from("!HH", message, end + 1)
    except struct.error, IndexError:
        return None
    if flags & (_IS_RESPONSE | _OPCODE) or questions != 1 or length:
        return None
    name = b".".join(labels).decode("latin-1").lower()
    return _Query(identifier, flags, message[_HEADER.size : end + 5], name, kind)


def _response(query: _Query, table: NameTable | None) -> bytes:
    identifier, flags, question, name, kind = query
    known = table is not None and name in table.groups
    addresses = table.lookup(name) if table is not None and kind in (_A, _ANY) else []
    # A truncated response would send the client to TCP. A large group gives a rotating subset.
    room = max(0, _MAX_MESSAGE - _HEADER.size - len(question)) // _RECORD.size
    ttl = _MOVING_TTL if table is not None and name in table.moving else _TTL
    records = [
        _RECORD.pack(_QUESTION_NAME, _A, _INTERNET, ttl, 4, socket.inet_aton(address))
        for address in addresses[:room]
    ]
    flags = _RESPONSE_FLAGS | flags & _RECURSION_DESIRED | (0 if known else _NO_SUCH_NAME)
    return b"".join([_HEADER.pack(identifier, flags, 1, len(records), 0, 0), question, *records])
