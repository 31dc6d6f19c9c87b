"""The files on which the nodes of one scenario work instead of the user's.

They are a view of the whole host if the kernel allows that, and else a copy of the project.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path

from planc_runtime.backend_support.launch import command_line
from planc_runtime.backend_support.launch.copied_project import CopiedProject
from planc_runtime.backend_support.launch.project_links import link_project
from planc_runtime.backends.local.file_view import LocalView
from planc_runtime.backends.local.network_setup import Network
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.node import Launch
from planc_runtime.interfaces.sandboxes import PrivatePath, SandboxHolder
from planc_runtime.linux.detection.network_mode import FILE_VIEW
from planc_runtime.linux.netns.network import NetnsNetwork
from planc_runtime.linux.netns.rpc_client import NetnsError
lazy from planc_host.confinement import Confinement
lazy from planc_host.file_view.withheld import restore_in_copy


class PrivateProject:
    """It has either a view or a copy after `open`, unless the world has no project."""

    def __init__(self) -> None:
        self.view: LocalView | None = None
        self._copy: CopiedProject | None = None
        self.confinement: Confinement | None = None
        """What the programs in a copy may change."""
        self._has_withheld = False
        self.links: Path | None = None
        """The folder that a tool which searches upwards takes for the project's root."""

    async def open(
        self, settings: Settings, network: Network, pid_of: Callable[[str], int | None]
    ) -> None:
        """Raises CannotRun."""
        if settings.project is None:
            return
        self.links = settings.links
        if isinstance(network, NetnsNetwork) and FILE_VIEW in network.capabilities:
            # overlayfs refuses some file systems, and the project may be on one of them.
            with suppress(NetnsError):
                self.view = LocalView(network.rpc, settings.directory, settings.project, pid_of)
        if self.view is not None:
            await self.view.inspections.start()
            if settings.links is not None:
                link_project(settings.links, settings.project)
        else:
            self._copy = CopiedProject(settings.project, settings)
            await self._copy.open()
            self.confinement = await self._copy.confine()

    @property
    def root(self) -> Path:
        """The path through which this process reads what a node finds at `/`."""
        return command_line.HOST_ROOT if self.view is None else self.view.root

    def inspector_of(self, node: str) -> str:
        return "" if self.view is None else self.view.inspections.address_of(node)

    def prepare_sandbox(self, withheld: str | None) -> SandboxHolder | None:
        """Add what the builds have withheld, and return the holder if there is a view."""
        if self.view is not None:
            return self.view.holder(withheld)
        if self._copy is not None and withheld is not None and not self._has_withheld:
            restore_in_copy(self._copy, withheld)
            self._has_withheld = True
        return None

    def launch(self, launch: Launch) -> Launch:
        return launch if self._copy is None else self._copy.relocated_launch(launch)

    def text(self, text: str) -> str:
        return text if self._copy is None else self._copy.relocated(text)

    def environment(self, env: Mapping[str, str]) -> dict[str, str]:
        """Return the whole environment of a program that works on these files."""
        relocated = {name: self.text(value) for name, value in env.items()}
        return relocated if self.confinement is None else self.confinement.environment(relocated)

    def locate(self, path: Path) -> PrivatePath:
        """See `HasPrivateFiles`."""
        named = Path(self.text(str(path)))
        return PrivatePath(named, self.root / named.relative_to("/"))

    def close(self) -> None:
        """Discard the changes. Call this after the nodes have ended."""
        if self.view is not None:
            self.view.close()
        if self._copy is not None:
            self._copy.close()
