"""Check in /proc/net/tcp of whether any socket listens on a given address and port.

A connection to a closed port must be refused as it would be without the proxy. The proxy would
accept it first and reset it later, which a health check would mistake for success.
"""

import socket

_LISTEN = "0A"
_MAPPED_WILDCARD = "0" * 32
_MAPPED = "0000000000000000FFFF0000"


def is_listening(address: str, port: int) -> bool:
    """Return whether a socket listens on an address and port. Return True if that is unknown."""
    number = int.from_bytes(socket.inet_aton(address), "little")
    wanted = {f"{number:08X}:{port:04X}", f"00000000:{port:04X}"}
    wanted6 = {f"{_MAPPED}{number:08X}:{port:04X}", f"{_MAPPED_WILDCARD}:{port:04X}"}
    try:
        return _in("/proc/net/tcp", wanted) or _in("/proc/net/tcp6", wanted6)
    except OSError:
        return True


def _in(path: str, wanted: set[str]) -> bool:
    """Search the start of a socket table, where the kernel lists all listening sockets."""
    try:
        with open(path) as lines:
            next(lines)
            for line in lines:
                _, local, _, state, _ = line.split(None, 4)
                if state != _LISTEN:
                    return False
                if local in wanted:
                    return True
    except FileNotFoundError:
        return False
    return False
