"""Interface of the transports that can subscribe to a stream of messages.

A transport only opens streams and decodes their messages. `workloads.subscriber` selects nodes,
reconnects, applies the operation's expressions and records the history.
"""

from __future__ import annotations

from typing import Any, Protocol, runtime_checkable

from planc_runtime.clients.spec import Endpoint, OperationSpec, Scope

RESUME = "resume"
"""The name under which a request finds the position from which its stream continues."""
POSITION = "position"
"""The field in which a protocol with its own positions, such as event ids, reports the latest."""


class MessageStream(Protocol):
    """One open connection or call that delivers messages."""

    async def receive(self) -> dict[str, Any]:
        """Return the fields of the next message. Raises NoResponse when the stream ends."""

    def close(self) -> None:
        """Abort the stream without waiting for the server."""


@runtime_checkable
class StreamingTransport(Protocol):
    async def subscribe(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope
    ) -> MessageStream:
        """Open a stream, and return once the server has accepted it.

        `scope` has the operation's parameters and `RESUME`. Raises NotSent or NoResponse, whose
        `word` the history records. It is cancelled after the client's timeout.
        """
