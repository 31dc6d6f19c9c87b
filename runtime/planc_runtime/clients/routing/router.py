"""Request routing: node selection, timeouts and failover within an operation.

An operation moves to another node only after a definite failure. A request that may have arrived is
never sent twice.
"""

import asyncio
import contextlib
import random
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from planc_runtime.clients.errors import HungUp, NoResponse, NotSent, ReplyTooLarge
from planc_runtime.clients.http import redirects
from planc_runtime.clients.outcome import reply_for_error
from planc_runtime.clients.request_text import operation_text
from planc_runtime.clients.routing.attempts import Attempts
from planc_runtime.clients.routing.fast_path_sender import Sender
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.clients.tcp.connection import TcpConnection
from planc_runtime.clients.transport import (
    FastPathTransport,
    PreparableTransport,
    RedirectingTransport,
    RetryingTransport,
    ShardedTransport,
    SlowStartingTransport,
    Transport,
    WaitingTransport,
)
from planc_runtime.interfaces.client import FastSender, OperationObserver, Reply
from planc_runtime.interfaces.exchange import Origin
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import LATE, ReplyClass
from planc_runtime.plan.values.cell_texts import named_arguments
from planc_vocabulary.additions import Added
lazy from planc_runtime.clients.routing.impatient_requests import ask_impatiently

PAUSE = 0.02
"""Seconds to wait after every node has refused, to avoid a busy loop against a dead cluster."""


MISDIRECTED = frozenset({*redirects.MISDIRECTED, "MOVED", "ASK", "TRYAGAIN", "READONLY", "25006"})
"""HTTP statuses, Redis errors and SQLSTATEs that mean that another node is responsible."""
_UNREACHED = LATE | {ReplyClass.CONNECTION_REFUSED}


