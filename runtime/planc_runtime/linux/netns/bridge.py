"""Linux bridge that connects the nodes' network namespaces and partitions them with nftables rules.

A host is a network namespace with one interface, used by a node, a load client or the test process.
All hosts connect to one bridge in a separate namespace, isolated from the real network and its
firewall. Neighbour entries are permanent and ports forward immediately, so the first packet between
two hosts is as fast as any other.
"""

import errno
import ipaddress
import os
import socket
import struct
import time
from collections.abc import Iterable
from dataclasses import dataclass, field

from planc_host.polling import poll
from planc_host.system_calls import namespaces
from planc_runtime.linux.netns import link_table, nftables
from planc_runtime.linux.netns.rtnetlink import LOOPBACK, Interfaces

NETWORK = ipaddress.ip_network("10.77.0.0/16")
NETWORK6 = ipaddress.ip_network("fd77::/64")
"""Unique local addresses (RFC 4193). Host n is 10.77.0.n and fd77::n, with n in hexadecimal."""
_LINK_LOCAL = ipaddress.ip_network("fe80::/64")
INTERFACE = "eth0"
BRIDGE = "hub"
_MULTICAST_ROUTES = (("224.0.0.0", 4), ("255.255.255.255", 32))
"""The routes for multicast and broadcast. Any other address is immediately unreachable."""
BACKOFF = "net.ipv4.tcp_rto_max_ms"
_BACKOFF_FILE = "/proc/sys/net/ipv4/tcp_rto_max_ms"
_BACKOFFS = (1.0, 120.0)
_DEFAULT_BACKOFF = 120.0
"""The range that the kernel accepts and its default (TCP_RTO_MAX), in seconds."""
_LINK_UP_TIMEOUT = 10.0
"""Seconds that a link may take to come up."""
_TICK = 0.0002

Pair = tuple[str, str]


@dataclass(slots=True)
class Host:
    name: str
    address: str
    address6: str | None
    """None if the kernel has no IPv6."""
    mac: bytes
    network: int
    """Descriptor of its network namespace."""
    veth: str
    """The name of the bridge-side end of its veth pair. `port` is the index of that interface."""
    port: int
    interfaces: Interfaces
    """The rtnetlink connection to the host's namespace."""
    index: int
    """The index of the host's interface in its namespace."""
    refusals: nftables.Table | None = None
    forwarded: dict[int, str] = field(default_factory=dict)
    """The host to which each port of its localhost leads; see `localhost_forwarding`."""

    @property
    def addresses(self) -> tuple[str, ...]:
        return (self.address,) if self.address6 is None else (self.address, self.address6)


