"""The sandbox of one scenario on `local`: its view of the files, and the inspection of that."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from planc_host.atomic_files import discard
from planc_host.output_folders import SANDBOX_STORE
from planc_runtime.backend_support.inspection_server import InspectionServer
from planc_runtime.backend_support.node_inspection import InspectedNode
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.sandboxes import FEATURE, SandboxHolder
from planc_runtime.optional.linux.netns.rpc_client import NetnsClient, NetnsError


class LocalSandbox:
    """Raises NotSupported if this host cannot make the view."""

    def __init__(
        self,
        rpc: NetnsClient,
        directory: Path,
        project: Path,
        withheld: str | None,
        pid_of: Callable[[str], int | None],
    ) -> None:
        self._rpc, self._pid_of = rpc, pid_of
        self._store = directory.resolve() / SANDBOX_STORE
        try:
            (layers, holder), self._descriptors = rpc.exchange(
                "create_sandbox",
                store=str(self._store),
                real=str(self._store.parent),
                project=os.path.realpath(project),
                withheld=withheld,
            )
        except NetnsError as error:
            discard(str(self._store))
            raise NotSupported(
                "local",
                f"{FEATURE} here: {error.strerror}",
                help="keep the project and the reports (`--reports DIR`) on a local Linux disk",
            ) from None
        self.holder = SandboxHolder(*holder)
        self.root, store = (Path(f"/proc/self/fd/{each}") for each in self._descriptors)
        """The root of the view, which this process can read even while all nodes are down."""
        self.layers = {point: store / layer for point, layer in layers.items()}
        """The folder with the changes below each mount point."""
        self.inspections = InspectionServer(directory.absolute(), self._inspect)

    def forward(self, node: str, targets: Mapping[int, str], log: Path) -> None:
        """Lead ports of a node's localhost to other nodes. Most services work without that."""
        try:
            self._rpc.request("forward_localhost", name=node, targets=[*targets.items()])
        except NetnsError as error:
            with log.open("a", encoding="utf-8") as file:
                file.write(f"planc: localhost leads to no other cluster here ({error.strerror})\n")

    def close(self) -> None:
        """Discard the changes. Call this after the nodes have ended."""
        self.inspections.close()
        for each in self._descriptors:
            os.close(each)
        discard(str(self._store))

    async def _inspect(self, node: str, operation: Callable[..., Any], arguments: list[Any]) -> Any:
        subject = InspectedNode(self._pid_of(node), {"/": self.root}, self.layers)
        return await asyncio.to_thread(operation, subject, *arguments)
