"""The differences from a plain file system that the nodes of this process have met.

A simulation has a process of its own, so the list begins and ends with one run.
"""

import json
from enum import IntEnum

from planc_host.system_calls.paths import text_or_empty


class Interruption(IntEnum):
    """Whether a signal has made a call fail with EINTR, only because planc has intercepted it."""

    NONE = 0
    POSSIBLE = 1
    """A program gets such signals. The kernel reveals an interruption only at the next call."""
    SEEN = 2


MOST = 3
"""One decides the verdict, and a load would add another with each request."""
NO_VIEW = "this host gives planc no private view of the files"
_met: dict[str, None] = {}
_files: list[str] = []


def note(clause: str) -> None:
    if len(_met) < MOST:
        _met[clause] = None


def include(file: str) -> None:
    """Count the clauses that another process appends to a file."""
    _files.append(file)


def append_to(file: str, clause: str) -> None:
    with open(file, "a", encoding="utf-8") as lines:
        print(json.dumps(clause), file=lines)


def noted() -> list[str]:
    for file in _files:
        for line in text_or_empty(file).splitlines():
            note(json.loads(line))
    return list(_met)


def of_view(deed: str) -> str:
    """Return the clause for something that the view has done differently."""
    return (
        f"planc's private view of the files {deed}, so the service may be healthy without it; "
        "keep such files in `{node.data}`"
    )
