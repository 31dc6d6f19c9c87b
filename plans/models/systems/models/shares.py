"""Which worker has which key, by hash or by range; a new worker takes over just its share."""

from __future__ import annotations

import hashlib
from bisect import bisect_right
from collections.abc import Sequence, Set


def by_hash(key: str, workers: Sequence[str], planted: Set[str]) -> str:
    """Return the worker that scores highest with the key (rendezvous hashing, Thaler 1996)."""
    # Right: who is new wins some keys, and all others stay where they are.
    if "hash_modulo" in planted:
        return sorted(workers)[_number(key) % len(workers)]
    return max(workers, key=lambda worker: _number(f"{worker} {key}"))


class Ranges:
    """Each worker has all keys from a first one up to the next worker's first."""

    def __init__(self, starts: dict[str, str]) -> None:
        self.starts = starts
        """First key -> worker."""

    def owner(self, key: str) -> str:
        firsts = sorted(self.starts)
        return self.starts[firsts[max(0, bisect_right(firsts, key) - 1)]]

    def add(self, worker: str, keys: Sequence[str], planted: Set[str]) -> None:
        """Let a new worker have half of what the busiest one has."""
        if not self.starts:
            self.starts = {"": worker}
            return
        owned: dict[str, list[str]] = {}
        for key in sorted(keys):
            owned.setdefault(self.owner(key), []).append(key)
        # Right: one range is cut in two. Drawing all of them again moves nearly every key.
        if "redraws_ranges" in planted:
            workers = [worker, *dict.fromkeys(self.starts.values())]
            size = max(1, len(keys) // len(workers))
            cuts = ["", *sorted(keys)[size::size]]
            self.starts = dict(zip(cuts, workers, strict=False))
        elif owned:
            busiest = max(owned.values(), key=len)
            self.starts[busiest[len(busiest) // 2]] = worker


def _number(text: str) -> int:
    return int.from_bytes(hashlib.sha256(text.encode()).digest()[:8], "big")
