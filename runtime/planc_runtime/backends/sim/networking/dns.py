"""Simulated DNS resolver for the names of simulated hosts, localhost and numeric addresses."""

import ipaddress
import socket
from functools import lru_cache
from typing import Any

from planc_host.system_calls.error_texts import printed_as
from planc_runtime.backends.sim.host import Host
from planc_runtime.backends.sim.networking.network import Network

Info = tuple[socket.AddressFamily, socket.SocketKind, int, str, tuple[Any, ...]]

_KINDS = (
    (socket.SOCK_STREAM, socket.IPPROTO_TCP),
    (socket.SOCK_DGRAM, socket.IPPROTO_UDP),
)


def resolve(
    network: Network,
    caller: Host,
    host: bytes | str | None,
    port: bytes | str | int | None,
    *,
    family: int = 0,
    type: int = 0,
    flags: int = 0,
) -> list[Info]:
    """Implement getaddrinfo(3) for one host. Raises socket.gaierror."""
    if isinstance(host, bytes):
        host = host.decode("idna")
    addresses = _addresses(network, caller, host, flags)
    version = socket.AF_INET6 if ":" in addresses[0] else socket.AF_INET
    if family not in (0, version):
        raise socket.gaierror(
            printed_as(socket.EAI_ADDRFAMILY, -9), "Address family for hostname not supported"
        )
    number = _port(port)
    rest = (number, 0, 0) if version == socket.AF_INET6 else (number,)
    return [
        (version, kind, protocol, "", (address, *rest))
        for address in addresses
        for kind, protocol in _KINDS
        if type in (0, kind) or (type & 0xF) == kind
    ]


def _addresses(network: Network, caller: Host, host: str | None, flags: int) -> list[str]:
    if not host:
        return ["0.0.0.0" if flags & socket.AI_PASSIVE else "127.0.0.1"]
    if (numeric := _numeric(host)) is not None:
        return [numeric]
    if flags & socket.AI_NUMERICHOST:
        raise socket.gaierror(printed_as(socket.EAI_NONAME, -2), "Name or service not known")
    if host == "localhost" or host.endswith(".localhost"):
        return ["127.0.0.1"]
    if caller.denies("unresolved", not caller.resolves):
        raise socket.gaierror(
            printed_as(socket.EAI_AGAIN, -3), "Temporary failure in name resolution"
        )
    found = network.hosts.get(host.rstrip(".")) or network.hosts.get(host.lower())
    addresses = [found.address] if found else network.names.lookup(host.rstrip(".").lower())
    if not addresses:
        raise socket.gaierror(printed_as(socket.EAI_NONAME, -2), "Name or service not known")
    return addresses


@lru_cache(maxsize=1024)
def _numeric(host: str) -> str | None:
    """Return the canonical form of a numeric address, or None for a name."""
    try:
        return str(ipaddress.ip_address(host))
    except ValueError:
        return None


def _port(port: bytes | str | int | None) -> int:
    if isinstance(port, bytes):
        port = port.decode("ascii")
    if port is None or port == "":
        return 0
    try:
        return int(port)
    except ValueError:
        try:
            return socket.getservbyname(str(port))
        except OSError:
            raise socket.gaierror(
                printed_as(socket.EAI_SERVICE, -8), "Servname not supported for ai_socktype"
            ) from None


def reverse(network: Network, address: str) -> str:
    """Return the name of the host that has an address, or the address itself if there is none."""
    for host in network.hosts.values():
        if host.address == address:
            return host.name
    return address
