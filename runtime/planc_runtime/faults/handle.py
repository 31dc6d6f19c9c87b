"""Handle for an injected fault, which holds its evidence and heals it through a callback."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from planc_runtime.interfaces.fault_evidence import Evidence, skipped


class CallbackHandle:
    """A `FaultHandle` that calls its healing function at most once."""

    def __init__(
        self, evidence: Evidence, heal_function: Callable[[], Awaitable[Evidence]] | None = None
    ) -> None:
        self._evidence = evidence
        self._heal_function = heal_function

    @property
    def evidence(self) -> Evidence:
        return self._evidence

    async def heal(self) -> Evidence:
        """Heal the fault. A second call does nothing."""
        heal_function, self._heal_function = self._heal_function, None
        return (
            await heal_function()
            if heal_function is not None
            else skipped("there was nothing to heal")
        )
