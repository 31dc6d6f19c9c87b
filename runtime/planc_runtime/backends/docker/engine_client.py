"""Asynchronous client for the local Docker engine, based on the Docker SDK.

SDK calls block, so they run in a dedicated thread pool. The event loop keeps running, and these
threads stay outside the test network. The engine must share this host's files and processes,
because nodes share directories with the test process, which also creates sockets in their network.
For any other engine, the test process itself runs there, in a runner container.
"""

import asyncio
import io
import posixpath
import tarfile
from collections import defaultdict
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import IO, Any

lazy from docker.errors import APIError

from planc_runtime.container_engine import runner_context
from planc_runtime.container_engine.address import VARIABLE as VARIABLE
from planc_runtime.container_engine.address import Address, find_engine
from planc_runtime.container_engine.connection import CONNECTIONS, connect
from planc_runtime.container_engine.connection import explain as explain
from planc_runtime.container_engine.description import Description, describe
from planc_runtime.errors import CannotRun

_SHARING: dict[Address, Description] = {}
"""The engines that are known to share this host."""


class EngineClient:
    """A connection that is opened with `connect()`. `close()` releases it and its threads."""

    def __init__(self, client: Any, socket: str, description: Description) -> None:
        self.description = description
        self.client = client
        self.socket = socket
        """The path of the engine's socket."""
        self.on_start: Callable[[str], None] = lambda container: None
        """Called with the id of a node's container after each start."""
        self.volume_locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        """A lock for each volume, by its name."""
        self._threads = ThreadPoolExecutor(CONNECTIONS, thread_name_prefix="planc-docker")

    @classmethod
    def connect(cls) -> EngineClient:
        """Connect to the engine that the environment selects. Raises CannotRun with a fix."""
        address = find_engine()
        if address.socket is None:
            raise _elsewhere(address)
        client = connect(address)
        try:
            if address not in _SHARING:
                if not (engine := describe(client, address)).shares_this_host():
                    raise _elsewhere(address)
                _SHARING[address] = engine
        except CannotRun:
            client.close()
            raise
        if (runner := runner_context.current()) is not None:
            # The SDK creates every container through this method.
            create = client.api.create_container_from_config
            client.api.create_container_from_config = lambda settings, *more: create(
                runner.for_engine(settings), *more
            )
        return cls(client, address.socket, _SHARING[address])

    async def request[T](self, request: Callable[..., T], *arguments: Any, **named: Any) -> T:
        """Call an SDK function in the thread pool. Its exceptions propagate unchanged."""
        loop = asyncio.get_running_loop()
        return await loop.run_in_executor(self._threads, lambda: request(*arguments, **named))

    def info(self) -> dict[str, Any]:
        found: dict[str, Any] = self.client.info()
        return found

    def read_file(self, container: str, path: str) -> bytes | None:
        """Return the content of a regular file of a container, which need not be running."""
        found = (file.read() for name, file in self.read_files(container, path) if name == path)
        return next(found, None)

    def read_files(self, container: str, path: str) -> Iterator[tuple[str, IO[bytes]]]:
        """Yield a regular file of a container, or those below a folder, with their paths."""
        try:
            chunks, _ = self.client.api.get_archive(container, path)
        except APIError:
            return
        with tarfile.open(fileobj=io.BytesIO(b"".join(chunks))) as archive:
            for member in archive:
                if member.isfile() and (file := archive.extractfile(member)):
                    yield posixpath.join(posixpath.dirname(path), member.name), file

    def close(self) -> None:
        self._threads.shutdown(wait=False, cancel_futures=True)
        self.client.close()


def _elsewhere(address: Address) -> CannotRun:
    return CannotRun(
        f"the container engine at {address.url} is not on this host",
        help="use `planc run`, which runs the scenarios in a container on that engine",
    )
