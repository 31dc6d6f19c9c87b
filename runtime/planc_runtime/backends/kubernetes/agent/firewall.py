"""The agent's own nf_tables table, which sends the packets of selected peers to a packet queue.

Three independent mechanisms end its effect. The kernel deletes the table when the agent exits, a
queue without a reader passes all packets, and every set element expires unless it is renewed.
"""

import contextlib
import socket
import struct
from collections.abc import Collection

from planc_runtime.linux.netns import nftables
from planc_runtime.linux.netns.netlink import attribute, text

REFUSED_MARK, REINJECTED_MARK = 0x706C_0001, 0x706C_0002
"""The packet marks of a SYN that must be reset, and of a packet that the agent has sent."""

_REGISTER = nftables.register(0)
_PRIORITY = -300
"""The priority `raw`, which precedes connection tracking and address translation."""
_ADDRESS_TYPES = {4: (7, socket.AF_INET), 16: (8, socket.AF_INET6)}
"""For each length of an address: its nf_tables data type and its family."""
_CHAINS = {
    "input": (nftables.LOCAL_IN, {4: 12, 16: 8}),
    "output": (nftables.LOCAL_OUT, {4: 16, 16: 24}),
}
"""For each chain: its hook, and the offset of the peer's address by address length."""
_PROTOCOL_TYPE = 12
_BYPASS = 1


class Firewall:
    def __init__(self, queue: int) -> None:
        name = f"planc_{queue}"
        try:
            self._table = nftables.Table(nftables.INET, name, owned=True)
        except OSError:
            self._table = nftables.Table(nftables.INET, name)
        table = self._table
        table.add_chain(
            "refuse",
            nftables.LOCAL_IN,
            *_match_mark(REFUSED_MARK),
            *nftables.match_syn(),
            nftables.reject_with_reset(),
            priority=_PRIORITY + 1,
        )
        for chain, (hook, offsets) in _CHAINS.items():
            table.add_chain(
                chain, hook, *_match_mark(REINJECTED_MARK), nftables.accept(), priority=_PRIORITY
            )
            for length, (key_type, family) in _ADDRESS_TYPES.items():
                table.add_set(f"{chain}_{length}", length, key_type=key_type, timeouts=True)
                self._add_queue_rule(
                    chain,
                    queue,
                    nftables.meta(nftables.IP_VERSION, _REGISTER),
                    nftables.equals(_REGISTER, bytes([family])),
                    nftables.payload(nftables.NETWORK_HEADER, offsets[length], length, _REGISTER),
                    nftables.lookup(f"{chain}_{length}", _REGISTER),
                )
            table.add_set(f"{chain}_new", 1, key_type=_PROTOCOL_TYPE, timeouts=True)
            for match in (nftables.match_syn(), nftables.match_protocol(socket.IPPROTO_UDP)):
                self._add_queue_rule(
                    chain,
                    queue,
                    *match,
                    nftables.meta(nftables.PROTOCOL, _REGISTER),
                    nftables.lookup(f"{chain}_new", _REGISTER),
                )

    def select(
        self,
        sources: Collection[bytes],
        targets: Collection[bytes],
        new_flows: tuple[bool, bool],
        seconds: float,
    ) -> None:
        """Queue the packets from and to some addresses for a limited time.

        `new_flows` adds the inbound and the outbound SYN and UDP packets of all addresses.
        """
        batch = []
        for chain, addresses, new in zip(_CHAINS, (sources, targets), new_flows, strict=True):
            for length in _ADDRESS_TYPES:
                keys = [address for address in addresses if len(address) == length]
                batch += self._table.replacement(f"{chain}_{length}", keys, seconds)
            protocols = [bytes([socket.IPPROTO_TCP]), bytes([socket.IPPROTO_UDP])] if new else []
            batch += self._table.replacement(f"{chain}_new", protocols, seconds)
        self._table.commit(batch)

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self._table.delete()
        self._table.close()

    def _add_queue_rule(self, chain: str, queue: int, *match: bytes) -> None:
        """Add a rule with the `queue` statement, or with iptables' target if that is missing."""
        numbers = enumerate((queue, 1, _BYPASS), 1)
        statement = nftables.expression(
            "queue", *(attribute(kind, struct.pack(">H", value)) for kind, value in numbers)
        )
        options = attribute(3, struct.pack("=HHH2x", queue, 1, _BYPASS))
        target = nftables.expression("target", text(1, "NFQUEUE"), nftables.big(2, 3), options)
        try:
            self._table.add_rule(chain, *match, statement)
        except OSError:
            self._table.add_rule(chain, *match, target)


def _match_mark(mark: int) -> tuple[bytes, ...]:
    return (
        nftables.meta(nftables.MARK, _REGISTER),
        nftables.equals(_REGISTER, struct.pack("=I", mark)),
    )
