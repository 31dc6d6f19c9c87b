"""Raw socket for link probes. Helper processes import this module without asyncio."""

import socket

ETHERTYPE = 0x88B5
"""The first IEEE 802 EtherType for local experiments."""
DISCARD_PORT = 9
"""The port of the TCP probes. It does not matter whether anything listens on it."""
_SOL_PACKET, _IGNORE_OUTGOING = 263, 23


def open_probe_socket(interface: str) -> socket.socket:
    """Open a probe socket on an interface of this thread's network namespace."""
    probes = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
    probes.setsockopt(_SOL_PACKET, _IGNORE_OUTGOING, 1)
    probes.bind((interface, ETHERTYPE))
    return probes
