"""Selection of free TCP ports for nodes, and a check that names the process which holds a busy
port.
"""

import errno
import socket
from collections.abc import Callable, Mapping

from planc_runtime.errors import CannotRun
from planc_runtime.linux.process import procfs

_OTHER_PORT_HINT = "choose another port in the service's `ports`"


def choose(address: str) -> int:
    """Return a TCP port of `address` that was free just now."""
    with socket.socket() as probe:
        probe.bind((address, 0))
        port: int = probe.getsockname()[1]
    return port


def require_free(
    node: str, address: str, ports: Mapping[str, int], owner: Callable[[int], str | None]
) -> None:
    """Raise CannotRun if a node could not listen on one of its TCP ports.

    `owner` returns the name of the node that a pid belongs to, if any. Like a server, the check
    uses SO_REUSEADDR, so only a listener blocks a port and connections in TIME_WAIT do not.
    """
    for name, port in ports.items():
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind((address, port))
            except PermissionError:
                raise CannotRun(
                    f"node {node!r} may not listen on port {port} ({name}): it is privileged",
                    help="choose a port above 1023 in the service's `ports`",
                ) from None
            except OSError as error:
                if error.errno != errno.EADDRINUSE:
                    raise
                description = f"port {port} ({name}) of node {node!r} at {address}"
                raise _port_in_use_error(description, _listener(address, port), owner) from None


def _port_in_use_error(
    description: str, pid: int | None, owner: Callable[[int], str | None]
) -> CannotRun:
    if pid is None:
        return CannotRun(f"{description} is taken", help=_OTHER_PORT_HINT)
    holder = f"pid {pid}: {procfs.command_line(pid) or 'unknown program'}"
    if (neighbour := owner(pid)) is not None:
        return CannotRun(
            f"{description} is taken by node {neighbour!r} ({holder})",
            help="every node must listen on its own address, {node.ip}, not on all of them",
        )
    return CannotRun(
        f"{description} is taken by {holder}", help=f"stop that program, or {_OTHER_PORT_HINT}"
    )


def _listener(address: str, port: int) -> int | None:
    """Return the pid that listens on the address or on a wildcard address, if it is accessible."""
    blocking = {f"{host}:{port}" for host in (address, "0.0.0.0", "[::]")}
    listeners = procfs.listeners("self")
    return procfs.holder_of({inode for inode in listeners if listeners[inode] in blocking})
