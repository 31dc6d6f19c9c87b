"""What a simulation has no equivalent for is refused by name, with what to do instead.

The refusal is kept: a service that catches it and goes on is not the one that runs elsewhere, and
the verdict has to say so.
"""

from __future__ import annotations

from typing import Any, NoReturn

from planc_runtime.backends.sim.process import PROCESS, Process
from planc_runtime.errors import NotSupported


def refuse(process: Process | None, what: str, help: str) -> NoReturn:
    """Raise NotSupported."""
    if process is None or not process.is_node:
        raise NotSupported("sim", what, help=help)
    trouble = NotSupported("sim", f"{what} in node {process.name!r}", help=help)
    process.loop.refused.append(trouble)
    raise trouble


def refusing(what: str, help: str) -> Any:
    """A function that a process calls in vain, whatever it passes."""

    def call(process: Process, *_: Any, **__: Any) -> NoReturn:
        refuse(process, what, help)

    return call


def refusing_method(what: str, help: str) -> Any:
    """The same as a method, for whose code asks."""

    def call(*_: Any, **__: Any) -> NoReturn:
        refuse(PROCESS.get(), what, help)

    return call
