"""Model of a one-way network link between two hosts: latency, loss and other impairments.

TCP never loses a segment permanently. Loss and corruption become retransmission delay, and a
partition becomes a wait until it is healed. Datagrams are actually lost, duplicated, reordered or
corrupted.
"""

import random
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.backend_support.packet_delay_threshold import DELAY_THRESHOLD
from planc_runtime.interfaces.fault_rules import (
    LinkRule,
    Ports,
    combine_link_rules,
    probability_of_any,
)

RTO = 0.2
"""Linux's minimum retransmission timeout in seconds. It doubles with each attempt."""
RTO_MAX = 1.0
"""Cap of the back-off. Linux waits up to 120 s, which hides how fast a system itself recovers."""
SEGMENT = 1460
"""Bytes of payload in one Ethernet frame."""
LOOPBACK_LATENCY = (0.000_02, 0.000_05)
LAN_LATENCY = (0.000_2, 0.001)
"""Minimum and maximum latency in seconds, within a host and between hosts of one data centre."""
BESIDES_SENT = "besides sent"
"""The count of the packets that a fault has met, but that "sent" has not counted during it: those
already in flight, the further frames of a segment, retransmissions and copies."""


@dataclass(slots=True)
class StalledSegments:
    """Segments of one connection that wait for a partition to be healed."""

    since: float
    segments: list[tuple[Callable[..., object], tuple[Any, ...]]] = field(default_factory=list)


