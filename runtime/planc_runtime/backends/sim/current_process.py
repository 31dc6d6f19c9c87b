"""The simulated process whose code is running."""

from __future__ import annotations

import contextvars
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from planc_runtime.backends.sim.process import Process

PROCESS: contextvars.ContextVar[Process | None] = contextvars.ContextVar("process", default=None)


def current() -> Process | None:
    """Return the process whose code is running, or None outside a simulation."""
    return PROCESS.get()
