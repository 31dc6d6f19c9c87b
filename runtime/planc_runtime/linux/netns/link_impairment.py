"""Per-link impairment of frames: loss, corruption, duplication, reordering, delay and rate limits.

Each link has its own random generator, seeded with the scenario's seed and the two host names. The
n-th frame of a link is therefore treated identically in every run.
"""

from collections import Counter
from random import Random
from typing import Any

from planc_runtime.backend_support.packet_delay_threshold import DELAY_THRESHOLD
from planc_runtime.linux.netns import ethernet_frames

QUEUE = 1000
"""The queue length of a rate-limited link, as on a Linux interface. Further frames are dropped."""
_REORDER_DELAY = (0.002, 0.008)
"""The range of seconds for which a reordered frame is held back."""

Departures = list[tuple[float, bytes]]


class Link:
    """One direction between two hosts."""

    def __init__(self, source: str, target: str, seed: str) -> None:
        self._random = Random(f"{seed}/link/{source}/{target}")
        self.counts: Counter[str] = Counter()
        """Frame counters: sent, probes, delayed, held up, dropped, overflowed, duplicated,
        reordered and corrupted.
        """
        self.queued = 0
        self.epoch = 0
        """Incremented by a partition, so that frames queued before it are never delivered."""
        self._free_at = 0.0
        self.shape({})

    def shape(self, rule: dict[str, Any]) -> None:
        """Apply a new rule. Queued frames keep their departure time and can be overtaken."""
        self._last = 0.0
        self._delay = float(rule.get("delay", 0.0))
        self._jitter = float(rule.get("jitter", 0.0))
        self._loss = float(rule.get("loss", 0.0))
        self._duplicate = float(rule.get("duplicate", 0.0))
        self._reorder = float(rule.get("reorder", 0.0))
        self._corrupt = float(rule.get("corrupt", 0.0))
        self._rate = rule.get("rate")

    def carry(self, frame: bytes, now: float) -> Departures:
        """Return the departure time and content of each copy of a frame. A lost frame has none."""
        self.counts["sent"] += 1
        if self._delay or self._jitter:
            self.counts["delayed"] += 1
        if self._loss and self._with_probability(self._loss):
            self.counts["dropped"] += 1
            return []
        if self._corrupt and self._with_probability(self._corrupt):
            self.counts["corrupted"] += 1
            changed = ethernet_frames.corrupt(frame, self._random)
            if changed is None:
                return []
            frame = changed
        copies = 1
        if self._duplicate and self._with_probability(self._duplicate):
            self.counts["duplicated"] += 1
            copies = 2
        return [departure for _ in range(copies) if (departure := self._schedule(frame, now))]

    def probe(self, frame: bytes, now: float) -> Departures:
        """Schedule a probe, which is subject only to the link's latency."""
        self.counts["probes"] += 1
        return [(now + self._latency(), frame)]

    def _schedule(self, frame: bytes, now: float) -> tuple[float, bytes] | None:
        due = now
        if self._rate:
            if self.queued >= QUEUE:
                self.counts["overflowed"] += 1
                self.counts["held up"] += 1
                return None
            self._free_at = max(self._free_at, now)
            self._free_at += (len(frame) - ethernet_frames.VNET_HEADER) * 8 / self._rate
            due = self._free_at
            self.counts["held up"] += due - now >= DELAY_THRESHOLD
        due += self._latency()
        if self._reorder and self._with_probability(self._reorder):
            self.counts["reordered"] += 1
            return due + self._random.uniform(*_REORDER_DELAY), frame
        # Jitter alone does not reorder: a frame waits for its predecessors.
        self._last = max(due, self._last)
        return self._last, frame

    def _latency(self) -> float:
        if not self._jitter:
            return self._delay
        return max(0.0, self._delay + self._jitter * self._random.uniform(-1.0, 1.0))

    def _with_probability(self, chance: float) -> bool:
        return self._random.random() < chance
