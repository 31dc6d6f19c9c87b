"""Asynchronous client for the local Docker engine, based on the Docker SDK.

SDK calls block, so they run in a dedicated thread pool. The event loop keeps running, and these
threads stay outside the test network. The engine must run on this host, because nodes share
directories with the test process, which also creates sockets in their network.
"""

from __future__ import annotations

import asyncio
import io
import os
import posixpath
import tarfile
from collections import defaultdict
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import IO, Any, TypeVar

from planc_runtime.errors import CannotRun

T = TypeVar("T")

VARIABLE = "DOCKER_HOST"
DEFAULT = "unix:///var/run/docker.sock"
_INSTALL_SDK = "install it with: pip install 'planc[docker]'"
_START_ENGINE = (
    f"install docker and start it (systemctl start docker), or set {VARIABLE} to its socket"
)
_TIMEOUT = 60
"""Timeout of one request in seconds. An engine that starts many containers at once is slow."""
_THREADS = 16


class EngineClient:
    """A connection that is opened with `connect()`. `close()` releases it and its threads."""

    def __init__(self, client: Any, socket: str) -> None:
        self.client = client
        self.socket = socket
        """The path of the engine's socket."""
        self.volume_locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        """A lock for each volume, by its name."""
        self._threads = ThreadPoolExecutor(_THREADS, thread_name_prefix="planc-docker")

    @classmethod
    def connect(cls) -> EngineClient:
        """Connect to the engine that the environment selects. Raises CannotRun with a fix."""
        address = os.environ.get(VARIABLE) or DEFAULT
        if not address.startswith("unix://"):
            raise CannotRun(
                f"the container engine at {address} is not on this host",
                help=f"set {VARIABLE} to a local socket: unix:///PATH",
            )
        try:
            import docker
        except ImportError:
            raise CannotRun("the docker SDK is not installed", help=_INSTALL_SDK) from None
        try:
            client = docker.DockerClient(
                base_url=address, version="auto", timeout=_TIMEOUT, max_pool_size=_THREADS
            )
        except docker.errors.DockerException as error:
            raise CannotRun(
                f"no container engine responds at {address}: {_reason(error)}",
                help=_START_ENGINE,
            ) from None
        return cls(client, address.removeprefix("unix://"))

    async def request(self, request: Callable[..., T], *arguments: Any, **named: Any) -> T:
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
        from docker.errors import APIError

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


def explain(error: Exception) -> str:
    """Return the engine's explanation of an error, without the request URL."""
    return str(getattr(error, "explanation", None) or error).strip()


def _reason(error: Exception) -> str:
    """Return the innermost cause of an error, which the SDK wraps several times."""
    inner: BaseException = error
    while (below := inner.__cause__ or inner.__context__) is not None:
        inner = below
    return os.strerror(inner.errno) if isinstance(inner, OSError) and inner.errno else str(error)
