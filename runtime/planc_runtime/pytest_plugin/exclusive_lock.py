"""A scenario that measures speed in real time gets the machine: its neighbours would be measured.

A readers-writer lock of two files, so that it holds among the workers of one run and among the runs
of `planc mutate`, and ends with its process.
"""

from __future__ import annotations

import fcntl
import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

EXCLUSIVE = "exclusive"
"""The tag."""
FOLDER = Path(".planc", "turns")


@contextmanager
def host_lock(root: Path, *, exclusive: bool) -> Iterator[None]:
    """Wait until a scenario of this project may run."""
    folder = root / FOLDER
    with ExitStack() as stack:
        # A project that can't be written to, or knows no locks, still runs.
        with suppress(OSError):
            folder.mkdir(parents=True, exist_ok=True)
            # Who waits for the room keeps the door: else others would go in for ever.
            with _locked(folder / "door", fcntl.LOCK_EX):
                how = fcntl.LOCK_EX if exclusive else fcntl.LOCK_SH
                stack.enter_context(_locked(folder / "room", how))
        yield


@contextmanager
def _locked(path: Path, how: int) -> Iterator[None]:
    with ExitStack() as stack:
        descriptor = os.open(path, os.O_RDWR | os.O_CREAT, 0o666)
        stack.callback(os.close, descriptor)
        fcntl.flock(descriptor, how)
        # Closing is not enough while a fork has the descriptor.
        stack.callback(fcntl.flock, descriptor, fcntl.LOCK_UN)
        yield
