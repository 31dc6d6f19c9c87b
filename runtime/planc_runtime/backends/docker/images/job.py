"""A build or a pull that runs in its own thread, reports its progress and can be cancelled."""

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future

from planc_host.text_sanitizer import sanitize
from planc_runtime.interfaces.images import ImageProgress

_DETAIL_INTERVAL = 0.1
_MAX_LINE = 300


class Cancelled(Exception):
    """The scenario that needed the image has ended."""


class Job:
    def __init__(self, subject: str, progress: ImageProgress | None) -> None:
        self.subject = subject
        """The image in words, such as "the image of service 'api'"."""
        self.on_cancel: Callable[[], object] = lambda: None
        self._progress = progress
        self._cancelled = threading.Event()
        self._next_detail = 0.0

    async def run[T](self, work: Callable[[], T]) -> T:
        """Run a function in a daemon thread, so that Ctrl-C need not wait for a download."""
        result: Future[T] = Future()
        result.set_running_or_notify_cancel()

        def call() -> None:
            try:
                result.set_result(work())
            except BaseException as error:
                result.set_exception(error)

        threading.Thread(target=call, name="planc-image", daemon=True).start()
        try:
            return await asyncio.wrap_future(result)
        except asyncio.CancelledError:
            self._cancelled.set()
            with contextlib.suppress(OSError):
                self.on_cancel()
            raise

    def check(self) -> None:
        """Raise Cancelled if nobody waits for the result."""
        if self._cancelled.is_set():
            raise Cancelled

    def milestone(self, text: str) -> None:
        self._report(text, True)

    def detail(self, text: str) -> None:
        self.check()
        if time.monotonic() >= self._next_detail:
            self._next_detail = time.monotonic() + _DETAIL_INTERVAL
            self._report(text, False)

    def _report(self, text: str, milestone: bool) -> None:
        if self._progress is not None:
            self._progress(sanitize(text[:_MAX_LINE]), milestone)
