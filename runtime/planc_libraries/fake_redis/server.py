"""The stand-in's network server. No reply leaves it before the log has the command's writes."""

from __future__ import annotations

import asyncio
import os
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from typing import cast

from planc_libraries.fake_redis.append_only_file import AppendOnlyFile, Write
from planc_libraries.fake_redis.session import ClientSession, Store
from planc_runtime.backends.sim.fake_servers import refuse
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.node import NodeInfo


async def serve(node: NodeInfo) -> None:
    policy = node.params["appendfsync"]
    is_logged = node.params["appendonly"] == "yes"
    file = AppendOnlyFile(node.data / "appendonly.aof", policy) if is_logged else None
    server = _Server(file)
    loop = asyncio.get_running_loop()
    listener = await loop.create_server(lambda: _Connection(server), node.ip, node.ports["redis"])
    # `async with` would wait until every client has left, which Redis does not.
    with closing(listener):
        print("Ready to accept connections", flush=True)
        try:
            while True:
                await asyncio.sleep(1)
                if policy == "everysec":
                    server.sync()
        except asyncio.CancelledError:
            server.sync()
            raise


class _Server:
    def __init__(self, file: AppendOnlyFile | None) -> None:
        self._file = file
        self._output: list[tuple[asyncio.Transport, bytes]] = []
        self.store = Store(self._log)
        loader = ClientSession(self.store, lambda _: None, self.run)
        if file:
            for write in file.recover():
                with _frozen_clock(write.time):
                    loader.replay(write)
        loader.close()

    def send(self, transport: asyncio.Transport, data: bytes) -> None:
        self._output.append((transport, data))

    def run(self, action: Callable[[], None]) -> None:
        """Execute commands, log their writes, and then send the output."""
        with _frozen_clock(time.time()):
            try:
                action()
            except NotSupported:
                raise
            except Exception as error:
                # A defect of the stand-in must not look like a defect of the system under test.
                refuse(f"continue after {error!r} in the stand-in for Redis")
        self._access(AppendOnlyFile.commit)
        output, self._output = self._output, []
        for transport, data in output:
            if not transport.is_closing():
                transport.write(data)

    def sync(self) -> None:
        self._access(AppendOnlyFile.sync)

    def _access(self, operation: Callable[[AppendOnlyFile], None]) -> None:
        if self._file is None:
            return
        try:
            operation(self._file)
        except OSError as error:
            if self._file.policy != "always":
                refuse("simulate how Redis refuses writes after a disk error")
            print(f"Exiting after a disk error, because appendfsync is always: {error}", flush=True)
            os._exit(1)

    def _log(self, writes: list[Write]) -> None:
        if self._file is not None:
            self._file.append(writes)


class _Connection(asyncio.Protocol):
    def __init__(self, server: _Server) -> None:
        self._server = server
        self._session: ClientSession

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        server, stream = self._server, cast("asyncio.Transport", transport)
        self._session = ClientSession(
            server.store, lambda data: server.send(stream, data), self._run
        )
        self._is_open = True

    def data_received(self, data: bytes) -> None:
        self._run(lambda: self._session.sendall(data))

    def connection_lost(self, exc: Exception | None) -> None:
        self._is_open = False
        self._session.close()

    def _run(self, action: Callable[[], None]) -> None:
        if self._is_open:
            self._server.run(action)


@contextmanager
def _frozen_clock(now: float) -> Iterator[None]:
    """Give a command the same time when it is replayed, for expiry times and the ids of streams.

    fakeredis reads `time.time`. Nothing else runs meanwhile, because the block never waits.
    """
    clock, time.time = time.time, lambda: now
    try:
        yield
    finally:
        time.time = clock
