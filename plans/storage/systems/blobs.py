"""A directory of durable, checksummed blobs.

A blob is written under a temporary name, synced and then renamed, so every named blob is complete.
"""

from __future__ import annotations

import os
import zlib
from pathlib import Path
from urllib.parse import quote, unquote

UNFINISHED = ".part"
CHECKSUM = 4
"""The size of the header in bytes."""


class Damaged(Exception):
    """The content differs from what was written."""

    def __init__(self, name: str, content: bytes) -> None:
        super().__init__(name)
        self.content = content


class Blobs:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        folder.mkdir(exist_ok=True)
        for path in folder.glob(f"*{UNFINISHED}"):
            path.unlink()

    def names(self) -> list[str]:
        found = (path.name for path in self.folder.iterdir())
        return sorted(unquote(name) for name in found if not name.endswith(UNFINISHED))

    def read(self, name: str) -> bytes:
        """Return the content, or raise FileNotFoundError."""
        with self.path(name).open("rb", buffering=0) as file:
            checksum, content = file.read(CHECKSUM), file.readall()
        if zlib.crc32(content).to_bytes(CHECKSUM, "big") != checksum:
            raise Damaged(name, content)
        return content

    def write(self, name: str, content: bytes) -> None:
        path = self.path(name)
        unfinished = path.with_name(path.name + UNFINISHED)
        with unfinished.open("wb") as file:
            file.write(zlib.crc32(content).to_bytes(CHECKSUM, "big"))
            file.write(content)
            file.flush()
            os.fsync(file.fileno())
        unfinished.replace(path)
        self.sync_names()

    def delete(self, name: str) -> None:
        self.path(name).unlink(missing_ok=True)
        self.sync_names()

    def path(self, name: str) -> Path:
        return self.folder / quote(name, safe="")

    def sync_names(self) -> None:
        folder = os.open(self.folder, os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)