class Bridge:
    """The bridge and its hosts. Create it inside the network namespace that it should occupy."""

    def __init__(self) -> None:
        self.network = namespaces.own_network()
        self.hosts: dict[str, Host] = {}
        self._numbers: dict[str, int] = {}
        self.without_ipv6 = ""
        """The reason why hosts have no IPv6 address, or an empty string if they have one."""
        self._interfaces = Interfaces()
        self._bridge = self._interfaces.add_bridge(BRIDGE)
        self._disable_autoconf(self._interfaces, self._bridge)
        self._interfaces.up(LOOPBACK)
        self._interfaces.up(self._bridge)
        self._links: link_table.LinkTable | OSError
        try:
            self._links = link_table.create()
        except OSError as error:
            self._links = error

    @property
    def links(self) -> link_table.LinkTable:
        """Raises OSError if the kernel cannot filter links. Hosts are connected all the same."""
        if isinstance(self._links, OSError):
            raise self._links
        return self._links

    def number(self, name: str) -> int:
        """Return the number from which a host's addresses are derived. The host need not exist
        yet.
        """
        return self._numbers.setdefault(name, len(self._numbers) + 1)

    def add(self, name: str, network: int | None = None) -> Host:
        """Create a host, or return the existing host of that name.

        The host gets a new network namespace unless `network` is the descriptor of one.
        """
        if name in self.hosts:
            return self.hosts[name]
        number = self.number(name)
        address = str(NETWORK[number])
        mac = b"\x02\x00" + ipaddress.ip_address(address).packed
        network = namespaces.new_network() if network is None else network
        veth = f"v{number}"
        port = self._interfaces.add_veth(veth, INTERFACE, mac, network)
        with namespaces.inside(network):
            interfaces = Interfaces()
            _allow_low_ports()
            _disable_router_solicitation()
        index = interfaces.index(INTERFACE)
        interfaces.up(LOOPBACK)
        interfaces.add_address(index, address, NETWORK.prefixlen)
        address6 = self._add_ipv6(interfaces, index, number)
        interfaces.up(index)
        for destination, prefix in _MULTICAST_ROUTES:
            interfaces.add_route(index, destination, prefix)
        host = Host(name, address, address6, mac, network, veth, port, interfaces, index)
        self._disable_autoconf(self._interfaces, port)
        if not isinstance(self._links, OSError):
            self._links.attach(veth, port)
        self._interfaces.up(port, bridge=self._bridge)
        self._add_neighbours(host)
        wait_until_up(interfaces, host.index)
        wait_until_up(self._interfaces, port)
        self._interfaces.forward(port)
        self.hosts[name] = host
        return host

    def limit_backoff(self, name: str, seconds: float | None) -> float:
        """Limit TCP's retransmission timeout for the new sockets of a host. None restores the
        default.

        Return the value that the kernel applied, which is at least one second. Raises OSError with
        the name of the setting if the kernel lacks it.
        """
        wanted = _DEFAULT_BACKOFF if seconds is None else seconds
        minimum, maximum = _BACKOFFS
        milliseconds = int(min(max(wanted, minimum), maximum) * 1000)
        with namespaces.inside(self.hosts[name].network):
            try:
                with open(_BACKOFF_FILE, "w") as file:
                    file.write(str(milliseconds))
                with open(_BACKOFF_FILE) as file:
                    return int(file.read()) / 1000
            except OSError as error:
                raise OSError(error.errno, error.strerror, BACKOFF) from None

    def cut(self, add: Iterable[Pair], remove: Iterable[Pair]) -> None:
        """Start dropping the packets of the pairs in `add`, and stop for those in `remove`."""
        self.links.change("cut", map(self.key, add), map(self.key, remove))

    def let_connect(self, add: Iterable[Pair], remove: Iterable[Pair]) -> None:
        """Change the partitioned pairs whose SYN-ACKs pass."""
        self.links.change("connecting", map(self.key, add), map(self.key, remove))

    def cut_packets(self) -> dict[Pair, int]:
        """Return the number of dropped packets for each partitioned pair."""
        ports = {host.port: host.name for host in self.hosts.values()}
        counts = self.links.counts("cut")
        pairs = {key: struct.unpack("=II", key) for key in counts}
        return {(ports[a], ports[b]): counts[key] for key, (a, b) in pairs.items()}

    def calls(self) -> list[Pair] | None:
        """Return the pairs of hosts between which a SYN or a datagram was sent, if it is known."""
        keys = None if isinstance(self._links, OSError) else self._links.calls()
        if keys is None:
            return None
        macs = {host.mac: host.name for host in self.hosts.values()}
        ports = {host.port: host.name for host in self.hosts.values()}
        if any(mac not in macs or port not in ports for port, mac in keys):
            return None  # A node has changed its MAC address, so a caller is unknown.
        return sorted((macs[mac], ports[port]) for port, mac in keys)

    def refuse(self, add: Iterable[Pair], remove: Iterable[Pair]) -> None:
        """Make the target of each pair in `add` reset new connections from the source."""
        changes: dict[str, tuple[list[bytes], list[bytes]]] = {}
        for position, pairs in enumerate((add, remove)):
            for source, target in pairs:
                key = _padded(self.hosts[source].mac)
                changes.setdefault(target, ([], []))[position].append(key)
        for target, (new, removed) in changes.items():
            self._refusals(self.hosts[target]).change("refused", new, removed)

    def refused_packets(self) -> dict[Pair, int]:
        names = {_padded(host.mac): host.name for host in self.hosts.values()}
        return {
            (names[key], target.name): count
            for target in self.hosts.values()
            if target.refusals is not None
            for key, count in target.refusals.counts("refused").items()
        }

    def key(self, pair: Pair) -> bytes:
        """Return the key of a pair in the link table: the two bridge ports that its frames pass."""
        source, target = pair
        return struct.pack("=II", self.hosts[source].port, self.hosts[target].port)

    def _add_ipv6(self, interfaces: Interfaces, index: int, number: int) -> str | None:
        """Assign a host's IPv6 addresses, or return None if IPv6 is disabled.

        Duplicate address detection is skipped, because it would delay the first packet.
        """
        try:
            # An address is useless if a seccomp filter forbids IPv6 sockets.
            socket.socket(socket.AF_INET6, socket.SOCK_DGRAM).close()
            interfaces.disable_address_generation(index)
            address = str(NETWORK6[number])
            interfaces.add_address(index, address, NETWORK6.prefixlen)
            interfaces.add_address(index, str(_LINK_LOCAL[number]), _LINK_LOCAL.prefixlen)
        except OSError as error:
            self.without_ipv6 = f"the kernel assigns no IPv6 address: {error.strerror}"
            return None
        return address

    def _disable_autoconf(self, interfaces: Interfaces, index: int) -> None:
        """Prevent an infrastructure interface from sending IPv6 autoconfiguration traffic."""
        try:
            interfaces.disable_address_generation(index)
        except OSError as error:
            self.without_ipv6 = f"the kernel has no IPv6: {error.strerror}"

    def _add_neighbours(self, new: Host) -> None:
        others = list(self.hosts.values())
        new.interfaces.add_neighbours(
            new.index, [(address, other.mac) for other in others for address in other.addresses]
        )
        for other in others:
            other.interfaces.add_neighbours(
                other.index, [(address, new.mac) for address in new.addresses]
            )

    def _refusals(self, host: Host) -> nftables.Table:
        if host.refusals is None:
            with namespaces.inside(host.network):
                host.refusals = _refusing_table()
        return host.refusals


