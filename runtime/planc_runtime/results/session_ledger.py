"""The secrets of a session, with which the `planc` command masks that session's output.

Only the session knows them, and it may be killed. On Linux, the ledger is in the memory of the
command, so nothing of it remains if both are killed.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from contextlib import suppress
from io import FileIO


class SessionLedger:
    def __init__(self) -> None:
        self._file: FileIO | None = None

    def attach(self, path: str | None) -> None:
        """Open the file before any scenario, whose process may be unable to reach it."""
        if path is not None:
            with suppress(OSError):
                self._file = FileIO(path, "a")

    def write(self, values: Iterable[str]) -> None:
        if self._file is not None:
            lines = "".join(f"{json.dumps(each)}\n" for each in values)
            with suppress(OSError):
                self._file.write(lines.encode())


def secrets_in(lines: Iterable[bytes]) -> set[str]:
    secrets = set()
    for line in lines:
        with suppress(ValueError):  # A killed session can leave half a line.
            secrets.add(json.loads(line))
    return secrets


LEDGER = SessionLedger()
