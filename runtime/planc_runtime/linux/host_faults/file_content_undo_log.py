"""Undo log of the file contents changed since the last fsync, used to simulate a power loss.

For each changed file, it records the old size and saves overwritten bytes at the same offset in a
file of the store. An append costs only a number, and a hole stays a hole.

As on Linux, a failed sync drops the dirty pages. Later syncs leave their old bytes in the store
until the node writes to those pages again.
"""

import bisect
import contextlib
import os
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from planc_runtime.backend_support.sparse_files import (
    PAGE,
    Range,
    data_chunks,
    nonzero_chunks,
    read_range,
)

END = 1 << 62
"""The upper end of the range that a truncation changes."""


@dataclass(slots=True)
class DurableState:
    """The state of a file that would survive a power cut."""

    size: int
    saved: list[Range] = field(default_factory=list)
    """The sorted, disjoint ranges whose old bytes are in the store."""
    floor: int = END
    """The smallest size to which the file was truncated since the last sync."""
    dropped: set[int] = field(default_factory=set)
    """The pages that a failed sync dropped and that no later sync writes."""

    def missing(self, low: int, high: int) -> list[Range]:
        """Return the parts of a range that are in the old file and not yet saved, and mark them
        saved.
        """
        high = min(high, self.size)
        if low >= high:
            return []
        first = bisect.bisect_left(self.saved, low, key=lambda piece: piece[1])
        last = bisect.bisect_right(self.saved, high, key=lambda piece: piece[0])
        touching = self.saved[first:last]
        gaps, begin = [], low
        for piece in touching:
            if begin < piece[0]:
                gaps.append((begin, piece[0]))
            begin = max(begin, piece[1])
        if begin < high:
            gaps.append((begin, high))
        ends = [low, high, *(end for piece in touching for end in piece)]
        self.saved[first:last] = [(min(ends), max(ends))]
        return gaps

    def undone(self, store: int, low: int, latest: bytes) -> bytes:
        """Return the durable version of the bytes at an offset. `store` has the saved ones."""
        old, high = bytearray(latest), low + len(latest)
        first = bisect.bisect_right(self.saved, low, key=lambda piece: piece[1])
        last = bisect.bisect_left(self.saved, high, key=lambda piece: piece[0])
        for piece in self.saved[first:last]:
            start, end = max(low, piece[0]), min(high, piece[1])
            old[start - low : end - low] = read_range(store, start, end)
        return bytes(old[: max(0, self.size - low)])