def wait_until_up(interfaces: Interfaces, index: int) -> None:
    """Wait until an interface is up. Packets that are sent earlier would be lost."""
    deadline = time.monotonic() + _LINK_UP_TIMEOUT
    if not poll(lambda: interfaces.is_up(index), deadline=deadline, every=_TICK):
        raise OSError(errno.ENETDOWN, "the link stays down", INTERFACE)


def _padded(mac: bytes) -> bytes:
    """Pad a MAC address to whole words, as nf_tables stores it in registers."""
    return mac + b"\0\0"


def _refusing_table() -> nftables.Table:
    """Create the table that refuses IPv4 and IPv6 connections from the hosts in its set."""
    table = nftables.Table(nftables.INET)
    table.add_set("refused", 8)
    table.add_chain(
        "input",
        nftables.LOCAL_IN,
        *nftables.match_syn(),
        nftables.payload(nftables.LINK_HEADER, 6, 6, nftables.register(0)),
        nftables.lookup("refused", nftables.register(0)),
        nftables.reject_with_reset(),
    )
    return table


def _disable_router_solicitation() -> None:
    """Disable router solicitations, which would be counted as traffic of the system."""
    path = f"/proc/sys/net/ipv6/conf/{INTERFACE}/router_solicitations"
    if os.access(path, os.W_OK):
        with open(path, "w") as file:
            file.write("0")


def _allow_low_ports() -> None:
    """Allow unprivileged processes in this namespace to bind ports below 1024."""
    path = "/proc/sys/net/ipv4/ip_unprivileged_port_start"
    if os.access(path, os.W_OK):
        with open(path, "w") as file:
            file.write("0")
