"""Checks that the history of a long load fits into the host's memory, before and while it runs.

Checks and measures need every operation as an object. Without these checks, the kernel would end a
load of a day when that day is over, and its history would be lost.
"""

from contextvars import Context

from planc_host.host_load import HostLoad
from planc_runtime.errors import CannotRun
from planc_vocabulary import limits

_LEAST_BYTES = 400
"""The memory that an operation takes at least, so that no load is refused that would have fit."""
_OBJECT_BYTES = 450
"""The further memory that a buffered operation needs, as an object and while it is stored."""
_RESERVE = 128 * 2**20
"""The memory for the operations until the next check, and for storing the results."""

_size = limits.MEMORY.written


def require_memory(workload: str, operations: float) -> None:
    """Raise CannotRun if the host has too little memory for so many operations."""
    needed, available = operations * _LEAST_BYTES, _available()
    if needed > available:
        raise CannotRun(
            f"the {operations:,.0f} operations of `{workload}` need at least {_size(needed)} "
            f"of memory, but this host has {_size(available)} available",
            help=limits.OPERATIONS.fix,
        )


def require_memory_to_go_on(workload: str, sent: int, buffered: int) -> None:
    """Raise CannotRun if the host has only just the memory to store what has been recorded.

    `buffered` counts the operations that are not yet objects.
    """
    needed, available = buffered * _OBJECT_BYTES + _RESERVE, _available()
    if needed > available:
        raise CannotRun(
            f"`{workload}` was stopped after {sent:,} operations, because storing the history "
            f"needs {_size(needed)} more memory, and this host has {_size(available)} available",
            help=limits.OPERATIONS.fix,
        )


def _available() -> float:
    # In the context of a simulated host, the files would be those of its simulated disk.
    return Context().run(HostLoad().read).memory
