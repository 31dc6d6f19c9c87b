"""The differences from a plain file system that the nodes of this process have met.

A simulation has a process of its own, so the list begins and ends with one run.
"""

from enum import IntEnum


class Interruption(IntEnum):
    """Whether a signal has made a call fail with EINTR, only because planc has intercepted it."""

    NONE = 0
    POSSIBLE = 1
    """A program gets such signals. The kernel reveals an interruption only at the next call."""
    SEEN = 2


_MOST = 3
"""One decides the verdict, and a load would add another with each request."""
_met: dict[str, None] = {}
BY_ERROR: dict[int, str] = {}
"""The clause for each error with which the kernel hinders this process, and tells nobody else."""


def note(clause: str) -> None:
    if len(_met) < _MOST:
        _met[clause] = None


def noted() -> list[str]:
    return list(_met)


def of_view(deed: str) -> str:
    """Return the clause for something that the view has done differently."""
    return (
        f"planc's private view of the files {deed}, so the service may be healthy without it; "
        "keep such files in `{node.data}`"
    )
