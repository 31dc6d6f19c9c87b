"""Errors for operations that the simulator does not support, each with a suggested alternative.

Every such error is also recorded. A service that catches it and continues does not behave as it
would in production, and the verdict must reflect that.
"""

from typing import Any, NoReturn

from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.errors import NotSupported
lazy from planc_runtime.backends.sim.processes.process import Process


def raise_unsupported(process: Process | None, what: str, help: str) -> NoReturn:
    """Raise NotSupported, and record it if a node made the call."""
    if process is None or not process.is_node:
        raise NotSupported("sim", what, help=help)
    error = NotSupported("sim", f"{what} in node {process.name!r}", help=help)
    process.loop.refused.append(error)
    raise error


def unsupported_function(what: str, help: str) -> Any:
    """Return a per-process replacement function that always raises NotSupported."""

    def call(process: Process, *_: Any, **__: Any) -> NoReturn:
        raise_unsupported(process, what, help)

    return call


def unsupported_method(what: str, help: str) -> Any:
    """Return a method that raises NotSupported for the calling process."""

    def call(*_: Any, **__: Any) -> NoReturn:
        raise_unsupported(PROCESS.get(), what, help)

    return call
