"""Support for the scripts that show a bug without planc, on the loopback interface."""

import os
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from http.client import HTTPConnection
lazy import resource

BUG_SHOWN = 10
"""A script's exit status if it saw the bug. An exception in the script gives 1."""
HOST = "127.0.0.1"
_START_SECONDS = 60


@dataclass(frozen=True)
class Application:
    process: subprocess.Popen[bytes]
    port: int

    def call(self, operation: str, key: str = "", value: str = "") -> str | None:
        """Return the response, or None if the operation failed."""
        with closing(HTTPConnection(HOST, self.port, timeout=20)) as connection:
            try:
                connection.request("POST", f"/{operation}?k={key}", value)
                response = connection.getresponse()
                return response.read().decode() if response.status == 200 else None
            except ConnectionError:
                return None

    @contextmanager
    def file_size_limit(self, size: int) -> Iterator[None]:
        """Make a write stop short at this offset and then fail, as it does on a full disk."""
        limit = (size, resource.RLIM_INFINITY)
        before = resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, limit)
        yield
        resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, before)


@contextmanager
def running(*command: str) -> Iterator[Application]:
    """Start a program, wait until it listens or exits, and kill it at the end.

    `{lib}` in the command stands for the installation, and `{address}` for a free address.
    """
    with socket.create_server((HOST, 0)) as probe:
        port = probe.getsockname()[1]
    words = [each.format(lib=os.environ["LIB"], address=f"{HOST}:{port}") for each in command]
    deadline = time.monotonic() + _START_SECONDS
    with subprocess.Popen(words) as process:
        try:
            while process.poll() is None and not _listens(port):
                if time.monotonic() > deadline:
                    raise TimeoutError(f"{words[0]} did not start")
                time.sleep(0.05)
            yield Application(process, port)
        finally:
            process.kill()


def _listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) == 0
