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
lazy from planc_host.file_view import builder
lazy from planc_host.file_view.foreign_owners import foreign_folders
lazy from planc_host.system_calls import namespaces
lazy from planc_runtime.engine.isolation.project_in_copy import project_in_copy
lazy from planc_runtime.engine.isolation.unseen_code import IsHarmless

_TEMPORARY = f"{SANDBOX_STORE}-tmp"
_shown: set[tuple[str, bool]] = set()
"""The projects that have got a view, and whether that had a user namespace."""


class PrivateFiles(Protocol):
    def enter(self) -> Settings:
        """Confine this process, which must have one thread, and return the world's settings."""

    def close(self) -> None: ...


@contextmanager
def private_files(
    settings: Settings, project: Path, is_harmless: IsHarmless
) -> Iterator[PrivateFiles]:
    """Raises OSError if the project can be neither shown nor copied."""
    store = settings.directory.resolve() / SANDBOX_STORE
    with ExitStack() as stack:
        stack.callback(discard, store)
        stack.callback(discard, settings.directory / _TEMPORARY)
        if (files := _view(settings, project, store)) is None:
            # The simulation empties the scenario's folder of working files before `close`.
            stack.callback(discard, beside := store.parent.with_name(SANDBOX_STORE))
            files = project_in_copy(settings, project, beside, is_harmless)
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
    """The first view of a project shows that it can have one. Any later one is built by the
    simulation's own process, which saves a fork.
    """

    def __init__(self, settings: Settings, project: Path, store: Path, as_user: bool) -> None:
        self._settings, self._as_user = settings, as_user
        root = os.path.realpath(project)
        self._paths = str(store), str(store.parent), root
        self._foreign = foreign_folders(root) if as_user else ()
        self._view: builder.FileView | None = None
        if (root, as_user) not in _shown:
            self._view = builder.create(*self._paths, as_user=as_user, foreign=self._foreign)
            _shown.add((root, as_user))

    def enter(self) -> Settings:
        folder, groups = os.getcwd(), os.getgroups()
        if (view := self._view) is None:
            view = builder.create_here(*self._paths, as_user=self._as_user, foreign=self._foreign)
        elif self._as_user:
            namespaces.enter(view.user, os.CLONE_NEWUSER)
        view.enter()
        os.chdir(folder)
        if os.geteuid():
            namespaces.use_capabilities(False)
        for each in set(view.descriptors) - {view.store}:
            os.close(each)
        Entered.view = EnteredView(view.layout, view.store, groups)
        return self._settings

    def close(self) -> None:
        for each in self._view.descriptors if self._view else ():
            os.close(each)


def use_own_temporary_folder(scenario: Path) -> None:
    """It is beside the nodes' data, so that a file can be renamed from one into the other."""
    folder = scenario.absolute() / _TEMPORARY
    folder.mkdir()
    tempfile.tempdir = os.environ["TMPDIR"] = str(folder)
