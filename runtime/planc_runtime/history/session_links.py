"""Links between the processes that form one session.

A client takes a new process number after an unknown outcome, but what it has written or read still
binds it. The links are stored beside the history.
"""

import json
from collections.abc import Mapping
from pathlib import Path

FILE_NAME = "sessions.json"

SessionLinks = Mapping[int, int]
"""The first process of a session, by each of its later processes."""


def write_links(links: SessionLinks, folder: Path) -> None:
    if links:
        (folder / FILE_NAME).write_text(json.dumps(dict(links)) + "\n", encoding="utf-8")


def read_links(folder: Path) -> SessionLinks:
    """Return the links in a scenario's folder. Raises OSError, or ValueError if malformed."""
    path = folder / FILE_NAME
    stored = json.loads(path.read_text(encoding="utf-8")) if path.is_file() else {}
    if not isinstance(stored, dict) or not all(type(each) is int for each in stored.values()):
        raise ValueError("expected an object of process numbers")
    return {int(process): first for process, first in stored.items()}
