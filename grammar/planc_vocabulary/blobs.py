"""Git blob hashes, which identify a version of a file's content."""

from __future__ import annotations

from hashlib import sha1
from pathlib import Path


def blob(data: bytes) -> str:
    return sha1(b"blob %d\0" % len(data) + data, usedforsecurity=False).hexdigest()


def blob_of(path: str | Path) -> str | None:
    """Return the blob hash of a file, or None if it cannot be read."""
    try:
        return blob(Path(path).read_bytes())
    except OSError:
        return None
