"""Subscriber that keeps one stream open, reconnects, and reports what it receives."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from math import inf
from typing import Any, Protocol

from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.request_text import operation_text
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.clients.streams import (
    POSITION,
    RESUME,
    MessageStream,
    StreamingTransport,
    is_wanted,
)
from planc_runtime.clients.transport import RedirectingTransport, ShardedTransport
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.exchange import Origin
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass

RECONNECT_PAUSE = 0.1
_LONGEST_PAUSE = 1.0
_UNREADABLE = (LookupError, TypeError, ValueError, ArithmeticError)


class SubscriberObserver(Protocol):
    def connected(
        self,
        began: float,
        node: str,
        position: Any,
        error: str | None,
        error_class: ReplyClass | None,
    ) -> None:
        """Record an attempt to connect. `position` is None unless it resumed the stream."""

    def received(self, node: str, value: Any) -> None: ...

    def unreadable(self, node: str, error: str) -> None:
        """Record a message whose value could not be computed."""


@dataclass(frozen=True, slots=True)
class RefusedStream:
    error: str
    reply_class: ReplyClass | None


def allow_redirects(
    spec: ClientSpec, transport: StreamingTransport, endpoints: Sequence[Endpoint]
) -> None:
    """Let a stream follow a redirect to any of these nodes, as the client's requests do."""
    if isinstance(transport, RedirectingTransport) and spec.route != "each":
        transport.meet(endpoints)


def _asked(transport: StreamingTransport, given: Endpoint) -> Endpoint:
    """Return the node at which the latest attempt to subscribe has ended."""
    return (transport.asked if isinstance(transport, ShardedTransport) else None) or given


async def open_stream(
    spec: ClientSpec,
    transport: StreamingTransport,
    operation: OperationSpec,
    arguments: Scope,
    endpoint: Endpoint,
    *,
    clock: Callable[[], float],
    position: Any = None,
) -> MessageStream | RefusedStream:
    """Make one attempt to subscribe. With a `position`, it resumes the stream."""
    resume = operation.resume_from if position is None else position
    scope = {POSITION: position, RESUME: resume, **arguments}
    try:
        async with asyncio.timeout(spec.timeout):
            return await transport.subscribe(endpoint, operation, scope)
    except TimeoutError:
        return RefusedStream("timeout", ReplyClass.TIMEOUT)
    except (NotSent, NoResponse) as error:
        if spec.errors is not None:
            endpoint = _asked(transport, endpoint)
            reply = Reply(
                Outcome.FAIL, None, error.word, endpoint.node, {**error.fields}, error.error_class
            )
            reply.request = partial(operation_text, operation, scope, endpoint)
            spec.errors.add(spec.name, operation.name, reply, clock(), Origin.SUBSCRIBER)
        return RefusedStream(error.word, error.error_class)


class Subscriber:
    def __init__(
        self,
        spec: ClientSpec,
        transport: StreamingTransport,
        operation: OperationSpec,
        arguments: Scope,
        endpoints: Sequence[Endpoint],
        observer: SubscriberObserver,
        *,
        clock: Callable[[], float],
        start: int = 0,
        lifetime: float | None = None,
    ) -> None:
        """`start` is the index of the first node. It leaves each connection after `lifetime`."""
        self._spec = spec
        self._transport = transport
        allow_redirects(spec, transport, endpoints)
        self._operation = operation
        self._arguments = arguments
        self._endpoints = endpoints
        self._observer = observer
        self._clock = clock
        self._at = self._home = start % len(endpoints)
        self._node: str | None = None
        """The node whose stream it is reading."""
        self._lifetime = lifetime
        self._limit: asyncio.Timeout | None = None
        self.position: Any = None
        self.attempted = asyncio.Event()
        """Set once it has connected, or has tried every node."""
        self.error: str | None = "no connection"
        """The reason why the latest attempt to connect failed, or None if it succeeded."""
        self.reachable_since = inf
        """The time of the first connection after the latest failed attempt."""
        self.heard_at = -inf
        """The time of the latest connection or message."""

    def reconnect(self) -> None:
        """Leave the current connection."""
        if self._limit is not None and not self._limit.expired():
            self._limit.reschedule(asyncio.get_running_loop().time())

    @property
    def home(self) -> str:
        """Its first node."""
        return self._endpoints[self._home].node

    @property
    def can_move(self) -> bool:
        return len(self._endpoints) > 1 and self._spec.route != "leader"

    def move_home(self) -> bool:
        """Connect to the first node next, and return whether it leaves a stream for that."""
        if self._node == self.home:
            return False
        self._at = self._home
        self.reconnect()
        return self._node is not None

    def stay(self) -> None:
        """Stop leaving connections after their lifetime."""
        self._lifetime = None
        if self._limit is not None and not self._limit.expired():
            self._limit.reschedule(None)

    async def run(self) -> None:
        """Receive messages until cancelled."""
        failures = 0
        while True:
            endpoint = self._next_endpoint()
            stream = await self._open(endpoint)
            failures = failures + 1 if stream is None else 0
            rounds = failures // len(self._endpoints)
            if stream is not None or rounds:
                self.attempted.set()
            if stream is not None:
                await self._read(stream, _asked(self._transport, endpoint).node)
            await asyncio.sleep(min(_LONGEST_PAUSE, RECONNECT_PAUSE * max(1, rounds)))

    def _next_endpoint(self) -> Endpoint:
        """Return the next node in turn, as a load balancer would, or a leader if one is wanted."""
        count = len(self._endpoints)
        order = [(self._at + step) % count for step in range(count)]
        if self._spec.route == "leader":
            order = [at for at in order if (f := self._endpoints[at].leads) and f()] or order
        self._at = order[0] + 1
        return self._endpoints[order[0]]

    async def _open(self, endpoint: Endpoint) -> MessageStream | None:
        position, began = self.position, self._clock()
        opened = await open_stream(
            self._spec,
            self._transport,
            self._operation,
            self._arguments,
            endpoint,
            clock=self._clock,
            position=position,
        )
        endpoint = _asked(self._transport, endpoint)
        if isinstance(opened, RefusedStream):
            self.error, self.reachable_since = opened.error, inf
            self._observer.connected(began, endpoint.node, position, self.error, opened.reply_class)
            return None
        self.error, self.heard_at = None, self._clock()
        self.reachable_since = min(self.reachable_since, self.heard_at)
        self._observer.connected(began, endpoint.node, position, None, None)
        return opened

    async def _read(self, stream: MessageStream, node: str) -> None:
        self._node = node
        try:
            async with asyncio.timeout(self._lifetime) as self._limit:
                while True:
                    self._handle(await stream.receive(), node)
        except TimeoutError, NotSent, NoResponse:
            pass
        finally:
            self._limit = self._node = None
            stream.close()

    def _handle(self, fields: dict[str, Any], node: str) -> None:
        operation, names = self._operation, {**fields, **self._arguments}
        self.heard_at = self._clock()
        if operation.resume is None:
            self.position = fields.get(POSITION, self.position) or None
        else:
            try:
                position = operation.resume(names)
            except _UNREADABLE:
                position = None  # Greetings and heartbeats have no position.
            self.position = self.position if position is None else position
        if not is_wanted(operation, fields, names):
            return
        try:
            value = operation.returns(names) if operation.returns else None
        except _UNREADABLE as error:
            self._observer.unreadable(node, f"cannot read the message: {error}")
            return
        for each in value if isinstance(value, list | tuple) else (value,):
            if each is not None:
                self._observer.received(node, each)
