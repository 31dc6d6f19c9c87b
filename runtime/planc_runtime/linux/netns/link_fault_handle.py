"""Handle of an injected network fault, which verifies the fault in the background and heals it.

Verification can be as slow as the active faults make the link, so nothing waits for it. The fault
lasts exactly from injection to removal. If it is not verified by then, the evidence is the
confirmation from the kernel or the proxy.
"""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, skipped
from planc_runtime.linux.netns.rpc_client import NetnsError


class LinkFaultHandle:
    """A handle whose `heal` is idempotent and always returns the same evidence.

    `remove` removes the fault immediately. `verify_healed` receives its result and verifies that.
    """

    def __init__(
        self,
        injected: Evidence,
        remove: Callable[[], Any],
        verify_healed: Callable[[Any], Awaitable[Evidence]],
        proof: Coroutine[Any, Any, Evidence] | None = None,
    ) -> None:
        self._loop = asyncio.get_running_loop()
        self.since = self._loop.time()
        self.until: float | None = None
        self._injected = injected
        self._remove = remove
        self._verify_healed = verify_healed
        self._proof = None if proof is None else self._loop.create_task(_verify(proof))
        self._healed: asyncio.Task[Evidence] | None = None

    @property
    def evidence(self) -> Evidence:
        """The best evidence so far."""
        proof = self._proof
        if proof is None or not proof.done() or proof.cancelled():
            return self._injected
        return proof.result()

    async def proven(self) -> Evidence:
        """Wait until the fault is verified or healed."""
        if self._proof is not None:
            await asyncio.wait([self._proof])
        return self.evidence

    async def heal(self) -> Evidence:
        if self._healed is None:
            self._healed = self._loop.create_task(self._end())
        return await asyncio.shield(self._healed)

    async def _end(self) -> Evidence:
        try:
            removed = self._remove()
            self.until = self._loop.time()
            if self._proof is not None and not self._proof.done():
                self._proof.cancel()
                await asyncio.wait([self._proof])
            return await self._verify_healed(removed)
        except (CannotRun, NetnsError) as error:
            return indeterminate(f"could not verify that it was healed: {error}")


async def _verify(proof: Coroutine[Any, Any, Evidence]) -> Evidence:
    try:
        return await proof
    except (CannotRun, NetnsError) as error:
        return indeterminate(f"could not verify that it was applied: {error}")


def inactive_handle(evidence: Evidence) -> LinkFaultHandle:
    """Return a handle for a fault that was not injected. Healing it repeats the reason."""

    async def say(_: None) -> Evidence:
        return skipped(evidence.proof)

    return LinkFaultHandle(evidence, lambda: None, say)
