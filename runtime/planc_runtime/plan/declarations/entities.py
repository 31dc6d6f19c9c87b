"""Immutable entities that a plan declares: services, clusters, clients, workloads and others."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_host.output_folders import plan_folder
from planc_runtime.interfaces.container import Container
from planc_runtime.interfaces.targets import Pods, Release
from planc_runtime.plan.declarations.compose_reference import ComposeReference
from planc_runtime.plan.declarations.dialogues import DialogueStep
from planc_runtime.plan.declarations.flows import Flow, FlowCall
from planc_runtime.plan.declarations.lifecycle_settings import Args, Dependency, Job, RestartPolicy
from planc_runtime.plan.declarations.requests import Request
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.expressions.type_errors import Source, source_of
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.actions import Action
from planc_runtime.plan.values.nodeset import NodeSet
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.operation_semantics import Meaning, infer_from_names
from planc_vocabulary.operation_verbs import OWNERS


@dataclass(frozen=True, slots=True)
class Plan:
    title: str
    source: str
    """Path of the plan from the project's root: plans/consensus/first.plan."""
    owner: str = ""
    tags: tuple[str, ...] = ()
    severity: str = "medium"
    about: str = ""
    seed: int | None = None
    location: SourceLocation | None = None
    simulator: int | None = None
    """The simulator behaviour version that the plan pins."""
    stress: bool | None = None

    @property
    def key(self) -> str:
        """The plan's report folder: its source path without the plans root and the suffix."""
        return plan_folder(self.source).removesuffix(".py")


@dataclass(frozen=True, slots=True)
class BinaryNeed:
    name: str
    wheel: str | None = None
    package: str | None = None
    path: str | None = None


@dataclass(frozen=True, slots=True)
class ModuleNeed:
    name: str
    wheel: str | None = None


@dataclass(frozen=True, eq=False, slots=True)
class Ready:
    probe: Request | Action
    has: Any = None
    within: Any = 10.0
    timeout: float | None = None
    """Seconds after which one run of a health check is abandoned."""
    after_port: float = 0.0
    """Seconds for which the first probe of a container waits for any port to open."""


@dataclass(frozen=True, eq=False, slots=True)
class Status:
    request: Request | Action
    returns: Any = None


@dataclass(frozen=True, eq=False, slots=True)
class Metrics:
    """The endpoint and scrape interval for Prometheus metrics."""

    request: Request
    every: Any = 1.0


@dataclass(frozen=True, slots=True)
class Stop:
    signal: str = "SIGTERM"
    kill_after: Any = 5.0
    declared: bool = False
    """True if the plan names the signal, which then replaces the stop signal of an image."""


@dataclass(frozen=True, eq=False, slots=True)
class PlantedBug:
    """A planted bug that is enabled through the environment, arguments or parameters."""

    sentence: str
    env: Mapping[str, Any] = field(default_factory=dict)
    args: Any = None
    params: Mapping[str, Any] = field(default_factory=dict)


@dataclass(frozen=True, eq=False, slots=True)
class Hook:
    """A fault that a command or an HTTP request injects. Without `undo`, it ends by itself."""

    request: Request
    undo: Request | None = None


