"""Transport interface that each client protocol implements, and its optional extensions."""

import asyncio
from collections.abc import Sequence
from typing import Any, Protocol, runtime_checkable

from planc_runtime.clients.spec import CompiledOperation, Endpoint, OperationSpec, Scope
from planc_runtime.clients.tcp.connection import TcpConnection
from planc_runtime.interfaces.client import Reply


class Transport(Protocol):
    """The protocol-specific part of a client, which sends one request to one node."""

    @property
    def sent(self) -> bool:
        """True if any byte of the last request may have been sent. A timeout is then unknown."""

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        """Return the reply to a request. Raises NotSent or NoResponse; cancelled on timeout."""

    async def drop(self, endpoint: Endpoint) -> None:
        """Close the connection to a node, so that the next request opens a new one."""

    async def close(self) -> None: ...


@runtime_checkable
class FastPathTransport(Protocol):
    """A transport that can send common requests and parse common responses without a task."""

    def ready(self, endpoint: Endpoint) -> TcpConnection | None:
        """Return the connection to a node if it can carry a request immediately."""

    def compiled(self, operation: OperationSpec) -> CompiledOperation | None:
        """Compile an operation for the fast path. Returns None if it always needs `ask`."""

    def interpret(self, response: Any, operation: OperationSpec, scope: Scope) -> Reply | None:
        """Return the reply for a parsed response, or None if `ask` must continue from it."""

    def resume(self, result: Any) -> None:
        """Make the next `ask` start from this response or error instead of sending a request."""


@runtime_checkable
class PreparableTransport(Protocol):
    """A transport with slow setup, such as a user class that connects in its constructor."""

    async def prepare(self, endpoint: Endpoint) -> None:
        """Set up for requests to a node. A failure is retried on the first request."""


@runtime_checkable
class SlowStartingTransport(PreparableTransport, Protocol):
    """A transport whose first setup may take longer than an operation, as that of a program."""

    start_timeout: float


@runtime_checkable
class WaitingTransport(Protocol):
    """A transport that may stop the clock of an operation, while it waits for a shared login."""

    def limit_next(self, limit: asyncio.Timeout) -> None:
        """Receive the timeout of the next `ask`."""


@runtime_checkable
class RedirectingTransport(Protocol):
    """A transport whose protocol can redirect a request to another node."""

    def meet(self, nodes: Sequence[Endpoint]) -> None:
        """Record the nodes that a redirect may lead to."""


@runtime_checkable
class ShardedTransport(Protocol):
    """A transport that may send a request to a different node than the one it was given."""

    @property
    def asked(self) -> Endpoint | None:
        """The node that the last request went to."""


@runtime_checkable
class RetryingTransport(Protocol):
    """A transport that tries another node by itself after some errors."""

    def take_errors(self) -> Sequence[Reply]:
        """Return and forget those errors."""
