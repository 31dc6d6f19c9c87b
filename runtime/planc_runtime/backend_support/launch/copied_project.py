"""The copy of the project in which a scenario's nodes run where they cannot get a view."""

import asyncio
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.output_folders import SANDBOX_STORE
from planc_host.project_copy import ProjectCopy
from planc_runtime.backend_support.launch.project_links import link_project
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.node import Launch
lazy from planc_host.confinement import Confinement

_TEMPORARY = ".tmp"


class CopiedProject(ProjectCopy):
    def __init__(self, project: Path, settings: Settings) -> None:
        self._store = settings.directory / SANDBOX_STORE
        self._directory, self._links = settings.directory, settings.links
        # The path of a Unix socket in it is limited to 107 bytes.
        short = self._store if settings.alias is None else settings.alias.parent
        self._temporary = short / _TEMPORARY
        kept = filter(None, (settings.directory, settings.alias))
        super().__init__(project, self._store, kept)

    async def open(self) -> None:
        """Raises CannotRun."""
        await _copying(self.make)
        if self._links is not None:
            link_project(self._links, self.project, self.root)

    async def confine(self) -> Confinement:
        """Add a home folder and a temporary folder to the open copy. Raises CannotRun."""
        others = [*filter(None, (self._directory, self._links))]
        create = partial(Confinement.create, self, self._store, self._temporary, others)
        return await _copying(create)

    def relocated_launch(self, launch: Launch) -> Launch:
        """Return a launch that names the copy. Its parameters follow with the environment."""
        return replace(
            launch,
            argv=launch.argv and tuple(map(self.relocated, launch.argv)),
            path=tuple(map(self.relocated_path, launch.path)),
            env=self.relocated_values(launch.env),
            files=self.relocated_values(launch.files),
            cwd=launch.cwd and self.relocated_path(launch.cwd),
            programs=tuple(map(self.relocated_path, launch.programs)),
        )

    def close(self) -> None:
        discard(self._store)
        discard(self._temporary)


async def _copying[T](work: Callable[[], T]) -> T:
    copying = asyncio.ensure_future(asyncio.to_thread(work))
    try:
        return await asyncio.shield(copying)
    except OSError as error:
        raise CannotRun(
            f"cannot copy the project for its nodes: {error}",
            help="free some disk space, or see `planc doctor` for a way without a copy",
        ) from None
    finally:
        # The thread must not write into a scenario that has been closed.
        await asyncio.gather(copying, return_exceptions=True)
