"""The private files of a simulation on a host that cannot give it a view.

They are a copy of the project and a home folder of its own. A write to any other place is refused:
for all code by Landlock, where the kernel has it, and for Python by an audit hook.
"""

import errno
import os
import sys
from dataclasses import replace
from pathlib import Path

from planc_host.file_view import hindrances
from planc_host.output_folders import is_cache_folder
from planc_host.private_home import PrivateHome
from planc_host.project_copy import ProjectCopy
from planc_runtime.engine.isolation.project_imports import import_from
from planc_runtime.engine.isolation.write_guard import explain_refusal, refuse_writes_outside
from planc_runtime.interfaces.backend import Settings
lazy from planc_host.system_calls import landlock

_OF_KERNEL = ("/dev", "/proc")


class ProjectInCopy:
    """Raises OSError if the project cannot be copied."""

    def __init__(self, settings: Settings, project: Path, store: Path) -> None:
        self._settings = settings
        self._home = PrivateHome(os.path.realpath(os.path.expanduser("~")), f"{store}/home")
        self._has_landlock = sys.platform == "linux" and landlock.is_available()
        self._copy = ProjectCopy(project, store / "project", (settings.directory,))
        self._copy.make(is_linked=self._needs_no_copy)
        if self._has_landlock:
            self._home.make(self._copy.project, self._copy.root)
        else:
            # C code would follow its links to the real files.
            self._home.root.mkdir()

    def enter(self) -> Settings:
        os.chdir(self._copy.root)
        os.environ.update(self._copy.relocated_values(os.environ))
        os.environ.update(self._home.variables(os.environ))
        import_from(self._copy)
        writable = (os.path.realpath(self._settings.directory), *_OF_KERNEL)
        if self._has_landlock:
            landlock.restrict_writes(writable)
            hindrances.BY_ERROR[errno.EACCES] = explain_refusal("a write of C code")
        refuse_writes_outside(writable, self._home)
        return replace(self._settings, project=self._copy.root)

    def close(self) -> None:
        """The copy goes with its store."""

    def _needs_no_copy(self, folder: Path) -> bool:
        """The folders of tools have most files of a project, and each run would pay for them.

        A simulation imports installed packages from where they are, with or without a copy.
        """
        if (folder / "pyvenv.cfg").exists():
            return True
        is_bytecode = folder.name == "__pycache__"
        is_of_tool = folder.name == ".git" or (is_cache_folder(folder) and not is_bytecode)
        return is_of_tool and self._has_landlock
