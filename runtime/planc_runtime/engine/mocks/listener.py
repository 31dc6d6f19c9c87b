"""The socket and the connections of a mock, which faults end or suspend like a node's process."""

import asyncio
from collections.abc import Awaitable, Callable
from contextvars import Context

from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.node import NodeState

Serve = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


class MockListener:
    """`host` is the context in which the sockets of the mock's host are made."""

    def __init__(self, name: str, address: str, port: int, host: Context, serve: Serve) -> None:
        self._name = name
        self._address, self._port = address, port
        self._host = host
        self._serve = serve
        self._server: asyncio.Server | None = None
        self._connections: dict[asyncio.StreamWriter, asyncio.Task[None]] = {}
        self._is_running = asyncio.Event()
        self.state = NodeState.CREATED

    async def listen(self) -> None:
        """Accept connections. Raises CannotRun if the port is in use."""
        listening = asyncio.start_server(self._accept, self._address, self._port)
        try:
            self._server = await asyncio.create_task(listening, context=self._host)
        except OSError as error:
            where = f"{self._address}:{self._port}"
            raise CannotRun(f"mock {self._name!r} cannot listen on {where}: {error}") from None
        self.state = NodeState.RUNNING
        self._is_running.set()

    def stop_listening(self) -> None:
        if self._server is not None:
            self._server.close()

    def end(self, state: NodeState) -> None:
        """Refuse new connections and close the open ones."""
        self.state = state
        self.stop_listening()
        ended, self._connections = self._connections, {}
        for writer, task in ended.items():
            writer.transport.abort()
            task.cancel()

    def pause(self) -> None:
        """Hold each exchange at `wait_while_paused`. As for a process, connections still open."""
        self.state = NodeState.PAUSED
        self._is_running.clear()

    def resume(self) -> None:
        self.state = NodeState.RUNNING
        self._is_running.set()

    async def wait_while_paused(self) -> None:
        await self._is_running.wait()

    def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # The kernel may have accepted the connection just before the mock ended.
        if self.state in (NodeState.CRASHED, NodeState.STOPPED):
            writer.transport.abort()
            return
        task = self._connections[writer] = asyncio.ensure_future(self._serve(reader, writer))
        task.add_done_callback(lambda _: self._connections.pop(writer, None))
