"""The project as the programs of this host see it on `docker`.

Their containers mount it read-only. A copy, which takes time, replaces it once something may write
there: a node with `sandbox`, a node's command that runs outside any container, or an execution of
a test command that planc adds.
"""

import asyncio
import os
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_host.atomic_files import discard
from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_host.output_folders import SANDBOX_STORE
from planc_runtime.backend_support.launch.copied_project import CopiedProject
from planc_runtime.backend_support.launch.project_links import link_project
from planc_runtime.backend_support.sandbox_request import LAUNCHER, SandboxRequest
from planc_runtime.backends.docker.host_image_builder import bind_mount
from planc_runtime.interfaces.backend import HostCommand, Settings
from planc_runtime.interfaces.node import Launch
from planc_runtime.interfaces.sandboxes import Locate, PrivatePath
lazy from planc_host.confinement import Confinement


class ProjectFiles:
    def __init__(self, settings: Settings) -> None:
        project = settings.project
        self._planned = None if project is None else CopiedProject(project, settings)
        self._links = settings.directory.absolute() / f"{SANDBOX_STORE}-links"
        self._lock = asyncio.Lock()
        self._copy: CopiedProject | None = None
        self._confinement: Confinement | None = None
        self._refusals = settings.directory.absolute() / SANDBOX_STORE / ".planc-refusals"

    async def for_node(self, launch: Launch, mounts: Sequence[Any]) -> list[Any]:
        """Return the mounts of a node without an image, with the copy in the project's place."""
        if launch.sandbox is not None:
            await self._make_copy()
        if launch.cwd is None and self._planned is not None:
            mounts = [*mounts, self._links_above(launch.info.data, self._planned.project)]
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

    async def private_files(self) -> Locate:
        """See `HasPrivateFiles`."""
        await self._make_copy()
        async with self._lock:
            if self._copy is not None and self._confinement is None:
                self._confinement = await self._copy.confine()
        return self._locate

    def confined(self, command: HostCommand) -> HostCommand:
        """Return a command that can change only the copy. Call this after `private_files`."""
        if (copy := self._copy) is None:
            return command
        argv = [*map(copy.relocated, command.argv)]
        request = SandboxRequest(argv, confinement=self._confinement, refusals=str(self._refusals))
        env = copy.relocated_values({**os.environ, **command.env})
        return replace(command, argv=LAUNCHER, env={**env, **request.variables()})

    def refusals(self) -> list[str]:
        """Return a clause for each change that such a command was refused."""
        with suppress(FileNotFoundError):
            return [*dict.fromkeys(os.fsdecode(self._refusals.read_bytes()).splitlines())]
        return []

    def _locate(self, path: Path) -> PrivatePath:
        named = path if self._copy is None else self._copy.relocated_path(path)
        return PrivatePath(named, named)

    def close(self) -> None:
        if self._confinement is not None:
            self._confinement.claims.remove_entries()
        if self._planned is not None:
            self._planned.close()
        discard(self._links)

    def _links_above(self, data: Path, project: Path) -> Any:
        """Return a mount with links to the project, which only a container may follow."""
        folder = self._links / data.name
        (folder / data.name).mkdir(parents=True, exist_ok=True)
        link_project(folder, project)
        return bind_mount(folder, target=str(data.parent))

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
