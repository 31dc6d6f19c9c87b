"""Client for a netfilter queue (NFQUEUE), in which the kernel holds packets until their verdict."""

import contextlib
import errno
import socket
import struct
from collections.abc import Iterator
from typing import NamedTuple

from planc_runtime.backends.kubernetes.agent.firewall import REFUSED_MARK, REINJECTED_MARK
from planc_runtime.linux.netns import netlink
from planc_runtime.linux.netns.nftables import LOCAL_OUT, big

_NETFILTER = 12
_PACKET, _VERDICT, _CONFIG = (3 << 8 | kind for kind in range(3))
_BIND, _COPY_PACKET = 1, 2
_DROP, _ACCEPT = 0, 1
_SO_RCVBUFFORCE, _SOL_NETLINK, _NO_ENOBUFS = 33, 270, 5
_NUMBERS = range(28780, 28844)
"""The queue numbers to try. A session of an earlier run may still have one."""
_MAX_PACKETS, _BUFFER = 65536, 32 << 20
_BATCH = 64
_SYN, _SYN_AND_ACK = 0x02, 0x12
_FRAGMENT_HEADER = 44


class Packet(NamedTuple):
    id: int
    outbound: bool
    peer: bytes
    """The address of the other host."""
    protocol: int
    ports: tuple[int, int] | None
    """The source port and the destination port of a TCP or UDP packet."""
    is_syn: bool
    hop_limit: int
    data: bytes
    is_syn_ack: bool = False


def parse_packet(id: int, outbound: bool, data: bytes) -> Packet:
    if data[0] >> 4 == 4:
        peer = data[16:20] if outbound else data[12:16]
        hop_limit, protocol, start = data[8], data[9], (data[0] & 0xF) * 4
    else:
        peer = data[24:40] if outbound else data[8:24]
        hop_limit, protocol, start = data[7], data[6], 40
        # IPv6 reassembles after the input hook. Only the first fragment has the ports.
        if protocol == _FRAGMENT_HEADER and len(data) > 48 and not data[42] | data[43] & 0xF8:
            protocol, start = data[40], 48
    has_ports = protocol in (socket.IPPROTO_TCP, socket.IPPROTO_UDP) and len(data) >= start + 4
    ports = struct.unpack_from("!HH", data, start) if has_ports else None
    flags = data[start + 13] if protocol == socket.IPPROTO_TCP and len(data) > start + 13 else 0
    is_syn, is_syn_ack = flags & _SYN_AND_ACK == _SYN, flags & _SYN_AND_ACK == _SYN_AND_ACK
    return Packet(id, outbound, peer, protocol, ports, is_syn, hop_limit, data, is_syn_ack)


class PacketQueue:
    def __init__(self) -> None:
        self._netlink = netlink.Netlink(_NETFILTER)
        self._socket = self._netlink.socket
        self._socket.setsockopt(_SOL_NETLINK, _NO_ENOBUFS, 1)
        _enlarge_buffer(self._socket)
        self.number = self._bind()
        self._raw_sockets: dict[int, socket.socket] = {}
        self._unsent = 0

    def fileno(self) -> int:
        return self._socket.fileno()

    def receive(self) -> Iterator[Packet]:
        """Yield a limited number of waiting packets. The kernel splits offloaded segments."""
        for _ in range(_BATCH):
            try:
                data = self._socket.recv(1 << 17, socket.MSG_DONTWAIT)
            except BlockingIOError:
                return
            for kind, _, body in netlink.messages(data):
                if kind == _PACKET:
                    fields = netlink.attributes(body[4:])
                    id, _, hook = struct.unpack_from("!IHB", fields[1])
                    yield parse_packet(id, hook == LOCAL_OUT, fields[10])

    def accept(self, packet: Packet) -> None:
        self._verdict(packet, _ACCEPT)

    def drop(self, packet: Packet) -> None:
        self._verdict(packet, _DROP)

    def refuse(self, packet: Packet) -> None:
        self._verdict(packet, _ACCEPT, big(3, REFUSED_MARK))

    def reinject(self, packet: Packet) -> None:
        """Send a copy of a packet to its destination, without queueing it again."""
        family = socket.AF_INET if len(packet.peer) == 4 else socket.AF_INET6
        destination = packet.data[16:20] if family == socket.AF_INET else packet.data[24:40]
        try:
            if family not in self._raw_sockets:
                raw = socket.socket(family, socket.SOCK_RAW, socket.IPPROTO_RAW)
                raw.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, REINJECTED_MARK)
                self._raw_sockets[family] = raw
            self._raw_sockets[family].sendto(
                packet.data, (socket.inet_ntop(family, destination), 0)
            )
        except OSError:
            self._unsent += 1

    def overrun(self) -> int:
        """Return the number of packets that were lost unintentionally."""
        with contextlib.suppress(OSError), open("/proc/net/netfilter/nfnetlink_queue") as queues:
            for fields in map(str.split, queues):
                if int(fields[0]) == self.number:
                    return self._unsent + int(fields[5]) + int(fields[6])
        return self._unsent

    def close(self) -> None:
        for each in (self._socket, *self._raw_sockets.values()):
            each.close()

    def _verdict(self, packet: Packet, verdict: int, more: bytes = b"") -> None:
        decision = netlink.attribute(2, struct.pack("!II", verdict, packet.id))
        self._socket.send(netlink.message(_VERDICT, 0, _header(self.number) + decision + more, 0))

    def _bind(self) -> int:
        settings = (
            netlink.attribute(1, struct.pack("!BxH", _BIND, 0))
            + netlink.attribute(2, struct.pack("!IB", 0xFFFF, _COPY_PACKET))
            + big(3, _MAX_PACKETS)
        )
        for number in _NUMBERS:
            try:
                self._netlink.request(_CONFIG, 0, _header(number) + settings, "NFQUEUE")
            except OSError as error:
                if error.errno not in (errno.EPERM, errno.EBUSY) or number == _NUMBERS[-1]:
                    raise
            else:
                break
        return number


def _header(queue: int) -> bytes:
    return struct.pack("!BBH", socket.AF_UNSPEC, 0, queue)


def _enlarge_buffer(receiver: socket.socket) -> None:
    try:
        receiver.setsockopt(socket.SOL_SOCKET, _SO_RCVBUFFORCE, _BUFFER)
    except OSError:
        receiver.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _BUFFER)