@dataclass(frozen=True, eq=False, slots=True)
class Service:
    name: str
    folder: str
    command: Any = None
    python: str | None = None
    cwd: Any = None
    env: Mapping[str, Any] = field(default_factory=dict)
    files: Mapping[str, Any] = field(default_factory=dict)
    copies: Mapping[str, str] = field(default_factory=dict)
    """Project files to copy, keyed by their name in the node's directory."""
    modes: Mapping[str, str] = field(default_factory=dict)
    """Explicit file modes in octal digits, keyed by file name."""
    ports: Mapping[str, int] = field(default_factory=dict)
    published: Mapping[int, int] = field(default_factory=dict, kw_only=True)
    """The port behind each one that its Compose file publishes."""
    tls: tuple[str, ...] = ()
    """The names of the ports that use TLS."""
    params: Mapping[str, Any] = field(default_factory=dict)
    needs: tuple[Any, ...] = ()
    """Each item is a BinaryNeed, a ModuleNeed, or a tuple of alternatives."""
    ready: Ready | None = None
    status: Status | None = None
    metrics: Metrics | None = None
    roles: Mapping[str, Any] = field(default_factory=dict)
    setup: Any = None
    user: Any = None
    stop: Stop = Stop()
    plants: Mapping[str, PlantedBug] = field(default_factory=dict)
    hooks: Mapping[str, Request | Hook] = field(default_factory=dict)
    mortal: bool = False
    """True if its nodes are allowed to exit on their own."""
    location: SourceLocation | None = None
    after_ready: Callable[[Expr], Any] | None = None
    """Takes the cluster's first node and returns steps that run once per cluster."""
    job: Job | None = None
    restart: RestartPolicy = field(default_factory=RestartPolicy)
    container: Container | None = None
    compose: ComposeReference | None = None
    """The Compose service that supplies every setting which this one lacks."""
    sandbox: bool = field(default=False, kw_only=True)
    """True if its nodes run in the project, on a copy-on-write view of this host's files."""
    args: tuple[Args, ...] = field(default=(), kw_only=True)
    one_by_one: bool = field(default=False, kw_only=True)
    """True if each of its nodes starts when the earlier nodes of its cluster are ready."""
    setup_reuse: tuple[str, ...] = field(default=(), kw_only=True)
    """The word after each `setup`, if any has one: "once", "always" or ""."""
    default_ready: Ready | None = None
    """The probe of a Compose service if neither it nor its image has a health check."""
    build_command: Any = None
    """One command, or a list of them. The same holds for `setup`."""
    env_files: tuple[str, ...] = ()
    """Dotenv files, relative to the project root. `env` overrides them."""
    compose_env: Mapping[str, str] = field(default_factory=dict)
    """The variables of its Compose service, which `env_files` and `env` override."""


@dataclass(frozen=True, eq=False, slots=True)
class Nodes:
    count: Any
    service: Service
    name: str | None = None
    zone: str | None = None
    spare: bool = False


@dataclass(frozen=True, eq=False, slots=True)
class NormalLinks:
    """The network of a cluster without any fault."""

    delay: Any = 0.0
    jitter: Any = 0.0
    loss: Any = 0.0
    rate: Any = None


@dataclass(frozen=True, eq=False, slots=True)
class Cluster(Expr):
    """A cluster declaration. As an expression, it evaluates to all of its nodes."""

    name: str
    members: tuple[Nodes, ...]
    settings: Mapping[str, Any] = field(default_factory=dict)
    links: NormalLinks | None = None
    retransmit: Any = None
    after_ready: Callable[[Expr], Any] | None = None
    depends: tuple[Dependency, ...] = ()
    aliases: tuple[str, ...] = ()
    """Additional DNS names that resolve to its nodes."""
    pods: Pods | None = None
    """The pods that are its nodes on the backend `kubernetes`."""
    release: Release | None = None
    addresses: tuple[Any, ...] = ()
    """The running servers that are its nodes on the backend `external`."""
    network_of: str | None = None
    """The cluster whose first node shares its address and its localhost with these nodes."""
    node_aliases: Sequence[Sequence[str]] = ()
    """Pairs of a DNS name that can move, and the node or else the role that it resolves to."""

    def value(self, scope: Scope) -> NodeSet:
        return scope.system().cluster(self.name)

    def describe(self) -> str:
        return self.name


def uses_compose(clusters: Iterable[Cluster]) -> bool:
    return any(members.service.compose for cluster in clusters for members in cluster.members)


