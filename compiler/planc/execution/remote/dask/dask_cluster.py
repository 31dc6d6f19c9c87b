"""Client for a Dask cluster, which uploads the project to the workers and submits tasks to them.

If a worker dies, Dask runs its task again on another worker.
"""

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
from collections.abc import Callable, Iterable
from importlib import import_module
from importlib.metadata import version
from pathlib import Path
from typing import Any

from planc.errors import UsageError
from planc.execution.runner.project_files import project_files
from planc.project.project import Project
from planc_host.program_lookup import install_extra

_TIMEOUT = 10
"""Seconds to wait for the scheduler."""


class DaskCluster:
    """The workers of a scheduler. Raises UsageError if their versions differ from this host's."""

    def __init__(self, project: Project, address: str) -> None:
        try:
            distributed: Any = import_module("distributed")
        except ImportError as error:
            raise UsageError("`--dask` needs distributed", install_extra("dask")) from error
        try:
            self._client: Any = distributed.Client(address, timeout=_TIMEOUT, set_as_default=False)
        except (OSError, ValueError) as error:
            raise UsageError(
                f"no Dask scheduler responds at `{address}`", "start one with `dask scheduler`"
            ) from error
        try:
            self._require_same_versions()
            packed = _archive(project)
            self._key = hashlib.sha256(packed).hexdigest()
            # The archive is submitted as a task, because scattered data is lost with its workers.
            with warnings.catch_warnings(action="ignore", category=UserWarning):
                self._archive = self._client.submit(bytes, packed, pure=False)
        except BaseException:
            self._client.close()
            raise
        self.deadly: type[Exception] = distributed.scheduler.KilledWorker
        """The exception of a task that has killed several workers in a row."""

    @property
    def threads(self) -> int:
        return sum(self._client.nthreads().values())

    def close(self) -> None:
        self._client.close()

    def submit(self, work: Callable[..., Any], *arguments: Any) -> Any:
        """Call a function on a worker, with its copy of the project. Return the Dask future."""
        return self._client.submit(
            _call_with_project, self._archive, self._key, work, *arguments, pure=False
        )

    def _require_same_versions(self) -> None:
        """Raise UsageError if a worker lacks planc or has another version of planc or Python."""
        try:
            self._client.wait_for_workers(1, timeout=_TIMEOUT)
        except TimeoutError as error:
            raise UsageError(
                "the scheduler has no workers", "start some with `dask worker ADDRESS`"
            ) from error
        # These calls use only the standard library, because a worker may not have planc.
        python_versions = self._client.run(sysconfig.get_python_version)
        planc_versions = self._client.run(version, "planc", on_error="return")
        here = _describe_versions(version("planc"), sysconfig.get_python_version())
        for worker, python in python_versions.items():
            worker_versions = _describe_versions(planc_versions[worker], python)
            if worker_versions != here:
                raise UsageError(
                    f"the worker {worker} has {worker_versions}, but this host has {here}",
                    "install the same versions on all hosts",
                )


def _describe_versions(planc: str | Exception, python: str) -> str:
    if isinstance(planc, Exception):
        return f"Python {python} without planc"
    return f"planc {planc} on Python {python}"


def _archive(project: Project) -> bytes:
    """Archive the project without its hidden files. Raises UsageError if it is too large."""
    root = project.root.absolute()
    return pack(root, project_files(root, [project.reports(None)]))


def pack(root: Path, files: Iterable[Path]) -> bytes:
    """Return an archive of the readable files among the paths, following symbolic links."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz", compresslevel=1, dereference=True) as archive:
        for path in files:
            if path.is_file() and os.access(path, os.R_OK):
                archive.add(path, path.relative_to(root))
    return buffer.getvalue()


def unpack(packed: bytes, root: Path) -> None:
    with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
        archive.extractall(root, filter="data")


# --- on a worker --------------------------------------------------------------------------------

_PROJECTS: dict[str, Project] = {}
"""The projects that this worker has unpacked, by the hash of their archive."""
_UNPACKING = threading.Lock()


def _call_with_project(archive: bytes, key: str, work: Callable[..., Any], *arguments: Any) -> Any:
    with _UNPACKING:
        if key not in _PROJECTS:
            root = Path(tempfile.mkdtemp(prefix="planc-"))
            atexit.register(shutil.rmtree, root, ignore_errors=True)
            unpack(archive, root)
            _PROJECTS[key] = Project.find(root)
    return work(_PROJECTS[key], *arguments)
