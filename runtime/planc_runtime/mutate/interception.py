"""Interceptor of client requests, through which deliberate defects alter requests and responses."""

from collections.abc import Awaitable, Callable, Coroutine, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.interfaces.client import Connection, Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.mutate.key_matching import PATH
from planc_vocabulary.operation_semantics import Meaning

Arguments = tuple[Any, ...]


@dataclass(frozen=True, slots=True)
class Origin:
    """The source of a request. planc's own requests, such as final reads, have an empty origin."""

    workload: str = ""
    line: int = 0
    """The plan's line of a call."""
    examined: bool = False
    """True if the plan inspects the outcome of a call instead of relying on its success."""
    compared: bool = False
    """True for the calls of `agrees with`."""

    @property
    def from_plan(self) -> bool:
        return bool(self.workload or self.line)


ORIGIN: ContextVar[Origin | None] = ContextVar("planc_origin", default=None)
"""The origin of the calls that the current statement makes."""


@dataclass(slots=True)
class InterceptedRequest:
    """One operation on its way to the system."""

    name: str
    meaning: Meaning
    args: Arguments
    origin: Origin
    timeout: float
    transport: Callable[[Arguments], Awaitable[Reply]]
    session: dict[Any, Any] = field(default_factory=dict)
    """State that a defect keeps for one client."""
    is_http_step: bool = False
    client: str = ""

    @property
    def verb(self) -> str:
        return self.meaning.verb

    @property
    def key(self) -> str:
        if self.is_http_step:
            return f"{PATH}{self.args[0]}"
        place = self.meaning.key
        return "" if place is None else repr(self.args[place])

    @property
    def steps(self) -> Sequence[Sequence[Any]]:
        """The steps of a transaction as [function, key, value], or none for another form."""
        steps = self.args[0] if len(self.args) == 1 else None
        if isinstance(steps, list | tuple) and all(
            isinstance(step, list | tuple) and len(step) == 3 for step in steps
        ):
            return steps
        return ()

    @property
    def keys(self) -> frozenset[str]:
        return frozenset([self.key] if self.key else (repr(key) for _, key, _ in self.steps))

    @property
    def payload(self) -> Any:
        """The value that a write stores, or None."""
        pairs = zip(self.meaning.roles, self.args, strict=False)
        return next((arg for role, arg in pairs if role in ("value", "new", "number")), None)

    async def send(self) -> Reply:
        return await self.transport(self.args)


Handler = Callable[[InterceptedRequest], Coroutine[Any, Any, Reply]]


class InterceptedConnection:
    """A connection whose operations pass through a handler."""

    def __init__(
        self,
        inner: Connection,
        meanings: Mapping[str, Meaning],
        timeout: float,
        handler: Handler,
        workload: str,
        client: str = "",
    ) -> None:
        self._inner = inner
        self._meanings = meanings
        self._timeout = timeout
        self._handler = handler
        self._client = client
        self._origin = Origin(workload) if workload else None
        self._session: dict[Any, Any] = {}

    async def prepare(self) -> None:
        await self._inner.prepare()

    def invoke(self, operation: str, args: Sequence[Any]) -> Coroutine[Any, Any, Reply]:
        # The origin is read here because the coroutine runs in the context of another host.
        request = InterceptedRequest(
            operation,
            self._meanings[operation],
            tuple(args),
            self._origin or ORIGIN.get() or Origin(),
            self._timeout,
            lambda given: self._inner.invoke(operation, given),
            self._session,
            client=self._client,
        )
        return self._handler(request)

    async def close(self) -> None:
        await self._inner.close()


_HTTP_MEANINGS = {
    "GET": Meaning("read", ("key",)),
    "PUT": Meaning("write", ("key",)),
    "DELETE": Meaning("delete", ("key",)),
}


async def intercepted_http(
    handler: Handler,
    method: str,
    url: str,
    seconds: float,
    exchange: Callable[[], Awaitable[dict[str, Any]]],
    nodes: Mapping[str, str],
) -> dict[str, Any]:
    """Pass an `http` step through a handler, as an operation on the path of its URL.

    `nodes` holds the names of the nodes by their addresses.
    """
    host, _, path = url.partition("://")[2].partition("/")
    node = nodes.get(host.rsplit(":", 1)[0].strip("[]"), host)

    async def transport(_: Arguments) -> Reply:
        fields = await exchange()
        outcome = Outcome.OK if fields["status"] < 400 else Outcome.FAIL
        return Reply(outcome, fields.get("text") or None, node=node, fields=fields)

    meaning = _HTTP_MEANINGS.get(method, Meaning("http", ("key",)))
    origin = ORIGIN.get() or Origin()
    request = InterceptedRequest(
        method, meaning, (path,), origin, seconds, transport, is_http_step=True
    )
    return (await handler(request)).fields
