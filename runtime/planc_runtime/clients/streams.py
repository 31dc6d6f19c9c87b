"""Interface of the transports that can subscribe to a stream of messages.

A transport only opens streams and decodes their messages. `subscriber` selects nodes,
reconnects, applies the operation's expressions and records the history.
"""

from typing import Any, Protocol, runtime_checkable

from planc_runtime.clients.issued_tokens import note_tokens_in
from planc_runtime.clients.outcome import build_reply
from planc_runtime.clients.spec import Endpoint, OperationSpec, Scope
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome

RESUME = "resume"
"""The name under which a request finds the position from which its stream continues."""
POSITION = "stream position"
"""The field in which a protocol with its own positions, such as event ids, reports the latest.

The scope of `subscribe` has it too.
"""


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


def is_wanted(operation: OperationSpec, fields: Scope, names: Scope) -> bool:
    """Return whether a message has content and satisfies the operation's `only when`."""
    if fields.keys() <= {POSITION}:
        return False
    try:
        return operation.only_when is None or bool(operation.only_when(names))
    except LookupError, TypeError, ValueError:
        return False


async def first_message(stream: MessageStream, operation: OperationSpec, scope: Scope) -> Reply:
    """Return the reply that the next wanted message of a stream gives to an operation."""
    while True:
        fields = await stream.receive()
        if is_wanted(operation, fields, names := {**fields, **scope}):
            fields.pop(POSITION, None)
            note_tokens_in(fields)
            return build_reply(operation, Outcome.OK, names, fields)
