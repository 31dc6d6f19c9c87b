"""Check that the history of a long load can fit into the host's memory.

Checks and measures need every operation as an object. Without this check, the kernel would end a
load of a day when that day is over.
"""

from planc_host.host_load import HostLoad
from planc_runtime.errors import CannotRun
from planc_vocabulary import limits

_LEAST_BYTES = 400
"""The memory that an operation takes at least, so that no load is refused that would have fit."""


def require_memory(workload: str, operations: float) -> None:
    """Raise CannotRun if the host has too little memory for so many operations."""
    needed, available = operations * _LEAST_BYTES, HostLoad().read().memory
    if needed > available:
        size = limits.MEMORY.written
        raise CannotRun(
            f"the {operations:,.0f} operations of `{workload}` need at least {size(needed)} "
            f"of memory, but this host has {size(available)} available",
            help=limits.OPERATIONS.fix,
        )
