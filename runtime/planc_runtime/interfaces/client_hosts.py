"""Interfaces through which the engine observes a test command, and diverts it from its cluster."""

from collections.abc import Collection, Mapping
from contextlib import AbstractContextManager
from typing import NamedTuple, Protocol, runtime_checkable


class Packet(NamedTuple):
    """A TCP segment or a UDP datagram that a host has sent or received."""

    at: float
    """Seconds since the epoch."""
    is_sent: bool
    peer: str
    """The address of the other host."""
    ports: tuple[int, int]
    """That of this host, and that of the peer."""
    is_datagram: bool
    opens: bool
    """Whether it asks for a connection, or accepts one."""
    closes: bool
    head: bytes
    """The first bytes of its data."""


class Capture(Protocol):
    def read(self) -> tuple[list[Packet], bool]:
        """Return the packets since the last call, and whether later ones had to be dropped."""

    def close(self) -> None: ...


@runtime_checkable
class ControlsClientHosts(Protocol):
    def capture(self, host: str) -> Capture | None:
        """Begin to copy the packets of a host. Return None if it has no network of its own."""

    def substitutes(
        self, host: str, addresses: Collection[str]
    ) -> AbstractContextManager[Mapping[str, str]]:
        """Provide an address on which a host can listen in place of each of some nodes' addresses.

        Where possible it is the same address, so that names lead there too. Other hosts notice
        nothing.
        """
