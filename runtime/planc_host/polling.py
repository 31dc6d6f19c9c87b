"""Polling with a deadline, for a state whose change sends no notification.

Both functions look at once, and then after each pause. The last look begins at or after the
deadline, so a caller that a busy host has held up still sees what has happened meanwhile. They
return the first true result, or else the result of that last look.
"""

import time
from collections.abc import Callable
lazy import asyncio


def poll[T](look: Callable[[], T], *, deadline: float, every: float) -> T:
    """Poll in this thread. `deadline` is a time of `time.monotonic`."""
    while True:
        is_last = time.monotonic() >= deadline
        if (found := look()) or is_last:
            return found
        time.sleep(every)


async def poll_async[T](
    look: Callable[[], T], *, deadline: float, every: float, clock: Callable[[], float]
) -> T:
    """Poll in an event loop. `deadline` is a time of `clock`, which may be virtual.

    If a look must itself wait, use `asyncio.timeout` instead, which can cancel it.
    """
    while True:
        is_last = clock() >= deadline
        if (found := look()) or is_last:
            return found
        await asyncio.sleep(every)
