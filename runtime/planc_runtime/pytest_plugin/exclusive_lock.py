"""The lock that gives a scenario tagged `exclusive` sole use of the host.

A scenario that measures speed in real time would otherwise measure its neighbours too. This is a
readers-writer lock on two files, so it works across the workers of one run and across the runs of
`planc mutate`, and it is released when its process exits.
"""

from __future__ import annotations

import fcntl
import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

EXCLUSIVE = "exclusive"
FOLDER = Path(".planc", "turns")


@contextmanager
def host_lock(root: Path, *, exclusive: bool) -> Iterator[None]:
    """Hold the project's lock, shared or exclusive, for the duration of the block."""
    folder = root / FOLDER
    with ExitStack() as stack:
        # A read-only project, or a file system without locks, runs without the lock.
        with suppress(OSError):
            folder.mkdir(parents=True, exist_ok=True)
            # A waiting writer holds the first lock, so that new readers cannot starve it.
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
        # Closing the descriptor does not release the lock while a forked child still has it.
        stack.callback(fcntl.flock, descriptor, fcntl.LOCK_UN)
        yield
