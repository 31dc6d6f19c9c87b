"""A second API client in a thread of its own, for the synchronous methods of `NodeFiles`."""

import asyncio
import errno
import threading
from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from contextlib import suppress

from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.client import Client

Connect = Callable[[], Awaitable[Client]]
_TIMEOUT = 20.0


class ApiThread:
    """The thread starts with the first call, because most scenarios never need it."""

    def __init__(self, connect: Connect) -> None:
        self._connect = connect
        self._loop: asyncio.AbstractEventLoop | None = None
        self._client: asyncio.Future[Client] | None = None

    def submit[T](self, work: Callable[[Client], Awaitable[T]]) -> Future[T]:
        if self._loop is None:
            self._loop = asyncio.new_event_loop()
            threading.Thread(target=_serve, args=(self._loop,), name="API", daemon=True).start()

        async def run() -> T:
            self._client = self._client or asyncio.ensure_future(self._connect())
            return await work(await asyncio.shield(self._client))

        return asyncio.run_coroutine_threadsafe(run(), self._loop)

    async def run[T](self, work: Callable[[Client], Awaitable[T]]) -> T:
        return await asyncio.wrap_future(self.submit(work))

    def block[T](self, work: Callable[[Client], Awaitable[T]]) -> T:
        """Wait for a result without running the caller's event loop. Raises OSError."""
        future = self.submit(work)
        try:
            return future.result(_TIMEOUT)
        except TimeoutError:
            future.cancel()
            raise OSError(errno.ETIMEDOUT, f"the pod did not respond in {_TIMEOUT:g} s") from None
        except CannotRun as error:
            raise OSError(errno.EIO, error.message) from None

    async def close(self) -> None:
        if self._loop is not None:
            with suppress(CannotRun):
                await self.run(Client.close)
            self._loop.call_soon_threadsafe(self._loop.stop)


def _serve(loop: asyncio.AbstractEventLoop) -> None:
    try:
        loop.run_forever()
    finally:
        loop.close()
