"""Firewall rules that drop or refuse the traffic of one port from one host to another.

The rules are in the namespace of the receiving host. There they also see multicast datagrams,
reassembled fragments, and frames that passed through the switch instead of the bridge.
"""

import socket
import struct
from collections import Counter
from collections.abc import Iterable

from planc_host.system_calls import namespaces
from planc_runtime.linux.netns import nftables
from planc_runtime.linux.netns.bridge import Bridge

FilterEntry = tuple[str, str, str, int]
"""A set of the firewall, the sending host, the receiving host and a port number."""

CUT_TO, CUT_FROM, REFUSED_TO = "cut_to", "cut_from", "refused_to"
"""The sets. `to` matches the destination port of a packet, and `from` its source port."""
ANSWERS_FROM = "answers_from"
"""A set like `CUT_FROM`, which lets SYN-ACKs pass."""
_PORT_OFFSETS = {CUT_TO: 2, CUT_FROM: 0, ANSWERS_FROM: 0, REFUSED_TO: 2}
_KEY = struct.Struct("!6s2xH2x")
"""The sender's MAC address and a port, each padded to whole registers."""
_BEFORE_REFUSALS = -1
"""The priority of the chain. A dropped SYN must not reach the rule that refuses whole links."""


class PortFilter:
    def __init__(self, bridge: Bridge) -> None:
        self._bridge = bridge
        self._tables: dict[str, nftables.Table] = {}
        self._users: Counter[FilterEntry] = Counter()
        """The number of active faults that need each entry."""

    def add(self, entries: Iterable[FilterEntry]) -> None:
        for entry in entries:
            if not self._users[entry]:
                self._table(entry[2]).change(entry[0], [self._key(entry)], [])
            self._users[entry] += 1

    def remove(self, entries: Iterable[FilterEntry]) -> None:
        for entry in entries:
            if self._users[entry] == 1:
                self._table(entry[2]).change(entry[0], [], [self._key(entry)])
            self._users[entry] = max(0, self._users[entry] - 1)

    def counts(self, entries: list[FilterEntry]) -> list[int]:
        """Return the number of packets that each active entry has matched."""
        sets = {(name, target) for name, _, target, _ in entries}
        found = {(name, target): self._table(target).counts(name) for name, target in sets}
        return [found[entry[0], entry[2]][self._key(entry)] for entry in entries]

    def _key(self, entry: FilterEntry) -> bytes:
        return _KEY.pack(self._bridge.hosts[entry[1]].mac, entry[3])

    def _table(self, host: str) -> nftables.Table:
        if host not in self._tables:
            with namespaces.inside(self._bridge.hosts[host].network):
                self._tables[host] = _new_table()
        return self._tables[host]


def _new_table() -> nftables.Table:
    table = nftables.Table(nftables.INET, "planc_ports")
    for name in _PORT_OFFSETS:
        table.add_set(name, _KEY.size)
    first, *drops = (
        (*nftables.match_protocol(protocol), *_lookup(name), nftables.drop())
        for protocol in (socket.IPPROTO_TCP, socket.IPPROTO_UDP)
        for name in (CUT_TO, CUT_FROM)
    )
    table.add_chain("input", nftables.LOCAL_IN, *first, priority=_BEFORE_REFUSALS)
    refusal = (*nftables.match_syn(), *_lookup(REFUSED_TO), nftables.reject_with_reset())
    # No later rule concerns a SYN-ACK, except those that must spare it.
    spared = (*nftables.match_syn_ack(), nftables.accept())
    answers = (
        (*nftables.match_protocol(protocol), *_lookup(ANSWERS_FROM), nftables.drop())
        for protocol in (socket.IPPROTO_TCP, socket.IPPROTO_UDP)
    )
    for rule in (*drops, spared, *answers, refusal):
        table.add_rule("input", *rule)
    return table


def _lookup(name: str) -> tuple[bytes, ...]:
    return (
        nftables.payload(nftables.LINK_HEADER, 6, 6, nftables.register(0)),
        nftables.payload(nftables.TRANSPORT_HEADER, _PORT_OFFSETS[name], 2, nftables.register(2)),
        nftables.lookup(name, nftables.register(0)),
    )
