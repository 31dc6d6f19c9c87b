"""Lock that prevents two concurrent runs from writing to the same report directory.

A run locks the directory while it lasts, and the kernel releases the lock however the run ends. A
run that finds the directory locked writes to a private subdirectory, and its reports are merged
when it ends. `planc run` and plain pytest both follow this protocol.
"""

import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.system_calls import locks
from planc_host.written_files.claims import record
from planc_host.written_files.listing import LOCK

_PRIVATE_PREFIX = ".run-"
_HELD = b"held\n"


class ReportDir:
    """A locked report directory. Use it as `with ReportDir.take(...)`."""

    def __init__(self, reports: Path, folder: Path, lock: int | None) -> None:
        self.reports = reports
        """The shared report directory."""
        self.folder = folder
        """The directory to which this run writes."""
        self.lock = lock
        """The file descriptor of the lock. Every process that inherits it holds the lock."""
        self._has_left = False

    @classmethod
    def take(cls, reports: Path) -> ReportDir:
        """Lock the report directory, or a new subdirectory if another run holds the lock.

        Raises OSError.
        """
        if (directory := cls.alone(reports)) is not None:
            for earlier in finished_private_dirs(reports):
                discard(earlier)
            return directory
        folder = Path(tempfile.mkdtemp(prefix=_PRIVATE_PREFIX, dir=reports))
        folder.chmod(0o755)
        return cls(reports, folder, _try_lock(folder)[1])

    @classmethod
    def alone(cls, reports: Path) -> ReportDir | None:
        """Lock the report directory, or return None if another run holds it. Raises OSError."""
        reports.mkdir(parents=True, exist_ok=True)
        free, lock = _try_lock(reports)
        return cls(reports, reports, lock) if free else None

    @property
    def aside(self) -> bool:
        return self.folder != self.reports

    def switch_to_shared(self) -> bool:
        """Switch to the shared report directory if it is free now, and return whether it was."""
        free, lock = _try_lock(self.reports)
        if free:
            self.leave()
            self.folder, self.lock, self._has_left = self.reports, lock, False
        return free

    def __enter__(self) -> ReportDir:
        return self

    def __exit__(self, *_: object) -> None:
        self.leave()

    def leave(self) -> None:
        """Record what the run has written, and release the lock."""
        if not self._has_left:
            self._has_left = True
            record(self.folder)
        if self.lock is not None:
            os.close(self.lock)
            self.lock = None


def finished_private_dirs(reports: Path) -> Iterator[Path]:
    """Yield the private directories of runs that have ended."""
    for folder in sorted(reports.glob(f"{_PRIVATE_PREFIX}*")):
        try:
            # A directory that was just created is not locked yet.
            if (folder / LOCK).read_bytes() != _HELD:
                continue
            free, lock = _try_lock(folder)
        except OSError:
            continue
        if lock is not None:
            os.close(lock)
        if free:
            yield folder


def _try_lock(folder: Path) -> tuple[bool, int | None]:
    """Try to lock a directory. Return whether it was free, and the lock's descriptor.

    On a file system without locks, every directory counts as free.
    """
    lock = locks.open_lock_file(folder / LOCK)
    try:
        locks.lock(lock, wait=False)
    except BlockingIOError:
        os.close(lock)
        return False, None
    except OSError:
        os.close(lock)
        return True, None
    os.write(lock, _HELD)
    return True, lock
