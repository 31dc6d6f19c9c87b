"""A trouble of links as a lease: in force when it is made, proved while it holds.

A proof may take as long as the trouble delays it, or other troubles do. Nobody waits for it: the
trouble lasts from the moment it was laid to the moment it is lifted, and what has not been proved
by then stands on the word of whoever laid it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, skipped
from planc_runtime.linux.netns.rpc_client import NetnsError


class LinkLease:
    """Undone by `heal`; a second heal changes nothing and repeats the evidence of the first.

    `lift` ends the trouble at once, and `see` finds out whether it is gone, from what `lift` knows.
    """

    def __init__(
        self,
        laid: Evidence,
        lift: Callable[[], Any],
        see: Callable[[Any], Awaitable[Evidence]],
        proof: Coroutine[Any, Any, Evidence] | None = None,
    ) -> None:
        self._loop = asyncio.get_running_loop()
        self.since = self._loop.time()
        self.until: float | None = None
        self._laid = laid
        self._lift = lift
        self._see = see
        self._proof = None if proof is None else self._loop.create_task(_looked(proof))
        self._healed: asyncio.Task[Evidence] | None = None

    @property
    def evidence(self) -> Evidence:
        """What is known by now."""
        proof = self._proof
        if proof is None or not proof.done() or proof.cancelled():
            return self._laid
        return proof.result()

    async def proven(self) -> Evidence:
        """Wait until it is known whether the trouble took hold, or until it is healed."""
        if self._proof is not None:
            await asyncio.wait([self._proof])
        return self.evidence

    async def heal(self) -> Evidence:
        if self._healed is None:
            self._healed = self._loop.create_task(self._end())
        return await asyncio.shield(self._healed)

    async def _end(self) -> Evidence:
        try:
            lifted = self._lift()
            self.until = self._loop.time()
            if self._proof is not None and not self._proof.done():
                self._proof.cancel()
                await asyncio.wait([self._proof])
            return await self._see(lifted)
        except (CannotRun, NetnsError) as trouble:
            return indeterminate(f"not seen to heal: {trouble}")


async def _looked(proof: Coroutine[Any, Any, Evidence]) -> Evidence:
    try:
        return await proof
    except (CannotRun, NetnsError) as trouble:
        return indeterminate(f"not seen to take hold: {trouble}")


def on_nothing(evidence: Evidence) -> LinkLease:
    """Return the lease of a trouble that was not laid: its heal repeats why."""

    async def say(_: None) -> Evidence:
        return skipped(evidence.proof)

    return LinkLease(evidence, lambda: None, say)
