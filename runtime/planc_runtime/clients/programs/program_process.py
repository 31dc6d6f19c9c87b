"""One process of a client's program, which answers one request at a time."""

import asyncio
import contextlib
import os
import signal
from collections import deque
from pathlib import Path
from typing import cast

from planc_runtime.backend_support.tenancy import require_host
from planc_runtime.checkers.log_backtraces import last_message
from planc_runtime.clients.errors import MAX_REPLY
from planc_runtime.clients.programs.program_messages import Message, decode, is_answer
from planc_runtime.interfaces.backend import PROGRAM_PREFIX
from planc_runtime.plan.values.excerpts import redacted

MAX_LINE = MAX_REPLY
_MAX_LOG = 16 << 20
_KEPT_CHUNKS = 64
_MAX_QUOTED = 200
_STDIN, _STDOUT = 0, 1


class ProgramProcess(asyncio.SubprocessProtocol):
    """A process that is created with `start`. Its output other than messages goes to `log`."""

    def __init__(self, log: Path) -> None:
        self._log = log
        self._transport: asyncio.SubprocessTransport | None = None
        self._unfinished = bytearray()
        self._output: deque[bytes] = deque(maxlen=_KEPT_CHUNKS)
        self._pending: tuple[int, asyncio.Future[Message | None]] | None = None
        self._has_exited = False
        self.is_usable = False
        """True from its `ready` message until it exits or is killed."""
        self.was_ready = False
        self.started = asyncio.Event()
        """Set when it is ready or has ended."""
        self.ended = asyncio.Event()
        self.violation = ""
        """How it violated the protocol, as the rest of the sentence "its program ..."."""

    async def start(self, argv: tuple[str, ...], folder: Path, env: dict[str, str]) -> None:
        """Start the program on the host of the current context. Raises OSError or ValueError."""
        require_host(f"`{argv[0]}` runs in the project, where it may write any file")
        await asyncio.get_running_loop().subprocess_exec(
            lambda: self, *PROGRAM_PREFIX.get(), *argv, cwd=folder, env=env, start_new_session=True
        )

    def ask(self, number: int, line: bytes) -> asyncio.Future[Message | None]:
        """Send a request. The result is its answer, or None if the process ends without one."""
        self._pending = number, asyncio.get_running_loop().create_future()
        self._stdin().write(line)
        return self._pending[1]

    def kill(self) -> None:
        """Kill the program and its children. No later output counts as an answer."""
        self.is_usable = False
        if self._transport is not None and not self._has_exited:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(self._transport.get_pid(), signal.SIGKILL)

    async def close(self, seconds: float) -> None:
        """Close the program's input, and kill it unless it exits in time."""
        if self._transport is None:
            return
        self._stdin().close()
        try:
            for _ in range(2):
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(seconds):
                        await self.ended.wait()
                self.kill()
        finally:
            self.kill()
            self._transport.close()

    def describe_end(self) -> str:
        """Return the exit status of an ended process, with its last message."""
        assert self._transport is not None
        status = self._transport.get_returncode() or 0
        how = f"signal {-status}" if status < 0 else f"status {status}"
        message = last_message(b"".join(self._output).decode(errors="replace").splitlines())
        return f"{how}: {redacted(message)[:_MAX_QUOTED]}" if message else how

    def _stdin(self) -> asyncio.WriteTransport:
        assert self._transport is not None
        return cast("asyncio.WriteTransport", self._transport.get_pipe_transport(_STDIN))

    # The event loop calls the following methods.

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.SubprocessTransport", transport)

    def pipe_data_received(self, fd: int, data: bytes) -> None:
        if fd != _STDOUT:
            self._record(data)
            return
        self._unfinished += data
        if b"\n" in data:
            *lines, self._unfinished = self._unfinished.split(b"\n")
            for line in lines:
                self._receive(bytes(line))
        elif len(self._unfinished) > MAX_LINE:
            self._unfinished.clear()
            self._violate(f"wrote a line of more than {MAX_LINE >> 20} MiB")

    def process_exited(self) -> None:
        # Its children would keep the pipes open, and could still perform the operation.
        self.kill()
        self._has_exited = True

    def connection_lost(self, exc: Exception | None) -> None:
        self._record(bytes(self._unfinished))
        self._resolve(None)
        self.started.set()
        self.ended.set()
        assert self._transport is not None
        self._transport.close()

    def _receive(self, line: bytes) -> None:
        message = decode(line)
        if message is not None and is_answer(message):
            number = message.get("id")
            if self._pending is not None and type(number) is int and number == self._pending[0]:
                self._resolve(message)
            else:
                quoted = redacted(line.decode(errors="replace"))[:_MAX_QUOTED]
                self._violate(f"answered a request that was not waiting for an answer: {quoted}")
        elif message == {"ready": True} and not self.was_ready:
            self.was_ready, self.is_usable = True, not self._has_exited
            self.started.set()
        else:
            self._record(line + b"\n")

    def _resolve(self, answer: Message | None) -> None:
        pending, self._pending = self._pending, None
        if pending is not None and not pending[1].done():
            pending[1].set_result(answer)

    def _violate(self, what: str) -> None:
        self.violation = self.violation or what
        self._resolve(None)
        self.kill()

    def _record(self, output: bytes) -> None:
        if not output:
            return
        self._output.append(output[-4096:])
        with contextlib.suppress(OSError), self._log.open("ab") as log:
            if log.tell() < _MAX_LOG:
                log.write(output)
