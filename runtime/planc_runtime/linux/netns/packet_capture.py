"""Capture of the heads of a host's TCP and UDP packets; see `interfaces.client_hosts`."""

import socket
import struct

from planc_runtime.interfaces.client_hosts import Packet
from planc_runtime.linux.netns.bridge import INTERFACE
from planc_runtime.linux.netns.tcp_segments import FIN, RST, SYN

_ALL_PROTOCOLS, _IPV4, _IPV6 = 0x0003, 0x0800, 0x86DD
_SOL_PACKET, _STATISTICS, _SO_TIMESTAMP = 263, 6, 29
_TIME = struct.Struct("@ll")
_HEAD = 160
"""The bytes that hold the longest headers and the status line of HTTP."""
_BATCH = 400
"""The most packets per read. The kernel drops the copies that do not fit its buffer, so a fast load
is sampled at a bounded cost."""


class PacketCapture:
    def __init__(self, descriptor: int) -> None:
        """Take over an unbound packet socket of the type SOCK_DGRAM."""
        self._socket = socket.socket(fileno=descriptor)
        self._socket.setblocking(False)
        self._socket.setsockopt(socket.SOL_SOCKET, _SO_TIMESTAMP, 1)
        self._socket.bind((INTERFACE, _ALL_PROTOCOLS))

    def read(self) -> tuple[list[Packet], bool]:
        packets, room = [], socket.CMSG_SPACE(_TIME.size)
        for _ in range(_BATCH):
            try:
                data, ancillary, _, (_, protocol, direction, *_) = self._socket.recvmsg(_HEAD, room)
            except BlockingIOError:
                break
            if protocol in (_IPV4, _IPV6):
                seconds, microseconds = _TIME.unpack(ancillary[0][2])
                is_sent = direction == socket.PACKET_OUTGOING
                packets.append(_parse(data, seconds + microseconds / 1e6, is_sent=is_sent))
        _, dropped = struct.unpack("@II", self._socket.getsockopt(_SOL_PACKET, _STATISTICS, 8))
        return [each for each in packets if each is not None], bool(dropped)

    def close(self) -> None:
        self._socket.close()


def _parse(packet: bytes, at: float, *, is_sent: bool) -> Packet | None:
    # A fault may have corrupted any byte.
    try:
        if packet[0] >> 4 == 4:
            start, size, protocol = (packet[0] & 0x0F) * 4, int.from_bytes(packet[2:4]), packet[9]
            peer = socket.inet_ntop(socket.AF_INET, packet[16:20] if is_sent else packet[12:16])
        else:
            start, size, protocol = 40, 40 + int.from_bytes(packet[4:6]), packet[6]
            peer = socket.inet_ntop(socket.AF_INET6, packet[24:40] if is_sent else packet[8:24])
        if protocol == socket.IPPROTO_TCP:
            flags, data = packet[start + 13], start + (packet[start + 12] >> 4) * 4
        elif protocol == socket.IPPROTO_UDP:
            flags, data = 0, start + 8
        else:
            return None
        source, target = struct.unpack_from("!HH", packet, start)
    except IndexError, ValueError, struct.error:
        return None
    ports = (source, target) if is_sent else (target, source)
    opens, closes = bool(flags & SYN), bool(flags & (FIN | RST))
    is_datagram = protocol == socket.IPPROTO_UDP
    return Packet(at, is_sent, peer, ports, is_datagram, opens, closes, packet[data:size])
