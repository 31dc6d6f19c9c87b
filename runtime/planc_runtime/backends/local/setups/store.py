"""The user's cache of what is known about `setup` commands, with one file for each key.

A file holds the packed result, if any, a record as JSON, that record's length, and their
checksum. It therefore needs no sync, and any file may be deleted at any time.
"""

import asyncio
import contextlib
import fcntl
import json
import os
import tempfile
import time
import zlib
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from planc_host.cache_files import user_cache
from planc_runtime.backends.local.setups.packed_tree import TreeEntry

MAX_BYTES = 2 << 30
"""The size of the whole cache, which is in the user's home directory."""
MAX_FILES = 1000
_PATIENCE = 120.0
"""Seconds to wait for another run. Two runs whose commands wait for other nodes could deadlock."""
_POLL = 0.05
_LENGTH, _CHECKSUM = 8, 4
_CHUNK = 1 << 20


@dataclass(frozen=True, slots=True)
class Record:
    """What one observed run of a command has shown."""

    started: float
    ended: float
    inputs: dict[str, str]
    listings: dict[str, str]
    context: dict[str, str]
    """The values outside the key on which this result turned out to depend."""
    seed: int | None = None
    digest: str = ""
    objection: str = ""
    entries: list[TreeEntry] = field(default_factory=list)
    """The result. It is empty unless it may be reused."""
    sources: list[str] = field(default_factory=list)
    """The project's files that commands in a sandbox have opened; see `replay_copy`."""


class Store:
    def __init__(self, folder: Path) -> None:
        self._folder = folder

    @classmethod
    def of_user(cls) -> Store | None:
        """Return None unless the cache is writable and belongs to this user."""
        folder = Path(user_cache("setups"))
        with contextlib.suppress(OSError):
            if folder.is_absolute():
                folder.mkdir(0o700, parents=True, exist_ok=True)
                if folder.stat().st_uid == os.geteuid() and os.access(folder, os.W_OK):
                    return cls(folder)
        return None

    def path_of(self, key: str) -> Path:
        return self._folder / key

    @contextlib.contextmanager
    def reading(self, key: str) -> Iterator[tuple[Record, int] | None]:
        """Provide a key's record and the descriptor of its pack, unless it is absent or damaged."""
        with contextlib.ExitStack() as stack:
            try:
                file = stack.enter_context(self.path_of(key).open("rb"))
                end = file.seek(-_LENGTH - _CHECKSUM, os.SEEK_END)
                length = int.from_bytes(file.read(_LENGTH))
                if file.read() != _checksum(file.fileno(), end + _LENGTH):
                    raise ValueError(key)
                file.seek(end - length)
                raw = json.loads(file.read(length))
                record = Record(**{**raw, "entries": [TreeEntry(*each) for each in raw["entries"]]})
                os.utime(file.fileno())
            except OSError, ValueError, TypeError, KeyError:
                found = None
            else:
                found = record, file.fileno()
            yield found

    @contextlib.contextmanager
    def drafting(self) -> Iterator[Draft]:
        """Provide a new file, which is removed unless it is published. Raises OSError."""
        self._folder.mkdir(0o700, parents=True, exist_ok=True)
        descriptor, name = tempfile.mkstemp(".part", dir=self._folder)
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX)
            yield Draft(descriptor, Path(name))
        finally:
            Path(name).unlink(missing_ok=True)
            os.close(descriptor)
        self._prune()

    @contextlib.asynccontextmanager
    async def turn(self, key: str, patience: float = _PATIENCE) -> AsyncIterator[None]:
        """Wait until no other run prepares a key. This saves work, and nothing relies on it."""
        path, held = self._folder / f"{key}.lock", None
        with contextlib.suppress(OSError):
            self._folder.mkdir(0o700, exist_ok=True)
            async with asyncio.timeout(patience):
                while (held := _try_lock(path)) is None:  # noqa: ASYNC110 (another process)
                    await asyncio.sleep(_POLL)
        try:
            yield
        finally:
            if held is not None:
                _release(path, held)

    def _prune(self) -> None:
        """Remove what killed runs have left, and the least recently used files past the limits."""
        found = []
        for path in self._folder.iterdir():
            with contextlib.suppress(OSError):
                status = path.stat()
                if not path.suffix:
                    found.append((status.st_mtime_ns, status.st_size, path))
                # A new file is not locked yet for a moment.
                elif status.st_mtime < time.time() - _PATIENCE and (held := _try_lock(path)):
                    _release(path, held)
        total = 0
        for count, (_, size, path) in enumerate(sorted(found, reverse=True), start=1):
            total += size
            if total > MAX_BYTES or count > MAX_FILES:
                path.unlink(missing_ok=True)


@dataclass(frozen=True, slots=True)
class Draft:
    pack: int
    path: Path

    def publish(self, key: str, record: Record) -> None:
        """Replace the file of a key. Raises OSError."""
        if not record.entries:
            os.ftruncate(self.pack, 0)
        text = json.dumps({name: getattr(record, name) for name in record.__slots__}).encode()
        with open(self.pack, "ab", closefd=False) as file:
            file.write(text + len(text).to_bytes(_LENGTH))
            file.flush()
            file.write(_checksum(self.pack, file.tell()))
        self.path.replace(self.path.with_name(key))


def _checksum(descriptor: int, size: int) -> bytes:
    value = 0
    for start in range(0, size, _CHUNK):
        value = zlib.crc32(os.pread(descriptor, min(_CHUNK, size - start), start), value)
    return value.to_bytes(_CHECKSUM)


def _try_lock(path: Path) -> int | None:
    descriptor = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
    try:
        with contextlib.suppress(BlockingIOError):
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            # The last holder has removed the file that was opened.
            if os.fstat(descriptor).st_nlink:
                return os.dup(descriptor)
        return None
    finally:
        os.close(descriptor)


def _release(path: Path, descriptor: int) -> None:
    with contextlib.suppress(OSError):
        path.unlink()
    os.close(descriptor)
