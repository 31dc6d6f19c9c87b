"""Request templates for client operations, readiness probes and status reads."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.plan.declarations.flows import Flow
from planc_runtime.plan.expressions.expr import AsyncExpr, describe
from planc_runtime.plan.expressions.url_encoding import as_url_template
from planc_runtime.plan.location import SourceLocation, caller_location

NOTHING: Any = sentinel("NOTHING")
"""Sentinel that distinguishes an absent body from `json none`."""


@dataclass(frozen=True, eq=False, slots=True)
class Http:
    method: Any
    path: Any
    port: str | None = None
    headers: Mapping[str, Any] = field(default_factory=dict)
    json: Any = NOTHING
    body: Any = None
    timeout: Any = None


@dataclass(frozen=True, eq=False, slots=True)
class AnyPortOpen:
    """A probe that passes when one of several ports accepts connections."""

    ports: tuple[int, ...]
    optional: bool = False
    """True if a node that opens none of them in time counts as ready without a probe."""


@dataclass(frozen=True, eq=False, slots=True)
class TcpOpen:
    """A probe that succeeds when a port accepts connections."""

    port: str | None


@dataclass(frozen=True, eq=False, slots=True)
class LogLine:
    """A probe that succeeds when a line of the node's log matches."""

    pattern: Any


@dataclass(frozen=True, eq=False, slots=True)
class Command:
    """A command line. It is split into arguments before values are interpolated."""

    text: Any
    on: Any = None
    timeout: Any = None


@dataclass(frozen=True, eq=False, slots=True)
class Redis:
    words: tuple[Any, ...]
    rest: Any = None


@dataclass(frozen=True, eq=False, slots=True)
class Query:
    """The queries of one transaction. Values are passed as bound parameters."""

    texts: tuple[Any, ...]


@dataclass(frozen=True, eq=False, slots=True)
class Transaction:
    """A transaction whose steps are operations of the same client."""

    operations: tuple[str, ...]


@dataclass(frozen=True, eq=False, slots=True)
class Line:
    text: Any
    until: Any = None


@dataclass(frozen=True, eq=False, slots=True)
class ProtocolRequest:
    """A request of any other protocol. Its transport interprets the evaluated arguments."""

    form: str
    arguments: tuple[Any, ...]
    until: Any = None
    """The condition on a streamed response that ends it."""
    port: str | None = None
    """The port of a probe."""
    location: SourceLocation | None = None


@dataclass(frozen=True, eq=False, slots=True)
class Python(AsyncExpr):
    """A user function, imported from the plan's folder when it is called.

    As an expression, it evaluates to the function's result. `history` is a valid argument.
    """

    reference: str
    arguments: tuple[Any, ...] = ()
    location: SourceLocation | None = None
    runs_user_code = True

    @property
    def query(self) -> tuple[str, tuple[Any, ...]]:
        return "python", (self.reference, *self.arguments)

    def describe(self) -> str:
        return f"python {self.reference}({', '.join(map(describe, self.arguments))})"


Request = (
    Http
    | TcpOpen
    | AnyPortOpen
    | LogLine
    | Command
    | Redis
    | Query
    | Transaction
    | Line
    | Python
    | ProtocolRequest
    | Flow
)


def http(
    method: Any,
    path: Any,
    *,
    port: str | None = None,
    headers: Mapping[str, Any] | None = None,
    json: Any = NOTHING,
    body: Any = None,
    timeout: Any = None,
) -> Http:
    """Describe an HTTP request; `port` names one of the service's, `timeout` is in seconds."""
    return Http(method, as_url_template(path), port, headers or {}, json, body, timeout)


def tcp_open(port: str | None = None) -> TcpOpen:
    """Probe whether a port accepts connections."""
    return TcpOpen(port)


def log_line(pattern: Any) -> LogLine:
    """Probe whether the node has printed a line that matches a regular expression."""
    return LogLine(pattern)


def command(text: Any, on: Any = None, *, timeout: Any = None) -> Command:
    """Describe a command that runs in a node's environment."""
    return Command(text, on, timeout)


def query(*texts: Any) -> Query:
    """Describe a query to a database, or several in one transaction."""
    return Query(texts)


def transaction(*operations: str) -> Transaction:
    """Describe a transaction whose steps are operations of the same client."""
    return Transaction(operations)


def redis(*words: Any, rest: Any = None) -> Redis:
    """Describe a Redis command, with one argument per word. `rest` is a list of further words."""
    return Redis(words, rest)


def line(text: Any, *, until: Any = None) -> Line:
    """Describe a line sent over TCP. `until` says when a reply of several lines is complete."""
    return Line(text, until)


def request(
    form: str, *arguments: Any, until: Any = None, port: str | None = None
) -> ProtocolRequest:
    """Describe a request by the name of its form in `planc_vocabulary.protocols`."""
    return ProtocolRequest(form, arguments, until, port, caller_location())


def python(reference: str, *arguments: Any) -> Python:
    """Refer to `package.module:callable`, resolved only when the scenario runs."""
    return Python(reference, arguments, caller_location())
