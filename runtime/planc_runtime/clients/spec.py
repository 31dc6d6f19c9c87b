"""Data types that describe a runnable client: its endpoints, operations and per-protocol requests.

Plan expressions have become plain functions, apart from those of a flow's statements.
"""

import os
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from random import Random
from typing import TYPE_CHECKING, Any

from planc_runtime.clients.flows.flow_results import ResultUse
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.interfaces.exchange import Origin
from planc_runtime.interfaces.node import HasAddresses
from planc_runtime.plan.declarations.flows import Flow
from planc_runtime.plan.values.scope import Scope as EvaluationScope
from planc_vocabulary.additions import Added
from planc_vocabulary.cluster_tag import NO_CLUSTER, ClusterTag
from planc_vocabulary.operation_semantics import Meaning
from planc_vocabulary.operation_verbs import canonical_verb

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.clients.credentials import ServiceLogin
    from planc_runtime.clients.error_samples import ErrorSamples
    from planc_runtime.clients.http.cookies import CookieJar
    from planc_runtime.clients.http.parser import HttpResponse
    from planc_runtime.clients.routing.hang_ups import HangUps
    from planc_runtime.faults.reply_cuts import ReplyCuts

Scope = Mapping[str, Any]
"""The names that an operation's expressions can use: its parameters and the response fields."""

Arguments = tuple[Any, ...]
"""The arguments of an operation, in parameter order."""


@dataclass(frozen=True, slots=True)
class Endpoint(HasAddresses):
    node: str
    address: str
    port: int | None
    address6: Any = None
    """The node's IPv6 address, or an expression that raises to explain why there is none."""
    leads: Callable[[], bool] | None = None
    """Returns whether the node is seen as leader. None if the service has no leader role."""
    data: str | None = None
    """The node's data directory."""
    tls: TlsConfig | None = None
    """The TLS settings, or None if the port does not use TLS."""
    env: Mapping[str, str] = field(default_factory=dict, compare=False, repr=False)
    """The environment variables that the plan or the Compose file gives the node."""
    params: Mapping[str, Any] = field(default_factory=dict, compare=False, repr=False)
    """The values of the service's parameters."""
    command: tuple[str, ...] = field(default=(), compare=False, repr=False)
    """The command line that the plan or the Compose file gives the node."""
    logins: tuple[ServiceLogin, ...] = field(default=(), compare=False, repr=False)
    """The logins to databases in the variables of all services, for clients that may need them."""
    inspector: str = field(default="", compare=False, repr=False)
    """See `Placement.inspector`."""
    is_replica: Callable[[], bool] | None = field(default=None, compare=False, repr=False)
    """Returns whether the node was last seen as a replica. None if the client may use replicas."""
    cluster_tag: ClusterTag = field(default=NO_CLUSTER, compare=False, repr=False, kw_only=True)
    machine: str = field(default="", compare=False, repr=False, kw_only=True)
    """The name of the node's host. Unlike `node`, it is unique among all clusters."""

    @property
    def display_name(self) -> str:
        return self.cluster_tag.display_name(self.node)

    @property
    def scheme(self) -> str:
        return "http" if self.tls is None else "https"

    @property
    def names(self) -> dict[str, dict[str, Any]]:
        """The values of `node` and `tls` in a command or in the arguments of a driver."""
        tls = {"ca": self.tls.ca, "cert": self.tls.cert, "key": self.tls.key} if self.tls else {}
        address = {"ip": self.address, "ip6": self.address6, "port": self.port}
        return {
            "node": {"name": self.node, **address, "data": self.data},
            "tls": {name: path for name, path in tls.items() if path},
        }


@dataclass(frozen=True, slots=True, eq=False)
class MovingEndpoint(Endpoint):
    """An endpoint whose address is looked up at each use. See `Placement.address_link`."""

    address_link: str = ""

    def __getattribute__(self, name: str) -> Any:
        if name == "address":
            return os.readlink(self.address_link)
        return object.__getattribute__(self, name)


@dataclass(frozen=True, slots=True)
class BalancedEndpoint(Endpoint):
    """An address in front of a cluster. Its `node` is empty, because planc does not choose one."""


@dataclass(frozen=True, slots=True)
class RedisCommand:
    """A Redis command."""

    words: tuple[Any, ...]


@dataclass(frozen=True, slots=True)
class Statement:
    """An SQL statement split at its parameters. One value belongs between each two pieces."""

    pieces: tuple[str, ...]
    values: tuple[Any, ...] = ()