@dataclass(frozen=True, eq=False, slots=True)
class Operation:
    name: str
    parameters: tuple[str, ...]
    action: Request | None = None
    returns: Any = None
    fails_when: Any = None
    unknown_when: Any = None
    means: Meaning | None = None
    """None if the module does not declare semantics. They are then inferred from the names."""
    only_when: Any = None
    resume: Any = None
    resume_from: Any = None
    dialogue: tuple[DialogueStep, ...] = ()
    unique: tuple[str, ...] = ()
    """The parameters that never get the value that another operation had under the same name."""

    @property
    def meaning(self) -> Meaning:
        return self.means or infer_from_names(self.name, self.parameters)


@dataclass(frozen=True, eq=False, slots=True)
class ClientTls:
    """The TLS settings of a client."""

    name: Any = None
    """The name in the client certificate. None means the client's own name."""
    version: str | None = None
    shows: str | None = None
    """The kind of certificate to present; see `planc_vocabulary.tls_file_names`."""


@dataclass(frozen=True, eq=False, slots=True)
class Token:
    """The operation that fetches the token which a client sends with every request."""

    client: Client
    operation: str
    arguments: tuple[Any, ...] = ()
    once: bool = False
    """True if all connections of the scenario share one login."""
    bearer: bool = False
    """True if a shared token that is a string is sent as `Authorization: Bearer`."""


@dataclass(frozen=True, eq=False, slots=True)
class Client:
    name: str
    over: str
    folder: str = ""
    port: str | None = None
    operations: Mapping[str, Operation] = field(default_factory=dict)
    python: str | None = None
    fail_on: tuple[str, ...] = ()
    unknown_on: tuple[str, ...] = ()
    timeout: Any = 5.0
    route: str = "sticky"
    headers: Mapping[str, Any] = field(default_factory=dict)
    """If the client has a token, header values can refer to it as `token`."""
    connect: Mapping[str, Any] = field(default_factory=dict)
    """Arguments of a driver's connect()."""
    isolation: Any = None
    tls: ClientTls | None = None
    token: Token | None = None
    location: SourceLocation | None = None
    ok_on: tuple[str, ...] = ()
    absent_when: Any = None
    """The condition on a response that means that the key does not exist."""
    lease: float | None = None
    """Seconds after which the server releases a lock automatically."""
    cookies: bool = False
    program: Any = None
    """The command of the long-lived program that performs the operations of a client over exec."""
    has_sessions: bool = False
    """Whether `lease` is the timeout of a session, to which the locks belong."""

    @property
    def declares_owners(self) -> bool:
        return OWNERS in self.operations and len(self.operations[OWNERS].parameters) == 1

    def operations_within(self, name: str) -> list[str]:
        """Return the name of an operation, followed by those that it calls if it is a flow."""
        action = self.operations[name].action
        steps = action.steps if isinstance(action, Flow) else ()
        return [name, *(step.operation for step in steps if isinstance(step, FlowCall))]


@dataclass(frozen=True, eq=False, slots=True)
class Ramp:
    start: Any
    end: Any
    over: Any


@dataclass(frozen=True, eq=False, slots=True)
class Keys:
    count: Any
    distribution: str = "uniform"
    parameter: Any = None
    name: str | None = None
    """The name under which workloads share these keys."""


@dataclass(frozen=True, eq=False, slots=True)
class Steps:
    """The shape of generated transactions. `shares` are the weights of read, append and write."""

    low: Any
    high: Any
    shares: Mapping[str, float] = field(default_factory=dict)


@dataclass(frozen=True, eq=False, slots=True)
class GeneratorSpec:
    """A source of generated values: `like` or `unlike` a schema, or a `python` generator."""

    form: str
    by: Any


@dataclass(frozen=True, eq=False, slots=True)
class Values:
    """The values that a workload writes: unique, of a size in bytes (`low`), or generated."""

    low: Any = None
    high: Any = None
    described: GeneratorSpec | None = None


