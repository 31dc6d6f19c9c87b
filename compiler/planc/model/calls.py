"""Semantic model classes for calls to the system under test: requests, commands, probes and Python
calls.
"""

from typing import Literal

from planc.model.base import Item
from planc.model.expressions import Expression, PythonCall, Reference
from planc_vocabulary.flow_errors import AcceptedErrors


class ClientCall(Item):
    kind: Literal["client"] = "client"
    client: Reference
    operation: str
    arguments: tuple[Expression, ...]
    on: Expression | None = None
    origin: Expression | None = None
    """The node or named host from which the call is sent."""
    headers: tuple[tuple[Expression, Expression], ...] = ()
    timeout: Expression | None = None


class HttpCall(Item):
    """An HTTP request. `method` is an upper-case method or a column of `cases` that holds one."""

    kind: Literal["http"] = "http"
    method: Expression
    url: Expression
    headers: tuple[tuple[Expression, Expression], ...] = ()
    json_body: Expression | None = None
    body: Expression | None = None
    timeout: Expression | None = None
    port: str | None = None
    origin: Expression | None = None


class ExecCall(Item):
    kind: Literal["exec"] = "exec"
    command: Expression
    on: Expression | None = None
    timeout: Expression | None = None


class TcpOpen(Item):
    kind: Literal["tcp"] = "tcp"
    port: str


class LogLine(Item):
    kind: Literal["log"] = "log"
    pattern: str


class RedisCommand(Item):
    kind: Literal["redis"] = "redis"
    words: tuple[Expression, ...]
    rest: Expression | None = None
    """The list of the further words, if only the run shows their number."""


class TcpLine(Item):
    kind: Literal["line"] = "line"
    text: Expression
    until: Expression | None = None


class SqlQuery(Item):
    """SQL queries that run in one transaction. Each can use the rows of the previous one."""

    kind: Literal["query"] = "query"
    texts: tuple[Expression, ...]


class SqlTransaction(Item):
    """A transaction whose steps are the named operations of the same client."""

    kind: Literal["transaction"] = "transaction"
    operations: tuple[str, ...]


class ProtocolRequest(Item):
    """A request of any protocol that has no model class of its own.

    Only the protocol's resolver and its transport interpret the arguments. All other tools treat
    them as ordinary expressions.
    """

    kind: Literal["request"] = "request"
    form: str
    arguments: tuple[Expression, ...]
    until: Expression | None = None
    """The condition on a streamed response that ends it."""
    port: str | None = None
    """The port of a probe."""


class FlowCall(Item):
    """A call in a flow, of an operation of the flow's own client."""

    kind: Literal["flow call"] = "flow call"
    operation: str
    arguments: tuple[Expression, ...]
    response_fields: tuple[str, ...] = ()
    """The fields of the response that the flow reads."""
    accepts: AcceptedErrors = "none"


Call = ClientCall | HttpCall | ExecCall | PythonCall | FlowCall


class CallOutcome(Item):
    """The required outcome of a call. Each evaluation of the condition repeats the call."""

    kind: Literal["ending"] = "ending"
    call: Call
    form: str
    """"ok", "has" (the response satisfies `has`), "fails" or "late"."""
    has: Expression | None = None
    is_poll: bool = False
    """Whether `has` follows `until`, and so heeds only the errors whose status it tests for."""
    interval: Expression | None = None
    """The pause between the attempts of such a call."""
    result_name: str | None = None
    """The name under which `has` can read the result of the call."""


Condition = Expression | CallOutcome
StepRequest = HttpCall | ExecCall | PythonCall
Probe = HttpCall | ExecCall | PythonCall | TcpOpen | LogLine | ProtocolRequest
Action = HttpCall | RedisCommand | TcpLine | ExecCall | SqlQuery | SqlTransaction | ProtocolRequest


class DialogueStep(Item):
    """A step of a WebSocket dialogue. It waits if it has `until`, and otherwise sends."""

    json_body: Expression | None = None
    body: Expression | None = None
    when: Expression | None = None
    every: float | None = None
    until: Expression | None = None
