"""A virtual machine: a QEMU process without hardware acceleration, and its disk."""

from __future__ import annotations

import asyncio
import contextlib
import os
from pathlib import Path

import guest
from qmp import Monitor, QmpError

BOOTING = 20.0
"""Seconds that a guest may take to boot."""
MOVING = 30.0
"""Seconds that a migration may take before the machine stays on the source."""


class Machine:
    def __init__(self, name: str, memory: int, folder: Path, glance: float) -> None:
        self.name, self.memory, self.folder, self.glance = name, memory, folder, glance
        self.state = "created"
        self.crashes = 0
        self.turn = asyncio.Lock()
        """The lock that serializes state transitions."""
        self.process: asyncio.subprocess.Process | None = None
        self.monitor: Monitor | None = None
        self.open_monitors: list[Monitor] = []

    @property
    def disk(self) -> Path:
        return self.folder / "disk"

    def fresh_socket(self) -> Path:
        """Return QEMU's socket path, which must be short because the limit is about 100 bytes."""
        socket = Path(os.path.relpath(self.folder / "qmp"))
        socket.unlink(missing_ok=True)
        return socket

    async def launch(self, *more: str) -> Monitor:
        """Start QEMU and connect to it."""
        socket = self.fresh_socket()
        self.process = await asyncio.create_subprocess_exec(
            *("qemu-system-x86_64", "-accel", "tcg", "-nodefaults", "-display", "none"),
            *("-m", str(self.memory), "-drive", f"file={self.disk},format=raw"),
            *("-qmp", f"unix:{socket},server=on,wait=off", *more),
        )
        while self.process.returncode is None:
            with contextlib.suppress(FileNotFoundError, ConnectionRefusedError):
                self.monitor = await Monitor.connect(socket)
                return self.monitor
            await asyncio.sleep(0.01)
        raise QmpError(f"QEMU ended with {self.process.returncode}")

    async def boot(self) -> None:
        """Boot from the disk, and return when the guest is counting."""
        monitor = await self.launch()
        async with asyncio.timeout(BOOTING):
            while not await monitor.word(guest.STARTS):  # noqa: ASYNC110
                await asyncio.sleep(self.glance)

    async def send(self, host: str, port: int) -> bool:
        """Copy memory, disk and CPU state to a waiting QEMU, and return whether that completed."""
        assert self.monitor is not None
        await self.monitor.ask("migrate", uri=f"tcp:{host}:{port}", blk=True)
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(MOVING):
                while True:
                    progress = (await self.monitor.ask("query-migrate")).get("status")
                    if progress in ("completed", "failed", "cancelled"):
                        return bool(progress == "completed")
                    await asyncio.sleep(0.01)
        await self.monitor.ask("migrate_cancel")
        return False

    async def arrived(self) -> None:
        """Wait until this QEMU has read everything that the source sent."""
        assert self.monitor is not None
        while (await self.monitor.ask("query-status"))["status"] == "inmigrate":  # noqa: ASYNC110
            await asyncio.sleep(0.01)

    async def end(self) -> None:
        """Terminate QEMU in any state."""
        if self.process and self.process.returncode is None:
            self.process.kill()
            await self.process.wait()
        if self.monitor:
            self.monitor.close()
        self.process = self.monitor = None
