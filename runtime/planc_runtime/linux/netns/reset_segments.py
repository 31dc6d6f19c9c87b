"""Reset of this namespace's TCP sockets with RST segments, for kernels without SOCK_DESTROY.

A socket accepts RST only with the exact sequence number that it expects (RFC 5961). It states that
number in its reply to a segment outside its window. Both segments reach it through the loopback
interface, so no link fault affects them, and its program need not be running.
"""

import contextlib
import errno
import itertools
import select
import socket
import struct
import time
from collections.abc import Callable, Iterable, Mapping
from typing import NamedTuple

from planc_runtime.linux.netns import nftables, socket_filter
from planc_runtime.linux.netns.ethernet_frames import checksum
from planc_runtime.linux.netns.rtnetlink import LOOPBACK
from planc_runtime.linux.netns.tcp_segments import ACK, FIN, RST, SYN

_ETH_P_ALL = 3
_HEADER = struct.Struct("!4sIIBB6x")
_HANDSHAKE = (2, 3)
"""The states SYN_SENT and SYN_RECV."""
_STRIDE = 0x9E37_79B9
"""The distance between guesses. It exceeds any window, so two in a row are never both inside."""
_REPLY_WITHIN = 0.005
_ATTEMPTS, _PATIENCE = 8, 5.0
"""A reset fails only after both this many attempts and this many seconds."""
_MAX_READS = 1000


class Flow(NamedTuple):
    """The packed addresses and ports of a socket. The local port comes first."""

    local: bytes
    remote: bytes
    ports: bytes
    interface: int

    @property
    def is_ipv4(self) -> bool:
        return len(self.local) == 4

    @property
    def ip_header(self) -> int:
        return 20 if self.is_ipv4 else 40


def reset(remaining: Callable[[], Mapping[Flow, int]]) -> int:
    """Reset sockets until none remains, and return their number. Raises OSError.

    `remaining` lists them with their TCP states. Like SOCK_DESTROY, this sends RST to their peers.
    """
    if not (flows := remaining()):
        return 0
    count, deadline = len(flows), time.monotonic() + _PATIENCE
    with contextlib.ExitStack() as stack:
        tap = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(_ETH_P_ALL))
        stack.enter_context(tap).setblocking(False)
        sent: dict[Flow, int] = {}
        for attempt in itertools.count(1):
            for flow, state in flows.items():
                if (sequence := _try_reset(tap, flow, state, attempt * _STRIDE)) is not None:
                    sent[flow] = sequence
            flows = remaining()
            for flow in sent.keys() - flows.keys():
                # Without a socket, the kernel answers with RST at the acknowledged number.
                _deliver(flow, ACK, 0, sent.pop(flow))
            if not flows:
                break
            if attempt == 1:
                _hold_input(stack, flows)
            if attempt >= _ATTEMPTS and time.monotonic() > deadline:
                raise OSError(errno.ETIMEDOUT, "it stays open after RST", "connection")
    return count


def _try_reset(tap: socket.socket, flow: Flow, state: int, guess: int) -> int | None:
    """Return the socket's own next sequence number, or None if it did not reply."""
    ports = int.from_bytes(flow.ports, "big")
    socket_filter.accept_any(tap, (flow.ip_header, socket_filter.EQUALS, ports))
    _last_numbers(tap, flow)
    # The kernel limits the rate of its replies to bare ACKs, but not of those to FIN.
    _deliver(flow, SYN if state in _HANDSHAKE else FIN | ACK, guess, guess)
    waiting = select.poll()
    waiting.register(tap, select.POLLIN)
    waiting.poll(_REPLY_WITHIN * 1000)
    if (numbers := _last_numbers(tap, flow)) is None:
        return None
    _deliver(flow, RST, numbers[1], 0)
    return (_last_numbers(tap, flow) or numbers)[0]


def _last_numbers(tap: socket.socket, flow: Flow) -> tuple[int, int] | None:
    """Read what a socket has sent, and return the next sequence numbers of it and its peer."""
    found, packet = None, bytearray(flow.ip_header + _HEADER.size)
    with contextlib.suppress(BlockingIOError):
        for _ in range(_MAX_READS):
            length = tap.recv_into(packet, 0, socket.MSG_TRUNC)
            ports, sequence, expected, words, flags = _HEADER.unpack_from(packet, flow.ip_header)
            is_own = packet[: flow.ip_header].endswith(flow.local + flow.remote)
            if is_own and ports == flow.ports and flags & (ACK | RST) == ACK:
                size = length - flow.ip_header - (words >> 4) * 4 + bool(flags & (SYN | FIN))
                found = sequence + size, expected
    return found


def _deliver(flow: Flow, flags: int, sequence: int, acknowledged: int) -> None:
    """Give a socket of this namespace a segment in the name of its peer."""
    addresses, ports = flow.remote + flow.local, flow.ports[2:] + flow.ports[:2]
    segment = bytearray(_HEADER.pack(ports, sequence % 2**32, acknowledged % 2**32, 5 << 4, flags))
    pseudo_header = addresses + struct.pack("!HH", socket.IPPROTO_TCP, len(segment))
    struct.pack_into("!H", segment, 16, ~checksum(pseudo_header + segment) & 0xFFFF)
    if flow.is_ipv4:
        # The kernel fills in the length and the checksum.
        family, header = socket.AF_INET, struct.pack("!B7xBB2x", 0x45, 255, socket.IPPROTO_TCP)
    else:
        family = socket.AF_INET6
        header = struct.pack("!B3xHBB", 0x60, len(segment), socket.IPPROTO_TCP, 255)
    scope = () if flow.is_ipv4 else (0, flow.interface)
    target = (socket.inet_ntop(family, flow.local), 0, *scope)
    with socket.socket(family, socket.SOCK_RAW, socket.IPPROTO_RAW) as raw:
        raw.sendto(header + addresses + segment, target)


def _hold_input(stack: contextlib.ExitStack, flows: Iterable[Flow]) -> None:
    """Drop what the peers send, because a busy socket's number is outdated before RST arrives."""
    table = nftables.Table(nftables.INET, "planc_held", owned=True)
    stack.callback(table.close)
    table.add_set("held", 4)
    for ports in {flow.ports for flow in flows}:
        table.change("held", [ports[2:] + ports[:2]], [])
    own = nftables.match_meta(nftables.IN_INTERFACE, LOOPBACK)
    table.add_chain("input", nftables.LOCAL_IN, *own, nftables.accept())
    table.add_rule(
        "input",
        *nftables.match_protocol(socket.IPPROTO_TCP),
        nftables.payload(nftables.TRANSPORT_HEADER, 0, 4, nftables.register(0)),
        nftables.lookup("held", nftables.register(0)),
        nftables.drop(),
    )
