"""Reader of the last lines of a node's log, for failure messages."""

from __future__ import annotations

import os
from pathlib import Path

TAIL = 15
"""The number of lines that are shown."""
_LINE = 4096
"""The number of bytes that are read per line."""


def last_lines(log: Path, count: int = TAIL, start: int = 0) -> list[str]:
    """Return the last lines after an offset, oldest first, or none if the log does not exist."""
    try:
        with log.open("rb") as file:
            size = file.seek(0, os.SEEK_END)
            file.seek(max(start if start <= size else 0, size - count * _LINE))
            content = file.read(count * _LINE)
    except OSError:
        return []
    return content.decode("utf-8", errors="replace").splitlines()[-count:]
