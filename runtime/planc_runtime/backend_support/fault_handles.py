"""Handles for injected faults, which hold their evidence and heal them."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass

from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import (
    Evidence,
    combine_evidence,
    indeterminate,
    skipped,
)


class CallbackHandle:
    """A `FaultHandle` that calls its healing function at most once."""

    def __init__(
        self, evidence: Evidence, heal_function: Callable[[], Awaitable[Evidence]] | None = None
    ) -> None:
        self.evidence = evidence
        self._heal_function = heal_function

    async def heal(self) -> Evidence:
        """Heal the fault. A second call does nothing."""
        heal_function, self._heal_function = self._heal_function, None
        return (
            await heal_function()
            if heal_function is not None
            else skipped("there was nothing to heal")
        )


@dataclass(frozen=True, slots=True)
class PendingHandle:
    """A `FaultHandle` that replaces the handles of a fault while it is being applied."""

    applying: asyncio.Future[Sequence[FaultHandle]]

    @property
    def evidence(self) -> Evidence:
        if self.applying.done() and (self.applying.cancelled() or self.applying.exception()):
            return skipped("it could not be applied")
        return indeterminate("it was requested")

    async def heal(self) -> Evidence:
        await asyncio.wait([self.applying])
        if self.applying.cancelled() or self.applying.exception():
            return self.evidence
        healing = [asyncio.ensure_future(each.heal()) for each in self.applying.result()]
        await asyncio.gather(*healing, return_exceptions=True)
        return combine_evidence([each.result() for each in healing])
