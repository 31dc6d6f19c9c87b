"""The hosts that `--allow-host` names, and the record of connections to any other host."""

import contextlib
import ipaddress
import socket
import time
from collections.abc import Sequence
from pathlib import Path

from planc_runtime.errors import CannotRun
from planc_vocabulary.server_addresses import Address, parse_address

DNS_PORT = 53
_RESOLVE_INTERVAL = 1.0
"""The least time between two lookups of the allowed names."""


class AllowedHosts:
    def __init__(self, texts: Sequence[str]) -> None:
        try:
            self._named = [parse_address(text) for text in texts]
        except ValueError as error:
            raise CannotRun(f"`--allow-host` needs HOST or HOST:PORT: {error}") from None
        self._addresses = {each for each in self._named if _is_ip(each.host)}
        self._names = [each for each in self._named if each not in self._addresses]
        if self._names:
            self._addresses.update(Address(each, DNS_PORT) for each in _name_servers())
        self._resolved_at = -_RESOLVE_INTERVAL
        self.refused: dict[Address, None] = {}

    def names(self, address: Address) -> bool:
        """Return whether the command line names this host as it is written. It makes no lookup."""
        return address in self._named or Address(address.host) in self._named

    def permits(self, address: Address) -> bool:
        """Return whether a connection to an IP address and port is allowed."""
        wanted = {address, Address(address.host)}
        # The addresses behind a name, such as that of a load balancer, can change.
        is_due = time.monotonic() - self._resolved_at >= _RESOLVE_INTERVAL
        if is_due and self._addresses.isdisjoint(wanted):
            self.resolve()
        return not self._addresses.isdisjoint(wanted)

    def resolve(self) -> None:
        for host, port in self._names:
            with contextlib.suppress(OSError):
                found = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
                self._addresses.update(Address(plain_ip(str(e[4][0])), port) for e in found)
        self._resolved_at = time.monotonic()


def plain_ip(text: str | bytes) -> str:
    """Return the shortest form of an IP address, without a zone. A mapped address becomes IPv4."""
    address = ipaddress.ip_address(text.partition("%")[0] if isinstance(text, str) else text)
    return str(getattr(address, "ipv4_mapped", None) or address)


def _is_ip(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


def _name_servers() -> list[str]:
    try:
        lines = Path("/etc/resolv.conf").read_text("utf-8", "replace").splitlines()
    except OSError:
        return []
    rows = [row for row in map(str.split, lines) if len(row) > 1 and row[0] == "nameserver"]
    return [plain_ip(row[1]) for row in rows if _is_ip(row[1])]
