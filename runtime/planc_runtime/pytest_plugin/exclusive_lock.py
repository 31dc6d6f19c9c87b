"""Per-project readers-writer lock that keeps other scenarios from running alongside one tagged
`exclusive`.

A scenario that measures speed in real time would otherwise measure its neighbours too. This is a
readers-writer lock on two files, so it works across the xdist workers of one run and across the
runs of `planc mutate`, and it is released when its process exits.
"""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from planc_host.system_calls import locks

EXCLUSIVE = "exclusive"
LOCK_FOLDER = Path(".planc", "turns")
_ENTRY_LOCK_FILE = "door"
_MAIN_LOCK_FILE = "room"


@contextmanager
def host_lock(root: Path, *, exclusive: bool) -> Iterator[None]:
    """Hold the project's lock, shared or exclusive, for the duration of the block."""
    folder = root / LOCK_FOLDER
    with ExitStack() as stack:
        # A read-only project, or a file system without locks, runs without the lock.
        with suppress(OSError):
            folder.mkdir(parents=True, exist_ok=True)
            # A waiting writer holds the entry lock, so that new readers cannot starve it.
            with locks.holding(folder / _ENTRY_LOCK_FILE, shared=False):
                stack.enter_context(locks.holding(folder / _MAIN_LOCK_FILE, shared=not exclusive))
        yield
