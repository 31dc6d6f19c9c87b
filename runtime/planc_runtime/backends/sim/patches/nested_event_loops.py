"""Patches that let a node's threads run event loops, and reject a second loop in its main thread.

A thread's loop is asyncio's ordinary one, on top of the simulated selectors, sockets and clocks.
"""

import asyncio
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.unsupported import raise_unsupported

_LOOPS = (
    "the node's event loop is already running: await the coroutine in `main` instead of "
    "calling asyncio.run"
)


def apply(patches: Patches) -> None:
    events: Any = asyncio.events
    check, set_loop = vars(asyncio.BaseEventLoop)["_check_running"], events.set_event_loop

    def check_running(process: Process, loop: asyncio.AbstractEventLoop) -> None:
        if process.threads.running is None:
            raise_unsupported(process, "run an event loop of its own", _LOOPS)
        check(loop)

    def set_event_loop(process: Process, loop: asyncio.AbstractEventLoop | None) -> None:
        if process.threads.running is not None:
            set_loop(loop)

    for name, simulated in (
        ("new_event_loop", lambda process: asyncio.SelectorEventLoop()),
        ("set_event_loop", set_event_loop),
        ("set_event_loop_policy", lambda process, policy: None),
    ):
        patches.function(events, name, per_process(vars(events)[name], simulated, nodes_only=True))
    guard = per_process(check, check_running, nodes_only=True)
    patches.set(asyncio.BaseEventLoop, "_check_running", guard)
