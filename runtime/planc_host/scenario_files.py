"""The list, in a scenario's folder, of the files that planc has put there.

It grows before each file arrives, so it tells them from a user's during a run and after a kill.
Its lines are digests, because a path may hold a secret. The first is that of the folder's name.
"""

from __future__ import annotations

import os
import zlib
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

LIST = ".planc-written"
_REWRITTEN = ("summary.json", "source.plan")
"""What planc writes in place, before and after a run."""
_COMPLETED_LATER = ("coverage", "stack-")
"""The starts of the names that planc adds or fills after the last run of a scenario."""


def begin(folder: Path) -> None:
    """Start the list, unless an earlier run of the scenario has. Raises OSError."""
    if not (folder / LIST).exists():
        _append(folder, [folder.name, "logs"])


def announce(folder: Path, source: Path) -> None:
    """List all that `source` holds, before it is moved into the folder. Raises OSError."""
    begin(folder)
    for parent, folders, files in os.walk(source):
        below = Path(parent).relative_to(source)
        _append(folder, ((below / name).as_posix() for name in (*folders, *files)))


def own_entries(folder: Path) -> list[Path]:
    """Return what planc has put directly into a folder, without the list. Raises OSError."""
    entries, listed = [e for e in folder.iterdir() if e.name != LIST], _read(folder)
    return [each for each in entries if listed is None or _is_listed(each.name, listed[1])]


def foreign_files(scenarios: Path) -> Iterator[Path]:
    """Yield the files among the scenarios of a plan that planc has certainly not put there."""
    for entry in _entries(scenarios):
        if entry.is_dir():
            yield from _foreign_in(entry, is_top=True)
        elif not entry.name.startswith("."):
            yield entry


def forget(scenarios: Path) -> None:
    """Let all files in the folders of these scenarios count as planc's. Raises OSError."""
    for each in scenarios.glob(f"*/{LIST}"):
        each.unlink(missing_ok=True)


def _foreign_in(folder: Path, *, is_top: bool) -> Iterator[Path]:
    files, discarded = list[Path](), list[Path]()
    for parent, folders, names in os.walk(folder):
        if LIST in names and Path(parent) != folder:
            discarded.append(Path(parent))
            folders.clear()
        else:
            files += (Path(parent, name) for name in names)
    # Another run may be writing here. The list is read last, so it has all that was seen.
    if (listed := _read(folder)) is None:
        return
    name, digests = listed
    is_copy = is_top and name != _digest(folder.name)
    for file in files:
        path = file.relative_to(folder).as_posix()
        # The files of a scenario's other run have been moved to a subfolder.
        is_own = _is_listed(path, digests) or _is_listed(path.partition("/")[2], digests)
        if (is_copy or not is_own) and os.path.lexists(file):
            yield file
    for each in discarded:
        yield from _foreign_in(each, is_top=False)


def _is_listed(path: str, digests: set[bytes]) -> bool:
    if path in _REWRITTEN or path.startswith(_COMPLETED_LATER):
        return True
    # A hidden file is a draft of planc's, or comes from a file browser.
    return path.rpartition("/")[2].startswith(".") or _digest(path) in digests


def _read(folder: Path) -> tuple[bytes, set[bytes]] | None:
    """Return the first line and the others, or None if it has no list."""
    with suppress(OSError, ValueError):
        name, *digests = (folder / LIST).read_bytes().splitlines()
        return name, set(digests)
    return None


def _entries(folder: Path) -> list[Path]:
    with suppress(OSError):
        return sorted(folder.iterdir())
    return []


def _append(folder: Path, paths: Iterable[str]) -> None:
    with (folder / LIST).open("ab") as file:
        file.writelines(_digest(each) + b"\n" for each in paths)


def _digest(path: str) -> bytes:
    return b"%08x" % zlib.crc32(os.fsencode(path))
