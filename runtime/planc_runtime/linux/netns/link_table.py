"""The nftables table that filters every frame of the bridge once per outgoing port.

It drops the frames of the pairs of ports in the set `cut`, except the SYN-ACKs of those that are
also in the set `connecting`. It also drops what the switch delivers: marked frames, and the
multicast frames of pairs in the set `led`. IGMP and MLD reports are dropped first and not counted,
because they are not traffic of the system.

Before any of that, the kernel adds both ends of each SYN and UDP datagram to the set `calls`.
"""

import socket
import struct

from planc_runtime.linux.netns import ethernet_frames, nftables
from planc_runtime.linux.netns.nftables import register
from planc_runtime.linux.netns.probe_socket import DISCARD_PORT

_BEFORE_STEERING = -2
_CALL = struct.Struct("=I6s2x")
"""The outgoing port and the sender's MAC address. Steering can hide the incoming port."""


class LinkTable(nftables.Table):
    def __init__(self, family: int) -> None:
        super().__init__(family, "planc_links")
        for name in ("cut", "connecting", "led"):
            self.add_set(name, 8)
        self._records_calls = True
        try:
            self.add_set("calls", _CALL.size, dynamic=True)
        except OSError:
            self._records_calls = False

    def calls(self) -> list[tuple[int, bytes]] | None:
        """Return the called ports with each caller's MAC address, or None if none are recorded."""
        return list(map(_CALL.unpack, self.counts("calls"))) if self._records_calls else None

    def attach(self, veth: str, port: int) -> None:
        """Filter the frames of a new port of the bridge."""

    def _filter(self, chain: str, hook: int, *ports: bytes, device: str | None = None) -> None:
        """`ports` load the incoming and the outgoing port into the first two registers."""
        rules = (
            *(nftables.match_header(*e, register(0)) for e in ethernet_frames.MEMBERSHIP_REPORTS),
            nftables.match_meta(nftables.MARK, ethernet_frames.STEERED),
            (*ports, nftables.lookup("cut", register(0))),
            (*nftables.match_multicast(register(2)), *ports, nftables.lookup("led", register(0))),
        )
        self.add_chain(chain, hook, *rules[0], nftables.drop(), device=device)
        for rule in rules[1:]:
            self.add_rule(chain, *rule, nftables.drop())
        spared = (*nftables.match_syn_ack(), *ports, nftables.lookup("connecting", register(0)))
        sender = nftables.payload(nftables.LINK_HEADER, 6, 6, register(2))
        record = (*ports, sender, nftables.insert("calls", register(1)))
        try:
            self.prepend_rules(chain, [(*match, *record) for match in _match_calls()])
            self.prepend_rules(chain, [(*spared, nftables.accept())])
        except OSError:
            # Link faults must also work on a kernel that rejects these rules.
            self._records_calls = False


def _match_calls() -> list[tuple[bytes, ...]]:
    """Match datagrams, and SYNs other than the probes that verify a fault."""
    syn = nftables.match_syn()
    for port_offset in (0, 2):
        syn += (
            nftables.payload(nftables.TRANSPORT_HEADER, port_offset, 2, register(0)),
            nftables.differs(register(0), struct.pack("!H", DISCARD_PORT)),
        )
    return [syn, nftables.match_protocol(socket.IPPROTO_UDP)]


class _InBridge(LinkTable):
    def __init__(self) -> None:
        super().__init__(nftables.BRIDGE)
        source = nftables.meta(nftables.IN_INTERFACE, register(0))
        target = nftables.meta(nftables.OUT_INTERFACE, register(1))
        self._filter("forward", nftables.FORWARD, source, target)


class _OnPorts(LinkTable):
    """The fallback for a kernel without the bridge family, such as WSL 2's. It needs Linux 5.16.

    An egress hook does not know the incoming port, so each frame carries that as its mark.
    """

    def __init__(self) -> None:
        super().__init__(nftables.NETDEV)
        # A kernel without the hook must refuse now, and not when a host is added.
        self.add_chain("trial", nftables.EGRESS, nftables.accept(), device="lo")

    def attach(self, veth: str, port: int) -> None:
        mark = nftables.set_mark(port)
        self.add_chain(
            f"from_{veth}", nftables.INGRESS, *mark, device=veth, priority=_BEFORE_STEERING
        )
        source = nftables.meta(nftables.MARK, register(0))
        target = nftables.load(struct.pack("=I", port), register(1))
        self._filter(f"to_{veth}", nftables.EGRESS, source, target, device=veth)


def create() -> LinkTable:
    """Create the table in this namespace. Raises OSError if the kernel has neither kind."""
    try:
        return _InBridge()
    except OSError:
        return _OnPorts()
