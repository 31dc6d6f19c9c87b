"""Filter that hides the data of earlier runs from operations without a key.

Unique keys separate the runs against one system. A set, queue, counter or register without a key is
shared by all runs. Its content is read before the scenario begins, and the scenario's clients see
only what has changed since.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.interfaces.client import Connection, Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Client
from planc_vocabulary.additions import Added

_COUNTING = frozenset({"increment", "decrement"})
_TAKING = frozenset({"dequeue", "pop"})
_CHANGING = frozenset({"write", "cas", "add", "append", "enqueue", "push"}) | _COUNTING
_MAX_SKIPPED = 10_000
"""The most messages of earlier runs that one operation takes from a queue."""


def keyless_verbs(client: Client) -> dict[str, str]:
    """Return the verbs of a client's operations on data without a key, by operation."""
    return {
        name: operation.meaning.verb
        for name, operation in client.operations.items()
        if "key" not in operation.meaning.roles
        and operation.meaning.verb in {"read", *_TAKING, *_CHANGING}
    }


@dataclass(frozen=True, slots=True)
class EarlierData:
    """The content that a client's `read` returned before the scenario began."""

    client: Client
    initial: Any
    is_counter: bool
    is_earlier_value: Callable[[Any], bool]
    added: Counter[Added]

    def filtered(self, connection: Connection) -> Connection:
        return _FilteredConnection(connection, self)

    def hidden_from(self, value: Any) -> Any:
        """Return the result of a read as if the data had been empty at first."""
        if isinstance(value, list):
            known = {repr(e) for e in self.initial} if isinstance(self.initial, list) else set()
            return [e for e in value if repr(e) not in known and not self.is_earlier_value(e)]
        if not self.is_counter:
            return None if value == self.initial or self.is_earlier_value(value) else value
        try:
            return int(value) - int(self.initial or 0)
        except TypeError, ValueError:
            return value


class _FilteredConnection:
    def __init__(self, inner: Connection, earlier: EarlierData) -> None:
        self._inner = inner
        self._earlier = earlier
        self._verbs = keyless_verbs(earlier.client)

    async def prepare(self) -> None:
        await self._inner.prepare()

    async def invoke(self, operation: str, args: Sequence[Any]) -> Reply:
        verb, earlier = self._verbs.get(operation), self._earlier
        if verb == "cas":
            roles = earlier.client.operations[operation].meaning.roles
            args = [
                earlier.initial if role == "old" and value is None else value
                for role, value in zip(roles, args, strict=True)
            ]
        reply = await self._inner.invoke(operation, args)
        for _ in range(_MAX_SKIPPED if verb in _TAKING else 0):
            if reply.outcome is not Outcome.OK or not earlier.is_earlier_value(reply.value):
                return reply
            earlier.added[Added.INITIAL_READ] += 1
            reply = await self._inner.invoke(operation, args)
        if verb in _TAKING:
            return replace(
                reply,
                outcome=Outcome.UNKNOWN,
                value=None,
                error="earlier messages",
                error_class=ReplyClass.ERROR,
            )
        if verb == "read" and reply.outcome is Outcome.OK:
            return replace(reply, value=earlier.hidden_from(reply.value))
        return reply

    async def close(self) -> None:
        await self._inner.close()
