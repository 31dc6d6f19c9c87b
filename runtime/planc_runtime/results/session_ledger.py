"""The record from which the `planc` command cleans up after a session that was killed.

Only the session knows its secrets, and which scenario folders still show them. On Linux, the ledger
is in the memory of the command, so nothing of it remains if both are killed.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from contextlib import suppress
from enum import StrEnum
from io import FileIO
from pathlib import Path
from typing import NamedTuple

MAX_LOGINS = 256
"""The number of the latest credentials of logins that are masked. Each one costs a search."""


class Entry(StrEnum):
    SECRET = "secret"
    LOGIN = "login"
    OPENED = "opened"
    SEALED = "sealed"


class Leftovers(NamedTuple):
    secrets: set[str]
    folders: list[Path]
    """The scenario folders that the session has not sealed."""


class SessionLedger:
    def __init__(self) -> None:
        self._file: FileIO | None = None

    def attach(self, path: str | None) -> None:
        """Open the file before any scenario, whose process may be unable to reach it."""
        if path is not None:
            with suppress(OSError):
                self._file = FileIO(path, "a")

    def write(self, kind: Entry, values: Iterable[object]) -> None:
        if self._file is not None:
            lines = "".join(f"{json.dumps([kind, str(each)])}\n" for each in values)
            with suppress(OSError):
                self._file.write(lines.encode())


def leftovers_in(lines: Iterable[bytes]) -> Leftovers:
    secrets, logins, is_open = set(), [], {}
    for line in lines:
        with suppress(ValueError):  # A full disk can leave half a line.
            kind, value = json.loads(line)
            if kind == Entry.SECRET:
                secrets.add(value)
            elif kind == Entry.LOGIN:
                logins.append(value)
            else:
                is_open[value] = kind == Entry.OPENED
    folders = [Path(each) for each in is_open if is_open[each]]
    return Leftovers(secrets.union(logins[-MAX_LOGINS:]), folders)


LEDGER = SessionLedger()
