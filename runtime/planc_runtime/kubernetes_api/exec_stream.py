"""A command in a container, over the WebSocket protocol of `pods/exec`.

The first byte of each binary message names its channel. Channel 3 carries a final `Status` with
the exit code. Version 5 of the protocol adds the message that closes the input alone.
"""

import asyncio
import json
from contextlib import suppress

import aiohttp

from planc_runtime.kubernetes_api.errors import ApiError, Unreachable

PROTOCOLS = ("v5.channel.k8s.io", "v4.channel.k8s.io")
_STDIN, _STDOUT, _STDERR, _STATUS, _CLOSE = 0, 1, 2, 3, 255
_CHUNK = 32 * 1024
_STDERR_KEPT = 64 * 1024


class ExecStream:
    """A running command. Its input ends when this stream closes or this process dies."""

    def __init__(self, socket: aiohttp.ClientWebSocketResponse, description: str) -> None:
        self._socket = socket
        self._description = description
        self._status = b""
        self._writing = asyncio.Lock()
        self.stdout = asyncio.StreamReader(limit=2**26)
        """The output. It reaches its end when the command ends or the connection is lost."""
        self.stderr = b""
        """The end of the error output so far."""
        self._reader = asyncio.create_task(self._read())

    async def _read(self) -> None:
        try:
            async for message in self._socket:
                if message.type != aiohttp.WSMsgType.BINARY or len(message.data) < 2:
                    continue
                channel, data = message.data[0], message.data[1:]
                if channel == _STDOUT:
                    self.stdout.feed_data(data)
                elif channel == _STDERR:
                    self.stderr = (self.stderr + data)[-_STDERR_KEPT:]
                elif channel == _STATUS:
                    self._status += data
        except aiohttp.ClientError, OSError:
            pass  # `wait` reports the missing status.
        finally:
            self.stdout.feed_eof()

    @property
    def ended(self) -> bool:
        return self._reader.done()

    async def write(self, data: bytes) -> None:
        async with self._writing:
            for start in range(0, len(data), _CHUNK):
                await self._send(bytes([_STDIN]) + data[start : start + _CHUNK])

    async def close_stdin(self) -> None:
        if self._socket.protocol != PROTOCOLS[0]:
            raise ApiError(
                f"this API server cannot close the input of {self._description}",
                help="use Kubernetes 1.30 or later",
            )
        async with self._writing:
            await self._send(bytes([_CLOSE, _STDIN]))

    async def _send(self, message: bytes) -> None:
        try:
            await self._socket.send_bytes(message)
        except aiohttp.ClientError, OSError:
            raise self._lost() from None

    def _lost(self) -> Unreachable:
        return Unreachable(f"the connection to {self._description} was lost")

    async def wait(self) -> int:
        """Return the exit code. A connection that ends without one raises `Unreachable`."""
        await asyncio.wait([self._reader])
        try:
            status = json.loads(self._status)
        except ValueError:
            raise self._lost() from None
        if status.get("status") == "Success":
            return 0
        for cause in (status.get("details") or {}).get("causes") or []:
            if cause.get("reason") == "ExitCode":
                return int(cause["message"])
        raise ApiError(f"cannot run {self._description}: {status.get('message')}")

    async def close(self) -> None:
        self._reader.cancel()
        await asyncio.wait([self._reader])
        with suppress(aiohttp.ClientError, OSError, TimeoutError):
            async with asyncio.timeout(2):
                await self._socket.close()

    async def __aenter__(self) -> ExecStream:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
