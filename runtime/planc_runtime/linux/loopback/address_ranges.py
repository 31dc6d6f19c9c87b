"""Reservation of an exclusive loopback range 127.A.B.0/24 for the nodes of one test cluster.

Every address in 127.0.0.0/8 is local, needs no setup or privilege, and has all 65,535 ports, so a
node can keep the port numbers of its plan. Concurrent worlds (other terminals, xdist workers or
users) must not share a range.

The lock is the name of an abstract Unix socket. It disappears with the last process that holds the
socket and leaves no file. Like the loopback interface, it is scoped to the network namespace.
"""

import errno
import random
import socket

from planc_runtime.errors import CannotRun

_FIRST, _LAST = 64, 127
"""The range of the second octet, which avoids 127.0.0.1, 127.0.1.1 and 127.0.0.53."""
_NODES = 254


class AddressRange:
    """A reserved prefix. `socket` is the lock, which child processes inherit to keep it
    reserved.
    """

    def __init__(self, prefix: str, lock: socket.socket) -> None:
        self.prefix = prefix
        self.socket = lock
        self._given = 0

    @classmethod
    def take(cls) -> AddressRange:
        """Reserve a free prefix. Raises CannotRun if there is none.

        The search starts at a random position. A prefix is therefore rarely reused at once, and
        late packets of one world do not reach the next.
        """
        count = (_LAST - _FIRST + 1) * 256
        start = random.SystemRandom().randrange(count)
        for step in range(count):
            second, third = divmod((start + step) % count, 256)
            prefix = f"127.{_FIRST + second}.{third}"
            if (lock := _try(prefix)) is not None:
                return cls(prefix, lock)
        raise CannotRun(f"all {count} address ranges for local clusters are in use")

    def next_address(self) -> str:
        if self._given == _NODES:
            raise CannotRun(f"the backend 'local' supports at most {_NODES} nodes")
        self._given += 1
        return f"{self.prefix}.{self._given}"

    def release(self) -> None:
        self.socket.close()


def _try(prefix: str) -> socket.socket | None:
    lock = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    try:
        lock.bind(f"\0planc/{prefix}")
    except OSError as error:
        lock.close()
        if error.errno != errno.EADDRINUSE:
            raise
        return None
    return lock
