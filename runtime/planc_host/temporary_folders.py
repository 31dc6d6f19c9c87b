"""Temporary folders that outlive no killed process for long, and a `TMPDIR` for each cluster.

Clusters that run at once must not share one: a server that starts may delete the temporary files
of another, which it takes for its own leftovers.
"""

import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.git_exclusion import exclude_folder
from planc_host.output_folders import SCRATCH_MARKER
from planc_host.system_calls import locks


@contextmanager
def scratch_folder(parent: Path, prefix: str) -> Iterator[Path]:
    """Yield a temporary folder, after removing those that killed processes have left."""
    parent.mkdir(parents=True, exist_ok=True)
    for marker in parent.glob(f"{prefix}*/{SCRATCH_MARKER}"):
        with suppress(OSError):
            with marker.open("rb") as stale:
                locks.lock(stale.fileno(), wait=False)
            discard(marker.parent)
    scratch = tempfile.TemporaryDirectory(prefix=prefix, dir=parent, ignore_cleanup_errors=True)
    with scratch as folder, locks.locked_new_file(Path(folder, SCRATCH_MARKER)):
        exclude_folder(folder)
        yield Path(folder)


@contextmanager
def parent_of_tmpdirs() -> Iterator[Path]:
    """Yield a folder outside the reports, because the path of a Unix socket must be short."""
    with scratch_folder(Path(tempfile.gettempdir()), "planc-tmp-") as parent:
        # A node may run as another user.
        parent.chmod(0o711)
        yield parent


@contextmanager
def run_tmpdir(parent: Path | None) -> Iterator[Path | None]:
    """Yield an empty folder with the permissions of /tmp, and remove it afterwards."""
    if parent is None:
        yield None
        return
    # A node may have emptied the usual folder.
    parent.mkdir(0o711, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="", dir=parent, ignore_cleanup_errors=True) as name:
        Path(name).chmod(0o1777)
        yield Path(name)
