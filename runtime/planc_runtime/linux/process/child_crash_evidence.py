"""Evidence of `crash child`, for the backends that run real processes."""

import asyncio
from collections.abc import Callable

from planc_host.polling import poll_async
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.linux.process.procfs import Process

_POLL, _TIMEOUT = 0.005, 5.0


async def confirm_crash(
    node: str, child: Process | None, is_gone: Callable[[int, int], bool]
) -> Evidence:
    """Wait until a child that was sent SIGKILL is gone; see `procfs.is_gone`."""
    if child is None:
        return skipped(f"the server of {node} has no child process")
    subject = f"pid {child.pid}, the oldest child of pid {child.parent},"
    clock = asyncio.get_running_loop().time
    if await poll_async(
        lambda: is_gone(child.pid, child.started),
        deadline=clock() + _TIMEOUT,
        every=_POLL,
        clock=clock,
    ):
        return installed(f"{subject} is gone after SIGKILL", pid=child.pid)
    return indeterminate(f"{subject} was not seen to exit after SIGKILL")
