"""The copy-on-write view of this host's files that the nodes of one scenario share."""

import asyncio
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

from planc_host.atomic_files import discard
from planc_host.file_view import package_bytecode
from planc_host.file_view.foreign_owners import foreign_folders
from planc_host.network_mode_variable import USERNS
from planc_host.output_folders import SANDBOX_STORE
from planc_runtime.backend_support.inspection_server import InspectionServer
from planc_runtime.backend_support.node_inspection import InspectedNode
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.sandboxes import SandboxHolder
from planc_runtime.linux.detection import network_mode
from planc_runtime.linux.netns.rpc_client import NetnsClient, NetnsError


class LocalView:
    """Raises NetnsError if this host cannot make the view."""

    def __init__(
        self,
        rpc: NetnsClient,
        directory: Path,
        project: Path,
        pid_of: Callable[[str], int | None],
    ) -> None:
        self._rpc, self._pid_of = rpc, pid_of
        self._store = directory.resolve() / SANDBOX_STORE
        self._real, self._project = str(self._store.parent), os.path.realpath(project)
        is_root = network_mode.select().name != USERNS
        foreign = () if is_root else foreign_folders(self._project)
        try:
            layers, self._descriptors = rpc.exchange(
                "create_view",
                store=str(self._store),
                real=self._real,
                project=self._project,
                foreign=foreign,
            )
        except NetnsError:
            discard(str(self._store))
            raise
        self.root, store = (Path(f"/proc/self/fd/{each}") for each in self._descriptors)
        """The root of the view, which this process can read even while all nodes are down."""
        self.layers = {point: store / layer for point, layer in layers.items()}
        """The folder with the changes below each mount point."""
        self.inspections = InspectionServer(directory.absolute(), self._inspect)
        self._holder: SandboxHolder | None = None

    def holder(self, withheld: str | None) -> SandboxHolder:
        """Return the holder of the sandbox, which the first call starts. Raises CannotRun."""
        if self._holder is None:
            try:
                reply = self._rpc.request(
                    "create_sandbox", real=self._real, project=self._project, withheld=withheld
                )
            except NetnsError as error:
                raise CannotRun(f"cannot start the sandbox: {error.strerror}") from None
            self._holder = SandboxHolder(*reply)
        return self._holder

    def close(self) -> None:
        """Discard the changes. Call this after the nodes have ended."""
        self.inspections.close()
        package_bytecode.keep(self.layers)
        for each in self._descriptors:
            os.close(each)
        discard(str(self._store))

    async def _inspect(self, node: str, operation: Callable[..., Any], arguments: list[Any]) -> Any:
        subject = InspectedNode(self._pid_of(node), {"/": self.root}, self.layers)
        return await asyncio.to_thread(operation, subject, *arguments)
