"""Secrets on their way from a process that may be killed to the one that masks its output.

The ledger leads from a session to the `planc` command, and the journal from a fork to its parent.
On Linux, both are in memory, so nothing of them remains if all processes are killed.
"""

import json
import os
from collections.abc import Collection, Iterable
from contextlib import suppress
from io import FileIO
lazy from tempfile import TemporaryFile


class SessionLedger:
    def __init__(self) -> None:
        self._file: FileIO | None = None

    def attach(self, path: str | None) -> None:
        """Open the file before any scenario, whose process may be unable to reach it."""
        if path is not None:
            with suppress(OSError):
                self._file = FileIO(path, "a")

    def write(self, values: Collection[str]) -> None:
        if self._file is not None and values:
            with suppress(OSError):
                self._file.write(_line_of(values))


class ForkJournal:
    """A file without a name, which a process shares with the forks that it makes after `begin`."""

    def __init__(self) -> None:
        self._file: FileIO | None = None
        self._known = 0
        """The number of bytes that this process has written or read."""

    def begin(self) -> None:
        if self._file is not None:
            self._file.close()
        self._known = 0
        if hasattr(os, "memfd_create"):
            self._file = FileIO(os.memfd_create("planc"), "r+")
        else:
            with TemporaryFile() as file:
                self._file = FileIO(os.dup(file.fileno()), "r+")

    def write(self, values: Collection[str]) -> None:
        if self._file is not None and values:
            with suppress(OSError):
                self._known += self._file.write(_line_of(values))

    def read_others(self) -> set[str]:
        """Return all values if a fork has added any. No fork may be writing."""
        if self._file is None or self._file.seek(0, os.SEEK_END) == self._known:
            return set()
        self._file.seek(0)
        self._known = len(text := self._file.readall())
        return secrets_in(text.splitlines())


def _line_of(values: Iterable[str]) -> bytes:
    """The line break comes first, so that half a line of a killed process spoils no other."""
    return f"\n{json.dumps(list(values))}".encode()


def secrets_in(lines: Iterable[bytes]) -> set[str]:
    secrets: set[str] = set()
    for line in lines:
        with suppress(ValueError):  # A killed session can leave half a line.
            secrets.update(json.loads(line))
    return secrets


LEDGER = SessionLedger()