class RoutedConnection:
    """A Connection that selects nodes, enforces the timeout and turns network errors into
    replies.
    """

    def __init__(
        self,
        spec: ClientSpec,
        endpoints: Sequence[Endpoint],
        transport: Transport,
        *,
        clock: Callable[[], float],
        rng: random.Random,
        start: int = 0,
    ) -> None:
        """`start` is the index of the first node, which spreads clients across the cluster."""
        self._spec = spec
        self._endpoints = list(endpoints)
        self._transport = transport
        if isinstance(transport, RedirectingTransport):
            transport.meet(self._endpoints if spec.route != "each" else ())
        self._clock = clock
        self._rng = rng
        self.at = start % max(1, len(self._endpoints))
        self._home = self.at
        self.was_driven_away = False
        """Whether the client left its first node for lack of an answer, not by a redirect."""
        self._left: Endpoint | None = None
        """A node that the client has left without an error, so that its connection is open."""
        self._fast_path = transport if isinstance(transport, FastPathTransport) else None
        self._ask: Callable[[Endpoint, OperationSpec, Scope], Awaitable[Reply]] = transport.ask
        if spec.hang_ups is not None:
            self._fast_path, self._ask = None, partial(ask_impatiently, spec.hang_ups, transport)
        self._waiting = transport if isinstance(transport, WaitingTransport) else None
        self._sharded = transport if isinstance(transport, ShardedTransport) else None
        self._retrying = transport if isinstance(transport, RetryingTransport) else None
        self._permanent = False
        """True if the last refusal was permanent."""
        self._chosen = False
        """True if the node for the next operation is already selected."""
        self.sticky = spec.route == "sticky"
        """True if operations stay on the same node until one fails."""
        self.seconds = spec.timeout
        self._start_timeout = (
            transport.start_timeout if isinstance(transport, SlowStartingTransport) else 0.0
        )
        """The time that the transport gets before its first operation, or 0 once it has had it."""

    async def prepare(self) -> None:
        """Set up before a workload starts, so that setup time does not count as system latency."""
        if not isinstance(self._transport, PreparableTransport):
            return
        first = self._endpoints[self.at : self.at + 1]
        seconds, self._start_timeout = max(self._spec.timeout, self._start_timeout), 0.0
        with contextlib.suppress(TimeoutError, NotSent, NoResponse):
            async with asyncio.timeout(seconds):
                for endpoint in first if self._spec.route == "sticky" else self._endpoints:
                    await self._transport.prepare(endpoint)

    async def invoke(self, operation: str, args: Sequence[Any]) -> Reply:
        operation_spec = self._spec.operations[operation]
        scope = named_arguments(operation_spec.parameters, args)
        if self._start_timeout:
            await self.prepare()
        if not self._chosen:
            self._choose()
        self._chosen = False
        if self._left is not None:
            left, self._left = self._left, None
            await self._transport.drop(left)
        own = operation_spec.timeout
        seconds = self._spec.timeout if own is None else float(own(scope))
        return await self._try_nodes(operation_spec, scope, self._clock() + seconds)

    @property
    def home(self) -> str:
        """The client's first node."""
        return self._endpoints[self._home].node

    def move_home(self) -> bool:
        """Send the next operation to the first node, and return whether that is a change."""
        self.was_driven_away = False
        if self.at == self._home:
            return False
        self._left, self.at = self._endpoints[self.at], self._home
        return True

    def sender(self, operation: str, observer: OperationObserver) -> FastSender | None:
        """Return a fast-path sender for an operation, if the transport supports one."""
        operation_spec, transport = self._spec.operations[operation], self._fast_path
        if operation_spec.timeout is not None:
            return None  # The fast path has one timeout for all operations.
        compiled = None if transport is None else transport.compiled(operation_spec)
        return None if compiled is None else Sender(self, operation_spec, compiled, observer)

    def ready(self) -> tuple[Endpoint, TcpConnection] | None:
        """Return the node and connection for the next operation, if it can be sent immediately."""
        assert self._fast_path is not None
        if not self.sticky:
            self._choose()
        endpoint = self._endpoints[self.at]
        is_slow = self._avoids(endpoint) or self._spec.leaves_followers
        connection = None if is_slow else self._fast_path.ready(endpoint)
        if connection is None:
            self._chosen = True
            return None
        connection.clock = self._clock
        return endpoint, connection

    def keep_node(self) -> None:
        """Keep the node that `ready` selected, although the operation takes the slow path."""
        self._chosen = True

    def handle_slow_result(
        self,
        response: Any,
        operation_spec: OperationSpec,
        args: tuple[Any, ...],
        deadline: float,
        observer: OperationObserver,
    ) -> None:
        """Handle a response or error that the fast path could not process."""
        assert self._fast_path is not None
        scope, reply = dict(zip(operation_spec.parameters, args, strict=True)), None
        if not isinstance(response, Exception):
            reply = self._fast_path.interpret(response, operation_spec, scope)
        if reply is None:
            self._fast_path.resume(response)
            observer.defer(self._try_nodes(operation_spec, scope, deadline, sent=True))
        else:
            reply.node = self._endpoints[self.at].node
            if reply.outcome is not Outcome.OK:
                self._noted(reply, operation_spec, scope, self._endpoints[self.at])
            observer.ended(reply)

    def _noted(self, reply: Reply, operation: OperationSpec, scope: Scope, at: Endpoint) -> Reply:
        """Give the final reply of an operation its origin, and sample it if it is an error."""
        reply.cluster_tag = at.cluster_tag
        reply.request = reply.request or partial(operation_text, operation, scope, at)
        if self._spec.errors is not None and not reply.succeeded:
            spec = self._spec
            self._spec.errors.add(spec.name, operation.name, reply, self._clock(), spec.origin)
        return reply

    async def _try_nodes(
        self, operation_spec: OperationSpec, scope: Scope, deadline: float, *, sent: bool = False
    ) -> Reply:
        """Try one node after another while the failures are definite.

        With `sent`, the fast path has already sent the request to the current node.
        """
        last = Reply(Outcome.FAIL, error="no primary", error_class=ReplyClass.ERROR)
        cause: Reply | None = None
        attempts, is_referral = Attempts(), False
        previous: tuple[Reply, float] | None = None
        for tries in range(1, 1_000_000):
            endpoint = self._endpoints[self.at]
            if self._avoids(endpoint) and not (sent and tries == 1):
                can_retry = True
            else:
                if is_referral := self._misdirected(last):
                    self._spec.added[Added.RESENT] += 1
                if previous is not None:
                    attempts.add(*previous, is_referral=is_referral)
                began = self._clock()
                last, can_retry = await self._try_node(endpoint, operation_spec, scope, deadline)
                if previous is None:
                    first_began = began
                previous = last, began
                for cause in self._retrying.take_errors() if self._retrying else ():
                    attempts.add(cause, began)
                    # If the others point back to it, a load's wait would hold up their shards.
                    if self._spec.origin is Origin.LOAD and self._misdirected(last):
                        can_retry = False
                if self._spec.passed_on is not None and (can_retry or last.node != endpoint.node):
                    self._spec.passed_on.add((endpoint.node, round(self._clock(), 1)))
            if last.reply_class is ReplyClass.LOGIN_FAILED:
                cause = last
            if not can_retry:
                break
            self._next()
            if tries % len(self._endpoints) == 0:
                if self._permanent or self._clock() + PAUSE >= deadline:
                    break
                attempts.is_refused_by_all = True
                await asyncio.sleep(PAUSE)
        if cause is not None and self._says_nothing(last):
            last = cause
        is_hurried = last.reply_class in LATE and deadline - began < began - first_began
        attempts.note_in(last, is_blameless=is_hurried or self._misdirected(last))
        last.was_redirected = is_referral or last.node != endpoint.node
        return self._noted(last, operation_spec, scope, endpoint)

    async def close(self) -> None:
        await self._transport.close()

    async def _try_node(
        self, endpoint: Endpoint, operation_spec: OperationSpec, scope: Scope, deadline: float
    ) -> tuple[Reply, bool]:
        """Send to one node. Return the reply, and whether a retry on another node is safe."""
        try:
            async with asyncio.timeout(max(0.0, deadline - self._clock())) as limit:
                if self._waiting is not None:
                    self._waiting.limit_next(limit)
                reply = await self._ask(endpoint, operation_spec, scope)
        except TimeoutError:
            reply, can_retry = (
                reply_for_error(self._spec, "timeout", sent=self._transport.sent),
                False,
            )
            self._next()
        except NotSent as error:
            of_refusal = reply_for_error(self._spec, "connection refused", sent=False)
            reply, can_retry = _explained(of_refusal, error), True
            self._permanent = error.lasting
        except (HungUp, ReplyTooLarge) as error:
            # The client itself gave up, so it stays, and no `fail on` applies.
            reply, can_retry = _explained(Reply(Outcome.UNKNOWN), error), False
        except NoResponse as error:
            of_loss = reply_for_error(self._spec, "connection lost", sent=True)
            reply, can_retry = _explained(of_loss, error), False
            self._next()
        else:
            node = reply.node or endpoint.node
            if node != endpoint.node:
                self.at = next(i for i, each in enumerate(self._endpoints) if each.node == node)
            answered = Reply(
                reply.outcome, reply.value, reply.error, node, reply.fields, reply.error_class
            )
            answered.request, answered.extra = reply.request, reply.extra
            answered.is_singled_out = reply.is_singled_out
            return answered, self._misdirected(reply)
        self.was_driven_away |= endpoint is self._endpoints[self._home]
        if self._sharded is not None:
            endpoint = self._sharded.asked or endpoint
        await self._transport.drop(endpoint)
        fails_over = can_retry and reply.outcome is Outcome.FAIL and len(self._endpoints) > 1
        reply.node = endpoint.node
        return reply, fails_over

    def _misdirected(self, reply: Reply) -> bool:
        """Return whether the node refused because another one is responsible (RFC 9110, 421)."""
        return (
            self._spec.resends
            and self._spec.route != "each"
            and reply.outcome is Outcome.FAIL
            and (reply.fields.get("status") in MISDIRECTED or self._is_left(reply))
        )

    def _says_nothing(self, reply: Reply) -> bool:
        """A node that is unreachable, or only points elsewhere, must not hide another's error."""
        is_unreached = reply.outcome is Outcome.FAIL and reply.reply_class in _UNREACHED
        return is_unreached or self._misdirected(reply)

    def _is_left(self, reply: Reply) -> bool:
        if not self._spec.leaves_followers or reply.reply_class is not ReplyClass.ERROR:
            return False
        return any(e.node == reply.node and e.leads and not e.leads() for e in self._endpoints)

    def _avoids(self, endpoint: Endpoint) -> bool:
        """Return whether a node is a replica that would serve a read instead of redirecting it."""
        return (
            endpoint.is_replica is not None and len(self._endpoints) > 1 and endpoint.is_replica()
        )

    def _choose(self) -> None:
        if self._spec.route == "any":
            self.at = self._rng.randrange(len(self._endpoints))
        elif self._spec.route == "each":
            self._next()
        elif self._spec.route == "leader":
            self.at = self._leader_index()

    def _leader_index(self) -> int:
        """Return the index of a leader, searching from the current node to skip one that just
        failed.

        If no leader is known, the current node is used and may redirect the request.
        """
        count = len(self._endpoints)
        for place in ((self.at + steps) % count for steps in range(count)):
            leads = self._endpoints[place].leads
            if leads is not None and leads():
                return place
        return self.at

    def _next(self) -> None:
        self.at = (self.at + 1) % len(self._endpoints)


def _explained(reply: Reply, error: NotSent | NoResponse) -> Reply:
    return replace(reply, error=error.word, error_class=error.error_class, fields={**error.fields})
