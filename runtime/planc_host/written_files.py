"""The record of the files that planc wrote in a report directory, which users may share with it.

A command claims its outputs before it replaces or deletes anything, and the claim fails if they
hold a file that the record lacks. Afterwards it records what they hold. In between, and so after a
kill, everything in a claimed output counts as planc's, unless `scenario_files` knows better.
"""

from __future__ import annotations

import json
import os
import stat
import zlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import TypedDict

from planc_host import scenario_files
from planc_host.git_exclusion import exclude_names
from planc_host.system_calls import locks

RECORD = ".planc-files.json"
LOCK = ".busy"
_WITHOUT_CONTENT = (LOCK, ".DS_Store", "Thumbs.db")
"""A lock, and what file browsers leave in each folder that they show."""
_WORKING_FILES = (".planc-*", LOCK, ".run-*", ".request.json", ".data", "trends.sqlite*")
"""What git must ignore besides the outputs. The trends are extended, and never replaced."""
_HEAD = 1 << 16
"""The bytes that identify a file, together with its size. The data of a node can be large."""


@dataclass(frozen=True)
class Output:
    """Files and folders that planc replaces together. Paths start at the report directory."""

    names: tuple[str, ...]
    signatures: Mapping[str, tuple[bytes, ...]]
    """For glob patterns, the texts by which such a file shows that planc wrote it.

    They identify an output that has no record: one of an earlier release, or one from an archive
    that omits hidden files.
    """


class ForeignFileError(Exception):
    def __init__(self, path: Path, *, is_changed: bool) -> None:
        super().__init__(path)
        self.path = path
        self.reason = "it has changed since planc wrote it" if is_changed else "it is not planc's"


class _Entry(TypedDict):
    names: list[str]
    files: dict[str, str] | None
    """The fingerprint of each file, or None while the output is claimed."""
    ends_with_lock: bool


def claim(folder: Path, outputs: Sequence[Output], *, ends_with_lock: bool = False) -> None:
    """Announce that these outputs will be replaced. Raises ForeignFileError and OSError.

    The claim lasts until `record` names them, or else until the directory's lock is released.
    """
    if not (folder / RECORD).exists():
        # A command that is refused leaves nothing in a folder of the user's.
        try:
            _require_own(folder, outputs, {})
        except ForeignFileError:
            if not (folder / RECORD).exists():  # Otherwise another run has just begun.
                raise
    folder.mkdir(parents=True, exist_ok=True)
    with _entries(folder) as entries:
        _require_own(folder, outputs, entries)
        for each in outputs:
            if next(_added_by_others(folder, each.names), None):
                # Only their signatures have vouched for them, which a later claim would not see.
                scenario_files.forget(folder / each.names[0])
            entry = _Entry(names=list(each.names), files=None, ends_with_lock=ends_with_lock)
            entries[each.names[0]] = entry
        exclude_names(folder, (n for e in entries.values() for n in e["names"]), _WORKING_FILES)


def is_own(folder: Path, output: Output) -> bool:
    """Return whether planc wrote all that an output holds. Raises OSError."""
    try:
        with _entries(folder) as entries:
            _require_own(folder, [output], entries)
    except ForeignFileError:
        return False
    return True


def record(folder: Path, outputs: Sequence[Output] | None = None) -> None:
    """End the claims of these outputs, or else those that end with the lock.

    If that fails they stay claimed, which the next command accepts.
    """
    if not os.path.exists(folder / RECORD):
        return
    keys = {each.names[0] for each in outputs or ()}
    with suppress(OSError), _entries(folder) as entries:
        for key, entry in entries.items():
            if key in keys or (outputs is None and entry["ends_with_lock"]):
                found = _fingerprints(folder, entry["names"])
                foreign = set(_added_by_others(folder, entry["names"]))
                entry["files"] = {name: mark for name, mark in found if name not in foreign}
                entry["ends_with_lock"] = False


@contextmanager
def _entries(folder: Path) -> Iterator[dict[str, _Entry]]:
    """Lock the record, and store its entries after the block.

    It is written in place, because it is its own lock. A damaged one leaves only the signatures.
    """
    with open(locks.open_lock_file(folder / RECORD), "r+b") as file:
        with suppress(OSError):  # Some file systems have no locks.
            locks.lock(file.fileno())
        try:
            entries = json.load(file)
        except ValueError:
            entries = {}
        yield entries
        file.seek(0)
        file.write(json.dumps(entries).encode())
        file.truncate()


def _require_own(folder: Path, outputs: Sequence[Output], entries: Mapping[str, _Entry]) -> None:
    recorded = {pair for each in entries.values() for pair in (each["files"] or {}).items()}
    claimed = {name for each in entries.values() if each["files"] is None for name in each["names"]}
    for output in outputs:
        if added := next(_added_by_others(folder, claimed.intersection(output.names)), None):
            raise ForeignFileError(folder / added, is_changed=False)
        found = _fingerprints(folder, [name for name in output.names if name not in claimed])
        foreign = (pair[0] for pair in found if pair not in recorded)
        name = next((e for e in foreign if claimed.isdisjoint(_with_parents(e))), None)
        if name is not None and not _was_written_without_record(folder, output, recorded):
            raise ForeignFileError(folder / name, is_changed=name in dict(recorded))


def _added_by_others(folder: Path, names: Iterable[str]) -> Iterator[str]:
    for name in names:
        if name.endswith("/scenarios"):
            found = scenario_files.foreign_files(folder / name)
            files = (each for each in found if each.name not in _WITHOUT_CONTENT)
            yield from (each.relative_to(folder).as_posix() for each in files)


def _with_parents(name: str) -> list[str]:
    parts = name.split("/")
    return ["/".join(parts[:end]) for end in range(1, len(parts) + 1)]


def _was_written_without_record(
    folder: Path, output: Output, recorded: set[tuple[str, str]]
) -> bool:
    """Return whether a signed file is neither recorded nor a copy of a recorded one.

    The other signed files prove nothing, because two runs can write the same manifest.
    """
    signed = [
        path.relative_to(folder).as_posix()
        for pattern, texts in output.signatures.items()
        for path in folder.glob(pattern)
        if path.is_file() and all(map(_head(path).__contains__, texts))
    ]
    known = {fingerprint for _, fingerprint in recorded}
    return any(fingerprint not in known for _, fingerprint in _fingerprints(folder, signed))


def _fingerprints(folder: Path, names: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Yield each file at or below these names. A copy has the same fingerprint."""
    pending = list(names)[::-1]
    while pending:
        path = os.path.join(folder, name := pending.pop())
        with suppress(OSError):
            found = os.lstat(path)
            if stat.S_ISDIR(found.st_mode):
                below = (each for each in os.listdir(path) if each not in _WITHOUT_CONTENT)
                pending += (f"{name}/{each}" for each in below)
            else:
                head = _head(path) if stat.S_ISREG(found.st_mode) else b""
                yield name, f"{found.st_size}-{zlib.crc32(head):08x}"


def _head(path: str | Path) -> bytes:
    with suppress(OSError), open(path, "rb", buffering=0) as file:
        return file.read(_HEAD)
    return b""
