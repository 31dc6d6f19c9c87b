"""Fault state of a one-way link between two hosts in the TCP proxy: delay, rate limit and
partition.

It applies the combined active rule (`linux.netns.link_rule_merging`). The byte streams of its
connections update its counters.
"""

import random
from collections import Counter
from typing import Any, Protocol

from planc_runtime.backend_support.packet_delay_threshold import DELAY_THRESHOLD

CHUNK_SIZE = 4096
"""The chunk size on a rate-limited link, so that a large write does not arrive in one burst."""


class Flushable(Protocol):
    """A stream that holds bytes back, and must look at them again when the rule changes."""

    def flush(self) -> None: ...


class Link:
    def __init__(self, source: int, target: int, seed: str) -> None:
        self._random = random.Random(f"{seed}/link/{source}/{target}")
        self._free_at = 0.0
        self.streams: set[Flushable] = set()
        self.counts: Counter[str] = Counter()
        """Counters of bytes (passed, held), chunks (cut off, delayed, held up), connections (cut
        off, refused) and datagrams (cut off).
        """
        self.cut = False
        self.stops_connections = False
        """Whether it is cut, and loses the answer to a SYN too."""
        self.refuse = False
        self._delay = 0.0
        self._jitter = 0.0
        self._rate: float | None = None

    def set_rule(self, rule: dict[str, Any]) -> None:
        """Apply a new rule. Bytes that the previous rule held are delivered when they are due."""
        self.cut = bool(rule.get("cut"))
        self.stops_connections = self.cut and not rule.get("lets_connect")
        self.refuse = bool(rule.get("refuse"))
        self._delay = rule.get("delay") or 0.0
        self._jitter = rule.get("jitter") or 0.0
        self._rate = rule.get("rate")
        if not self._rate:
            self._free_at = 0.0
        for stream in tuple(self.streams):
            stream.flush()

    def count_chunk(self, now: float, due: float) -> None:
        """Count a chunk that enters at `now` and leaves at `due`."""
        self.counts["sent"] += 1
        self.counts["cut off"] += self.cut
        self.counts["delayed"] += bool(self._delay or self._jitter)
        self.counts["held up"] += bool(self._rate) and due - now - self._delay >= DELAY_THRESHOLD

    def due(self, now: float, size: int) -> float:
        """Return the time at which bytes that enter now may leave."""
        late = self._delay
        if self._jitter:
            late += self._jitter * self._random.uniform(-1.0, 1.0)
        if self._rate:
            self._free_at = max(now, self._free_at) + size * 8 / self._rate
            return self._free_at + max(0.0, late)
        return now + max(0.0, late)

    @property
    def chunk_size(self) -> int | None:
        return CHUNK_SIZE if self._rate else None
