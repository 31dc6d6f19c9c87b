"""One pytest session in the runner, whose progress and files go to the `planc` command.

A scenario's files are sent before the progress line that ends the scenario.
"""

import asyncio
import os
import shutil
import signal
import socket
import stat
import subprocess
import sys
from collections.abc import Awaitable, Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import Any, Protocol

from planc_runtime.remote import protocol
from planc_runtime.remote.channel_relay import ChannelRelay
from planc_runtime.results import progress_messages as messages
from planc_runtime.session.request import SessionRequest

GRACE_SECONDS = 10.0
"""The time that a session has for its own clean-up after the command has gone."""


class Redaction(Protocol):
    """Removes secrets from everything that leaves the runner."""

    def add(self, values: Iterable[str]) -> None: ...

    def text(self, text: str) -> str: ...

    def progress_line(self, line: str) -> str: ...

    def rename_below(self, scenario: Path) -> None:
        """Mask the names of the files in the folder of a scenario that has ended."""

    def copy(self, source: Path, folder: Path) -> Path | None:
        """Return the file to send, which may be a copy in a new folder, or None."""


class NoRedaction:
    """For a runner that has only the command's own secrets, which the scenarios redact."""

    def add(self, values: Iterable[str]) -> None: ...

    def text(self, text: str) -> str:
        return text

    def progress_line(self, line: str) -> str:
        return line.rstrip("\n")

    def rename_below(self, scenario: Path) -> None: ...

    def copy(self, source: Path, folder: Path) -> Path | None:
        return source


class RunnerSession:
    def __init__(
        self,
        work: Path,
        fields: dict[str, Any],
        secrets: Redaction,
        send: Callable[[bytes], Awaitable[None]],
    ) -> None:
        """`fields` are those of the message `start`."""
        self._fields = fields
        self.number: int = fields["session"]
        self._outgoing = work / f"outgoing-{self.number}"
        self._root, self._reports = Path(fields["root"]), Path(fields["reports"])
        self._secrets = secrets
        self._send = send
        self._sent: dict[Path, tuple[int, int]] = {}
        self._process: subprocess.Popen[bytes] | None = None
        self.relay: ChannelRelay | None = None

    def start(self) -> asyncio.Task[int]:
        """Start pytest. The task returns its exit status when all of its files have been sent."""
        fields, (read_end, write_end) = self._fields, os.pipe()
        self._reports.mkdir(parents=True, exist_ok=True)
        request = {
            **fields["request"],
            "reports": self._reports,
            "progress": f"/dev/fd/{write_end}",
        }
        passed = [write_end]
        if request.get("hold_fd") is not None:
            own, other = socket.socketpair()
            self.relay = ChannelRelay(own, self.number, self._send)
            passed.append(other.detach())
            request["hold_fd"] = passed[-1]
        SessionRequest(**request).write(Path(fields["request_file"]))
        with (self._reports / "pytest.log").open("wb") as log:
            self._process = subprocess.Popen(
                [sys.executable, *fields["arguments"]],
                cwd=self._root,
                env={**os.environ, **fields["environment"]},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                pass_fds=passed,
                start_new_session=True,
            )
        for descriptor in passed:
            os.close(descriptor)
        return asyncio.create_task(self._run(self._process, read_end))

    def send_signal(self, number: int) -> None:
        if self._process is not None:
            self._process.send_signal(number)

    async def stop(self) -> None:
        """Interrupt the session, and kill it if it does not exit in time."""
        if (process := self._process) is not None and process.poll() is None:
            process.send_signal(signal.SIGINT)
            with suppress(TimeoutError):
                async with asyncio.timeout(GRACE_SECONDS):
                    await _exit_of(process)
            _kill_group(process)

    async def _run(self, process: subprocess.Popen[bytes], progress: int) -> int:
        lines = asyncio.StreamReader(limit=2**26)
        pipe, _ = await asyncio.get_running_loop().connect_read_pipe(
            lambda: asyncio.StreamReaderProtocol(lines), os.fdopen(progress, "rb")
        )

        async def reap() -> int:
            status = await _exit_of(process)
            # An orphan would keep the pipe open, and with it the lifelines of the agents.
            _kill_group(process)
            asyncio.get_running_loop().call_later(2, pipe.close)
            return status

        status = asyncio.create_task(reap())
        async for line in lines:
            await self._forward(line.decode(errors="replace"))
        await status
        if self.relay is not None:
            await self.relay.close()
        # The session may have ended without reporting some of these.
        for scenario in sorted(self._reports.glob("**/scenarios/*/")):
            await asyncio.to_thread(self._secrets.rename_below, scenario)
        await self._send_files(self._reports.rglob("*"))
        for path in (self._root / protocol.BASELINES).glob("*.json"):
            await self._send_file(path, f"{protocol.PROJECT}/{protocol.BASELINES}/{path.name}")
        for index, name in enumerate(self._fields["exchanged"]):
            await self._send_file(Path(name), f"{protocol.EXCHANGED}/{index}")
        for folder in (self._reports, self._outgoing):
            await asyncio.to_thread(shutil.rmtree, folder, ignore_errors=True)
        return status.result()

    async def _forward(self, line: str) -> None:
        """Send a progress line, after the files that its reader may open."""
        match message := messages.decode(line):
            case messages.SessionStarted():
                await self._send_files([self._reports / "run.json"])
            case messages.ScenarioAdvanced() if not message.text:
                # If the runner is lost, this summary reports the scenario as interrupted.
                await self._send_files(self._reports.glob("**/scenarios/*/summary.json"))
            case messages.ScenarioResult() if message.folder:
                scenario = self._reports / message.folder
                await asyncio.to_thread(self._secrets.rename_below, scenario)
                await self._send_files(scenario.rglob("*"))
        line = self._secrets.progress_line(line)
        await self._send(protocol.encode("progress", session=self.number, line=line))

    async def _send_files(self, paths: Iterable[Path]) -> None:
        for path in sorted(paths):
            if not (path.parent == self._reports and path.name.startswith(".")):  # A lock.
                await self._send_file(path, f"{protocol.REPORTS}/{path.relative_to(self._reports)}")

    async def _send_file(self, path: Path, name: str) -> None:
        # A scenario that still runs may remove a file at any time.
        with suppress(FileNotFoundError):
            status = os.lstat(path)
            version = (status.st_size, status.st_mtime_ns)
            if not stat.S_ISREG(status.st_mode) or self._sent.get(path) == version:
                return
            self._sent[path] = version
            copy = await asyncio.to_thread(self._secrets.copy, path, self._outgoing)
            if copy:
                for chunk in protocol.file_messages(name, copy, session=self.number):
                    await self._send(chunk)


async def _exit_of(process: subprocess.Popen[bytes]) -> int:
    """Wait in a thread of its own, because many sessions would fill the loop's pool."""
    pool = ThreadPoolExecutor(1)
    try:
        return await asyncio.get_running_loop().run_in_executor(pool, process.wait)
    finally:
        pool.shutdown(wait=False)


def _kill_group(process: subprocess.Popen[bytes]) -> None:
    with suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
