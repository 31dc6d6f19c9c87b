"""Requests whose client may hang up before the response, at a moment from `hang_ups`."""

import asyncio
from collections.abc import Sequence

from planc_runtime.clients.errors import HungUp
from planc_runtime.clients.routing.hang_ups import HangUps
from planc_runtime.clients.spec import Endpoint, OperationSpec, Scope
from planc_runtime.clients.transport import Transport
from planc_runtime.faults.hang_up_switches import HangUpSwitch
from planc_runtime.interfaces.client import Reply

_TIMER_RESOLUTION = 0.001
_SPINS = 20
"""The loop iterations that replace a timer, which is too coarse for a fast service."""


async def ask_impatiently(
    hang_ups: HangUps,
    transport: Transport,
    endpoint: Endpoint,
    operation: OperationSpec,
    scope: Scope,
) -> Reply:
    """Do what `Transport.ask` does, or raise HungUp."""
    moments, clock = hang_ups.moments_of(operation.name), asyncio.get_running_loop().time
    began, patience, alarm = clock(), asyncio.timeout(None), None
    switches = hang_ups.switches_of(endpoint.address, endpoint.port)
    try:
        async with patience:
            if moments.durations:
                alarm = _Alarm(transport, switches, moments.draw(), patience)
            reply = await transport.ask(endpoint, operation, scope)
    except TimeoutError:
        if alarm is None or not patience.expired():
            raise
        for switch in alarm.causes:
            switch.count()
        raise HungUp from None
    finally:
        if alarm is not None:
            alarm.handle.cancel()
    # An error usually comes much sooner or later than a result.
    if reply.succeeded or not moments.durations:
        moments.durations.append(clock() - began)
    return reply


class _Alarm:
    """Ends the wait for a response some time after the request was sent, if a switch is on then."""

    def __init__(
        self,
        transport: Transport,
        switches: Sequence[HangUpSwitch],
        delay: float,
        patience: asyncio.Timeout,
    ) -> None:
        self._transport, self._switches = transport, switches
        self._delay, self._patience = delay, patience
        self._loop = asyncio.get_running_loop()
        self._spins = _SPINS if any(each.is_on for each in switches) else 0
        self._due: float | None = None
        self.causes: list[HangUpSwitch] = []
        self.handle = self._loop.call_soon(self._check)

    def _check(self) -> None:
        now = self._loop.time()
        if self._due is None and self._transport.sent:
            self._due = now + self._delay
        left = _TIMER_RESOLUTION if self._due is None else self._due - now
        if self._spins and 0 < left <= _TIMER_RESOLUTION:
            self._spins -= 1
            self.handle = self._loop.call_soon(self._check)
        elif left > 0:
            following = self._check if self._due is None else self._ring
            self.handle = self._loop.call_later(left, following)
        else:
            self._ring()

    def _ring(self) -> None:
        self.causes = [each for each in self._switches if each.is_on]
        if self.causes:
            self._patience.reschedule(self._loop.time())
