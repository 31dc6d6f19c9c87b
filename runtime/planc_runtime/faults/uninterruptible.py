"""Protection of work that must not be left half done, such as injecting or healing a fault."""

import asyncio
from collections.abc import Callable, Coroutine
from contextlib import suppress
from contextvars import ContextVar
from typing import Any, NamedTuple

from planc_runtime.errors import CannotRun

GRACE = 90.0
"""Seconds that such work may outlast a scenario's timeout. It exceeds the limit of a hook."""
POD_GRACE = 420.0
"""The same for pods, whose restart the kubelet may delay by five minutes."""


class Protection(NamedTuple):
    seconds: Callable[[], float]
    """Returns how long work that begins now is protected."""
    on_abandoned: Callable[[CannotRun], None]
    """Records the error, which a caller that has been cancelled cannot raise."""


PROTECTION: ContextVar[Protection | None] = ContextVar("protection", default=None)
"""The limit in the tasks of the current scenario."""


async def uninterruptible[T](work: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine to completion, and defer any cancellation until it has finished.

    Raises CannotRun if it outlasts the scenario's protection.
    """
    task, now = asyncio.ensure_future(work), asyncio.get_running_loop().time
    protection = PROTECTION.get()
    deadline = None if protection is None else now() + protection.seconds()
    try:
        async with asyncio.timeout_at(deadline) as limit:
            return await asyncio.shield(task)
    except TimeoutError:
        if protection is None or not limit.expired():
            raise
        raise _abandon(task, protection) from None
    except asyncio.CancelledError:
        while not task.done():
            # The end of a block and the scenario's timeout may both cancel the caller.
            with suppress(asyncio.CancelledError):
                await asyncio.wait([task], timeout=deadline and max(0, deadline - now()))
                break
        if protection is not None and not task.done():
            _abandon(task, protection)
        raise


def _abandon(task: asyncio.Future[Any], protection: Protection) -> CannotRun:
    # The task is not awaited, because work that hangs may also ignore its cancellation.
    task.cancel()
    task.add_done_callback(lambda done: done.cancelled() or done.exception())
    error = CannotRun(
        "the injection or healing of a fault outlasted the scenario's timeout, "
        "so the fault may still be active",
        help="check the nodes that planc did not start, or raise the scenario's `timeout`",
    )
    protection.on_abandoned(error)
    return error
