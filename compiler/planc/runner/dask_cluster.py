"""Runs on other machines, by Dask: the project travels there, and each run is a task.

A worker that dies takes nothing with it but time: Dask gives its run to another one.
"""

from __future__ import annotations

import atexit
import hashlib
import io
import os
import shutil
import sysconfig
import tarfile
import tempfile
import threading
import warnings
from collections.abc import Callable, Iterable, Iterator
from importlib import import_module
from importlib.metadata import version
from pathlib import Path
from typing import Any

from planc.errors import UsageError
from planc.project.project import Project

_PATIENCE = 10
"""Seconds for a scheduler to answer."""
_LARGEST = 200_000_000
"""Bytes of a project's files."""
_LEFT = ("__pycache__", "node_modules")


class DaskCluster:
    """Those of a scheduler, all like this machine; raises UsageError where they are not."""

    def __init__(self, project: Project, address: str) -> None:
        try:
            distributed: Any = import_module("distributed")
        except ImportError as error:
            raise UsageError("`--dask` needs distributed", "pip install 'planc[dask]'") from error
        try:
            self._client: Any = distributed.Client(address, timeout=_PATIENCE, set_as_default=False)
        except (OSError, ValueError) as error:
            raise UsageError(
                f"no scheduler of Dask answers at `{address}`", "start one by `dask scheduler`"
            ) from error
        try:
            self._require_likeness()
            packed = _packed(project)
            self._key = hashlib.sha256(packed).hexdigest()
            # As a task: what is scattered is gone with the last worker that had it.
            with warnings.catch_warnings(action="ignore", category=UserWarning):
                self._packed = self._client.submit(bytes, packed, pure=False)
        except BaseException:
            self._client.close()
            raise
        self.deadly: type[Exception] = distributed.scheduler.KilledWorker
        """What a task raises of which several workers died, one after the other."""

    @property
    def threads(self) -> int:
        return sum(self._client.nthreads().values())

    def close(self) -> None:
        self._client.close()

    def submit(self, work: Callable[..., Any], *arguments: Any) -> Any:
        """Have a worker call a function with its copy of the project; return Dask's future."""
        return self._client.submit(_at_home, self._packed, self._key, work, *arguments, pure=False)

    def _require_likeness(self) -> None:
        """Raise UsageError where a worker has another planc, or another Python, or none."""
        try:
            self._client.wait_for_workers(1, timeout=_PATIENCE)
        except TimeoutError as error:
            raise UsageError(
                "the scheduler has no workers", "start some by `dask worker ADDRESS`"
            ) from error
        # By the standard library alone: a worker may have no planc.
        pythons = self._client.run(sysconfig.get_python_version)
        plancs = self._client.run(version, "planc", on_error="return")
        here = _named(version("planc"), sysconfig.get_python_version())
        for worker, python in pythons.items():
            there = _named(plancs[worker], python)
            if there != here:
                raise UsageError(
                    f"the worker {worker} has {there}, and here is {here}",
                    "install the same on all machines",
                )


def _named(planc: str | Exception, python: str) -> str:
    if isinstance(planc, Exception):
        return f"Python {python} without planc"
    return f"planc {planc} on Python {python}"


def _packed(project: Project) -> bytes:
    """Return the project's files but hidden ones; raises UsageError where they are too many."""
    root = project.root.absolute()
    files = list(_files(root, project.reports(None)))
    if sum(path.lstat().st_size for path in files) > _LARGEST:
        raise UsageError(
            f"the project has more than {_LARGEST // 1_000_000} MB",
            "run in a folder of its own, with planc.yaml, the plans and the services",
        )
    return pack(root, files)


def pack(root: Path, files: Iterable[Path]) -> bytes:
    """Return an archive of those that are files; of a link, what it leads to."""
    held = io.BytesIO()
    with tarfile.open(fileobj=held, mode="w:gz", compresslevel=1, dereference=True) as archive:
        for path in files:
            if path.is_file() and os.access(path, os.R_OK):
                archive.add(path, path.relative_to(root))
    return held.getvalue()


def unpack(packed: bytes, root: Path) -> None:
    with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
        # As `filter="data"`, which Python knows from 3.11.4 on.
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(root)


def _files(root: Path, reports: Path) -> Iterator[Path]:
    for folder, folders, files in os.walk(root):
        here = Path(folder)
        folders[:] = sorted(
            each for each in folders
            if not each.startswith(".") and each not in _LEFT and here / each != reports
            and not (here / each / "pyvenv.cfg").exists()
        )  # fmt: skip
        yield from (here / each for each in sorted(files) if not each.startswith("."))


# --- on a worker --------------------------------------------------------------------------------

_KNOWN: dict[str, Project] = {}
"""The projects that came here."""
_UNPACKING = threading.Lock()


def _at_home(archive: bytes, key: str, work: Callable[..., Any], *arguments: Any) -> Any:
    with _UNPACKING:
        if key not in _KNOWN:
            root = Path(tempfile.mkdtemp(prefix="planc-"))
            atexit.register(shutil.rmtree, root, ignore_errors=True)
            unpack(archive, root)
            _KNOWN[key] = Project.find(root)
    return work(_KNOWN[key], *arguments)
