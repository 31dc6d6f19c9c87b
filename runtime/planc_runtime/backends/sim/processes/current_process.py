"""The simulated process whose code is running.

A node's code belongs to the node because the simulator has started its callback or its thread.
A context variable cannot say that: a program may run any code in a `Context` of its own.

planc's code also acts as other hosts, by entering a context from `World.host`. For every process
that is not a node, the label of the current context therefore takes precedence.
"""

import threading
from collections.abc import Callable
from contextvars import Context, ContextVar

lazy from planc_runtime.backends.sim.processes.process import Process

CONTEXT_OWNER: ContextVar[Process | None] = ContextVar("process", default=None)
"""The label of the contexts that the simulator has made for a process, and of their copies."""


class _Running(threading.local):
    get: Callable[[], Process | None] = CONTEXT_OWNER.get
    """Return the process whose code runs in this thread, or None outside a simulation.

    Whoever runs a process's code assigns `Process.identify` to it. Every patched function calls
    it, and this way no Python code runs.
    """


PROCESS = _Running()


def current() -> Process | None:
    """Return the process whose code is running, or None outside a simulation."""
    return PROCESS.get()


def outside_simulation[*A, R](function: Callable[[*A], R], *arguments: *A) -> R:
    """Call planc's own code with the real clock and files, whichever process is running."""
    before, PROCESS.get = PROCESS.get, CONTEXT_OWNER.get
    try:
        return Context().run(function, *arguments)
    finally:
        PROCESS.get = before
