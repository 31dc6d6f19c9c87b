"""Which node an operation goes to, and when to go on to the next.

Going on within one operation is allowed only after a *certain* failure: a request that may have
arrived somewhere is never sent twice.
"""

from __future__ import annotations

import asyncio
import contextlib
import random
from collections.abc import Callable, Sequence
from typing import Any, Protocol, runtime_checkable

from planc_runtime.clients import redirects
from planc_runtime.clients.exchange import Exchange
from planc_runtime.clients.outcome import NoAnswer, NotSent, of_trouble
from planc_runtime.clients.sender import Sender
from planc_runtime.clients.spec import ClientSpec, Compiled, Endpoint, OperationSpec, Scope
from planc_runtime.interfaces.client import FastSender, OperationObserver, Reply
from planc_runtime.interfaces.operation_outcome import Outcome

PAUSE = 0.02
"""Seconds between two rounds over nodes that all refused, lest a dead cluster be hammered."""


MISDIRECTED = frozenset({*redirects.MISDIRECTED, "MOVED", "ASK", "TRYAGAIN", "READONLY", "25006"})
"""What a node says that only another one can do: by HTTP, Redis and SQLSTATE."""
_UNREACHED = ("connection refused", "no connection", "timeout")


class Wire(Protocol):
    """A protocol's own part: one request to one node."""

    @property
    def sent(self) -> bool:
        """Whether a byte of the last request can have left; tells what its time-out means."""

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        """Raises NotSent or NoAnswer; cancelled when the operation's time is over."""

    async def drop(self, endpoint: Endpoint) -> None:
        """Forget the connection to a node, so that the next request opens a new one."""

    async def close(self) -> None: ...


@runtime_checkable
class PromptWire(Protocol):
    """A wire that can send a usual request, and read a usual answer, without a task."""

    def ready(self, endpoint: Endpoint) -> Exchange | None:
        """Return the connection to a node where it can carry a request at once."""

    def compiled(self, operation: OperationSpec) -> Compiled | None:
        """Return an operation as functions; None where `ask` has always to do it."""

    def usual(self, answer: Any, operation: OperationSpec, scope: Scope) -> Reply | None:
        """Return what an answer means, or None: then `ask` goes on from there."""

    def resume(self, told: Any) -> None:
        """Let the next `ask` begin with what was told instead of a request."""


@runtime_checkable
class Prepared(Protocol):
    """A wire that needs time before its first request, as where the plan's own class connects."""

    async def prepare(self, endpoint: Endpoint) -> None:
        """Get ready to ask a node; what fails now is tried anew when it is asked."""


@runtime_checkable
class Led(Protocol):
    """A wire whose protocol can say by itself which node to go to."""

    def meet(self, nodes: Sequence[Endpoint]) -> None:
        """Get to know the nodes that there are."""


@runtime_checkable
class Sharded(Protocol):
    """A wire that may send a request to another node than the one that it was given."""

    @property
    def asked(self) -> Endpoint | None:
        """The node that the last request went to."""


