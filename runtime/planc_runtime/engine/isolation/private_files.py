"""The files on which a simulation works instead of the user's.

They are a copy-on-write view of the whole host if the kernel allows that, and else a copy of the
project. The session creates and removes them, and the simulation's process enters them for good.
"""

import os
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Protocol

from planc_host.atomic_files import discard
from planc_host.file_view.entered_view import Entered, EnteredView
from planc_host.network_mode_variable import LOOPBACK, REDIRECT, USERNS, VARIABLE
from planc_host.output_folders import SANDBOX_STORE
from planc_runtime.interfaces.backend import Settings
lazy from planc_host.file_view import builder, package_bytecode
lazy from planc_host.file_view.foreign_owners import foreign_folders
lazy from planc_host.system_calls import namespaces
lazy from planc_runtime.engine.isolation.project_in_copy import ProjectInCopy


class PrivateFiles(Protocol):
    def enter(self) -> Settings:
        """Confine this process, which must have one thread, and return the world's settings."""

    def close(self) -> None: ...


@contextmanager
def private_files(settings: Settings, project: Path) -> Iterator[PrivateFiles]:
    """Raises OSError if the project can be neither shown nor copied."""
    store = settings.directory.resolve() / SANDBOX_STORE
    with ExitStack() as stack:
        stack.callback(discard, store)
        files = _view(settings, project, store) or ProjectInCopy(settings, project, store)
        stack.callback(files.close)
        yield files


def _view(settings: Settings, project: Path, store: Path) -> PrivateFiles | None:
    mode = os.environ.get(VARIABLE)
    if sys.platform != "linux" or mode in (REDIRECT, LOOPBACK):
        return None
    with suppress(OSError):
        return _View(settings, project, store, mode == USERNS or not namespaces.has_sys_admin())
    discard(store)
    return None


class _View:
    def __init__(self, settings: Settings, project: Path, store: Path, as_user: bool) -> None:
        self._settings, self._as_user = settings, as_user
        real, root = str(store.parent), os.path.realpath(project)
        foreign = foreign_folders(root) if as_user else ()
        self._view = builder.create(str(store), real, root, as_user=as_user, foreign=foreign)

    def enter(self) -> Settings:
        folder = os.getcwd()
        Entered.view = EnteredView(self._view.layout, self._view.store, os.getgroups())
        if self._as_user:
            namespaces.enter(self._view.user, os.CLONE_NEWUSER)
        self._view.enter()
        os.chdir(folder)
        if os.geteuid():
            namespaces.use_capabilities(False)
        for each in set(self._view.descriptors) - {self._view.store}:
            os.close(each)
        return self._settings

    def close(self) -> None:
        store = Path(f"/proc/self/fd/{self._view.store}")
        package_bytecode.keep({point: store / each for point, each in self._view.layers.items()})
        for each in self._view.descriptors:
            os.close(each)


def use_own_temporary_folder(scenario: Path) -> None:
    """It is beside the nodes' data, so that a file can be renamed from one into the other."""
    folder = scenario.absolute() / f"{SANDBOX_STORE}-tmp"
    folder.mkdir()
    tempfile.tempdir = os.environ["TMPDIR"] = str(folder)