class Link:
    """The link from one host to another. The reverse direction is a separate link."""

    def __init__(self, source: str, target: str, seed: str) -> None:
        self.source = source
        self.target = target
        self.random = random.Random(seed)
        self.boundaries = random.Random(f"{seed}/boundaries")
        """Random source for read boundaries. It is separate so that it does not change
        latencies.
        """
        self.counts: Counter[str] = Counter()
        """Packet counts (sent, cut off, dropped, delayed, held up, duplicated, reordered,
        corrupted), and the number of refused connections. See also `BESIDES_SENT`.
        """
        self.stalled: dict[Any, StalledSegments] = {}
        self.lanes: dict[tuple[int, int], Link] = {}
        """The parts of this link for the ports that have had a fault, by source and target port."""
        self._rules: list[LinkRule] = []
        self._port_rules: list[tuple[LinkRule, Ports]] = []
        self._faulted_ports: set[tuple[str, int]] = set()
        self._whole = self
        self._ports = (0, 0)
        self._least, greatest = LOOPBACK_LATENCY if source == target else LAN_LATENCY
        self._spread = greatest - self._least
        self._free_at = 0.0
        self.impaired = False
        self._merge()

    def lane(self, source_port: int, target_port: int) -> Link:
        """Return the part of the link that carries the packets between two ports.

        That is the link itself until one of the ports has a fault of its own.
        """
        if not self._faulted_ports:
            return self
        key = (
            source_port if (self.source, source_port) in self._faulted_ports else 0,
            target_port if (self.target, target_port) in self._faulted_ports else 0,
        )
        if not any(key):
            return self
        if key not in self.lanes:
            lane = self.lanes[key] = Link(self.source, self.target, "")
            lane.random, lane.boundaries = self.random, self.boundaries
            lane._whole, lane._ports = self, key
            lane._merge()
        return self.lanes[key]

    def parts(self, ports: Ports | None = None) -> list[Link]:
        """Return the link and its lanes, or only the lanes of one port."""
        if ports is None:
            return [self, *self.lanes.values()]
        return [lane for lane in self.lanes.values() if lane._carries(ports)]

    def _carries(self, ports: Ports) -> bool:
        source_port, target_port = self._ports
        return ports.get(self.source) == source_port or ports.get(self.target) == target_port

    def add(self, rule: LinkRule, ports: Ports | None = None) -> None:
        if ports is None:
            self._rules.append(rule)
        else:
            self._port_rules.append((rule, ports))
            self._faulted_ports.update(ports.items())
        for part in self.parts():
            part._merge()

    def remove(self, rule: LinkRule, ports: Ports | None = None) -> None:
        if ports is not None:
            self._port_rules.remove((rule, ports))
        else:
            for index, each in enumerate(self._rules):
                if each is rule:
                    del self._rules[index]
                    break
        for part in self.parts():
            part._merge()

    def _merge(self) -> None:
        whole = self._whole
        own = [rule for rule, ports in whole._port_rules if self._carries(ports)]
        rules = [*whole._rules, *own]
        self.impaired = bool(rules)
        self.rule = combine_link_rules(rules)
        self.lost = probability_of_any((self.rule.loss, self.rule.corrupt))
        """The probability that a segment does not arrive. TCP treats a corrupted one as lost."""
        self.stops = self.rule.cut or self.lost >= 1.0
        self._queue = self if any(rule.rate == self.rule.rate for rule in own) else whole
        """The link in whose queue packets wait. Lanes share the bandwidth of the whole link."""
        caps = [rule.retransmit for rule in rules if rule.retransmit is not None]
        self.longest = min(caps, default=RTO_MAX)
        """The upper limit of the retransmission back-off, in seconds."""

    def latency(self, now: float, size: int) -> float:
        """Return the transit time in seconds of a packet that is neither lost nor stalled."""
        seconds = self._least + self._spread * self.random.random()
        if self.impaired:
            if self.rule.delay or self.rule.jitter:
                self.counts["delayed"] += 1
                jitter = self.rule.jitter * (-1.0 + 2.0 * self.random.random())
                seconds += max(0.0, self.rule.delay + jitter)
            if self.rule.rate is not None:
                queue = self._queue
                queue._free_at = max(now, queue._free_at) + size * 8 / self.rule.rate
                seconds += queue._free_at - now
                self.counts["held up"] += queue._free_at - now >= DELAY_THRESHOLD
        return seconds

    def segment(self, now: float, size: int) -> float:
        """Return the seconds until a TCP segment of `size` bytes arrives, including
        retransmissions.

        Do not call this on a link that delivers nothing.
        """
        self.counts["sent"] += 1
        if not self.impaired:
            return self._least + self._spread * self.random.random()
        seconds = self.latency(now, size)
        if self.lost:
            seconds += self._repetitions(max(1, -(-size // SEGMENT)))
        if self.rule.reorder and self.random.random() < self.rule.reorder:
            self.counts["reordered"] += 1
            seconds += self._least + self._spread
        # The receiver discards a duplicate segment, so it is only counted.
        if self.rule.duplicate:
            self._hit("duplicated", self.rule.duplicate)
        return seconds

    def _repetitions(self, frames: int) -> float:
        """Return the seconds that exponential back-off adds until all frames have arrived."""
        seconds, timeout = 0.0, min(RTO, self.longest)
        self.counts[BESIDES_SENT] += frames - 1
        while True:
            frames = sum(self.random.random() < self.lost for _ in range(frames))
            if not frames:
                return seconds
            self.lose(frames)
            self.counts[BESIDES_SENT] += frames
            seconds += timeout
            timeout = min(timeout * 2, self.longest)

    def lose(self, packets: int = 1) -> None:
        """Count lost packets under the impairment that caused the loss."""
        if self.rule.cut:
            self.counts["cut off"] += packets
            return
        if self.rule.loss:
            self.counts["dropped"] += packets
        if self.rule.corrupt:
            self.counts["corrupted"] += packets

    def datagrams(self, now: float, data: bytes) -> list[tuple[float, bytes]]:
        """Return the copies of a datagram that arrive, as (transit seconds, content) pairs."""
        self.counts["sent"] += 1
        if not self.impaired:
            return [(self._least + self._spread * self.random.random(), data)]
        if self.rule.cut or self._hit("dropped", self.rule.loss):
            if self.rule.cut:
                self.lose()
            return []
        arrivals, is_duplicated = [], self._hit("duplicated", self.rule.duplicate)
        self.counts[BESIDES_SENT] += is_duplicated
        for _ in range(1 + is_duplicated):
            seconds = self.latency(now, len(data))
            if self._hit("reordered", self.rule.reorder):
                seconds += self.random.uniform(1.0, 4.0) * (self._least + self._spread)
            content = self._flipped(data) if self._hit("corrupted", self.rule.corrupt) else data
            arrivals.append((seconds, content))
        return arrivals

    def _hit(self, name: str, probability: float) -> bool:
        if probability and self.random.random() < probability:
            self.counts[name] += 1
            return True
        return False

    def _flipped(self, data: bytes) -> bytes:
        if not data:
            return data
        position = self.random.randrange(len(data) * 8)
        changed = bytearray(data)
        changed[position // 8] ^= 1 << position % 8
        return bytes(changed)


def next_attempt(since: float, healed: float, longest: float = RTO_MAX) -> float:
    """Return the time of the first retransmission after a heal, for a segment sent at `since`."""
    instant, timeout = since, min(RTO, longest)
    while instant < healed:
        instant += timeout
        timeout = min(timeout * 2, longest)
    return instant
