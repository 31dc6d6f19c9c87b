"""How the engine and the workloads talk to a client, whatever its protocol."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol, runtime_checkable

from planc_runtime.protocols.outcome import UNCONFIRMED, Outcome


@dataclass(slots=True)
class Reply:
    outcome: Outcome
    value: Any = None
    error: str | None = None
    """Why it is not ok, in a few words: "timeout", "503", "not leader"."""
    node: str | None = None
    """The node that was asked last."""
    fields: dict[str, Any] = field(default_factory=dict)
    """What a step may look at: status, headers, json, text; reply; output, exit."""

    @property
    def succeeded(self) -> bool:
        """Say whether the response reported success, even if the effect or value is unknown."""
        unconfirmed = self.outcome is Outcome.UNKNOWN and self.error in UNCONFIRMED
        return unconfirmed or self.outcome is Outcome.OK


class Connection(Protocol):
    """One logical client: at most one operation at a time; reconnects by itself."""

    async def prepare(self) -> None:
        """Do before a load begins what its first operations would have to wait for."""

    async def invoke(self, operation: str, args: Sequence[Any]) -> Reply:
        """Run one operation. Never raises for what the network or the server does."""

    async def close(self) -> None: ...


class Asks(Protocol):
    """Who has begun an operation, and is told how it ended without a task that waits for it."""

    def heard(self, data: bytes) -> bool:
        """Take an answer as it arrived, where its sender can read the `value`; say whether it did.

        Then the exchange is `free`, or carries the next request already.
        """

    def ended(self, reply: Reply) -> None:
        """Take how any operation ended."""

    def left(self, rest: Coroutine[Any, Any, Reply]) -> None:
        """Take over an operation that is not over: what is left of it has to be awaited."""


class Exchanging(Protocol):
    """A connection, to those who go on with it from one answer to the next request."""

    free: bool
    told: Callable[[Any], None] | None
    until: float
    write: Callable[[bytes], None]


class Sends(Protocol):
    """Sends the operations of one name without a task, and reads their usual answers."""

    args: tuple[Any, ...]
    """Of the operation under way."""
    node: str
    """Where that led to."""
    steady: bool
    """Whether the next operation goes there, too, as long as all is well."""
    seconds: float
    """How long an operation may take."""
    request: Callable[[tuple[Any, ...]], bytes | None]
    """Returns a request for that exchange; None, or any exception, where it is not a usual one."""
    value: Callable[[bytes, tuple[Any, ...]], Any]
    """Returns the value that an answer brings; raises whatever it likes for an unusual one."""
    told: Callable[[Any], None]
    """Takes an unusual answer, or why there is none."""

    @property
    def exchange(self) -> Any:
        """Return the `Exchanging` that carried its last operation, None before there was one."""

    def send(self, args: tuple[Any, ...], now: float) -> bool:
        """Send an operation now, if that can be done at once; else do nothing."""


@runtime_checkable
class Prompt(Protocol):
    """A connection that can carry an operation without a task, where nothing is unusual."""

    def sender(self, operation: str, asker: Asks) -> Sends | None:
        """Return what sends operations of one name; what it does not send, `invoke`.

        None for an operation that has always to be invoked.
        """