@dataclass(frozen=True, slots=True)
class Queries:
    """The queries of one transaction. Each can use the result of the previous one."""

    statements: tuple[Callable[[Scope], Statement], ...]


@dataclass(frozen=True, slots=True)
class TransactionSteps:
    """A transaction whose steps are calls of these operations."""

    operations: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Line:
    """A line sent over TCP."""

    text: str
    until: Callable[[Scope], Any] | None = None
    """Says whether the lines so far are the whole reply. Without it, the reply is one line."""


@dataclass(frozen=True, slots=True)
class Command:
    """The argument vector of a program. It is never passed to a shell."""

    argv: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class ProtocolRequest:
    """A request of any other protocol, with its arguments evaluated to JSON-like values."""

    form: str
    arguments: tuple[Any, ...]
    until: Callable[[Scope], Any] | None = None
    """The condition on a streamed response that ends it."""
    location: object = None
    """The place of the request in the plan, for errors that only a server can reveal."""


BuiltRequest = (
    ProtocolRequest | HttpRequest | RedisCommand | Queries | TransactionSteps | Line | Command
)


@dataclass(frozen=True, slots=True)
class HttpTemplate:
    """A precompiled HTTP request in which only the path and the body depend on the arguments.

    Both functions may raise any exception for unusual arguments. The caller then falls back to
    `build`.
    """

    request: HttpRequest
    """A sample request that provides the constant parts."""
    varies: tuple[str, ...]
    """The parameters that the path depends on."""
    path: Callable[[Scope], str]
    body: Callable[[Arguments], bytes] | None
    """None if the requests have no body."""
    prefixes: dict[str, dict[str, bytes | None]] = field(default_factory=dict)
    """Cache of the encoded bytes before the body, by host and by the path's one string argument."""


Condition = Callable[[Scope], Any]


@dataclass(frozen=True, slots=True)
class Send:
    message: Callable[[Scope], str]
    when: Condition | None = None
    every: float | None = None


@dataclass(frozen=True, slots=True)
class Wait:
    until: Condition
    text: str


@dataclass(frozen=True, slots=True, eq=False)
class DialogueSpec:
    steps: tuple[Send | Wait, ...]
    parameters: tuple[str, ...]
    """The parameters that the steps read. Requests share a connection only if these are equal."""


@dataclass(frozen=True, eq=False, slots=True)
class Poll:
    until: Any
    statuses: frozenset[int | str]
    """The statuses that the condition tests for. Other errors never satisfy it."""
    every: Any
    within: Any
    needs_items: bool = False
    """True for an `eventually` that an empty list alone could satisfy."""


@dataclass(frozen=True, eq=False, slots=True)
class CallStep:
    """A call of a flow, with all that can be computed before its first request."""

    operation: str
    arguments: Callable[[Scope], Arguments]
    name: str | None
    changes: bool
    poll: Poll | None = None
    needs_fields: bool = False
    """True if the step reads more of the response than the operation's value."""
    has_arguments: bool = True
    use: ResultUse = field(default_factory=ResultUse, kw_only=True)


@dataclass(frozen=True, slots=True)
class FlowSpec:
    declared: Flow
    calls: Mapping[int, CallStep]
    """The calls among its steps, by position."""
    scope: EvaluationScope
    """What its expressions see beside its own names."""
    rng: Random
    accepts_202: bool = False
    checkpoints: frozenset[int] | None = None
    """The positions at which the names are recorded. None if the requests show the whole run."""
    has_quantifier: bool = True
    """False if none of its checks can rest on an empty list."""


@dataclass(frozen=True, slots=True)
class OperationSpec:
    name: str
    parameters: tuple[str, ...]
    build: Callable[[Scope], BuiltRequest] | None = None
    """Builds the request. None for Python clients, whose methods make their own."""
    returns: Callable[[Scope], Any] | None = None
    fails_when: Callable[[Scope], bool] | None = None
    unknown_when: Callable[[Scope], bool] | None = None
    used_names: frozenset[str] | None = None
    """The response fields that the operation's expressions use. None means any field."""
    template: HttpTemplate | None = None
    """A faster equivalent of `build` for HTTP requests."""
    means: Meaning | None = None
    words: Callable[[Arguments], bytes] | None = None
    """A faster equivalent of `build` that encodes Redis commands. It may raise to fall back."""
    value_statuses: frozenset[int] = frozenset()
    """Statuses that `returns` tests by number. They count as ok and produce a value."""
    fast_returns: Callable[[Scope], Any] | None = None
    """A faster equivalent of `returns`. It may raise to fall back."""
    absent_when: Callable[[Scope], bool] | None = None
    only_when: Callable[[Scope], bool] | None = None
    """Selects the messages of a stream that concern the operation."""
    resume: Callable[[Scope], Any] | None = None
    """Returns the position after a message, from which a new connection continues."""
    resume_from: Any = None
    """The position before the first message."""
    flow: FlowSpec | None = None
    dialogue: DialogueSpec | None = None
    timeout: Callable[[Scope], Any] | None = None
    """Returns the seconds that replace the client's timeout."""

    @property
    def conditions(self) -> list[Callable[[Scope], bool]]:
        """The conditions that can change the outcome or the value of a successful response."""
        return [each for each in (self.absent_when, self.unknown_when, self.fails_when) if each]

    @property
    def verb(self) -> str:
        """The checkers' name for the operation, or its own name if they do not know it."""
        return canonical_verb(self.name) if self.means is None else self.means.verb


