"""The stand-in's log of write commands, with the sync policies of Redis."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple


class Write(NamedTuple):
    time: float
    database: int
    command: str
    arguments: list[bytes]


class AppendOnlyFile:
    """Each line holds the writes of one command, script or transaction, so they are atomic."""

    def __init__(self, path: Path, policy: str) -> None:
        self._file = path.open("a+b", buffering=0)
        self.policy = policy
        self._unwritten: list[bytes] = []
        self._is_synced = True

    def recover(self) -> Iterator[Write]:
        """Yield the stored writes. Like Redis, this drops an incomplete last entry."""
        self._file.seek(0)
        content = self._file.read()
        if (end := content.rfind(b"\n") + 1) < len(content):
            self._file.truncate(end)
        for line in content[:end].splitlines():
            for time, database, command, arguments in json.loads(line):
                yield Write(time, database, command, [each.encode("latin-1") for each in arguments])

    def append(self, writes: list[Write]) -> None:
        entry = [(*each[:3], [a.decode("latin-1") for a in each.arguments]) for each in writes]
        self._unwritten.append(json.dumps(entry).encode() + b"\n")

    def commit(self) -> None:
        """Write the new entries. The server calls this before it sends their replies."""
        data, self._unwritten = b"".join(self._unwritten), []
        while data:
            self._is_synced = False
            data = data[self._file.write(data) :]
        if self.policy == "always":
            self.sync()

    def sync(self) -> None:
        if not self._is_synced:
            os.fsync(self._file.fileno())
            self._is_synced = True
