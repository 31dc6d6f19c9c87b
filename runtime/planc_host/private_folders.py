"""The folders in which scenarios work while their files still have secrets.

They are outside the project, because CI uploads and caches parts of that even if a job is killed.
Each has a lock file beside it, which the system unlocks however its holder ends.
"""

import errno
import hashlib
import itertools
import os
import stat
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.system_calls import locks
from planc_host.system_calls.processes import user_id

SCRATCH_VARIABLE = "PLANC_VOLUMES"
_ON_DISK = "/var/tmp"
"""/tmp is often in memory, where a sync costs nothing and a database may not fit."""
_LOCK = ".lock"
_PRIVATE, _PASSABLE = 0o700, 0o711


def scratch_parent() -> Path:
    """Return the folder below which nodes keep their data while they run."""
    usual = _ON_DISK if os.access(_ON_DISK, os.W_OK) else tempfile.gettempdir()
    return Path(os.environ.get(SCRATCH_VARIABLE) or usual).resolve()


def parent_of_private_folders() -> Path:
    return scratch_parent() / f"planc-running-{user_id() or 0}"


def private_paths(output: Path) -> tuple[Path, Path]:
    """Return the usual private folder for an output folder, and its lock file.

    It is the same in each run, so that a replay gives a node the same path to its data.
    """
    name = os.fsencode(output.absolute())
    folder = parent_of_private_folders() / hashlib.sha256(name).hexdigest()[:8]
    return folder, folder.with_suffix(_LOCK)


@contextmanager
def private_folder(output: Path, *, is_passable: bool = False) -> Iterator[Path]:
    """Yield an empty folder that only this user can enter, and then remove it. Raises OSError.

    Other users can reach a path in a passable folder, as a node that runs as one of them must.
    """
    usual, _ = private_paths(output)
    usual.parent.mkdir(_PASSABLE, parents=True, exist_ok=True)
    if _own_mode(usual.parent) != _PASSABLE:
        usual.parent.chmod(_PASSABLE)
    for number in itertools.count():
        folder = usual.with_name(f"{usual.name}-{number}") if number else usual
        with _cleared(folder) as is_free:
            if is_free:
                folder.mkdir(_PRIVATE)
                if is_passable:
                    folder.chmod(_PASSABLE)
                yield folder
                return


def remove_abandoned_folders() -> None:
    """Remove what killed runs have left. The folder of a living run stays."""
    with suppress(OSError):
        _own_mode(parent := parent_of_private_folders())
        # A dying node may create a folder again after it has been removed with its lock file.
        for name in {each.removesuffix(_LOCK) for each in os.listdir(parent)}:
            with suppress(OSError), _cleared(parent / name):
                pass


def _own_mode(folder: Path) -> int:
    """Raises OSError unless the folder is this user's, because anyone can create its name."""
    status = folder.lstat()
    if not (user_id() in (None, status.st_uid) and stat.S_ISDIR(status.st_mode)):
        raise PermissionError(errno.EACCES, "it is no folder of this user", str(folder))
    return stat.S_IMODE(status.st_mode)


@contextmanager
def _cleared(folder: Path) -> Iterator[bool]:
    """Unless a folder is in use, remove it before and after the block. Yield whether it is gone."""
    path = folder.with_suffix(_LOCK)
    with open(locks.open_lock_file(path), "rb") as lock:
        if not _take(lock.fileno(), path):
            yield False
            return
        try:
            discard(folder)
            yield not os.path.lexists(folder)
        finally:
            discard(folder)
            # What a dying node has written meanwhile keeps its lock file, for the next run to find.
            if not os.path.lexists(folder):
                if sys.platform == "win32":
                    lock.close()  # Windows removes no open file.
                with suppress(OSError):
                    path.unlink()


def _take(descriptor: int, path: Path) -> bool:
    try:
        locks.lock(descriptor, wait=False)
        # Its last holder may have removed the file, and a living run may have created a new one.
        return os.path.samestat(os.fstat(descriptor), path.stat())
    except BlockingIOError, FileNotFoundError:
        return False
