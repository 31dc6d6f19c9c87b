"""Node that is a running server, of which planc knows only the address."""

import asyncio
import errno
from pathlib import Path
from typing import NoReturn

from planc_runtime.interfaces.external_nodes import ExitCause
from planc_runtime.interfaces.fault_evidence import Evidence, installed
from planc_runtime.interfaces.node import Launch, NodeState, Placement


class RemoteServer:
    """An `ExternalNode`. Its methods record what the plan's hooks have done to the server."""

    exit_cause = ExitCause.UNKNOWN
    exit_status: int | None = None

    def __init__(self, placement: Placement) -> None:
        self.placement = placement
        self.log = _NoLog()
        self.files = _NoFiles()
        self.state = NodeState.CREATED
        self._down = asyncio.Event()

    async def start(self, launch: Launch) -> Evidence:
        self.state = NodeState.RUNNING
        self._down.clear()
        return installed(f"{self.placement.name} is the server at {self.placement.address}")

    async def stop(self) -> Evidence:
        return self._record_end(NodeState.STOPPED)

    async def kill(self) -> Evidence:
        return self._record_end(NodeState.CRASHED)

    async def wait_exit(self) -> int:
        await self._down.wait()
        return 0

    def _record_end(self, state: NodeState) -> Evidence:
        self.state = state
        self._down.set()
        return installed(f"{self.placement.name} was {state.value} by its hook")


class _NoLog:
    def exists(self) -> bool:
        return False

    def size(self) -> int:
        return 0

    def read(self, start: int = 0, size: int | None = None) -> bytes:
        return b""

    def save(self, target: Path) -> None:
        return


class _NoFiles:
    def _refuse(self, *arguments: object) -> NoReturn:
        raise OSError(errno.ENOTSUP, "planc has no access to the files of an external server")

    read = write = glob = set_owner = download = upload = _refuse
