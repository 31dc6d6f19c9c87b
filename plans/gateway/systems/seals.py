"""A scan for readable plaintext in a data directory."""

from __future__ import annotations

from pathlib import Path


def unreadable(folder: str, words: list[str]) -> bool:
    for path in Path(folder).rglob("*"):
        text = str(path.name).encode() + (path.read_bytes() if path.is_file() else b"")
        found = [word for word in words if word.encode() in text]
        assert not found, f"{path.name} shows {found}"
    return True
