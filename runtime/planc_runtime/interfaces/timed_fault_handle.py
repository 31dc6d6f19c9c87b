"""Interface of a fault handle that reports when its fault began and ended, and is verified in the
background.
"""

from typing import Protocol, runtime_checkable

from planc_runtime.interfaces.fault_evidence import Evidence


@runtime_checkable
class TimedFaultHandle(Protocol):
    """A handle that is returned as soon as its fault is active, and is verified while it stays
    active.

    Verification can take longer than the fault lasts. Times are those of the event loop.
    """

    @property
    def since(self) -> float | None:
        """The time at which the fault was applied, or None if it is unknown."""

    @property
    def until(self) -> float | None:
        """The time at which the fault was removed, regardless of how long verifying that took."""

    async def proven(self) -> Evidence:
        """Wait until the fault is verified or healed."""
