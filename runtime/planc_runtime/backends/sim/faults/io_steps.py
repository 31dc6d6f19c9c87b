"""Interception of the I/O steps of simulated nodes.

Only a run that watches them loads `node_steps`.
"""

import functools
from collections.abc import Callable

from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.interfaces.io_steps import Unseen
from planc_vocabulary.io_steps import Verb

FileCall = tuple[Verb, tuple[str, ...], bytes]
"""The verb of a call, its absolute paths and its data."""


def file_step[**P, T](
    describe: Callable[..., FileCall | None],
) -> Callable[[Callable[P, T]], Callable[P, T]]:
    """Make a function a step of the node that calls it. `describe` gets the same arguments."""

    def decorate(function: Callable[P, T]) -> Callable[P, T]:
        @functools.wraps(function)
        def call(*args: P.args, **keywords: P.kwargs) -> T:
            process = PROCESS.get()
            if process is None or (steps := process.steps) is None or process.dead:
                return function(*args, **keywords)
            try:
                found = describe(*args, **keywords)
            except OSError, TypeError, ValueError:
                found = None  # The function itself raises the error that the program expects.
            attempt = found and steps.files.attempt(*found)
            return steps.make(attempt, functools.partial(function, *args, **keywords))

        return call

    return decorate


def cannot_see(process: Process, kind: Unseen, subject: str) -> None:
    """Report a blind spot, if the scenario watches steps."""
    if process.steps is not None:
        process.steps.cannot_see(kind, subject)
