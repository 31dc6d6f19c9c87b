"""Control of the running event loop's clock, for tests of timeouts on real sockets and processes.

A short timeout also expires when the host stalls. A test can instead set a long one, wait for the
event after which it should expire, and advance the clock.
"""

import asyncio

_LONGEST_STEP = 0.1


def now() -> float:
    return asyncio.get_running_loop().time()


def advance(seconds: float) -> None:
    """Move the clock forward. It keeps running."""
    loop = asyncio.get_running_loop()
    clock = loop.time
    loop.time = lambda: clock() + seconds  # type: ignore[method-assign]


def ignore_stalls() -> None:
    """Limit the step between two readings of the clock, so that a stall hardly counts."""
    loop = asyncio.get_running_loop()
    clock = loop.time
    previous = counted = clock()

    def time() -> float:
        nonlocal previous, counted
        current = clock()
        counted += min(current - previous, _LONGEST_STEP)
        previous = current
        return counted

    def tick() -> None:
        """Read the clock often, because an idle loop would otherwise look stalled."""
        loop.call_later(_LONGEST_STEP / 2, tick)

    loop.time = time  # type: ignore[method-assign]
    tick()
