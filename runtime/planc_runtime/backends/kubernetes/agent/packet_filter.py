"""The verdicts of the active link faults on the packets that the firewall has queued."""

import heapq
import itertools
import socket
from collections.abc import Collection, Iterable
from typing import Protocol

from planc_runtime.backends.kubernetes.agent.link_end import (
    OBSERVER_HOP_LIMIT,
    LinkEnd,
    LinkEndSpec,
    key_of,
)
from planc_runtime.backends.kubernetes.agent.packet_queue import Packet
from planc_runtime.linux.netns.ethernet_frames import VNET_HEADER
from planc_runtime.linux.netns.rtnetlink import packed_address

HOLD_LIMIT = 8.0
"""The seconds for which packets of an unknown address wait for a replaced pod to be identified."""
_FRAME_HEADER = bytes(VNET_HEADER + 14)
"""`Link` measures Ethernet frames, and the queue delivers IP packets."""


class Verdicts(Protocol):
    def accept(self, packet: Packet) -> None: ...
    def drop(self, packet: Packet) -> None: ...
    def refuse(self, packet: Packet) -> None: ...
    def reinject(self, packet: Packet) -> None: ...


class PacketFilter:
    def __init__(self, verdicts: Verdicts) -> None:
        self._verdicts = verdicts
        self.ends: dict[str, LinkEnd] = {}
        self._by_peer: dict[tuple[bool, bytes], list[LinkEnd]] = {}
        self._observer_ports: set[int] = set()
        """The runner's ports of the connections that carry status probes."""
        self._delayed: list[tuple[float, int, Packet, bool, list[LinkEnd]]] = []
        self._order = itertools.count()
        self.holds = (False, False)
        """Whether new inbound and outbound flows of unknown addresses are held."""
        self._known: Collection[bytes] = ()
        self._held: dict[tuple[bool, bytes], tuple[float, list[Packet]]] = {}
        self.passed: set[tuple[bool, bytes]] = set()
        """The directions and unknown addresses whose packets were held for too long."""

    def configure(
        self,
        specs: Iterable[LinkEndSpec],
        holds: tuple[bool, bool],
        known: Collection[bytes],
        now: float,
    ) -> None:
        """Replace all rules. A rule that stays keeps its counters and its random generator."""
        previous, self.ends, self._by_peer = self.ends, {}, {}
        for spec in specs:
            end = self.ends[key_of(spec)] = previous.get(key_of(spec)) or LinkEnd(spec)
            end.spec = spec
            for address in spec["addresses"]:
                peer = (spec["outbound"], packed_address(address)[1])
                self._by_peer.setdefault(peer, []).append(end)
        self.holds, self._known = holds, known
        self.passed = {each for each in self.passed if holds[each[0]]}
        for peer in [each for each in self._held if not self._must_hold(*each)]:
            for packet in self._held.pop(peer)[1]:
                self.handle(packet, now)

    def peers(self, outbound: bool) -> set[bytes]:
        """Return the addresses whose packets in one direction must be queued."""
        found = {address for direction, address in self._by_peer if direction == outbound}
        # Only its inbound packets show that a connection carries status probes.
        runner = {peer[1] for peer, ends in self._by_peer.items() if ends[0].spec["peer_is_runner"]}
        return found if outbound else found | runner

    def handle(self, packet: Packet, now: float) -> None:
        peer = (packet.outbound, packet.peer)
        if self._is_observation(packet):
            self._verdicts.accept(packet)
        elif ends := self._by_peer.get(peer):
            self._apply(packet, ends, now)
        elif self._must_hold(*peer):
            self._held.setdefault(peer, (now + HOLD_LIMIT, []))[1].append(packet)
        else:
            self._verdicts.accept(packet)

    def release_due(self, now: float) -> float | None:
        """Release the packets whose time has come, and return the time of the next one."""
        while self._delayed and self._delayed[0][0] <= now:
            _, _, packet, in_queue, ends = heapq.heappop(self._delayed)
            for end in ends:
                end.link.queued -= 1
            current = self._by_peer.get((packet.outbound, packet.peer), ())
            is_cut = any(end.cuts(packet) for end in current)
            if in_queue:
                (self._verdicts.drop if is_cut else self._verdicts.accept)(packet)
            elif not is_cut:
                self._verdicts.reinject(packet)
        for peer in [peer for peer, (due, _) in self._held.items() if due <= now]:
            self.passed.add(peer)
            for packet in self._held.pop(peer)[1]:
                self._verdicts.accept(packet)
        times = [due for due, _ in self._held.values()] + [each[0] for each in self._delayed[:1]]
        return min(times, default=None)

    def _must_hold(self, outbound: bool, address: bytes) -> bool:
        is_local = address[0] == 127 if len(address) == 4 else address == bytes(15) + b"\1"
        return (
            self.holds[outbound]
            and not is_local
            and address not in self._known
            and (outbound, address) not in self.passed
        )

    def _is_observation(self, packet: Packet) -> bool:
        ends = self._by_peer.get((False, packet.peer)) or self._by_peer.get((True, packet.peer))
        if not ends or not ends[0].spec["peer_is_runner"] or packet.ports is None:
            return False
        if packet.outbound:
            return packet.ports[1] in self._observer_ports
        # Each router lowers the hop limit by one, and the usual defaults are 64 and 128.
        if packet.hop_limit > OBSERVER_HOP_LIMIT - 64:
            self._observer_ports.add(packet.ports[0])
            return True
        self._observer_ports.discard(packet.ports[0])
        return False

    def _apply(self, packet: Packet, ends: list[LinkEnd], now: float) -> None:
        if packet.is_syn and packet.ports and packet.ports[0] == ends[0].spec["probe_port"]:
            for end in ends:
                end.link.counts["probes"] += 1
            # A probe must reach the target's agent, but never its service.
            forward = packet.outbound and ends[0].spec["peer_has_agent"]
            (self._verdicts.accept if forward else self._verdicts.drop)(packet)
            return
        ends = [end for end in ends if end.matches(packet)]
        if cuts := [end for end in ends if end.cuts(packet)]:
            for end in cuts:
                end.link.counts["cut off"] += 1
            self._verdicts.drop(packet)
        elif packet.is_syn and (refusals := [end for end in ends if _refuses(end, packet)]):
            for end in refusals:
                end.link.counts["refused"] += 1
            self._verdicts.refuse(packet)
        else:
            self._shape(packet, [end for end in ends if end.shapes(packet)], now)

    def _shape(self, packet: Packet, ends: list[LinkEnd], now: float) -> None:
        times, frame = [now], _FRAME_HEADER + packet.data
        for end in ends:
            times = [due for start in times for due, _ in end.link.carry(frame, start)]
        # TCP sends only a few segments while earlier ones are still in its host's queues. The
        # original is therefore dropped, and a copy is sent later.
        detach = packet.outbound and packet.protocol == socket.IPPROTO_TCP
        in_queue = bool(times) and not (detach and times[0] > now)
        if not in_queue:
            self._verdicts.drop(packet)
        for due in times:
            if in_queue and due <= now:
                self._verdicts.accept(packet)
            else:
                for end in ends:
                    end.link.queued += 1
                heapq.heappush(self._delayed, (due, next(self._order), packet, in_queue, ends))
            in_queue = False


def _refuses(end: LinkEnd, packet: Packet) -> bool:
    ports = end.spec["fault_ports"]
    if not end.spec["refuse"] or packet.ports is None:
        return False
    return (ports is None or packet.ports[1] == ports[1]) and not packet.outbound
