"""A client with every expression of its plan bound to a plain function."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.clients.tls.terms import Terms
from planc_vocabulary import Meaning, verb_called

Scope = Mapping[str, Any]
"""Names an operation's expressions may use: its parameters, and what the answer brought."""

Arguments = tuple[Any, ...]
"""Of an operation, in the order of its parameters."""


@dataclass(frozen=True, slots=True)
class Endpoint:
    node: str
    address: str
    port: int | None
    address6: Any = None
    """Its IPv6 address, or an expression that says why there is none."""
    leads: Callable[[], bool] | None = None
    """Says whether the node is seen to lead; None where its service does not tell leaders apart."""
    data: str | None = None
    """Its data folder."""
    tls: Terms | None = None
    """How hands are shaken there; None where the port does not speak TLS."""

    @property
    def scheme(self) -> str:
        return "http" if self.tls is None else "https"


@dataclass(frozen=True, slots=True)
class HttpRequest:
    method: str
    path: str
    """A path below the node's address, or a whole URL."""
    headers: Mapping[str, str] = field(default_factory=dict)
    json: Any = None
    body: str | None = None
    has_json: bool = False
    """Tells `json none` from no body at all."""


@dataclass(frozen=True, slots=True)
class Words:
    """A Redis command."""

    words: tuple[Any, ...]


@dataclass(frozen=True, slots=True)
class Statement:
    """A query in pieces; between each two of them belongs one of the values."""

    pieces: tuple[str, ...]
    values: tuple[Any, ...] = ()


@dataclass(frozen=True, slots=True)
class Queries:
    """Queries of one transaction, each made of what the one before it returned."""

    statements: tuple[Callable[[Scope], Statement], ...]


@dataclass(frozen=True, slots=True)
class Steps:
    """A transaction of steps, each one of these operations."""

    operations: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Line:
    """A line sent over TCP; the answer is the next line."""

    text: str


@dataclass(frozen=True, slots=True)
class Command:
    """A program to run; never a shell line."""

    argv: tuple[str, ...]


Request = HttpRequest | Words | Queries | Steps | Line | Command


@dataclass(frozen=True, slots=True)
class Form:
    """An HTTP request of which only path and body depend on arguments.

    Both functions raise whatever they like for arguments that are out of the usual: `build` then
    says what becomes of them.
    """

    request: HttpRequest
    """Any of them, for what they have in common."""
    varies: tuple[str, ...]
    """The parameters that the path depends on."""
    path: Callable[[Scope], str]
    body: Callable[[Arguments], bytes] | None
    """None where requests have none."""
    begins: dict[str, dict[str, bytes | None]] = field(default_factory=dict)
    """What comes before the body, by host and by the one text that the path depends on; all of a
    request that has none."""


@dataclass(frozen=True, slots=True)
class OperationSpec:
    name: str
    parameters: tuple[str, ...]
    build: Callable[[Scope], Request] | None = None
    """Makes the request; None for python clients, whose methods make their own."""
    returns: Callable[[Scope], Any] | None = None
    fails_when: Callable[[Scope], bool] | None = None
    unknown_when: Callable[[Scope], bool] | None = None
    looks: frozenset[str] | None = None
    """The parts of an answer that its expressions look at; None: any."""
    form: Form | None = None
    """The same HTTP requests as those of `build`, made quicker."""
    means: Meaning | None = None
    words: Callable[[Arguments], bytes] | None = None
    """The same Redis commands as those of `build`, as bytes; may raise, as a form may."""
    answers: frozenset[int] = frozenset()
    """Statuses that `returns` asks for by number: what it says of them is a value."""
    brings: Callable[[Scope], Any] | None = None
    """The same as `returns`, quicker; may raise, as a form may."""
    absent_when: Callable[[Scope], bool] | None = None

    @property
    def conditions(self) -> list[Callable[[Scope], bool]]:
        """The conditions of which one can change the outcome or the value of a good response."""
        return [each for each in (self.absent_when, self.unknown_when, self.fails_when) if each]

    @property
    def verb(self) -> str:
        """The checkers' word for the operation, or its own name where they have none."""
        return verb_called(self.name) if self.means is None else self.means.verb


@dataclass(frozen=True, slots=True)
class Compiled:
    """An operation as two functions of its arguments, which know what is usual."""

    requests: Callable[[str], Callable[[Arguments], bytes | None]]
    """Returns what makes the requests to a place, as bytes; None, or any exception, where one is
    not usual."""
    value: Callable[[bytes, Arguments], Any]
    """Returns the value that an answer brings, from its bytes; raises whatever it likes where they
    are not the whole of an answer that is plain and ok."""


class Unusual(Exception):
    """An answer has to be read with care."""


@dataclass(frozen=True, slots=True)
class ClientSpec:
    name: str
    over: str
    """The name of its protocol."""
    operations: Mapping[str, OperationSpec]
    timeout: float = 5.0
    """Seconds an operation may take, from its first byte to its answer, over all nodes asked."""
    route: str = "sticky"
    """sticky (stay until the node cannot be reached), any (drawn anew), each (in turn), leader (to
    a node that is seen to lead). All but `each` go on while a node says that another is in charge.
    """
    fail_on: frozenset[str] = frozenset()
    unknown_on: frozenset[str] = frozenset()
    headers: Mapping[str, str] = field(default_factory=dict)
    driver: str = ""
    """The module by which a client over SQL connects."""
    connect: Callable[[Scope], dict[str, Any]] | None = None
    """Makes the arguments by which a driver connects to a node."""
    isolation: str | None = None
    python: Callable[..., Any] | None = None
    """The class of a python client, resolved: called with an Endpoint."""
    wire: Callable[[ClientSpec], Any] | None = None
    """Makes the protocol's own part, where that is not what `over` is known by."""
    ok_on: frozenset[str] = frozenset()
    intercept: Callable[[Any], Any] | None = None
    """Wraps each connection, so that a control can change requests and responses."""
