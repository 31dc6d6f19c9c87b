"""The bit flip fault, which corrupts a node's files in place, even while they are open."""

import os
import random
from collections.abc import Callable, Collection
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple

from planc_runtime.backend_support.file_damage import PrivateFiles, Volumes, locate, matching_files
from planc_runtime.interfaces.fault_evidence import Evidence, installed, skipped
from planc_runtime.interfaces.node import Placement
from planc_vocabulary.phrases import first_few

_MAX_SHOWN = 4
_MAX_ATTEMPTS = 5
"""The number of attempts. Positions are drawn again if the node removed their files meanwhile."""


class Flip(NamedTuple):
    file: str
    """Relative to the data directory, or absolute in a container."""
    offset: int
    bit: int


class BitFlipper:
    """An injector of bit flips, whose positions are derived from the seed of the run."""

    def __init__(self, seed: int) -> None:
        self._seed = seed
        self._request_count = 0

    def flip(
        self,
        placement: Placement,
        pattern: str,
        count: int,
        flip_files: Callable[[str, int, random.Random], list[Flip]] | None = None,
    ) -> Evidence:
        """Flip bits in a node's files, and return the positions as evidence after reading them
        back. `flip_files` replaces `flip` for a node whose files are not just its data directory.
        """
        name = placement.name
        self._request_count += 1
        draw = random.Random(f"{self._seed}/{name}/bits/{self._request_count}")
        flipped = (flip_files or partial(flip, placement.data))(pattern, count, draw)
        if not flipped:
            return skipped(
                f"no file with content matches {pattern!r} in the data directory of {name}"
            )
        positions = first_few(
            (f"{f.file} byte {f.offset} bit {f.bit}" for f in flipped), _MAX_SHOWN
        )
        return installed(
            f"{len(flipped)} bits flipped on {name} and read back: {positions}",
            flipped=[list(position) for position in flipped],
        )


def flip(
    data: Path,
    pattern: str,
    count: int,
    draw: random.Random,
    volumes: Volumes | None = None,
    spared: Collection[str] = (),
) -> list[Flip]:
    """Flip `count` distinct bits in the files of `data` whose relative path matches.

    Return the flips that were read back. The list is empty if no matching file has content.
    """
    flipped: dict[Flip, None] = {}
    files = PrivateFiles(data)
    for _ in range(_MAX_ATTEMPTS):
        sizes = {k: v for k, v in matching_files(data, pattern, volumes).items() if k not in spared}
        total = sum(sizes.values()) * 8
        if (wanted := min(count, total) - len(flipped)) <= 0:
            break
        chosen = [_locate_bit(sizes, bit) for bit in draw.sample(range(total), wanted)]
        flipped |= dict.fromkeys(
            p for p in chosen if p not in flipped and _flip(locate(data, p.file, volumes), files, p)
        )
    return list(flipped)


def _locate_bit(sizes: dict[str, int], bit: int) -> Flip:
    """Map a bit index in the concatenation of all files to a position in one file."""
    for name, size in sizes.items():
        if bit < size * 8:
            return Flip(name, bit // 8, bit % 8)
        bit -= size * 8
    raise AssertionError("the number is below the sum of the sizes")


def _flip(file: Path, files: PrivateFiles, position: Flip) -> bool:
    """Flip one bit and return whether that worked. The file may have been removed or truncated."""
    with suppress(FileNotFoundError), files.open(file) as handle:
        if byte := os.pread(handle, 1, position.offset):
            changed = bytes([byte[0] ^ 1 << position.bit])
            os.pwrite(handle, changed, position.offset)
            return os.pread(handle, 1, position.offset) == changed
    return False
