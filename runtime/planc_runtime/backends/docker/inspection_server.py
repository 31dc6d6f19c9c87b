"""Server for `NodeInspector`. It offers only the reading operations, for this scenario's nodes."""

from __future__ import annotations

import asyncio
import contextlib
import json
import pickle
from collections.abc import Mapping
from pathlib import Path

from planc_runtime.backend_support.node_inspection import OPERATIONS, Subject
from planc_runtime.backends.docker import host_command_server
from planc_runtime.backends.docker.node import DockerNode
from planc_runtime.errors import CannotRun

_SOCKET = "inspections.sock"


class InspectionServer:
    def __init__(self, directory: Path, nodes: Mapping[str, DockerNode]) -> None:
        self._socket = directory / _SOCKET
        self._nodes = nodes
        self._server: asyncio.Server | None = None

    def address_of(self, node: str) -> str:
        return f"{self._socket}/{node}"

    async def start(self) -> None:
        self._socket.unlink(missing_ok=True)
        listener = host_command_server.listen(str(self._socket.parent), _SOCKET)
        self._server = await asyncio.start_unix_server(self._answer, sock=listener)

    def close(self) -> None:
        if self._server is not None:
            self._server.close()
            self._socket.unlink(missing_ok=True)

    async def _answer(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, ValueError, KeyError):
            name, operation, arguments = json.loads(await reader.readline())
            node = self._nodes[name]
            subject = Subject(node.pid, node.volumes())
            try:
                result = await node.files.access.in_thread(
                    OPERATIONS[operation], subject, *arguments
                )
            except OSError as error:
                result = error
            except CannotRun as error:
                result = OSError(str(error))
            writer.write(pickle.dumps(result))
            await writer.drain()
