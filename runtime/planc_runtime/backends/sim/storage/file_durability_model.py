"""Model of which contents of one file on a simulated disk survive a power loss.

A sync makes the file's current contents durable, however they were written. The simulator records
the writes that it sees only to avoid rereading the whole file at every sync.
"""

from dataclasses import dataclass, field

from planc_runtime.backend_support.sparse_files import PAGE
from planc_runtime.backend_support.torn_writes import DirtyFile, changed_sectors
from planc_runtime.backends.sim.storage.file_content import Content
from planc_runtime.backends.sim.storage.real_filesystem import content

MAX_UNSYNCED_BYTES = 1 << 20
"""Maximum bytes of unsynced writes that are kept in memory per file."""


@dataclass(eq=False)
class File:
    """A file that a node has changed. Like an inode, it is the same object under every name."""

    durable: Content
    mode: int
    modified: float | None = None
    """Modification time by the host's clock, or None if no program has changed the file."""
    unsynced: bool = False
    mapped: bool = False
    """True if it has a writable memory mapping, whose writes the simulator cannot see."""
    renamed: bool = False
    """True if one of its names may not be durable."""
    dropped: dict[int, bytes] = field(default_factory=dict)
    """Pages that a failed sync has marked clean: number -> content, without trailing zeros."""
    size: int = field(init=False)
    """The file size according to the observed calls."""
    _floor: int = field(init=False)
    """The minimum size since the last sync. The medium's bytes beyond it were truncated away."""
    _writes: list[tuple[int, bytes]] = field(default_factory=list)
    _room: int = MAX_UNSYNCED_BYTES
    _reread_from: int | None = None
    """The offset from which `_writes` is incomplete, so that a sync must reread the file."""

    def __post_init__(self) -> None:
        self.size = self._floor = self.durable.size

    def wrote(self, offset: int, data: bytes) -> None:
        """Record a write that has reached the page cache."""
        end = offset + len(data)
        self._room -= len(data)
        if self._room < 0 or offset > self.size or self.dropped:
            self.changed(offset, end)
            return
        self._writes.append((offset, data))
        self.unsynced = True
        if end > self.size:
            self.size = end

    def changed(self, start: int, end: int) -> None:
        """Record a write whose bytes are unavailable. It makes dropped pages dirty again."""
        self.reread(min(start, self.size))
        self.size = max(self.size, end)
        if self.dropped:
            written = range(start // PAGE, -(-end // PAGE))
            self.dropped = {page: old for page, old in self.dropped.items() if page not in written}

    def truncated(self, size: int) -> None:
        self.reread(min(size, self.size))
        self.size, self._floor = size, min(size, self._floor)
        self.dropped = {page: data for page, data in self.dropped.items() if page < size // PAGE}

    def reread(self, offset: int) -> None:
        """Make the next sync read the file from an offset on."""
        self.unsynced = True
        if self._reread_from is None or offset < self._reread_from:
            self._reread_from = offset

    def arrived_unsynced(self) -> None:
        """Record that the medium has none of the bytes of a file from another folder."""
        self.durable, self._floor = Content(), 0
        self.reread(0)

    def forget_writes(self) -> None:
        """Discard the recorded writes, because the file was changed in another way."""
        if self._writes:
            self.reread(min(offset for offset, _ in self._writes))
            self._writes.clear()

    def sync(self, source: str | int, size: int) -> None:
        """Make the file durable, except for its dropped pages. `source` is a path or descriptor."""
        if self.mapped or size != self.size:
            self.reread(0)
        if self._reread_from is None:
            for offset, data in self._writes:
                self.durable.write(offset, data)
        else:
            self.forget_writes()
            start = min(self._reread_from, self.durable.size) // PAGE * PAGE
            self._write_back(start, content(source, start))
        self._clean(size)

    def _write_back(self, start: int, cached: Content) -> None:
        end = max(start, cached.size)
        for page in [page for page in self.dropped if page * PAGE >= start]:
            if cached.page(page) == self.dropped[page]:
                cached.set_page(page, self._medium(page)[: max(0, end - page * PAGE)])
            else:
                del self.dropped[page]
        # The size on the medium grows only with the pages that reach it.
        last = (end - 1) // PAGE
        while last in self.dropped:
            end, last = max(last * PAGE, self._floor), last - 1
        self.durable.shrink(start)
        self.durable.pages.update(cached.pages)
        self.durable.size = max(start, cached.size)
        self.durable.shrink(end)

    def _medium(self, page: int) -> bytes:
        return self.durable.page(page)[: max(0, self._floor - page * PAGE)].rstrip(b"\0")

    def compared_with(self, cached: Content, path: str) -> DirtyFile:
        """Describe how the latest contents differ from the durable ones."""
        durable, floor = self.durable, min(self._floor, cached.size)
        chunks = (
            (page * PAGE, durable.page(page), cached.page(page).ljust(PAGE, b"\0"))
            for page in sorted(durable.pages.keys() | cached.pages.keys())
        )
        return DirtyFile(path, cached.size, durable.size, floor, [*changed_sectors(chunks, floor)])

    def fail_sync(self, source: int, size: int) -> None:
        """Drop the dirty pages, as Linux does: they stay readable, and no retry writes them."""
        if self.mapped or size != self.size:
            self.reread(0)
        self.forget_writes()
        if self._reread_from is None:
            return
        first = self._reread_from // PAGE
        cached = content(source, first * PAGE)
        for page in sorted({*cached.pages, *self.durable.numbers_from(first)}):
            if page * PAGE < cached.size and cached.page(page) != self._medium(page):
                self.dropped[page] = cached.page(page)

    def damaged(self, size: int) -> None:
        """Truncate the file in both the page cache and the medium."""
        self.forget_writes()
        self.durable.shrink(size)
        self.size, self._floor = size, min(size, self._floor)
        self.dropped = {page: data for page, data in self.dropped.items() if page * PAGE < size}

    def reset(self) -> None:
        """Discard the page cache state, so that the file equals its durable contents."""
        self.dropped.clear()
        self.mapped = self.renamed = False
        self._clean(self.durable.size)

    def _clean(self, size: int) -> None:
        self.size, self._floor = size, self.durable.size
        self.unsynced = False
        self._writes.clear()
        self._room, self._reread_from = MAX_UNSYNCED_BYTES, None