class UnsyncedContents:
    """The unsynced changes of all files of one disk, by inode."""

    def __init__(self, store: Path) -> None:
        self._store = store
        self.changed: dict[int, DurableState] = {}

    def changing(self, file: str, now: os.stat_result, low: int, high: int) -> None:
        """Save a range that is about to be overwritten. `file` is a path that opens the file."""
        before = self.changed.get(now.st_ino)
        if before is None:
            before = self.changed[now.st_ino] = DurableState(now.st_size)
        if gaps := before.missing(low, high):
            _save(file, self.saved(now.st_ino), gaps)
        if high == END:
            before.floor = min(before.floor, low)
        self.dirtying(now.st_ino, low, high)

    def dirtying(self, inode: int, low: int, high: int) -> None:
        """Mark the dropped pages of a range as dirty again, so that the next sync writes them."""
        if (before := self.changed.get(inode)) is not None and before.dropped and low < high:
            before.dropped = {
                page for page in before.dropped if not low // PAGE <= page <= (high - 1) // PAGE
            }

    def sync_failed(self, file: str, now: os.stat_result) -> None:
        """Drop the pages of a file that differ from what the medium would hold."""
        if (before := self.changed.get(now.st_ino)) is None:
            return
        with open(file, "rb", buffering=0) as opened:
            dirty = {
                page
                for low, _, latest in self.versions(now.st_ino, opened.fileno())
                for page in range(low // PAGE, -(-(low + len(latest)) // PAGE))
            }
        for page in sorted(dirty - before.dropped):
            if gaps := before.missing(page * PAGE, (page + 1) * PAGE):
                _save(file, self.saved(now.st_ino), gaps)
            cached = _read(file, page * PAGE, PAGE)
            if cached.rstrip(b"\0") != self._medium(now.st_ino, page).rstrip(b"\0"):
                before.dropped.add(page)

    def _medium(self, inode: int, page: int) -> bytes:
        """Return the on-disk content of a saved page after truncations have become durable."""
        before = self.changed[inode]
        length = min(PAGE, min(before.size, before.floor) - page * PAGE)
        return _read(self.saved(inode), page * PAGE, length) if length > 0 else b""

    def synced(self, inode: int, size: int) -> None:
        """Make a file of `size` bytes durable, except for its dropped pages."""
        before = self.changed.get(inode)
        if before is None or not before.dropped:
            self.forget(inode)
            return
        pages = {page: self._medium(inode, page) for page in sorted(before.dropped)}
        self.forget(inode)
        # The size on the medium grows only with the pages that reach it.
        last = (size - 1) // PAGE
        while last in pages:
            size, last = max(last * PAGE, min(before.size, before.floor)), last - 1
        after = self.changed[inode] = DurableState(size, dropped=before.dropped)
        with _writable(self.saved(inode)) as store:
            for page, data in pages.items():
                after.missing(page * PAGE, (page + 1) * PAGE)
                os.pwrite(store, data.ljust(PAGE, b"\0"), page * PAGE)

    def versions(self, inode: int, descriptor: int) -> Iterator[tuple[int, bytes, bytes]]:
        """Yield the offset, the durable and the latest bytes of the pages that may have changed."""
        before, done = self.changed[inode], 0
        with _writable(self.saved(inode)) as store:
            size = os.fstat(descriptor).st_size
            for first, last in (*before.saved, (before.size, size)):
                start, done = max(done, first // PAGE * PAGE), min(size, -(-last // PAGE) * PAGE)
                for low, high in data_chunks(start, done, descriptor, store):
                    latest = read_range(descriptor, low, high)
                    yield low, before.undone(store, low, latest), latest

    def durable(self, inode: int, descriptor: int, low: int, high: int) -> bytes:
        """Read a range of the durable contents of an open file."""
        with _writable(self.saved(inode)) as store:
            return self.changed[inode].undone(store, low, read_range(descriptor, low, high))

    def restore(self, inode: int, descriptor: int) -> None:
        """Roll an open file back."""
        before = self.changed[inode]
        os.ftruncate(descriptor, before.size)
        with _writable(self.saved(inode)) as store:
            for first, last in before.saved:
                for low, high in data_chunks(first, min(last, before.size), descriptor, store):
                    if (old := read_range(store, low, high)) != read_range(descriptor, low, high):
                        os.pwrite(descriptor, old, low)

    def forget(self, inode: int) -> None:
        if self.changed.pop(inode, None) is not None:
            with contextlib.suppress(FileNotFoundError):
                self.saved(inode).unlink()

    def saved(self, inode: int) -> Path:
        """Return the path that holds the old bytes of a file."""
        return self._store / f"{inode}.old"


def _save(source: str, target: Path, ranges: list[Range]) -> None:
    """Copy ranges of a file to the same offsets in another file, which has holes there."""
    with open(source, "rb", buffering=0) as old, _writable(target) as new:
        for low, high in ranges:
            for offset, chunk in nonzero_chunks(old.fileno(), low, high):
                os.pwrite(new, chunk, offset)


def _read(path: str | Path, offset: int, length: int) -> bytes:
    with open(path, "rb", buffering=0) as file:
        return os.pread(file.fileno(), length, offset)


@contextlib.contextmanager
def _writable(path: str | Path) -> Iterator[int]:
    handle = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    try:
        yield handle
    finally:
        os.close(handle)
