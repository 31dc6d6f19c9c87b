"""Recognition of outputs that no list covers.

They are from an earlier release, or from an archive that omits hidden files.
"""

import os
import stat
import zlib
from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from planc_host.written_files.listing import LIST, listed_below

_HEAD = 1 << 16
"""The bytes that identify a file, together with its size. The data of a node can be large."""
_NEVER_LISTED = ("summary.json", "source.plan", "coverage", "stack-", "discarded-")
"""The starts of the paths that release 0.12 left out of the list in a scenario's folder."""


@dataclass(frozen=True)
class Output:
    """Files and folders that planc replaces together. Paths start at the report directory."""

    names: tuple[str, ...]
    signatures: Mapping[str, tuple[bytes, ...]]
    """For glob patterns, the texts by which such a file shows that planc wrote it."""


def fingerprint(path: str | Path) -> str:
    """Return what a file has in common with its copies."""
    with suppress(OSError):
        found = os.lstat(path)
        head = _head(path) if stat.S_ISREG(found.st_mode) else b""
        return f"{found.st_size}-{zlib.crc32(head):08x}"
    return ""


def was_written_elsewhere(reports: Path, output: Output, known: Collection[str]) -> bool:
    """Return whether a signed file has none of the known fingerprints.

    The other signed files prove nothing, because two runs can write the same manifest.
    """
    return any(
        all(map(_head(path).__contains__, texts)) and fingerprint(path) not in known
        for pattern, texts in output.signatures.items()
        for path in reports.glob(pattern)
        if path.is_file()
    )


def was_added_to_scenario(reports: Path, name: str) -> bool:
    """Return whether the list that release 0.12 kept in a scenario's folder lacks a file."""
    plan, _, below = name.partition("/scenarios/")
    scenario, _, path = below.partition("/")
    folder = reports / plan / "scenarios" / scenario
    if not (path and (folder / LIST).is_file()) or path.startswith(_NEVER_LISTED):
        return False
    # The files of a scenario's other run have been moved to a subfolder.
    return not any(map(listed_below(folder), (path, path.partition("/")[2])))


def _head(path: str | Path) -> bytes:
    with suppress(OSError), open(path, "rb", buffering=0) as file:
        return file.read(_HEAD)
    return b""
