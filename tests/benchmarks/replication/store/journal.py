"""A file of checksummed records, which tells damage from an interrupted write.

The header states how many bytes are durable. Without it, a truncated file would look like a
shorter history, and the node would forget what it has acknowledged.
"""

import json
import os
import time
import zlib

from .settings import Bug, Settings

FLUSH_INTERVAL = 1.0


class DamageError(Exception):
    """Durable bytes are missing or have changed."""


def encode(record) -> bytes:
    body = json.dumps(record).encode()
    return b"%08x %s\n" % (zlib.crc32(body), body)


def decode(line: bytes):
    checksum, _, body = line.removesuffix(b"\n").partition(b" ")
    if checksum != b"%08x" % zlib.crc32(body):
        raise DamageError("the journal is corrupt: wrong checksum")
    return json.loads(body)


def header(length: int) -> bytes:
    return encode(f"{length:016}")


HEADER_SIZE = len(header(0))


class Journal:
    def __init__(self, settings: Settings) -> None:
        self.path = settings.data / "journal"
        self.bug = settings.bug
        self.file = None
        self.length = 0
        self.pending = b""
        self.flushed_at = time.monotonic()

    def load(self) -> list:
        """Return the durable records, or raise `DamageError`."""
        if not self.path.exists():
            return []
        self.file = self.path.open("r+b")
        self.length = int(decode(self.file.read(HEADER_SIZE)))
        body = self.file.read(self.length)
        if len(body) < self.length:
            raise DamageError("the journal is corrupt: it was truncated")
        # The previous process may have been killed just before one of these syncs.
        self._sync_file()
        self._sync_directory()
        return [decode(line) for line in body.splitlines()]

    def append(self, record) -> None:
        self.pending += encode(record)

    def sync(self) -> None:
        if not self.pending:
            return
        if self.bug is Bug.BUFFERED_JOURNAL and time.monotonic() < self.flushed_at + FLUSH_INTERVAL:
            return
        self.file.seek(HEADER_SIZE + self.length)
        self.file.write(self.pending)
        # The header must not reach the disk before the records that it counts.
        self._sync_file()
        self.length += len(self.pending)
        self.file.seek(0)
        self.file.write(header(self.length))
        self._sync_file()
        self.pending = b""
        self.flushed_at = time.monotonic()

    def replace(self, records: list) -> None:
        """Replace all records atomically and durably."""
        if self.file:
            self.file.close()
        body = b"".join(map(encode, records))
        draft = self.path.with_suffix(".new")
        self.file = draft.open("w+b")
        self.file.write(header(len(body)) + body)
        self._sync_file()
        draft.replace(self.path)
        self._sync_directory()
        self.length = len(body)
        self.pending = b""

    def _sync_file(self) -> None:
        self.file.flush()
        if self.bug is not Bug.NEVER_SYNCS:
            os.fsync(self.file.fileno())

    def _sync_directory(self) -> None:
        if self.bug is not Bug.NEVER_SYNCS:
            directory = os.open(self.path.parent, os.O_RDONLY)
            os.fsync(directory)
            os.close(directory)
