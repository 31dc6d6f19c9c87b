"""The private files of a simulation on a host that cannot give it a view.

They are a copy of the project and a home folder of its own. Landlock refuses a write to any other
place, but silently. The guard of `local` can name or allow such a write, at a cost for every call.
A run therefore begins without that guard, and begins again with it as soon as it needs it.

Without Landlock, as on macOS, an audit hook refuses the other writes of Python.
"""

import os
import sys
from dataclasses import replace
from functools import partial
from pathlib import Path

from planc_host.confinement import KERNEL_FOLDERS, Confinement
from planc_host.file_view import hindrances
from planc_host.forked_call import in_parent
from planc_host.output_folders import is_cache_folder
from planc_host.private_home import PrivateHome
from planc_host.project_copy import ProjectCopy
from planc_runtime.engine.isolation import unseen_code
from planc_runtime.engine.isolation.early_ends import BeginAgain
from planc_runtime.engine.isolation.project_imports import import_from
from planc_runtime.engine.isolation.write_guard import guard_writes
from planc_runtime.interfaces.backend import Settings
lazy from planc_host.system_calls import landlock
lazy from planc_runtime.linux.confinement import policy
lazy from planc_runtime.linux.confinement.fork_watch import ForkWatch

_exit = partial(os._exit)
"""The simulator replaces the references to `os._exit` itself."""
_needing_guard: set[Path] = set()
"""The projects of which a run has asked for the guard."""


def project_in_copy(
    settings: Settings, project: Path, store: Path, is_harmless: unseen_code.IsHarmless
) -> _ConfinedCopy | _PlainCopy:
    """Raises OSError if the project cannot be copied."""
    copy = ProjectCopy(project, store / "project", (settings.directory,))
    if sys.platform == "linux" and landlock.is_available():
        return _ConfinedCopy(settings, copy, store, is_harmless)
    return _PlainCopy(settings, copy, store)


class _ConfinedCopy:
    def __init__(
        self,
        settings: Settings,
        copy: ProjectCopy,
        store: Path,
        is_harmless: unseen_code.IsHarmless,
    ) -> None:
        self._settings, self._copy, self._is_harmless = settings, copy, is_harmless
        copy.make(is_linked=lambda folder: _is_environment(folder) or _is_of_tool(folder))
        self._confinement = Confinement.create(copy, store, store / "tmp", (settings.directory,))
        needs_guard = copy.project in _needing_guard or unseen_code.is_loaded(is_harmless)
        self._watch = ForkWatch(self._confinement) if needs_guard else None

    def enter(self) -> Settings:
        _move_into(self._copy, self._confinement.home)
        is_watched = self._watch is not None and self._watch.enter()
        policy.restrict(self._confinement, is_watched=is_watched)
        writable = (*self._confinement.writable, *KERNEL_FOLDERS)
        if self._watch is None:
            guard_writes(writable, self._ask_for_guard)
            unseen_code.call_before_any(self._ask_for_guard, self._is_harmless)
        elif not is_watched:
            # Landlock permits a change of a file's mode or times.
            guard_writes(writable, _note_refusal)
        return replace(self._settings, project=self._copy.root)

    def close(self) -> None:
        """Raises BeginAgain."""
        if self._watch is not None:
            self._watch.close()
        elif self._copy.project in _needing_guard:
            raise BeginAgain

    def _ask_for_guard(self, *_: object) -> None:
        in_parent(_note_need, self._copy.project)
        _exit(1)


class _PlainCopy:
    def __init__(self, settings: Settings, copy: ProjectCopy, store: Path) -> None:
        self._settings, self._copy = settings, copy
        copy.make(is_linked=_is_environment)
        self._home = PrivateHome(os.path.realpath(os.path.expanduser("~")), f"{store}/home")
        # It stays empty, because C code would follow links to the real files.
        self._home.root.mkdir()

    def enter(self) -> Settings:
        _move_into(self._copy, self._home)
        guard_writes((os.path.realpath(self._settings.directory), *KERNEL_FOLDERS), _note_refusal)
        return replace(self._settings, project=self._copy.root)

    def close(self) -> None:
        """The copy goes with its store."""


def _move_into(copy: ProjectCopy, home: PrivateHome) -> None:
    os.chdir(copy.root)
    os.environ.update(copy.relocated_values(os.environ))
    os.environ.update(home.variables(os.environ))
    import_from(copy)


def _note_need(project: Path) -> None:
    _needing_guard.add(project)


def _note_refusal(place: str) -> None:
    hindrances.note(
        f"{hindrances.NO_VIEW}, so it refused a change of {place}; "
        "write below the project, HOME or TMPDIR"
    )


def _is_environment(folder: Path) -> bool:
    """A simulation imports installed packages from where they are, with or without a copy."""
    return (folder / "pyvenv.cfg").exists()


def _is_of_tool(folder: Path) -> bool:
    """Such folders have most files of a project, and each run would pay for their copies."""
    return folder.name == ".git" or (is_cache_folder(folder) and folder.name != "__pycache__")
