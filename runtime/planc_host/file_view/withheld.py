"""Store of the changes of a build that only the sandboxes of its own scenarios see.

Nothing tells a rebuilt `dist/app.js` from an emptied `data.json`. The real files must keep both
old versions, and the service must run the new code. Each build command therefore has a store, with
which the view of the next command begins, and in the end that of the nodes.
A change expires when the real file changes, so the later write wins, as it would without a sandbox.
"""

import contextlib
import errno
import fcntl
import glob
import json
import os
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from planc_host.atomic_files import discard, write_atomically
from planc_host.file_view.changes import Change, fingerprint, is_folder
from planc_host.output_folders import BUILD_OUTPUTS
from planc_host.project_copy import ProjectCopy

_INDEX = "index.json"
_UNUSED_SECONDS = 7 * 24 * 3600
"""Each run writes its stores again, so an older one belongs to a command that is gone."""


class WithheldChanges:
    def __init__(self, project: str, name: str) -> None:
        self._project = project
        self._folder = os.path.join(project, BUILD_OUTPUTS, "withheld", name)

    def has_expired(self) -> bool:
        """Return whether a change in the project has expired, which leaves half of a build."""
        return any(
            fingerprint(f"{self._project}/{path}") != real
            for path, _, real in self._rows()
            if not os.path.isabs(path)
        )

    @contextlib.contextmanager
    def reading(self) -> Iterator[list[Change]]:
        """Yield the changes that still hold. No build replaces them during the block."""
        if not os.path.isdir(self._folder):
            yield []
            return
        with self._locked(fcntl.LOCK_SH):
            yield list(self._current())

    def files(self) -> dict[str, str | None]:
        """Return the copy of each changed file by its real path, also inside a new folder."""
        found: dict[str, str | None] = {}
        with self.reading() as changes:
            for path, copy in changes:
                if copy is None or not is_folder(copy):
                    found[path] = copy
                    continue
                for parent, _, names in os.walk(copy):
                    real = path + parent.removeprefix(copy)
                    found |= {f"{real}/{name}": f"{parent}/{name}" for name in names}
        return found

    def replace(self, changes: Sequence[Change]) -> None:
        """Store the changes of a command, with those of the commands before it. Raises OSError."""
        if not changes and not os.path.isdir(self._folder):
            return
        # The copies may come from a private folder.
        os.makedirs(self._folder, 0o700, exist_ok=True)
        write_atomically(Path(self._project, BUILD_OUTPUTS, ".gitignore"), "*\n")
        with self._locked(fcntl.LOCK_EX):
            earlier = set(os.listdir(self._folder)) - {_INDEX}
            rows = [self._stored(each) for each in changes]
            write_atomically(Path(self._folder, _INDEX), json.dumps(rows))
            for name in earlier:
                discard(f"{self._folder}/{name}")
        for index in Path(self._folder).parent.glob(f"*/{_INDEX}"):
            if time.time() - index.stat().st_mtime > _UNUSED_SECONDS:
                discard(str(index.parent))

    def _stored(self, change: Change) -> tuple[str, str | None, str]:
        name = None
        if change.source is not None:
            name = os.urandom(8).hex()
            Change(f"{self._folder}/{name}", change.source).apply()
        return change.path.removeprefix(f"{self._project}/"), name, fingerprint(change.path)

    def _rows(self) -> list[tuple[str, str | None, str]]:
        try:
            return list(json.loads(Path(self._folder, _INDEX).read_bytes()))
        except OSError, ValueError:
            return []

    def _current(self) -> Iterator[Change]:
        for relative, name, real in self._rows():
            path = os.path.join(self._project, relative)
            if fingerprint(path) == real and os.path.isdir(os.path.dirname(path)):
                yield Change(path, name and f"{self._folder}/{name}")

    @contextlib.contextmanager
    def _locked(self, kind: int) -> Iterator[None]:
        descriptor = os.open(self._folder, os.O_RDONLY)
        try:
            # Some file systems have no locks.
            with contextlib.suppress(OSError):
                fcntl.flock(descriptor, kind)
            yield
        finally:
            os.close(descriptor)


def compiled_forms(path: str) -> list[str]:
    """Return the files that Python opens instead of a module that has not changed."""
    folder, name = os.path.split(path)
    if not name.endswith(".py"):
        return []
    return glob.glob(glob.escape(f"{folder}/__pycache__/{name.removesuffix('.py')}") + ".*.pyc")


def restore_in_copy(copy: ProjectCopy, name: str) -> None:
    """Apply the stored changes that are in the project to a copy of it. Raises OSError."""
    with WithheldChanges(str(copy.project), name).reading() as changes:
        moved = (Change(copy.relocated(each.path), each.source) for each in changes)
        # A link may lead from the copy to real files.
        restore([e for e in moved if Path(e.path).parent.resolve().is_relative_to(copy.root)])
    copy.rewrite_environments(copy.relocated)


def restore(changes: Sequence[Change]) -> None:
    """Apply stored changes. Their paths must not lead to real files. Raises OSError."""
    for each in changes:
        try:
            each.apply()
            # Opening one would count as a use of the old module.
            for outdated in compiled_forms(each.path):
                discard(outdated)
        except OSError as error:
            # The developer has put a new file into a folder that the build had removed.
            if error.errno not in (errno.ENOTEMPTY, errno.EISDIR):
                raise
