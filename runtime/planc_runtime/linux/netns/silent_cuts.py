"""Loss of single TCP connections without FIN or RST.

Their frames are dropped as they enter the bridge, before the switch could delay one past the fault.

Healing destroys the target's sockets before it removes that rule, so their RST is lost too.
"""

import socket
import struct
from collections import Counter
from collections.abc import Sequence

from planc_runtime.linux.netns import nftables, tcp_reset
from planc_runtime.linux.netns.bridge import Bridge
from planc_runtime.linux.netns.tcp_reset import End
from planc_runtime.linux.netns.traffic_steering import PortLink

_KEY = struct.Struct("!6s6sHH")
"""The MAC addresses of the receiver and the sender, and the ports of the sender and receiver."""
_SET = "lost"
_BEFORE_STEERING = -1
_KEYS_PER_MESSAGE = 500


class SilentCuts:
    def __init__(self, bridge: Bridge) -> None:
        self._bridge = bridge
        self._table = nftables.Table(nftables.NETDEV, "planc_lost")
        self._table.add_set(_SET, _KEY.size)
        self._watched: set[str] = set()
        self._users: Counter[bytes] = Counter()
        self._faults: dict[int, dict[str, list[End]]] = {}

    def begin(self, fault: int, links: Sequence[PortLink]) -> int:
        """Drop the frames of the connections that are open on links, and return their number."""
        lost = self._faults[fault] = tcp_reset.ends_on(self._bridge, links, tcp_reset.OPEN)
        for host, ends in lost.items():
            self._mute(host, ends, +1)
        return sum(map(len, lost.values()))

    def end(self, fault: int) -> None:
        for host, ends in self._faults.pop(fault).items():
            left = set(tcp_reset.ends_of(self._bridge, host, tcp_reset.SENDING))
            self._destroy(host, [end for end in ends if end in left], ends)

    def forget(self, host: str, ends: Sequence[End]) -> None:
        """Destroy ends of a host without telling their peers."""
        self._mute(host, ends, +1)
        self._destroy(host, ends, ends)

    def _destroy(self, host: str, ends: Sequence[End], muted: Sequence[End]) -> None:
        try:
            tcp_reset.destroy(self._bridge, {host: ends})
        finally:
            self._mute(host, muted, -1)

    def _mute(self, host: str, ends: Sequence[End], change: int) -> None:
        before, own = set(self._users), self._bridge.hosts[host].mac
        for name in {host, *(end.peer for end in ends)} - self._watched:
            self._watch(name)
        for end in ends:
            peer = self._bridge.hosts[end.peer].mac
            self._users[_KEY.pack(peer, own, *end.ports)] += change
            self._users[_KEY.pack(own, peer, *reversed(end.ports))] += change
        self._users = +self._users
        keys = list(before ^ set(self._users))
        for first in range(0, len(keys), _KEYS_PER_MESSAGE):
            some = keys[first : first + _KEYS_PER_MESSAGE]
            self._table.change(_SET, some if change > 0 else [], [] if change > 0 else some)

    def _watch(self, host: str) -> None:
        veth = self._bridge.hosts[host].veth
        self._table.add_chain(
            veth,
            nftables.INGRESS,
            *nftables.match_protocol(socket.IPPROTO_TCP),
            nftables.payload(nftables.LINK_HEADER, 0, 12, nftables.register(0)),
            nftables.payload(nftables.TRANSPORT_HEADER, 0, 4, nftables.register(3)),
            nftables.lookup(_SET, nftables.register(0)),
            nftables.drop(),
            device=veth,
            priority=_BEFORE_STEERING,
        )
        self._watched.add(host)
