"""A `TMPDIR` for each run of a hunt on `local`.

Clusters that run at once must not share one: a server that starts may delete the temporary files
of another, which it takes for its own leftovers.
"""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from planc.runner.report_dir import scratch_dir
from planc.runner.session_launchers import launcher_for


@contextmanager
def hunt_tmpdir(backend: str) -> Iterator[Path | None]:
    """Yield the parent of the runs' folders, or None if their nodes do not share this host's.

    It is not among the reports, because the path of a Unix socket must be short.
    """
    if backend != "local" or launcher_for(backend) is not None:
        yield None
        return
    with scratch_dir(Path(tempfile.gettempdir()), "planc-tmp-") as parent:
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
