"""Model of what a power cut leaves of the unsynced writes to one file.

A sector holds either its durable or its latest bytes, and writing it harms no other. Sectors and
the file's length reach the disk in any order. A truncation precedes the writes that followed it.
"""

import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from random import Random

from planc_runtime.backend_support.sparse_files import PAGE, Range
from planc_vocabulary.disk_outcomes import ChosenOutcome, DiskOutcome
from planc_vocabulary.phrases import first_few

SECTOR = 512
_MAX_LISTED = 4


@dataclass(frozen=True, slots=True)
class DirtyFile:
    """A file whose contents differ from the durable ones."""

    path: str
    size: int
    durable_size: int
    floor: int
    """The smallest size since the last sync."""
    sectors: Sequence[int]
    """In order, the sectors that differ from the durable contents, truncated to `floor`."""

    def length_up_to(self, count: int) -> int:
        """Return the length of the file if only its first changed sectors have extended it."""
        if not count:
            return self.floor
        if self.size - (self.sectors[-1] + 1) * SECTOR > PAGE:
            return self.size  # Space is preallocated in one step.
        return max(self.floor, min(self.size, (self.sectors[count - 1] + 1) * SECTOR))


@dataclass(frozen=True, slots=True)
class Tear:
    """The difference between a file and what a power cut leaves of it."""

    file: DirtyFile
    size: int
    lost_sectors: Sequence[int]

    @property
    def lost(self) -> list[Range]:
        """The ranges within the remaining size whose writes are lost."""
        found: list[Range] = []
        for low in (each * SECTOR for each in self.lost_sectors if each * SECTOR < self.size):
            start = found.pop()[0] if found and found[-1][1] == low else low
            found.append((start, min(low + SECTOR, self.size)))
        return found

    @property
    def lost_bytes(self) -> int:
        return self.file.size - self.size + sum(high - low for low, high in self.lost)

    @property
    def is_split(self) -> bool:
        """Whether some of the changed sectors remain, and others are lost."""
        return 0 < len(self.lost_sectors) < len(self.file.sectors)

    @property
    def has_zeros(self) -> bool:
        """Whether the file is extended by bytes that were not written."""
        return any(high > self.file.floor for _, high in self.lost)

    def apply(self, descriptor: int, durable: Callable[[int, int], bytes]) -> None:
        """Change the file. `durable` reads a range of its durable contents."""
        for each in self.lost:
            for low in range(*each, PAGE):
                high = min(low + PAGE, each[1])
                old = durable(low, min(high, self.file.floor)) if low < self.file.floor else b""
                os.pwrite(descriptor, old.ljust(high - low, b"\0"), low)
        os.ftruncate(descriptor, self.size)

    def __str__(self) -> str:
        lost, parts = self.lost, []
        if self.size < self.file.size:
            parts.append(f"{self.size} of {self.file.size} bytes remain")
        if lost:
            listed = first_few((f"{low}-{high - 1}" for low, high in lost), _MAX_LISTED)
            more = " ranges" * (len(lost) > _MAX_LISTED)
            is_old, is_new = lost[0][0] < self.file.floor, lost[-1][1] > self.file.floor
            state = " or ".join(["as last synced"] * is_old + ["zeros"] * is_new)
            parts.append(f"bytes {listed}{more} are {state}")
        return "; ".join(parts)


def changed_sectors(chunks: Iterable[tuple[int, bytes, bytes]], floor: int) -> Iterator[int]:
    """Compare chunks, each with its aligned offset, its durable bytes and its latest bytes."""
    for offset, durable, latest in chunks:
        old = durable[: max(0, floor - offset)].ljust(len(latest), b"\0")
        if old != latest:
            for at in range(0, len(latest), SECTOR):
                if old[at : at + SECTOR] != latest[at : at + SECTOR]:
                    yield (offset + at) // SECTOR


def tear(file: DirtyFile, chosen: ChosenOutcome) -> Tear | None:
    """Return what an outcome leaves of a file, or None if it is rolled back as a whole."""
    sectors, half = file.sectors, len(file.sectors) // 2
    match chosen.outcome:
        case DiskOutcome.TORN_WRITE:
            return Tear(file, file.length_up_to(half), sectors[half:])
        case DiskOutcome.NO_DATA:
            return Tear(file, file.floor, sectors)
        case DiskOutcome.ZEROS:
            return Tear(file, file.size, sectors)
        case DiskOutcome.ZEROED_TAIL:
            return Tear(file, file.size, sectors[half:])
        case DiskOutcome.REORDERED_WRITES:
            return Tear(file, file.size, sectors[:half])
        case DiskOutcome.NO_NAMES:
            return Tear(file, file.size, ())
    # Each file has its own stream, so that other files do not change its state in a replay.
    return _random_tear(file, Random(os.fsencode(f"{chosen.number}/contents/{file.path}")))


def _random_tear(file: DirtyFile, draw: Random) -> Tear | None:
    """Prefer the regular states, which a coin for each sector of a large write would never give."""
    sectors, shape = file.sectors, draw.choice(("none", "all", "prefix", "gap", "scattered"))
    count = draw.randint(0, len(sectors))
    size = draw.choice((file.size, file.length_up_to(count)))
    match shape:
        case "none":
            return None
        case "all":
            return Tear(file, file.size, ())
        case "prefix":
            return Tear(file, size, sectors[count:])
        case "gap":
            return Tear(file, file.size, sectors[draw.randint(0, max(0, count - 1)) : count])
    return Tear(file, size, [each for each in sectors if draw.random() < 0.5])
