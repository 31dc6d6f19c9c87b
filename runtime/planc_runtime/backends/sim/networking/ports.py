"""Table of the bound ports of a simulated host, with Linux's rules for binding and address
reuse.
"""

import math
import zlib
from dataclasses import dataclass
from typing import NamedTuple, Protocol

FIRST_EPHEMERAL = 32_768
LAST_PORT = 60_999
"""Linux's default range of ephemeral ports."""
TIME_WAIT = 60.0
"""Seconds for which a connection holds its port after it has closed first."""

WILDCARDS = frozenset({"", "0.0.0.0", "::"})
_FIRST_PURGE = 256


class Reuse(NamedTuple):
    """The options SO_REUSEADDR and SO_REUSEPORT of a socket."""

    address: bool = False
    port: bool = False


class Bound(Protocol):
    """A socket that holds a port."""

    address: str
    reuse: Reuse
    listening: bool


@dataclass(eq=False, slots=True)
class Accepted:
    """An accepted connection's claim on its listener's port. It can outlive both sockets."""

    address: str
    port: int
    reuse: Reuse
    until: float = math.inf
    listening: bool = False


class Ports:
    def __init__(self) -> None:
        self._bound: dict[tuple[str, int], list[Bound]] = {}
        """("tcp" or "udp", port) -> the sockets that are bound there."""
        self._accepted: list[Accepted] = []
        self._purge_at = _FIRST_PURGE
        self.next_ephemeral = FIRST_EPHEMERAL

    def find(self, kind: str, address: str, port: int, flow: object = None) -> Bound | None:
        """Return the socket that receives for an address; `flow` picks among those that share."""
        found = [
            each
            for each in self._bound.get((kind, port), ())
            if _overlap(each.address, address) and (each.listening or kind == "udp")
        ]
        if len(found) > 1:
            found = [each for each in found if each.address == address] or found
            if found[-1].reuse.port:
                return found[zlib.crc32(repr(flow).encode()) % len(found)]
        return found[-1] if found else None

    def is_free(self, kind: str, port: int, wanted: Bound, now: float) -> bool:
        """Return whether a socket may use a port. Both bind() and listen() check this."""
        holders = [each for each in self._bound.get((kind, port), ()) if each is not wanted]
        if kind == "tcp":
            holders += [each for each in self._accepted if each.port == port and each.until > now]
        return not any(_conflict(wanted, each) for each in holders)

    def bind(self, kind: str, port: int, bound: Bound, now: float) -> bool:
        """Bind a port. Returns False if it is in use."""
        free = self.is_free(kind, port, bound, now)
        if free:
            self._bound.setdefault((kind, port), []).append(bound)
        return free

    def unbind(self, kind: str, port: int, bound: Bound) -> None:
        existing = self._bound.get((kind, port), [])
        if bound in existing:
            existing.remove(bound)
        if not existing:
            self._bound.pop((kind, port), None)

    def accept(self, address: str, port: int, reuse: Reuse, now: float) -> Accepted:
        """Hold a port for a new connection, until the connection sets `until`."""
        if len(self._accepted) >= self._purge_at:
            self._accepted = [each for each in self._accepted if each.until > now]
            self._purge_at = _FIRST_PURGE + 2 * len(self._accepted)
        self._accepted.append(Accepted(address, port, reuse))
        return self._accepted[-1]

    def ephemeral(self, kind: str) -> int:
        """Return the next free port in rotation, as kernels do to avoid confusing late packets."""
        while True:
            port = self.next_ephemeral
            self.next_ephemeral = port + 1 if port < LAST_PORT else FIRST_EPHEMERAL
            if (kind, port) not in self._bound:
                return port


def _overlap(each: str, other: str) -> bool:
    return each == other or each in WILDCARDS or other in WILDCARDS


def _conflict(wanted: Bound, holder: Bound) -> bool:
    shares_address = wanted.reuse.address and holder.reuse.address and not holder.listening
    shares_port = wanted.reuse.port and holder.reuse.port
    return _overlap(wanted.address, holder.address) and not (shares_address or shares_port)
