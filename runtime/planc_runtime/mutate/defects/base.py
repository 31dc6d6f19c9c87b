"""Base class of the deliberate defects that planc injects, and the record of their effects."""

import asyncio
from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.control_hooks import ControlledNode, Invariant
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.mutate.condition_gate import ConditionGate
from planc_runtime.mutate.interception import InterceptedRequest, Origin
from planc_runtime.mutate.run_interface import Run
from planc_vocabulary.controls.argument_parser import ControlSettings
from planc_vocabulary.controls.catalog import CONTROLS

_ROUND_TRIP = 0.001
"""Minimum duration of a synthetic response. A closed loop would otherwise never yield."""


@dataclass(frozen=True, slots=True)
class Effect:
    """One change that a defect made to the run."""

    start: float
    end: float
    origin: Origin | None = None
    """The origin of the affected request. It is None for a change to the nodes."""
    operation: str = ""


class Defect:
    """Passes everything through unchanged. Subclasses override the hooks that they need."""

    idle = "no request was affected"
    """The reason to report if the defect has had no effect."""

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        self.settings = settings
        self.run = run
        self.now = run.world.now
        self.rng = run.rng("control", settings.name)
        self.effects: list[Effect] = []
        self.gate = ConditionGate(settings.when, run)
        self._verbs = CONTROLS[settings.name].verbs
        self._successes: dict[str, tuple[Reply, float]] = {}

    async def nodes_ready(self, nodes: Sequence[ControlledNode]) -> None:
        """React when the nodes of new clusters are ready."""

    async def fault_injected(self, fault: ActiveFault) -> None:
        """React after a fault has been injected."""

    async def invariant_observed(self, invariant: Invariant, *, last: bool) -> None:
        """React after an `always` or `never` has been evaluated."""

    async def finish(self) -> None:
        """Clean up after the last expectation."""

    @property
    def breaks_commands(self) -> bool:
        """Whether it applies to test commands, whose requests do not pass through `handle`."""
        return False

    def neutralized(self) -> str:
        """Return why the effects did not produce the defect, or an empty string if they did."""
        return ""

    def applies_to(self, request: InterceptedRequest) -> bool:
        fits = not self._verbs or request.verb in self._verbs or self.names(request)
        return request.origin.from_plan and fits

    def acts(self, request: InterceptedRequest, reply: Reply | None = None) -> bool:
        """Return whether the control's condition holds. Ask once, when nothing else is missing."""
        return self.gate.holds(request, reply)

    def names(self, request: InterceptedRequest) -> bool:
        """Return whether the control's settings name the operation of a request."""
        return f"{request.client}.{request.name}" in self.settings.operations

    async def alter(self, request: InterceptedRequest) -> Reply:
        """Handle a request that the defect applies to."""
        return await self.send(request)

    def deliver(self, workload: str, subscriber: int, record: Callable[[], None]) -> None:
        """Handle a message of a stream. `record` makes its subscriber receive it."""
        record()

    def record_delivery(self, workload: str) -> None:
        self.effects.append(Effect(self.now(), self.now(), Origin(workload)))

    def observe(self, request: InterceptedRequest, reply: Reply) -> None:
        """Observe a request and the response that its client receives."""

    async def handle(self, request: InterceptedRequest) -> Reply:
        async with self.gate.in_flight(request):
            reply = await (self.alter(request) if self.applies_to(request) else request.send())
        self.gate.answered(request, reply)
        self.observe(request, reply)
        return reply

    async def send(self, request: InterceptedRequest) -> Reply:
        """Send a request, and keep a successful response as the model for synthetic ones."""
        start = self.now()
        reply = await request.send()
        if succeeded(reply):
            self._successes[request.name] = (reply, self.now() - start)
        return reply

    def has_succeeded(self, request: InterceptedRequest) -> bool:
        return request.name in self._successes

    def success(self, request: InterceptedRequest) -> Reply:
        """Return a successful response that looks like the operation's last real one."""
        if self.has_succeeded(request):
            return replace(self._successes[request.name][0])
        return Reply(Outcome.OK, fields=response_fields(200, ""))

    async def round_trip(self, request: InterceptedRequest) -> None:
        """Wait as long as the system would have taken, so that the load keeps its pace."""
        seconds = self._successes[request.name][1] if self.has_succeeded(request) else 0.0
        await asyncio.sleep(max(seconds, _ROUND_TRIP))

    async def acknowledge(self, request: InterceptedRequest) -> Reply:
        """Report success without sending the request."""
        await self.round_trip(request)
        return self.success(request)

    def record(self, request: InterceptedRequest, start: float) -> None:
        self.effects.append(Effect(start, self.now(), request.origin, request.name))


def succeeded(reply: Reply) -> bool:
    """Return whether the system did what was asked. A `cas` or `acquire` refuses with false."""
    return reply.outcome is Outcome.OK and canonical(reply.value) != "false"


def response_fields(status: int, text: str) -> dict[str, Any]:
    """Return the fields of a synthetic response, for a plan that inspects them."""
    return {"status": status, "code": status, "headers": {}, "text": text, "json": {}}


def elements(value: Any) -> list[Hashable]:
    """Return the stored values in a response, which holds one value or a collection."""
    found = value if isinstance(value, list | tuple | set | frozenset) else [value]
    return [canonical(each) for each in found if each is not None]
