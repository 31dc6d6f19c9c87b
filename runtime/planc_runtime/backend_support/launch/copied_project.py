"""The copy of the project in which a scenario's nodes run where they cannot get a view."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.output_folders import SANDBOX_STORE
from planc_host.project_copy import ProjectCopy
from planc_runtime.backend_support.launch.project_links import link_project
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.node import Launch


class CopiedProject(ProjectCopy):
    def __init__(self, project: Path, settings: Settings) -> None:
        self._store = settings.directory / SANDBOX_STORE
        self._links = settings.links
        kept = filter(None, (settings.directory, settings.alias))
        super().__init__(project, self._store, kept)

    async def open(self) -> None:
        """Raises CannotRun."""
        copying = asyncio.ensure_future(asyncio.to_thread(self.make))
        try:
            await asyncio.shield(copying)
        except OSError as error:
            raise CannotRun(
                f"cannot copy the project for its nodes: {error}",
                help="free some disk space, or see `planc doctor` for a way without a copy",
            ) from None
        finally:
            # The thread must not write into a scenario that has been closed.
            await asyncio.gather(copying, return_exceptions=True)
        if self._links is not None:
            link_project(self._links, self.project, self.root)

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
        discard(str(self._store))
