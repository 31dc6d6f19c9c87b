"""Interface through which `planc init` sees what the nodes have tried to reach in vain."""

from collections.abc import Sequence
from typing import NamedTuple, Protocol, runtime_checkable

LOCALHOST = "localhost"


class FailedConnection(NamedTuple):
    """A place that has accepted none of a host's TCP connections, or a name that does not exist."""

    client: str
    host: str
    """`LOCALHOST`, a host of the test network, an address outside it, or the unknown name."""
    port: int
    """It is 0 for an unknown name."""


@runtime_checkable
class WatchesConnections(Protocol):
    def watch_connections(self, hosts: Sequence[str]) -> bool:
        """Begin to record the connections of some hosts. Return whether that is possible here."""

    def failed_connections(self) -> list[FailedConnection]:
        """Return those of the watched hosts so far."""
