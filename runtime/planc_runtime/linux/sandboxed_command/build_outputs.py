"""The rule for which changes of a sandboxed build reach the real files.

A build may add files. It may replace or delete only what cannot be the developer's data: its own
earlier outputs, compiled programs, and the contents of a tool's folder such as `node_modules`.
Every other change is withheld, which costs a copy in each scenario but never changes a verdict.

A build also records somewhere which outputs are up to date. If only that record were applied, the
developer's next build would keep the old outputs. So one withheld output withholds the whole build.
"""

import filecmp
import json
import os
import re
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path

from planc_host.atomic_files import write_atomically
from planc_host.file_view.changes import (
    Change,
    fingerprint,
    is_folder,
    was_written,
    with_journals,
)
from planc_host.file_view.withheld import WithheldChanges
from planc_host.output_folders import BUILD_OUTPUTS, is_cache_folder, repository_of

_ELF, _SQLITE = b"\x7fELF", b"SQLite format 3"
_SHARED_CACHE = ".cache"
"""Any application may keep files there, so a build only adds to it."""
_LOCK_FILE = re.compile(r".+[.-]lock(b|\.json|\.yaml)?|go(\.work)?\.sum")


class BuildOutputs:
    """Create it before the build starts."""

    def __init__(self, project: str, store: str) -> None:
        self._project, self._began = project, time.time()
        self._repository = repository_of(Path(project))
        self._withheld = WithheldChanges(project, store)
        self._record = Path(project, BUILD_OUTPUTS, "outputs.json")
        self._own: dict[str, str] = {}
        """The fingerprint of each file that an earlier build has written."""
        with suppress(OSError, ValueError):
            self._own = json.loads(self._record.read_bytes())

    def keep(self, changes: Iterable[Change]) -> list[str]:
        """Apply or withhold each change. Return the protected files, relative if in the project."""
        is_allowed = {each: self._is_allowed(each) for each in changes}
        ordered = [each for each in is_allowed if is_allowed[each] or not _is_identical(each)]
        allowed = [each for each in ordered if is_allowed[each]]
        protected = [each for each in ordered if not is_allowed[each]]
        if any(map(self._may_be_output, protected)):
            # planc looks for the project's Python outside the sandbox.
            allowed = [each for each in allowed if _is_new_virtual_environment(each)]
        applied = set()
        for each in self._without_neighbours(allowed, protected):
            # For example, a folder of the build has got a file of the developer.
            with suppress(OSError):
                _apply(each)
                applied.add(each)
        left = (each for each in ordered if each not in applied and not _is_identical(each))
        # A file that the developer has saved during the build must not be hidden behind a copy.
        self._withheld.replace([e for e in left if not was_written(e.path, self._began)])
        self._remember(applied)
        paths = (each.path.removeprefix(f"{self._project}/") for each in protected)
        return [each for each in paths if not (os.path.isabs(each) and self._caches_of(each))]

    def _may_be_output(self, change: Change) -> bool:
        """Installers rewrite their lock files, and tools their records in the home folder."""
        path = Path(change.path)
        return path.is_relative_to(self._repository) and not _LOCK_FILE.fullmatch(path.name)

    def _is_allowed(self, change: Change) -> bool:
        if self._caches_of(change.path) - {_SHARED_CACHE}:
            # Some installed applications keep their database beside their code.
            return not _begins_with(with_journals(change.path)[0], _SQLITE)
        if fingerprint(change.path) in ("", self._own.get(change.path)):
            return True
        return all(each is not None and _begins_with(each, _ELF) for each in change)

    def _without_neighbours(
        self, allowed: Sequence[Change], protected: Sequence[Change]
    ) -> Iterator[Change]:
        """Leave out what belongs to a withheld change, such as the new log of a LevelDB.

        A new folder is independent, as `node_modules` is of a rewritten `package-lock.json`, unless
        it takes the place of deleted files. So are executables, and the entries of a cache
        and of the project's root.
        """
        changed = {os.path.dirname(each.path) for each in protected}
        emptied = {os.path.dirname(each.path) for each in protected if each.source is None}
        for each in allowed:
            folder = os.path.dirname(each.path)
            affected = emptied if each.source is not None and is_folder(each.source) else changed
            is_apart = folder == self._project or self._caches_of(each.path) or _is_executable(each)
            if folder not in affected or is_apart:
                yield each

    def _remember(self, applied: Iterable[Change]) -> None:
        own = {path: known for path, known in self._own.items() if fingerprint(path) == known}
        pending = [each.path for each in applied if each.source is not None]
        while pending:
            if not self._caches_of(path := pending.pop()):
                own[path] = fingerprint(path)
                if is_folder(path):
                    pending += (os.path.join(path, name) for name in os.listdir(path))
        with suppress(OSError):
            write_atomically(self._record, json.dumps(own))

    def _caches_of(self, path: str) -> frozenset[str]:
        return _caches(path if is_folder(path) else os.path.dirname(path), self._project)


@cache
def _caches(folder: str, project: str) -> frozenset[str]:
    """Return the names of the caches that hold a folder. One that holds the project is none."""
    if Path(project).is_relative_to(folder):
        return frozenset()
    parent, name = os.path.split(folder)
    above = _caches(parent, project)
    # The root of a virtual environment can be any folder, so only these parts count.
    has_scripts = name == "bin" and os.path.exists(f"{parent}/pyvenv.cfg")
    if is_cache_folder(Path(folder)) or name == "site-packages" or has_scripts:
        return above | {name}
    return above


def _apply(change: Change) -> None:
    # `npm ci` writes thousands of equal files again, and a rename over a file waits for the disk.
    if change.source is not None and _is_identical(change):
        status = os.lstat(change.source)
        os.utime(change.path, ns=(status.st_atime_ns, status.st_mtime_ns), follow_symlinks=False)
    else:
        change.apply()


def _is_identical(change: Change) -> bool:
    path, source = change
    try:
        if source is None or os.lstat(source).st_mode != os.lstat(path).st_mode:
            return False
        if os.path.islink(source):
            return os.readlink(source) == os.readlink(path)
        return filecmp.cmp(source, path, shallow=False)
    except OSError:
        return False


def _is_new_virtual_environment(change: Change) -> bool:
    return change.source is not None and os.path.isfile(f"{change.source}/pyvenv.cfg")


def _is_executable(change: Change) -> bool:
    source = change.source
    return source is not None and os.path.isfile(source) and os.access(source, os.X_OK)


def _begins_with(path: str, magic: bytes) -> bool:
    if os.path.islink(path) or not os.path.isfile(path) or not os.access(path, os.R_OK):
        return False
    with open(path, "rb") as file:
        return file.read(len(magic)) == magic