@dataclass(frozen=True, slots=True)
class CompiledOperation:
    """The fast path of an operation: a request encoder and a response decoder."""

    requests: Callable[[str], Callable[[Arguments], bytes | None]]
    """Returns the encoder for an address. It returns None or raises to request the slow path."""
    value: Callable[[bytes, Arguments], Any]
    """Extracts the value from raw bytes. It raises unless they are a complete, simple ok
    response.
    """
    code_at: slice = field(default_factory=lambda: slice(0))
    """The place of the digits of the code in such a response, if the protocol has codes."""


class SlowPathRequired(Exception):
    """The fast path cannot handle this response."""


@dataclass(frozen=True, slots=True)
class ClientSpec:
    name: str
    over: str
    """The name of its protocol."""
    operations: Mapping[str, OperationSpec]
    timeout: float = 5.0
    """Seconds that an operation may take in total, across all nodes that it tries."""
    route: str = "sticky"
    """sticky (keep a node until it is unreachable), any (random), each (round robin), or leader.

    All modes except `each` try another node when a node says that it is not responsible.
    """
    fail_on: frozenset[str] = frozenset()
    unknown_on: frozenset[str] = frozenset()
    headers: Mapping[str, str] = field(default_factory=dict)
    driver: str = ""
    """The driver module of an SQL client."""
    connect: Callable[[Scope], dict[str, Any]] | None = None
    """Builds the arguments of the driver's connect() for a node."""
    isolation: str | None = None
    python: Callable[..., Any] | None = None
    """The resolved class of a Python client. It is called with an Endpoint."""
    transport: Callable[[ClientSpec], Any] | None = None
    """A transport factory that overrides the default for `over`."""
    ok_on: frozenset[str] = frozenset()
    leaves_followers: bool = field(default=False, kw_only=True)
    """Whether an error without effect counts as misdirected at a node that does not lead."""
    follows_roles: bool = field(default=False, kw_only=True)
    """Whether it uses planc's view of the roles to find a key's owner, as no real client could."""
    declares_owners: bool = field(default=False, kw_only=True)
    reads_replicas: bool = field(default=False, kw_only=True)
    """Whether it asks the replicas of a Redis Cluster to answer reads themselves."""
    resends: bool = True
    """False to return the reply of a node that is not responsible, instead of trying again."""
    intercept: Callable[[Any], Any] | None = None
    """Wraps each connection, so that a control can change requests and responses."""
    filter: Callable[[Any], Any] | None = None
    """Wraps each connection, inside `intercept`, to hide the data of earlier runs."""
    cookies: bool = False
    jar: CookieJar | None = None
    """The cookies of one logical client. With `cookies`, a connection creates it if needed."""
    screen: Callable[[HttpRequest, HttpResponse], str | None] | None = None
    """Sees each HTTP response first. If it returns an error, the operation ends as unknown."""
    added: Counter[Added] = field(default_factory=Counter, compare=False)
    """The counter of the logins and resent requests, which all clients of a run share."""
    errors: ErrorSamples | None = field(default=None, compare=False)
    """The sample of errors, which all clients of a run share. A step quotes its own."""
    origin: Origin = Origin.PLANC
    refusal_wait: float = 0.0
    """Seconds for which a stream that was refused waits for the body of the refusal."""
    hang_ups: HangUps | None = field(default=None, compare=False)
    """Set if a fault of the scenario makes clients hang up, which the fast path cannot do."""
    reply_cuts: ReplyCuts | None = field(default=None, compare=False)
    """The faults after which the end of a connection does not prove the end of a body."""
    passed_on: set[tuple[str, float]] | None = field(default=None, compare=False)
    """Collects the nodes that refused or redirected a request, with the times. The history names
    only the last node of an operation."""
