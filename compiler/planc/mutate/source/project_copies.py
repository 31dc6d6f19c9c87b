"""Temporary copies of a project, in which mutants are applied."""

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
from planc.mutate.source.operators import Mutant

_EXCLUDED = (".git", "__pycache__", ".tox", ".nox", ".mypy_cache", ".ruff_cache")
_STATE_DIR = ".planc"


class ProjectCopies:
    """A pool with one copy for each concurrent run. Copies are created on demand."""

    def __init__(self, root: Path, folder: Path, reports: Path) -> None:
        self._root = root.resolve()
        self._folder = folder.resolve()
        self._excluded = {reports.resolve(), self._folder}
        self._free: queue.SimpleQueue[Path] = queue.SimpleQueue()
        self._seconds = itertools.count(int(time.time()) + 1)

    @contextmanager
    def lend(self) -> Iterator[Path]:
        """Lend an unmodified copy of the project."""
        try:
            copy = self._free.get_nowait()
        except queue.Empty:
            copy = Path(tempfile.mkdtemp(dir=self._folder)) / self._root.name
            try:
                self._copy(self._root, copy)
            except OSError as error:
                raise UsageError(
                    f"cannot copy the project to {self._folder}: {error.strerror}",
                    "set TMPDIR to a folder with more free space",
                ) from error
        yield copy
        self._free.put(copy)

    @contextmanager
    def lend_mutated(self, mutant: Mutant) -> Iterator[Path]:
        """Lend a copy in which one mutant is applied."""
        with self.lend() as copy:
            path = copy / mutant.path
            source = path.read_bytes()
            self._write(path, mutant.apply(source))
            yield copy
            self._write(path, source)

    def python_path(self, copy: Path, files: Iterable[str]) -> list[str]:
        """Return the folders of a copy that must precede the original project on `sys.path`.

        Otherwise Python imports a package that is installed in editable mode from the original
        project.
        """
        search_path = (Path(each).resolve() for each in sys.path[1:] if each)
        inside = [
            each.relative_to(self._root) for each in search_path if each.is_relative_to(self._root)
        ]
        import_roots = [copy / each for each in inside if is_inside_copy(copy / each, copy)]
        for file in (copy / each for each in files):
            in_package = file.with_name("__init__.py").exists()
            if in_package and not any(
                file.is_relative_to(each) for each in import_roots if each != copy
            ):
                import_roots.append(_package_root(file))
        return list(dict.fromkeys(map(str, import_roots)))

    def _write(self, path: Path, source: bytes) -> None:
        mode = path.stat().st_mode
        path.unlink()
        path.write_bytes(source)
        path.chmod(mode)
        # Python reuses cached bytecode while a file's size and mtime, in seconds, are unchanged.
        mtime = next(self._seconds)
        os.utime(path, (mtime, mtime))

    def _copy(self, folder: Path, destination: Path) -> None:
        destination.mkdir()
        for path in folder.iterdir():
            new = destination / path.name
            unwanted = folder.name == _STATE_DIR and path.name != "baselines"
            if unwanted or path.name in _EXCLUDED or path in self._excluded:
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
    """Return whether a path is inside the copy, and not a link to the user's files."""
    return path.exists() and path.resolve().is_relative_to(copy)


def _is_installed(folder: Path) -> bool:
    """Return whether a folder holds third-party packages, which are linked instead of copied."""
    markers = (folder / "pyvenv.cfg", folder / "conda-meta")
    return folder.name == "node_modules" or any(map(os.path.exists, markers))


def _package_root(file: Path) -> Path:
    """Return the folder that contains a file's outermost package."""
    return next(folder for folder in file.parents if not (folder / "__init__.py").exists())
