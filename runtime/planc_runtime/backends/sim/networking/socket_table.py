"""Table of the simulated sockets behind the descriptors of programs.

A program's `socket.socket` has a real descriptor, which is never bound or connected. It holds the
options and reserves the number, and this table maps the number to the simulated state.
"""

import select
import socket
from dataclasses import dataclass
from select import poll as real_poll
from typing import TYPE_CHECKING, Any, Protocol
from weakref import ref

from planc_runtime.backends.sim.networking.sockets import FIRST_DESCRIPTOR, open_sockets
from planc_runtime.backends.sim.storage.real_filesystem import status

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.backends.sim.processes.process import Process

READABLE = select.POLLIN | select.POLLRDNORM
WRITABLE = select.POLLOUT | select.POLLWRNORM
ALWAYS = select.POLLERR | select.POLLHUP | select.POLLNVAL
"""The events that are reported even if they were not requested."""


class Endpoint(Protocol):
    """A listener, a connection or a UDP port."""

    process: Process
    changes: int
    """The number of times that new events may have occurred, for edge-triggered polls."""

    def events(self) -> int:
        """Return the events that poll(2) would report."""

    def close(self) -> None: ...


@dataclass(slots=True)
class _Entry:
    endpoint: Endpoint
    owner: ref[socket.socket] | None = None
    """The socket object that closes the descriptor when it is collected."""
    inode: int = 0
    """Identifies a descriptor without an owner, which can be closed and reused unnoticed."""


class SocketTable:
    def __init__(self) -> None:
        self._entries: dict[int, _Entry] = {}
        self._duplicated: dict[int, int] = {}
        """The number of additional descriptors, by the id of their endpoint."""

    def add(self, sock: socket.socket, endpoint: Endpoint) -> None:
        self._entries[sock.fileno()] = _Entry(endpoint, self._owner(sock))

    def _owner(self, sock: socket.socket) -> ref[socket.socket]:
        number = sock.fileno()
        return ref(sock, lambda _: self.close(number))

    def at(self, number: int) -> Any:
        """Return the endpoint of a descriptor, or None if the simulator has no state for it."""
        entry = self._entries.get(number)
        if entry is not None and entry.owner is None and entry.inode != _inode(number):
            self.close(number)
            return None
        return None if entry is None else entry.endpoint

    def of(self, sock: socket.socket) -> Any:
        """Return the endpoint of a socket, which from now on owns its descriptor."""
        endpoint = self.at(sock.fileno())
        if endpoint is not None and (entry := self._entries[sock.fileno()]).owner is None:
            entry.owner = self._owner(sock)
        return endpoint

    def detach(self, number: int) -> None:
        if (entry := self._entries.get(number)) is not None:
            entry.owner, entry.inode = None, _inode(number)

    def duplicate(self, number: int, copy: int) -> None:
        if (endpoint := self.at(number)) is not None:
            self._entries[copy] = _Entry(endpoint, None, _inode(copy))
            self._duplicated[id(endpoint)] = self._duplicated.get(id(endpoint), 0) + 1

    def forget(self, number: int) -> None:
        """Remove a descriptor without closing its endpoint."""
        self._entries.pop(number, None)

    def close(self, number: int) -> None:
        """Remove a descriptor, and close its endpoint if it was the last one."""
        if (entry := self._entries.pop(number, None)) is None:
            return
        endpoint = entry.endpoint
        if (others := self._duplicated.pop(id(endpoint), 0)) > 1:
            self._duplicated[id(endpoint)] = others - 1
        if not (others or endpoint.process.dead or endpoint.process.loop.is_closed()):
            endpoint.close()

    def events(self, number: int, mask: int) -> int:
        """Return the events of any descriptor, as poll(2) does without waiting."""
        if (endpoint := self.at(number)) is not None:
            return int(endpoint.events()) & (mask | ALWAYS)
        if number >= FIRST_DESCRIPTOR:
            if (sock := open_sockets.get(number)) is None:
                return select.POLLNVAL
            return mask & (WRITABLE | (READABLE if sock.readable() else 0))
        poller = real_poll()
        poller.register(number, mask & 0xFFFF)
        return sum(events for _, events in poller.poll(0))


def _inode(number: int) -> int:
    found = status(number)
    # On macOS, the inode of every TCP and UDP socket is 0.
    return -1 if found is None else found.st_ino


def descriptor_number(file: Any) -> int:
    """Return the descriptor of an integer or of an object with `fileno`, as `select` does."""
    if not (isinstance(file, int) or hasattr(file, "fileno")):
        raise TypeError("argument must be an int, or have a fileno() method.")
    number: int = file if isinstance(file, int) else file.fileno()
    if number < 0:
        raise ValueError(f"file descriptor cannot be a negative integer ({number})")
    return number
