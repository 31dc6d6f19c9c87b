"""The index of the tiered store: a checksummed file that maps each object to its tier."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass
from pathlib import Path

from blobs import Blobs


@dataclass(frozen=True)
class Entry:
    version: int
    tier: str
    size: int


class Index:
    def __init__(self, folder: Path) -> None:
        self.blobs = Blobs(folder)
        self.entries: dict[str, Entry] = {}

    def load(self) -> None:
        """Load the last saved index, or raise FileNotFoundError or Damaged."""
        saved = json.loads(self.blobs.read("index"))
        self.entries = {key: Entry(**entry) for key, entry in saved.items()}

    def save(self, news: dict[str, Entry]) -> None:
        """Save these objects durably."""
        entries = self.entries | news
        saved = {key: asdict(entry) for key, entry in entries.items()}
        self.blobs.write("index", json.dumps(saved).encode())
        self.entries = entries
