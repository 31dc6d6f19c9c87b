"""Scheduler of an aimed load, in which each operation has one client that a scenario can steer."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from planc_runtime.interfaces.client import GatesRequests, Reply, RequestGate
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.workloads.drive import Sender
from planc_runtime.workloads.fault_state import FaultReader
from planc_runtime.workloads.load_client import Client, LoadContext, Scheduler
from planc_runtime.workloads.schedulers import ClosedLoop

_PERIOD, _CALM_PERIOD = 1.0, 10.0
"""The seconds after which a client sends by itself during a fault, and at other times."""
_RETRY_PAUSE, _PATIENCE = 0.25, 30.0
"""A failing write is retried for this many seconds. It then misses the incident, with a remark,
so that one broken operation does not hold up the others."""


class AimedOperation:
    """One operation of a mix. Its write passes a gate, at which it can be held."""

    def __init__(self, run: LoadContext, client: _Client, name: str, place: int | None) -> None:
        """`place` is the position of the write in a flow, or None if there is no write."""
        self._run, self._client, self._name = run, client, name
        self.label = f"{run.spec.name}.{name}"
        self.is_write = place is not None
        self._is_flow = place is not None and bool(run.spec.operations[name].requests)
        if place is not None and self._is_flow:
            client.gate_request(name, place, self._gate)
        self._has_prerequisites = bool(place)
        self.ended_at = run.clock()
        self.is_held = False
        self.is_awaited = False
        """True from `send` until the write is answered or the operation ends."""
        self.is_reserved = False
        """True while it must not be sent by itself."""
        self.error = ""
        self._is_idle = self._is_open = True
        self._is_acknowledged = self._has_given_up = False
        self._changed = asyncio.Event()

    async def hold(self) -> bool:
        """Run the operation up to its write. Return whether it got that far."""

        async def attempt() -> bool:
            self._is_open = False
            self.start()
            await self._until(lambda: self.is_held or self._is_idle)
            return self.is_held

        if self.is_held:
            return True
        # An earlier request must renew the session and the connection that a fault has broken,
        # and the first fault needs an acknowledged write that it could lose.
        is_warm = self._has_prerequisites and self._client.served_ok > 0
        return (is_warm or await self.acknowledge()) and await self._retry(attempt)

    def send(self) -> None:
        """Release a held write, or else start the operation unless it is under way."""
        self.is_awaited = True
        self._open()
        self.start()

    async def acknowledge(self) -> bool:
        """Send the operation, and return True at the moment when its write is acknowledged."""

        async def attempt() -> bool:
            self._is_acknowledged = False
            self.send()
            await self._until(lambda: not self.is_awaited)
            return self._is_acknowledged

        return await self._retry(attempt)

    async def finish(self) -> None:
        """Let an operation that is under way end."""
        self._open()
        await self._until(lambda: self._is_idle)

    def start(self) -> None:
        if self._is_idle:
            self._is_idle = False
            self._run.tasks.create_task(self._perform())

    async def _retry(self, attempt: Callable[[], Awaitable[bool]]) -> bool:
        """An operation that is broken for good uses up the patience only once."""
        deadline = self._run.clock() + (0.0 if self._has_given_up else _PATIENCE)
        pause = _RETRY_PAUSE
        while True:
            if not self.is_held:
                await self.finish()
            self._has_given_up = not await attempt()
            if not self._has_given_up or self._run.clock() >= deadline:
                return not self._has_given_up
            await asyncio.sleep(pause)
            pause = min(2 * pause, _PERIOD)

    async def _perform(self) -> None:
        reply = await (self._invoke() if self._is_flow else self._gate(self._invoke))
        self.error, self.ended_at = reply.error or "", self._run.clock()
        self._is_idle, self.is_awaited = True, False
        self._changed.set()

    def _invoke(self) -> Awaitable[Reply]:
        return self._client.perform(self._name)

    async def _gate(self, send: Callable[[], Awaitable[Reply]]) -> Reply:
        self.is_held = not self._is_open
        self._changed.set()
        await self._until(lambda: self._is_open)
        reply = await send()
        is_redirect = reply.reply_class is ReplyClass.REDIRECTED
        self._is_acknowledged = reply.outcome is Outcome.OK or reply.succeeded or is_redirect
        self.is_awaited = False
        self._changed.set()
        return reply

    def _open(self) -> None:
        self._is_open, self.is_held = True, False
        self._changed.set()

    async def _until(self, holds: Callable[[], bool]) -> None:
        while not holds():
            self._changed.clear()
            await self._changed.wait()


class _Client(Client):
    """A client whose operations can be awaited, so it does without the fast path."""

    _reply: asyncio.Future[Reply]

    def gate_request(self, flow: str, place: int, gate: RequestGate) -> None:
        assert isinstance(self._connection, GatesRequests)
        self._connection.gate_request(flow, place, gate)

    def perform(self, name: str) -> Awaitable[Reply]:
        self._reply, now = asyncio.get_running_loop().create_future(), self._clock()
        self.send_next(now, now, partial(self._run.arguments.named, name))
        return self._reply

    def _send(self, name: str, args: tuple[Any, ...], now: float) -> None:
        self.defer(self._connection.invoke(name, args))

    def ended(self, reply: Reply) -> None:
        super().ended(reply)
        if not self._reply.done():
            self._reply.set_result(reply)


class _AimedLoop(ClosedLoop):
    def __init__(self, run: LoadContext, sender: AimedSender, faults: FaultReader) -> None:
        super().__init__(run)
        self._sender, self._faults = sender, faults
        self._stopped = asyncio.get_running_loop().create_future()

    def begin(self, clients: Sequence[Client], over: float) -> None:
        self._busy = len(clients)
        for client, (name, place) in zip(clients, self._sender.places.items(), strict=True):
            assert isinstance(client, _Client)
            operation = AimedOperation(self._run, client, name, place)
            self._sender.operations.append(operation)
            self._run.tasks.create_task(self._repeat(operation))
        self._sender.has_begun.set()

    async def _repeat(self, operation: AimedOperation) -> None:
        """Requests must also reach a service late in a fault, when it may have given up."""
        try:
            while not self._stopped.done():
                rested = self._run.clock() - operation.ended_at
                period = _PERIOD if self._faults().is_active else _CALM_PERIOD
                if not operation.is_reserved and rested >= max(period, self._think):
                    operation.start()
                await asyncio.wait([self._stopped], timeout=_RETRY_PAUSE)
        finally:
            self._sender.operations.remove(operation)
        await operation.finish()
        self._retire()

    def stop(self) -> None:
        self._stopped.set_result(None)

    def idle(self, client: Client, now: float) -> None:
        """The end of an operation does not start the next."""

    failed = idle


@dataclass
class AimedSender(Sender):
    places: Mapping[str, int | None]
    """The operations of the mix. See `AimedOperation`."""
    operations: list[AimedOperation]
    """The list to which the load adds its operations for as long as it runs."""
    has_begun: asyncio.Event

    client = _Client

    def scheduler(self, run: LoadContext, faults: FaultReader | None) -> Scheduler:
        assert faults is not None
        return _AimedLoop(run, self, faults)
