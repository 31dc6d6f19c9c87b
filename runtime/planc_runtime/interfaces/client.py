"""Protocol-independent interfaces of the client connections that send operations to nodes."""

from collections.abc import Awaitable, Callable, Coroutine, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol, runtime_checkable

from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import (
    BUSY,
    BUSY_STATUSES,
    SUCCEEDED,
    ReplyClass,
    default_class,
)
from planc_vocabulary.cluster_tag import NO_CLUSTER, ClusterTag


@dataclass(slots=True)
class Reply:
    outcome: Outcome
    value: Any = None
    error: str | None = None
    """A short reason if the outcome is not ok: "timeout", "503", "not leader"."""
    node: str | None = None
    """The node that received the last request."""
    fields: dict[str, Any] = field(default_factory=dict)
    """The fields that a step can inspect: status, headers, json, text; reply; output, exit."""
    error_class: ReplyClass | None = None
    """Why the outcome is not ok. Read `reply_class`, which also covers replies without one."""
    extra: dict[str, Any] | None = None
    """Entries for the `extra` of the operation in the history."""
    request: Callable[[], str] | None = field(default=None, compare=False, repr=False)
    """Returns the text of the request, for the message of a failure."""
    last_step: Reply | None = field(default=None, compare=False, repr=False)
    """The reply to the last request of a flow."""
    cluster_tag: ClusterTag = field(default=NO_CLUSTER, compare=False, repr=False)
    """The cluster of `node`. The fast path omits it on success, since a load knows its cluster."""
    latency: float = field(default=0.0, compare=False, repr=False)
    """The seconds that a scenario's call took. A load keeps its times in the history instead."""
    is_singled_out: bool = field(default=False, compare=False, repr=False)
    """True if `fails when` matches this response, but not just any error."""
    was_redirected: bool = field(default=False, compare=False, repr=False)
    """True if another node has sent the request on to `node`."""

    @property
    def call_fields(self) -> dict[str, Any]:
        """The fields that a scenario can read of its call, beside the value."""
        ending = {"outcome": self.outcome.value, "error": self.error}
        return {**self.fields, "latency": self.latency, **ending}

    @property
    def display_node(self) -> str | None:
        return self.node and self.cluster_tag.display_name(self.node)

    @property
    def reply_class(self) -> ReplyClass:
        if self.outcome is Outcome.OK:
            return ReplyClass.OK
        return self.error_class or default_class(self.outcome, has_error=self.error is not None)

    @property
    def succeeded(self) -> bool:
        """Return whether the response reported success, even if the effect or value is unknown."""
        return self.outcome is Outcome.OK or self.reply_class in SUCCEEDED

    @property
    def is_turned_away(self) -> bool:
        """Whether it ended as a request to a healthy but busy service does."""
        return self.reply_class in BUSY or self.fields.get("status") in BUSY_STATUSES


class Connection(Protocol):
    """One logical client. It runs at most one operation at a time and reconnects automatically."""

    async def prepare(self) -> None:
        """Do the setup that would otherwise delay the first operations of a load."""

    async def invoke(self, operation: str, args: Sequence[Any]) -> Reply:
        """Run one operation. Network and server failures are reported in the reply and never
        raised.
        """

    async def close(self) -> None: ...


class FailsBack(Protocol):
    """Moves a client back to its first node. It is used between two operations."""

    def fail_back(self) -> bool:
        """Move if that node has recovered since the last call, and return whether it moved."""


class OperationObserver(Protocol):
    """The caller of a fast-path operation, which receives the result by callback instead of in a
    task.
    """

    def on_data(self, data: bytes) -> bool:
        """Handle a raw response if the sender's `value` can parse it, and return whether it could.

        After that, the connection has the time `answered`, and is `idle` or already carries the
        next request.
        """

    def ended(self, reply: Reply) -> None:
        """Handle the final reply of an operation."""

    def defer(self, rest: Coroutine[Any, Any, Reply]) -> None:
        """Take over an unfinished operation, whose remainder must be awaited."""


class ReusableConnection(Protocol):
    """A connection on which the fast path sends the next request as soon as a response arrives."""

    idle: bool
    answered: float
    on_result: Callable[[Any], None] | None
    until: float
    write: Callable[[bytes], None]


class FastSender(Protocol):
    """A sender that runs one kind of operation without a task and parses its common responses."""

    args: tuple[Any, ...]
    """The arguments of the current operation."""
    node: str
    """The target node of the current operation."""
    sticky: bool
    """True if the next operation goes to the same node unless there is an error."""
    seconds: float
    """The timeout of an operation."""
    request: Callable[[tuple[Any, ...]], bytes | None]
    """Builds a request for the connection. It returns None or raises if the request needs the slow
    path.
    """
    value: Callable[[bytes, tuple[Any, ...]], Any]
    """Extracts the value from a response. It can raise any exception for an uncommon response."""
    code_at: slice
    """The place of the code in a response that `value` accepts. It is empty if there is none."""
    on_result: Callable[[Any], None]
    """Receives an uncommon response, or the reason why there is no response."""

    @property
    def connection(self) -> Any:
        """The `ReusableConnection` that carried the last operation, or None before the first
        one.
        """

    def send(self, args: tuple[Any, ...], now: float) -> bool:
        """Send an operation if that is possible without waiting, and return whether it was sent."""


@runtime_checkable
class HasFastPath(Protocol):
    """A connection that can run common operations without a task."""

    def sender(self, operation: str, observer: OperationObserver) -> FastSender | None:
        """Return a sender for one operation, or None if the operation always needs `invoke`.

        Use `invoke` for every call that the sender does not send.
        """


class RequestJournal(Protocol):
    """The recorder of the requests within a client's flows."""

    def begin_flow(self, verb: str) -> None: ...
    def begin(self, operation: str, args: tuple[Any, ...], now: float) -> None: ...
    def end(self, reply: Reply, now: float) -> None: ...


@runtime_checkable
class RunsFlows(Protocol):
    """A connection on which one operation can consist of several requests."""

    def record_requests(self, journal: RequestJournal) -> None: ...


RequestGate = Callable[[Callable[[], Awaitable[Reply]]], Coroutine[Any, Any, Reply]]
"""Takes the function that sends a request, and calls it when the request is due."""


@runtime_checkable
class GatesRequests(Protocol):
    """A connection that can pass one step of a flow through a gate."""

    def gate_request(self, flow: str, place: int, gate: RequestGate) -> None: ...
