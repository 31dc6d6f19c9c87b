"""Hash and range sharding, in which a new worker takes over only its own share of the keys."""

from __future__ import annotations

import hashlib
from bisect import bisect_right
from collections.abc import Sequence, Set


def by_hash(key: str, workers: Sequence[str], planted: Set[str]) -> str:
    """Return the worker that scores highest with the key (rendezvous hashing, Thaler 1996)."""
    # Correct: a new worker wins some keys, and all other keys stay in place.
    if "hash_modulo" in planted:
        return sorted(workers)[_number(key) % len(workers)]
    return max(workers, key=lambda worker: _number(f"{worker} {key}"))


class Ranges:
    """Range sharding, in which a worker owns the keys from its first key to the next worker's."""

    def __init__(self, starts: dict[str, str]) -> None:
        self.starts = starts
        """First key -> worker."""

    def owner(self, key: str) -> str:
        firsts = sorted(self.starts)
        return self.starts[firsts[max(0, bisect_right(firsts, key) - 1)]]

    def add(self, worker: str, keys: Sequence[str], planted: Set[str]) -> None:
        """Give a new worker half of the busiest worker's range."""
        if not self.starts:
            self.starts = {"": worker}
            return
        owned: dict[str, list[str]] = {}
        for key in sorted(keys):
            owned.setdefault(self.owner(key), []).append(key)
        # Correct: split one range. Recomputing all ranges moves nearly every key.
        if "reshards_on_join" in planted:
            workers = [worker, *dict.fromkeys(self.starts.values())]
            size = max(1, len(keys) // len(workers))
            cuts = ["", *sorted(keys)[size::size]]
            self.starts = dict(zip(cuts, workers, strict=False))
        elif owned:
            busiest = max(owned.values(), key=len)
            self.starts[busiest[len(busiest) // 2]] = worker


def _number(text: str) -> int:
    return int.from_bytes(hashlib.sha256(text.encode()).digest()[:8], "big")