class Routed:
    """A Connection: picks the node, keeps the time, never raises for what the network does."""

    def __init__(
        self,
        spec: ClientSpec,
        endpoints: Sequence[Endpoint],
        wire: Wire,
        *,
        clock: Callable[[], float],
        rng: random.Random,
        start: int = 0,
    ) -> None:
        """`start` spreads the clients: client 0 begins at the first node, client 1 at the next."""
        self._spec = spec
        self._endpoints = list(endpoints)
        self._wire = wire
        if isinstance(wire, Led):
            wire.meet(self._endpoints if spec.route != "each" else ())
        self._clock = clock
        self._rng = rng
        self.at = start % max(1, len(self._endpoints))
        self._prompt = wire if isinstance(wire, PromptWire) else None
        self._lasting = False
        """Whether the node that refused last would do so again."""
        self._chosen = False
        """Whether the node of the next operation has been chosen already."""
        self.steady = spec.route == "sticky"
        """Whether operations go where the last one went, as long as all is well."""
        self.seconds = spec.timeout

    async def prepare(self) -> None:
        """Get ready before a load begins: that time is the client's own, and not the system's."""
        if not isinstance(self._wire, Prepared):
            return
        first = self._endpoints[self.at : self.at + 1]
        with contextlib.suppress(TimeoutError, NotSent, NoAnswer):
            async with asyncio.timeout(self._spec.timeout):
                for endpoint in first if self._spec.route == "sticky" else self._endpoints:
                    await self._wire.prepare(endpoint)

    async def invoke(self, operation: str, args: Sequence[Any]) -> Reply:
        shape = self._spec.operations[operation]
        scope = dict(zip(shape.parameters, args, strict=True))
        if not self._chosen:
            self._choose()
        self._chosen = False
        return await self._go(shape, scope, self._clock() + self._spec.timeout)

    def sender(self, operation: str, asker: OperationObserver) -> FastSender | None:
        """See `Prompt`."""
        shape, wire = self._spec.operations[operation], self._prompt
        compiled = None if wire is None else wire.compiled(shape)
        return None if compiled is None else Sender(self, shape, compiled, asker)

    def ready(self) -> tuple[Endpoint, Exchange] | None:
        """Return where the next operation goes, if it can go there at once."""
        assert self._prompt is not None
        if not self.steady:
            self._choose()
        endpoint = self._endpoints[self.at]
        exchange = self._prompt.ready(endpoint)
        if exchange is None:
            self._chosen = True
            return None
        exchange.clock = self._clock
        return endpoint, exchange

    def stay(self) -> None:
        """Let the next operation go where `ready` has said, though it is not sent at once."""
        self._chosen = True

    def look(
        self,
        answer: Any,
        shape: OperationSpec,
        args: tuple[Any, ...],
        deadline: float,
        asker: OperationObserver,
    ) -> None:
        """Take an answer that is not a usual one, or why there is none."""
        assert self._prompt is not None
        scope, reply = dict(zip(shape.parameters, args, strict=True)), None
        if not isinstance(answer, Exception):
            reply = self._prompt.usual(answer, shape, scope)
        if reply is None:
            self._prompt.resume(answer)
            asker.left(self._go(shape, scope, deadline))
        else:
            reply.node = self._endpoints[self.at].node
            asker.ended(reply)

    async def _go(self, shape: OperationSpec, scope: Scope, deadline: float) -> Reply:
        """Ask one node after the other, as long as that is allowed."""
        last = Reply(Outcome.FAIL, error="no node to ask")
        tokenless: Reply | None = None
        for tries in range(1, 1_000_000):
            endpoint = self._endpoints[self.at]
            last, go_on = await self._once(endpoint, shape, scope, deadline)
            if (last.error or "").startswith("no token:"):
                tokenless = last
            elif tokenless and last.outcome is Outcome.FAIL and last.error in _UNREACHED:
                # A node that is down must not hide why the others were never asked.
                last = tokenless
            if not go_on:
                return last
            self._next()
            if tries % len(self._endpoints) == 0:
                if self._lasting or self._clock() + PAUSE >= deadline:
                    return last
                await asyncio.sleep(PAUSE)
        return last

    async def close(self) -> None:
        await self._wire.close()

    async def _once(
        self, endpoint: Endpoint, shape: OperationSpec, scope: Scope, deadline: float
    ) -> tuple[Reply, bool]:
        """Ask one node; also say whether another may be asked instead."""
        try:
            async with asyncio.timeout(max(0.0, deadline - self._clock())):
                reply = await self._wire.ask(endpoint, shape, scope)
        except TimeoutError:
            reply, go_on = of_trouble(self._spec, "timeout", sent=self._wire.sent), False
            self._next()
        except NotSent as problem:
            of_refusal = of_trouble(self._spec, "connection refused", sent=False)
            reply, go_on = Reply(of_refusal.outcome, error=problem.word), True
            self._lasting = problem.lasting
        except NoAnswer as problem:
            of_loss = of_trouble(self._spec, "connection lost", sent=True)
            reply, go_on = Reply(of_loss.outcome, error=problem.word), False
            self._next()
        else:
            node = reply.node or endpoint.node
            if node != endpoint.node:
                self.at = next(i for i, each in enumerate(self._endpoints) if each.node == node)
            answered = Reply(reply.outcome, reply.value, reply.error, node, reply.fields)
            return answered, self._misdirected(reply)
        if isinstance(self._wire, Sharded):
            endpoint = self._wire.asked or endpoint
        await self._wire.drop(endpoint)
        moves_on = go_on and reply.outcome is Outcome.FAIL and len(self._endpoints) > 1
        return Reply(reply.outcome, error=reply.error, node=endpoint.node), moves_on

    def _misdirected(self, reply: Reply) -> bool:
        """Whether the node refused because another one is in charge (RFC 9110, 421)."""
        return (
            self._spec.route != "each"
            and reply.outcome is Outcome.FAIL
            and reply.fields.get("status") in MISDIRECTED
        )

    def _choose(self) -> None:
        if self._spec.route == "any":
            self.at = self._rng.randrange(len(self._endpoints))
        elif self._spec.route == "each":
            self._next()
        elif self._spec.route == "leader":
            self.at = self._leading()

    def _leading(self) -> int:
        """Return where a leader is: here, or after here, since the one before may have failed us.

        Nobody may be seen to lead, or services not say who does: then whoever is asked tells.
        """
        count = len(self._endpoints)
        for place in ((self.at + steps) % count for steps in range(count)):
            leads = self._endpoints[place].leads
            if leads is not None and leads():
                return place
        return self.at

    def _next(self) -> None:
        self.at = (self.at + 1) % len(self._endpoints)
