"""Client through which a Python process inspects a node; see `node_inspection`.

The files of a container may belong to any user, and its pid changes with each start. The backend
therefore answers for it on a socket. Any other node is inspected directly.
"""

import json
import os
import pickle
import socket
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, cast

from planc_runtime.backend_support.node_inspection import (
    OPERATIONS,
    DatabaseCopy,
    FoundFile,
    InspectedNode,
    Process,
)

__all__ = ["FoundFile", "NodeInspector", "Process"]

_TIMEOUT = 60.0


@dataclass(frozen=True)
class NodeInspector:
    """The methods raise OSError."""

    address: str = ""
    """The path of the backend's socket, followed by `/` and the node's name."""
    pid: int | None = None
    """The first process of a node that has no such address."""

    def processes(self) -> list[Process]:
        return cast("list[Process]", self._ask("processes"))

    def sqlite_files(self, folders: Sequence[str]) -> list[FoundFile]:
        return cast("list[FoundFile]", self._ask("sqlite_files", folders))

    def copy_database(self, path: str, known: object) -> DatabaseCopy:
        return cast("DatabaseCopy", self._ask("copy_database", path, known))

    def foreign_path(self, path: str, own: Sequence[str]) -> str | None:
        return cast("str | None", self._ask("foreign_path", path, own))

    def write_database(self, path: str, own: Sequence[str], changes: bytes) -> None:
        self._ask("write_database", path, own, changes.hex())

    def _ask(self, operation: str, *arguments: object) -> Any:
        if not self.address:
            return OPERATIONS[operation](InspectedNode(self.pid), *arguments)
        server, node = Path(self.address).parent, Path(self.address).name
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(_TIMEOUT)
            # The path of a socket is limited to about a hundred bytes.
            folder = os.open(server.parent, os.O_RDONLY)
            try:
                connection.connect(f"/proc/self/fd/{folder}/{server.name}")
            finally:
                os.close(folder)
            connection.sendall(json.dumps([node, operation, arguments]).encode() + b"\n")
            with connection.makefile("rb") as stream:
                try:
                    result = pickle.load(stream)
                except EOFError, pickle.UnpicklingError:
                    raise ConnectionResetError("the backend did not answer") from None
        if isinstance(result, OSError):
            raise result
        return result
