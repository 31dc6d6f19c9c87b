"""The readers that a file's first change has left with the original.

overlayfs moves open descriptors to the copy, but neither memory maps nor other hard links.
"""

import os
import stat
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from planc_host.file_view.hindrances import of_view
from planc_host.file_view.open_files import SharedMap, shared_maps

_CHUNK = 1 << 20


def stale_readers(layers: Mapping[str, Path], pids: Iterable[int]) -> list[str]:
    """Return a hindrance for the first of each kind. Call it outside the view."""
    copies = dict(_copied_files(layers))
    linked = (path for path in copies if os.lstat(path).st_nlink > 1)
    mapped = (
        each.path
        for pid in pids
        for each in shared_maps(pid)
        if each.path in copies and _is_stale(pid, each, copies[each.path])
    )
    found = []
    if path := next(linked, None):
        found.append(of_view(f"changed {path}, but not its other hard links"))
    if path := next(mapped, None):
        found.append(of_view(f"changed {path}, but not a memory map that existed before"))
    return found


def _copied_files(layers: Mapping[str, Path]) -> Iterator[tuple[str, Path]]:
    """Yield each real file whose size or time differs in the view, with its copy."""
    for point, layer in layers.items():
        for parent, _, names in layer.walk():
            # Python replaces these instead of changing them.
            if parent.name == "__pycache__":
                continue
            for copy in map(parent.joinpath, names):
                with suppress(OSError):
                    old, new = os.lstat(real := Path(point, copy.relative_to(layer))), copy.lstat()
                    differs = (old.st_size, old.st_mtime_ns) != (new.st_size, new.st_mtime_ns)
                    if differs and stat.S_ISREG(old.st_mode) and stat.S_ISREG(new.st_mode):
                        yield str(real), copy


def _is_stale(pid: int, mapped: SharedMap, copy: Path) -> bool:
    """Return whether a map has the bytes of the real file, where the copy has others."""
    with (
        suppress(OSError),
        open(f"/proc/{pid}/mem", "rb", buffering=0) as memory,
        open(mapped.path, "rb") as real,
        open(copy, "rb") as changed,
    ):
        for at in range(0, mapped.end - mapped.start, _CHUNK):
            size = min(_CHUNK, mapped.end - mapped.start - at)
            old, new = (os.pread(e.fileno(), size, mapped.offset + at) for e in (real, changed))
            if old != new[: len(old)]:
                return os.pread(memory.fileno(), len(old), mapped.start + at) == old
    return False
