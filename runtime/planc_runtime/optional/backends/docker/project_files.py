"""The project as the programs of this host see it on `docker`.

Their containers mount it read-only. A copy, which takes time, replaces it once something may write
there: a node with `sandbox`, or a node's command that runs outside any container.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_runtime.backend_support.launch.copied_project import CopiedProject
from planc_runtime.interfaces.backend import HostCommand, Settings
from planc_runtime.interfaces.node import Launch


class ProjectFiles:
    def __init__(self, settings: Settings) -> None:
        project = settings.project
        self._planned = None if project is None else CopiedProject(project, settings)
        self._lock = asyncio.Lock()
        self._copy: CopiedProject | None = None

    async def for_node(self, launch: Launch, mounts: Sequence[Any]) -> list[Any]:
        """Return the mounts of a node without an image, with the copy in the project's place."""
        if launch.sandbox is not None:
            await self._make_copy()
        return [*mounts] if self._copy is None else [_of_copy(each, self._copy) for each in mounts]

    async def for_command(self, command: HostCommand, *, has_image: bool) -> HostCommand:
        """Return a node's command that names the copy, if it may use the project."""
        launch, copy = command.launch, self._planned
        if launch is None or copy is None:
            return command
        argv, relocated = tuple(map(copy.relocated, command.argv)), copy.relocated_launch(launch)
        names_project = (argv, relocated.cwd, relocated.env) != (
            command.argv,
            launch.cwd,
            launch.env,
        )
        # The import path begins with the folder of the service, and has the project too.
        is_bundled = any(each.name == BUNDLED_FOLDER for each in launch.path[:1])
        if not names_project and (has_image or is_bundled):
            return command
        await self._make_copy()
        return replace(command, argv=argv, launch=relocated)

    def close(self) -> None:
        if self._planned is not None:
            self._planned.close()

    async def _make_copy(self) -> None:
        async with self._lock:
            if self._copy is None and self._planned is not None:
                await self._planned.open()
                self._copy = self._planned


def _of_copy(mount: Any, copy: CopiedProject) -> Any:
    if (source := copy.relocated(mount["Source"])) != mount["Source"]:
        return {**mount, "Source": source, "ReadOnly": False}
    if (target := Path(mount["Target"])).is_relative_to(copy.project):
        # The engine would create the mount point as root, and the user could not remove it.
        (copy.root / target.relative_to(copy.project)).mkdir(parents=True, exist_ok=True)
    return mount