@dataclass(frozen=True, eq=False, slots=True)
class Subscribers:
    count: Any
    """The number of subscribers of each key."""
    client: Client
    operation: str
    on: Cluster | None = None
    reconnect: float | None = None
    """Seconds after which a subscriber leaves its connection."""


@dataclass(frozen=True, eq=False, slots=True)
class Workload:
    name: str
    on: Cluster
    client: Client
    clients: Any = None
    """None leaves the number to the run."""
    rate: Any = None
    think: Any = None
    mix: Mapping[str, Any] = field(default_factory=dict)
    keys: Keys | None = None
    values: Values | None = None
    steps: Steps | None = None
    operations: Any = None
    timeout: Any = None
    location: SourceLocation | None = None
    nodes: Any = None
    """The target nodes. None means all nodes."""
    processes: Any = 1
    subscribers: tuple[Subscribers, ...] = ()

    @property
    def key_name(self) -> str:
        """The prefix of the workload's keys. Workloads with the same prefix share their keys."""
        return (self.keys and self.keys.name) or self.name

    @property
    def sent(self) -> dict[str, Operation]:
        """The operations with a share of the mix, or all of them if there is no mix."""
        declared = self.client.operations
        names = [name for name, share in self.mix.items() if share] if self.mix else declared
        return {name: declared[name] for name in names if name in declared}


@dataclass(frozen=True, eq=False, slots=True)
class Suite:
    """A workload that runs a test command."""

    name: str
    on: Cluster
    command: Any
    env: Mapping[str, Any] = field(default_factory=dict)
    timeout: Any = None


@dataclass(frozen=True, eq=False, slots=True)
class Forwarding:
    cluster: Cluster
    port: str | None


@dataclass(frozen=True, eq=False, slots=True)
class MockReply:
    status: Any
    """None resets the connection, and a `Forwarding` lets a cluster respond."""
    json: Any = None
    text: Any = None
    headers: Mapping[str, Any] = field(default_factory=dict)
    after: Any = 0.0
    probability: Any = None
    cut: float | None = None
    """The share of the body after which the connection is closed."""
    times: Any = 1


@dataclass(frozen=True, eq=False, slots=True)
class MockRoute:
    method: str
    path: str
    replies: tuple[MockReply, ...]
    per: Any = None
    """Requests with the same value share a place in the sequence."""


@dataclass(frozen=True, eq=False, slots=True)
class Mock(Expr):
    """A mock service. As an expression, it has the fields `url` and `requests`."""

    name: str
    routes: tuple[MockRoute, ...]
    port: int | None = None
    fallback: Forwarding | None = None

    def value(self, scope: Scope) -> Any:
        return scope.system().mock(self.name)

    def describe(self) -> str:
        return self.name


@dataclass(frozen=True, eq=False, slots=True)
class Transition:
    sources: tuple[str, ...]
    target: str
    by: str


@dataclass(frozen=True, eq=False, slots=True)
class SessionStep:
    """One query of a database session. `returns` is the result that indicates the anomaly."""

    session: str
    query: Any
    returns: Any = None


@dataclass(frozen=True, eq=False, slots=True)
class Interleaving:
    title: str
    turns: tuple[SessionStep, ...]
    given: tuple[Any, ...] = ()


@dataclass(frozen=True, eq=False, slots=True)
class Schedule:
    """Named interleavings of conflicting transactions."""

    name: str
    interleavings: tuple[Interleaving, ...]


@dataclass(frozen=True, eq=False, slots=True)
class StateMachine:
    name: str
    client: Client
    transitions: tuple[Transition, ...]
    on: Cluster | None = None
    of: Service | None = None
    state: Any = None
    initial: str | None = None


def depends_on(cluster: Cluster | str, condition: str = "ready") -> Dependency:
    """Declare that a cluster starts after another one has started, is ready or has completed."""
    return Dependency(cluster if isinstance(cluster, str) else cluster.name, condition)


source_of.register(Mock, lambda *_: Source.EXCHANGE)
