"""RPC client for one agent process. Its exec connection is the lifeline of the agent's faults."""

import asyncio
import contextlib
import functools
import importlib.util
import json
from collections import deque
from pathlib import Path
from typing import Any, Protocol

from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.agent_container import LEASE

HEARTBEAT = 2.0
_START_TIMEOUT = 90.0
"""In a pod without a CPU request on a busy node, Python can take many seconds to start."""
_PACKAGE = "planc_runtime.backends.kubernetes.agent"
_COMMON = ("planc_runtime.kubernetes_api.agent_container", f"{_PACKAGE}.session")
_MODULES = {
    "network": (
        *_COMMON,
        "planc_host.system_calls.namespaces",
        "planc_runtime.backend_support.packet_delay_threshold",
        *(
            f"planc_runtime.linux.netns.{name}"
            for name in (
                "netlink", "nftables", "rtnetlink", "ethernet_frames", "tcp_segments",
                "socket_filter", "reset_segments", "tcp_reset", "link_impairment",
            )
        ),
        *(
            f"{_PACKAGE}.{name}"
            for name in (
                "firewall", "packet_queue", "link_end", "packet_filter", "link_prober",
                "network_agent",
            )
        ),
    ),
    "process": (*_COMMON, f"{_PACKAGE}.tracer", f"{_PACKAGE}.process_agent"),
}  # fmt: skip
"""The modules of each kind of agent. Each imports only earlier ones, and the last has `main`."""

_BOOTSTRAP = f"""\
import json, os, select, sys, types
data = b""
while not data.endswith(b"\\n"):
    data += select.select([0], [], [], {LEASE})[0] and os.read(0, 1 << 20) or sys.exit(1)
sources, arguments = json.loads(data)
del data
while sources:
    name, source = sources.pop(0)
    module = sys.modules[name] = types.ModuleType(name)
    package, _, child = name.rpartition(".")
    setattr(sys.modules.setdefault(package, types.ModuleType(package)), child, module)
    exec(compile(source, name, "exec", optimize=2), vars(module))
print('{{"result": null}}', flush=True)
module.main(*arguments)
"""
COMMAND = ("python3", "-I", "-S", "-c", _BOOTSTRAP)
"""The agent receives its source from the runner, so it matches the runner in any container."""


class AgentError(CannotRun):
    """The kernel refused an agent's request, or the agent was lost."""


class Stream(Protocol):
    """The part of `ExecStream` that a session uses."""

    stdout: asyncio.StreamReader
    stderr: bytes

    async def write(self, data: bytes) -> None: ...
    async def close(self) -> None: ...


@functools.cache
def _sources(kind: str) -> list[tuple[str, str]]:
    specs = [importlib.util.find_spec(name) for name in _MODULES[kind]]
    return [(spec.name, Path(str(spec.origin)).read_text("utf-8")) for spec in specs if spec]


class AgentSession:
    def __init__(self, stream: Stream, description: str) -> None:
        self._stream = stream
        self._description = description
        self._responses: deque[asyncio.Future[dict[str, Any] | None]] = deque()
        self._sending = asyncio.Lock()
        self._reader = asyncio.create_task(self._read(), name=description)
        self._heartbeats: asyncio.Task[None] | None = None
        self.info: dict[str, Any] = {}
        """The agent's response to `hello`."""

    async def start(self, kind: str, *arguments: object) -> None:
        """Start the agent's program. The session is closed if that fails."""
        try:
            await self._exchange([_sources(kind), arguments], _START_TIMEOUT)
            self.info = await self.request("hello", seconds=_START_TIMEOUT)
        except BaseException:
            await self.close()
            raise
        self._heartbeats = asyncio.create_task(self._send_heartbeats(), name="heartbeats")

    @property
    def ended(self) -> bool:
        return self._reader.done()

    @property
    def end_reason(self) -> str:
        lines = self._stream.stderr.decode(errors="replace").strip().splitlines()
        return f"{self._description} ended: {lines[-1] if lines else 'its connection was lost'}"

    async def wait_ended(self) -> None:
        await asyncio.wait([self._reader])

    async def request(self, op: str, *, seconds: float = LEASE, **arguments: Any) -> Any:
        """Return the result of a request. An agent that does not respond in time is abandoned."""
        return await self._exchange({"op": op, **arguments}, seconds)

    async def close(self) -> None:
        """End the agent, and with it its faults."""
        if self._heartbeats is not None:
            self._heartbeats.cancel()
        with contextlib.suppress(AgentError):
            await self.request("exit", seconds=3.0)
        await self._stream.close()
        await self.wait_ended()

    async def _exchange(self, message: object, seconds: float) -> Any:
        response = None
        try:
            async with asyncio.timeout(seconds):
                response = await asyncio.shield(await self._send(message))
        except TimeoutError:
            self._reader.cancel()
            await self._stream.close()
            raise AgentError(f"{self._description} did not respond in {seconds:g} s") from None
        except CannotRun:
            # The reader still receives the agent's last words.
            await asyncio.wait([self._reader], timeout=1.0)
            self._reader.cancel()
        if response is None:
            raise AgentError(self.end_reason)
        if "error" in response:
            raise AgentError(f"{self._description} failed: {response['error']}")
        return response["result"]

    async def _send(self, message: object) -> asyncio.Future[dict[str, Any] | None]:
        """Send a line, and return the future of its response. Responses arrive in order."""
        async with self._sending:
            if self.ended:
                raise AgentError(self.end_reason)
            response: asyncio.Future[dict[str, Any] | None] = asyncio.Future()
            self._responses.append(response)
            await asyncio.shield(self._stream.write(json.dumps(message).encode() + b"\n"))
        return response

    async def _read(self) -> None:
        try:
            while (line := await self._stream.stdout.readline()).endswith(b"\n"):
                self._responses.popleft().set_result(json.loads(line))
        finally:
            while self._responses:
                self._responses.popleft().set_result(None)

    async def _send_heartbeats(self) -> None:
        with contextlib.suppress(CannotRun):
            while True:
                await self._send({"op": "heartbeat"})
                await asyncio.sleep(HEARTBEAT)
