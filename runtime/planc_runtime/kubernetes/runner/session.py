"""One pytest session in the runner pod, whose progress and files go to the `planc` command."""

from __future__ import annotations

import asyncio
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any

from planc_runtime.kubernetes.runner import protocol
from planc_runtime.kubernetes.runner.secret_filter import SecretFilter
from planc_runtime.results import progress_messages as messages
from planc_runtime.session_request import SessionRequest

GRACE_SECONDS = 10.0
"""The time that a session has for its own clean-up after the command has gone."""


class Session:
    def __init__(
        self, work: Path, secrets: SecretFilter, send: Callable[[bytes], Awaitable[None]]
    ) -> None:
        self._work = work
        self._reports = work / protocol.REPORTS
        self._secrets = secrets
        self._send = send
        self._sent: dict[Path, tuple[int, int]] = {}
        self._process: subprocess.Popen[bytes] | None = None

    def start(self, fields: dict[str, Any]) -> asyncio.Task[int]:
        """Start pytest. The task returns its exit status when all of its files have been sent."""
        read_end, write_end = os.pipe()
        self._reports.mkdir(exist_ok=True)
        request = {
            **fields["request"],
            "reports": self._reports,
            "progress": f"/dev/fd/{write_end}",
        }
        SessionRequest(**request).write(Path(fields["request_file"]))
        with (self._reports / "pytest.log").open("wb") as log:
            self._process = subprocess.Popen(
                [sys.executable, *fields["arguments"]],
                cwd=self._work / protocol.PROJECT,
                env={**os.environ, **fields["environment"]},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                pass_fds=[write_end],
                start_new_session=True,
            )
        os.close(write_end)
        return asyncio.create_task(self._run(self._process, read_end))

    def send_signal(self, number: int) -> None:
        if self._process is not None:
            self._process.send_signal(number)

    async def stop(self) -> None:
        """Interrupt the session, and kill it if it does not exit in time."""
        if (process := self._process) is not None and process.poll() is None:
            process.send_signal(signal.SIGINT)
            with suppress(subprocess.TimeoutExpired):
                await asyncio.to_thread(process.wait, GRACE_SECONDS)
            _kill_group(process)

    async def _run(self, process: subprocess.Popen[bytes], progress: int) -> int:
        lines = asyncio.StreamReader(limit=2**26)
        pipe, _ = await asyncio.get_running_loop().connect_read_pipe(
            lambda: asyncio.StreamReaderProtocol(lines), os.fdopen(progress, "rb")
        )

        async def reap() -> int:
            status = await asyncio.to_thread(process.wait)
            # An orphan would keep the pipe open, and with it the lifelines of the agents.
            _kill_group(process)
            asyncio.get_running_loop().call_later(2, pipe.close)
            return status

        status = asyncio.create_task(reap())
        async for line in lines:
            await self._forward(line.decode(errors="replace"))
        await status
        await self._send_files(self._reports.rglob("*"))
        await self._send_files((self._work / protocol.PROJECT / protocol.BASELINES).glob("*.json"))
        shutil.rmtree(self._reports, ignore_errors=True)
        return status.result()

    async def _forward(self, line: str) -> None:
        """Send a progress line, after the files that its reader may open."""
        match message := messages.decode(line):
            case messages.SessionStarted():
                await self._send_files([self._reports / "run.json"])
            case messages.ScenarioAdvanced() if not message.text:
                # If the pod is lost, this summary reports the scenario as interrupted.
                await self._send_files(self._reports.glob("**/scenarios/*/summary.json"))
            case messages.ScenarioResult() if message.folder:
                await self._send_files((self._reports / message.folder).rglob("*"))
        await self._send(protocol.encode("progress", line=self._secrets.progress_line(line)))

    async def _send_files(self, paths: Iterable[Path]) -> None:
        for path in sorted(paths):
            try:
                status = path.lstat()
            except OSError:
                continue
            version = (status.st_size, status.st_mtime_ns)
            is_lock = path.parent == self._reports and path.name.startswith(".")
            if (
                is_lock
                or path.is_symlink()
                or not path.is_file()
                or self._sent.get(path) == version
            ):
                continue
            self._sent[path] = version
            copy = await asyncio.to_thread(self._secrets.copy, path, self._work / "outgoing")
            name = str(path.relative_to(self._work))
            for chunk in protocol.file_messages(name, copy) if copy else ():
                await self._send(chunk)


def _kill_group(process: subprocess.Popen[bytes]) -> None:
    with suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
