"""Copies of a project in which its code can be changed."""

from __future__ import annotations

import itertools
import os
import queue
import shutil
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from planc.errors import UsageError
from planc.mutation.source.operators import Mutant

_EXCLUDED = (".git", "__pycache__", ".tox", ".nox", ".mypy_cache", ".ruff_cache")
_STATE_DIR = ".planc"


class ProjectCopies:
    """As many copies as there are runs at the same time; each is made when it is needed."""

    def __init__(self, root: Path, folder: Path, reports: Path) -> None:
        self._root = root.resolve()
        self._folder = folder.resolve()
        self._left_out = {reports.resolve(), self._folder}
        self._free: queue.SimpleQueue[Path] = queue.SimpleQueue()
        self._seconds = itertools.count(int(time.time()) + 1)

    @contextmanager
    def lent(self) -> Iterator[Path]:
        """Lend a copy that is like the project."""
        try:
            copy = self._free.get_nowait()
        except queue.Empty:
            copy = Path(tempfile.mkdtemp(dir=self._folder)) / self._root.name
            try:
                self._copy(self._root, copy)
            except OSError as error:
                raise UsageError(
                    f"the project cannot be copied to {self._folder}: {error.strerror}",
                    "name a folder with more room in TMPDIR",
                ) from error
        yield copy
        self._free.put(copy)

    @contextmanager
    def changed(self, change: Mutant) -> Iterator[Path]:
        """Lend a copy in which one change is made."""
        with self.lent() as copy:
            path = copy / change.path
            source = path.read_bytes()
            self._write(path, change.applied(source))
            yield copy
            self._write(path, source)

    def python_path(self, copy: Path, files: Iterable[str]) -> list[str]:
        """Return where a copy has the modules that Python would find in the project itself.

        One that is installed in editable mode is found where it was installed from.
        """
        known = (Path(each).resolve() for each in sys.path[1:] if each)
        inside = [each.relative_to(self._root) for each in known if each.is_relative_to(self._root)]
        found = [copy / each for each in inside if is_inside_copy(copy / each, copy)]
        for file in (copy / each for each in files):
            in_package = file.with_name("__init__.py").exists()
            if in_package and not any(file.is_relative_to(each) for each in found if each != copy):
                found.append(_package_root(file))
        return list(dict.fromkeys(map(str, found)))

    def _write(self, path: Path, source: bytes) -> None:
        mode = path.stat().st_mode
        path.unlink()
        path.write_bytes(source)
        path.chmod(mode)
        # Python takes its bytecode for good while the size and the second of a file are the same.
        second = next(self._seconds)
        os.utime(path, (second, second))

    def _copy(self, folder: Path, to: Path) -> None:
        to.mkdir()
        for path in folder.iterdir():
            new = to / path.name
            unwanted = folder.name == _STATE_DIR and path.name != "baselines"
            if unwanted or path.name in _EXCLUDED or path in self._left_out:
                continue
            if path.is_symlink():
                target = path.resolve()
                inside = target.is_relative_to(self._root)
                new.symlink_to(os.path.relpath(target, folder) if inside else target)
            elif not os.access(path, os.R_OK):
                continue
            elif _is_installed(path):
                new.symlink_to(path)
            elif path.is_dir():
                self._copy(path, new)
            elif path.is_file():
                shutil.copy2(path, new)


def is_inside_copy(path: Path, copy: Path) -> bool:
    """Say whether a path is the copy's own, and no link leads from it to the user's files."""
    return path.exists() and path.resolve().is_relative_to(copy)


def _is_installed(folder: Path) -> bool:
    """Say whether a folder holds packages of others: needed, large, and never changed."""
    marks = (folder / "pyvenv.cfg", folder / "conda-meta")
    return folder.name == "node_modules" or any(map(os.path.exists, marks))


def _package_root(file: Path) -> Path:
    """Return the folder that a file's outermost package lies in."""
    return next(folder for folder in file.parents if not (folder / "__init__.py").exists())
