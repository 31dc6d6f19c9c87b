"""The files and folders that processes have in use, from /proc."""

import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import NamedTuple

from planc_host.path_containment import is_below


class Use(NamedTuple):
    pid: int
    path: str
    descriptor: int | None
    """None for a working directory or a memory map."""


class SharedMap(NamedTuple):
    path: str
    start: int
    end: int
    offset: int


def uses_below(top: str, pids: Iterable[int]) -> list[Use]:
    """Return the uses of a path, and of everything in it."""
    uses = (each for pid in pids for each in _uses(pid))
    return [each for each in uses if each.path == top or is_below(each.path, top)]


def _uses(pid: int) -> Iterator[Use]:
    with suppress(OSError):
        yield Use(pid, os.readlink(f"/proc/{pid}/cwd"), None)
        for number in os.listdir(f"/proc/{pid}/fd"):
            with suppress(OSError):
                yield Use(pid, os.readlink(f"/proc/{pid}/fd/{number}"), int(number))
    for each in shared_maps(pid):
        yield Use(pid, each.path, None)


def shared_maps(pid: int) -> Iterator[SharedMap]:
    with suppress(OSError), open(f"/proc/{pid}/maps", errors="surrogateescape") as lines:
        for line in lines:
            span, rights, offset, _, _, *name = line.rstrip("\n").split(None, 5)
            if name and rights.endswith("s"):
                start, end = (int(each, 16) for each in span.split("-"))
                yield SharedMap(name[0], start, end, int(offset, 16))
