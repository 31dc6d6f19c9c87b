"""The standard streams of a container, as the `Stream` of a connection.

Each direction has a connection of its own, because a TLS socket cannot be read and written by two
threads at once. The threads block, because asyncio cannot use the SDK's named pipes.
"""

import asyncio
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

from planc_runtime.errors import PlancError

_STDOUT, _HEADER = 1, 8
_STDERR_KEPT = 4096


class Attachment:
    """Create it before the container starts. The container's input ends when this process dies."""

    def __init__(self, api: Any, container: str, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self.stdout = asyncio.StreamReader(limit=2**26, loop=loop)
        self.stderr = b""
        """The end of the error output so far."""
        # The SDK's wrappers must stay alive, because they close their sockets.
        self._wrappers = [
            api.attach_socket(container, {"stream": 1, **dict.fromkeys(streams, 1)})
            for streams in (["stdout", "stderr"], ["stdin"])
        ]
        self._output, self._input = (getattr(each, "_sock", each) for each in self._wrappers)
        for each in (self._output, self._input):
            each.settimeout(None)
        self._writer = ThreadPoolExecutor(1, thread_name_prefix="planc-runner-input")
        threading.Thread(target=self._read, name="planc-runner-output", daemon=True).start()

    def _read(self) -> None:
        # A named pipe raises errors of pywin32, and a closed loop raises RuntimeError.
        with suppress(Exception):
            while True:
                header = self._read_exactly(_HEADER)
                data = self._read_exactly(int.from_bytes(header[4:], "big"))
                if header[0] == _STDOUT:
                    self._loop.call_soon_threadsafe(self.stdout.feed_data, data)
                else:
                    self.stderr = (self.stderr + data)[-_STDERR_KEPT:]
        with suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self.stdout.feed_eof)

    def _read_exactly(self, size: int) -> bytes:
        data = bytearray(size)
        rest = memoryview(data)
        while rest:
            if not (count := self._output.recv_into(rest)):
                raise EOFError
            rest = rest[count:]
        return bytes(data)

    async def write(self, data: bytes) -> None:
        try:
            await self._loop.run_in_executor(self._writer, self._input.sendall, data)
        except Exception as error:
            raise PlancError(f"the connection to the runner was lost: {error}") from None

    async def close(self) -> None:
        for each in (self._input, self._output):
            # Only a shutdown wakes a thread that is blocked on the socket.
            with suppress(Exception):
                each.shutdown(socket.SHUT_RDWR)
        self._writer.shutdown(wait=False)
        for each in self._wrappers:
            with suppress(Exception):
                each.close()
