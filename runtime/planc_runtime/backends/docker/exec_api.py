"""Client of the container engine's exec API, which runs a program in a running container.

It does not use the Docker SDK, whose calls occupy a thread for as long as a program runs, cannot be
cancelled, and do not work in the forked processes of a load.
"""

import asyncio
import contextlib
import json
import signal
from collections.abc import AsyncIterator, Callable, Sequence
from typing import Any
from urllib.parse import quote

from planc_runtime.backends.docker.container import status_of
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.node_commands import MAX_OUTPUT, CommandResult

_STDERR = 2
_NOT_RUNNING = (404, 409)
_POLL_INTERVAL = 0.01
_START_TIMEOUT = 10.0
"""Seconds that the engine may take to start a program that must be killed."""


class NotRunning(Exception):
    """The container is stopped, paused or gone, so the program did not start."""


class NotExecutable(Exception):
    """The container has no such program. The message is the engine's."""


class ExecApi:
    """The client for one engine. `kill` terminates the session of a process on the engine's
    host.
    """

    def __init__(self, socket: str, kill: Callable[[int], object]) -> None:
        self._socket = socket
        self._kill = kill

    async def find(self, labels: Sequence[str]) -> str | None:
        """Return the id of a running container that has all these `name=value` labels."""
        filters = quote(json.dumps({"label": labels, "status": ["running"]}))
        found = await self._call("GET", f"/containers/json?filters={filters}")
        return str(found[0]["Id"]) if found else None

    async def run(
        self, container: str, argv: Sequence[str], env: Sequence[str] = ()
    ) -> CommandResult:
        """Run a program to completion. Cancellation kills all of its processes.

        Raises NotRunning or NotExecutable if it did not start, and CannotRun if the engine fails.
        """
        settings = {"Cmd": argv, "Env": env, "AttachStdout": True, "AttachStderr": True}
        created = await self._call("POST", f"/containers/{container}/exec", settings)
        path = f"/exec/{created['Id']}"
        try:
            async with self._response("POST", f"{path}/start", {"Detach": False}) as stream:
                output, errors = await _demultiplex(stream)
            state = await self._final_state(path)
        except asyncio.CancelledError:
            await asyncio.shield(self._terminate(path))
            raise
        if state is None:
            return {"exit": -signal.SIGKILL.value, "output": output, "errors": errors}
        if not state["Pid"]:
            reason = (output + errors).strip()
            raise NotExecutable(reason) if "exec: " in reason else NotRunning(reason)
        return {"exit": status_of(state["ExitCode"]), "output": output, "errors": errors}

    async def _final_state(self, path: str) -> dict[str, Any] | None:
        """Wait for a program's status. Return None if it was killed together with its container."""
        with contextlib.suppress(NotRunning):
            while True:
                state: dict[str, Any] = await self._call("GET", f"{path}/json")
                if state["ExitCode"] is not None:
                    return state
                await asyncio.sleep(_POLL_INTERVAL)
        return None

    async def _terminate(self, path: str) -> None:
        """Kill a program. The engine has no call for that, and lets it outlive its connection."""
        with contextlib.suppress(NotRunning, CannotRun, TimeoutError):
            async with asyncio.timeout(_START_TIMEOUT):
                while True:
                    state = await self._call("GET", f"{path}/json")
                    if state["ExitCode"] is not None:
                        return
                    if state["Pid"]:
                        self._kill(state["Pid"])
                    await asyncio.sleep(_POLL_INTERVAL)

    async def _call(self, method: str, path: str, body: Any = None) -> Any:
        async with self._response(method, path, body) as stream:
            return json.loads(await stream.read())

    @contextlib.asynccontextmanager
    async def _response(
        self, method: str, path: str, body: Any
    ) -> AsyncIterator[asyncio.StreamReader]:
        """Send a request and provide the response body. With HTTP/1.0, it ends with the stream."""
        content = b"" if body is None else json.dumps(body).encode()
        head = (
            f"{method} {path} HTTP/1.0\r\nHost: engine\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(content)}\r\n\r\n"
        )
        try:
            reader, writer = await asyncio.open_unix_connection(self._socket)
            with contextlib.closing(writer):
                writer.write(head.encode() + content)
                status = int((await reader.readuntil(b"\r\n\r\n")).split()[1])
                if status >= 400:
                    reason = (await reader.read()).decode(errors="replace").strip()
                    if status in _NOT_RUNNING or "not running" in reason:
                        raise NotRunning(reason)
                    raise CannotRun(f"the container engine cannot run the command: {reason}")
                yield reader
        except (OSError, asyncio.IncompleteReadError) as error:
            raise CannotRun(f"the container engine does not respond: {error}") from None


async def _demultiplex(stream: asyncio.StreamReader) -> tuple[str, str]:
    """Split the engine's frames into standard output and standard error."""
    output, errors = bytearray(), bytearray()
    with contextlib.suppress(asyncio.IncompleteReadError):
        while True:
            header = await stream.readexactly(8)
            chunk = await stream.readexactly(int.from_bytes(header[4:], "big"))
            kept = errors if header[0] == _STDERR else output
            kept += chunk[: MAX_OUTPUT - len(kept)]
    return output.decode("utf-8", "replace"), errors.decode("utf-8", "replace")
