"""A client of the QEMU Machine Protocol: https://www.qemu.org/docs/master/interop/qmp-spec.html"""

from __future__ import annotations

import asyncio
import json
from pathlib import Path
from typing import Any


class QmpError(Exception):
    """QEMU refused the command or has exited."""


class Monitor:
    """A connection to one QEMU."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer
        self.turn = asyncio.Lock()

    @classmethod
    async def connect(cls, path: Path) -> Monitor:
        monitor = cls(*await asyncio.open_unix_connection(path))
        await monitor.reader.readline()
        await monitor.ask("qmp_capabilities")
        return monitor

    async def ask(self, command: str, **arguments: Any) -> Any:
        async with self.turn:
            try:
                question = {"execute": command, "arguments": arguments}
                self.writer.write(json.dumps(question).encode() + b"\n")
                while line := await self.reader.readline():
                    answer = json.loads(line)
                    if "error" in answer:
                        raise QmpError(answer["error"]["desc"])
                    if "return" in answer:
                        return answer["return"]
            except ConnectionError as error:
                raise QmpError(str(error)) from error
        raise QmpError("QEMU has ended")

    async def word(self, address: int) -> int:
        """Read a four-byte integer from the guest's memory."""
        shown = await self.ask("human-monitor-command", **{"command-line": f"xp /1wx {address}"})
        return int(shown.split(":")[1], 16)

    def close(self) -> None:
        self.writer.close()
