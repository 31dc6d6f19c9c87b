"""Server for `NodeInspector`. It offers only its operations, for this scenario's nodes."""

import asyncio
import contextlib
import json
import pickle
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

from planc_runtime.backend_support.node_inspection import OPERATIONS
from planc_runtime.backend_support.private_socket import listen
from planc_runtime.errors import CannotRun

_SOCKET = "inspections.sock"
_MAX_REQUEST = 1 << 30
"""The request to restore an SQLite database may have all of its rows."""

Inspect = Callable[[str, Callable[..., Any], list[Any]], Awaitable[Any]]
"""Calls an operation with the `InspectedNode` of a name, and with further arguments."""


class InspectionServer:
    def __init__(self, directory: Path, inspect: Inspect) -> None:
        self._socket = directory / _SOCKET
        self._inspect = inspect
        self._server: asyncio.Server | None = None

    def address_of(self, node: str) -> str:
        return f"{self._socket}/{node}"

    async def start(self) -> None:
        self._socket.unlink(missing_ok=True)
        listener = listen(str(self._socket.parent), _SOCKET)
        self._server = await asyncio.start_unix_server(
            self._answer, sock=listener, limit=_MAX_REQUEST
        )

    def close(self) -> None:
        if self._server is not None:
            self._server.close()
            self._socket.unlink(missing_ok=True)

    async def _answer(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, ValueError, KeyError):
            name, operation, arguments = json.loads(await reader.readline())
            try:
                result = await self._inspect(name, OPERATIONS[operation], arguments)
            except OSError as error:
                result = error
            except CannotRun as error:
                result = OSError(str(error))
            writer.write(pickle.dumps(result))
            await writer.drain()
