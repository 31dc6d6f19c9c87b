"""The functions of plans by which an incident aims the writes of the loads at its faults."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.clients.sent_operations import is_read
from planc_runtime.errors import StepFailed
from planc_runtime.faults.active_fault_registry import DECLARED_FAULT
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.declarations.flows import Flow, FlowCall
from planc_runtime.workloads.spec import LoadSpec
lazy from planc_runtime.workloads.aimed_scheduler import AimedSender

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.workloads.aimed_scheduler import AimedOperation


@dataclass(slots=True)
class Aim:
    remark: Callable[[str], None]
    _operations: list[AimedOperation] = field(default_factory=list)
    _starts: list[asyncio.Event] = field(default_factory=list)

    def sender(self, client: Client, spec: LoadSpec) -> AimedSender:
        """Return the sender of a load that these functions steer."""
        places = {name: _place_of_write(client, name) for name in spec.mix if spec.mix[name]}
        sender = AimedSender(places, self._operations, asyncio.Event())
        self._starts.append(sender.has_begun)
        return sender

    def functions(self) -> dict[str, Callable[..., Awaitable[Any]]]:
        steps: dict[str, Callable[..., Awaitable[Any]]] = {
            "aimed_writes": self._names,
            "writes_held": self._hold,
            "writes_sent": self._send,
            "writes_answered": self._are_answered,
            "write_held": self._hold_one,
            "write_acknowledged": self._acknowledge,
        }
        return {name: partial(self._after_starts, each) for name, each in steps.items()}

    async def _after_starts(self, step: Callable[..., Awaitable[Any]], *arguments: Any) -> Any:
        """The first statement of a block can run before the last of its loads has begun."""
        for each in self._starts:
            await each.wait()
        return await step(*arguments)

    @property
    def _writes(self) -> dict[str, AimedOperation]:
        return {each.label: each for each in self._operations if each.is_write}

    async def _names(self) -> list[str]:
        return list(self._writes)

    async def _hold(self) -> bool:
        self._reserve(True)
        writes = list(self._writes.values())
        await asyncio.gather(*(each.hold() for each in writes))
        for each in writes:
            if not each.is_held:
                self._note_miss(each)
        return True

    async def _send(self) -> bool:
        self._reserve(False)
        # Reads that hang must not take the threads of a server before the writes arrive.
        for each in sorted(self._operations, key=lambda each: not each.is_write):
            each.send()
        return True

    async def _are_answered(self) -> bool:
        return not any(each.is_awaited for each in self._operations)

    async def _hold_one(self, name: Any) -> bool:
        write = await self._single_out(name)
        if await write.hold():
            return True
        self._reserve(False)
        self._note_miss(write)
        return False

    async def _acknowledge(self, name: Any) -> bool:
        try:
            write = await self._single_out(name)
            if await write.acknowledge():
                return True
        finally:
            self._reserve(False)
        self._note_miss(write)
        return False

    async def _single_out(self, name: Any) -> AimedOperation:
        """Return a write once the others have ended, because their saves could also save it."""
        if (write := self._writes.get(str(name))) is None:
            raise StepFailed(f"no running load has the write {name!r}; use one of `aimed_writes()`")
        self._reserve(True)
        await asyncio.gather(*(each.finish() for each in self._operations if each is not write))
        return write

    def _reserve(self, is_reserved: bool) -> None:
        for each in self._operations:
            each.is_reserved = is_reserved

    def _note_miss(self, write: AimedOperation) -> None:
        incident = f"`{block[0]}`" if (block := DECLARED_FAULT.get()) else "a fault"
        reason = f"failed before: {write.error}" if write.error else "skipped its last write"
        self.remark(f"`{write.label}` did not meet {incident}, as it {reason}")


def _place_of_write(client: Client, name: str) -> int | None:
    """Return the last step that neither reads nor polls. Without parameters, nothing is checked."""
    operation = client.operations[name]
    if not isinstance(operation.action, Flow):
        return None if is_read(client, name) or not operation.parameters else 0
    places = (
        place
        for place, step in enumerate(operation.action.steps)
        if isinstance(step, FlowCall) and step.until is None and not is_read(client, step.operation)
    )
    return max(places, default=None)
