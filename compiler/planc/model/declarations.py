"""Semantic model classes for a plan's declarations, such as services, clusters, clients and
workloads.

A declaration is identified by its `key`, "path#name", where the path is that of the declaring file.
All numbers are in SI units.
"""

from collections.abc import Sequence
from typing import Literal

from planc.model.base import Item, walk
from planc.model.calls import (
    Action,
    ClientCall,
    DialogueStep,
    ExecCall,
    Probe,
    ProtocolRequest,
    StepRequest,
)
from planc.model.compose import Compose
from planc.model.expressions import Apply, Constant, Expression, ListOf, NodeReference, Reference
from planc.model.statements import Eventually, Expect, Flow, Place, Statement, Stays
from planc.model.targets import Pods, Release
from planc_vocabulary.operation_semantics import Meaning, infer_from_names, parse_meaning
from planc_vocabulary.port_selection import declares
from planc_vocabulary.scenario_runs import default_clients


class Declaration(Item):
    key: str
    name: str
    is_own: bool = False
    """Whether only one scenario or one `run` has it, as with a workload that it adjusts."""
    adjusts: str = ""
    """The key of the declaration of which it is such a version."""
    is_inline: bool = False
    """Whether a `run` declares it, so that it can use the variables of that block."""


class Let(Declaration):
    kind: Literal["let"] = "let"
    value: Expression


# --- services -----------------------------------------------------------------------------------


class Source(Item):
    form: str
    """"wheel", "package" or "path"."""
    name: str


class Need(Item):
    form: str
    """"binary" or "module"."""
    name: str
    sources: tuple[Source, ...]


class Ready(Item):
    probe: Probe | ClientCall
    has: Expression | None
    within: float | Expression


class Status(Item):
    request: StepRequest | ProtocolRequest | ClientCall
    returns: Expression | None


class Metrics(Item):
    request: StepRequest
    every: float | Expression | None = None
    """Seconds between two scrapes, or None for the runtime's default."""


class Args(Item):
    """Arguments that follow a service's command, on some nodes or only at their first start."""

    text: Expression
    when: Expression | None = None
    once: bool = False


class Role(Item):
    name: str
    when: Expression


class Stop(Item):
    signal: str = "SIGTERM"
    kill_after: float | Expression | None = None


class Job(Item):
    within: float | Expression | None = None
    """Seconds in which it must complete, or None for the runtime's default."""


class Tolerance(Item):
    """The faults that `planc hunt` may inject into a service."""

    kinds: tuple[str, ...]
    down: int | None = None
    """The number of nodes of a cluster that may be down at once."""


class RestartPolicy(Item):
    when: str
    """"no", "on-failure", "always" or "unless-stopped"."""
    limit: int | None = None


class PlantedBug(Item):
    name: str
    sentence: str
    env: tuple[tuple[str, Expression], ...] = ()
    args: Expression | None = None
    params: tuple[tuple[str, Expression], ...] = ()


class Hook(Item):
    name: str
    request: StepRequest
    undo: StepRequest | None = None
    has_undo: bool = False
    """Whether it has an `undo` clause, which may be `undo nothing`."""


class AfterReady(Item):
    """Steps that run once per cluster. They refer to its first node as `node`."""

    body: tuple[Statement, ...]


class Image(Item):
    """The image of a service, which has either a name or a build context."""

    name: Expression | None = None
    context: str | None = None
    """The directory of the build, relative to the project root."""
    dockerfile: str | None = None
    target: Expression | None = None
    args: tuple[tuple[str, Expression], ...] = ()


class Service(Declaration):
    kind: Literal["service"] = "service"
    folder: str
    """The directory of the declaring file, which is the base of paths and Python references."""
    command: Expression | None = None
    python: str | None = None
    cwd: Expression | None = None
    setup: Expression | None = None
    """One command, or a list of them. The same holds for `build_command`."""
    setup_reuse: tuple[str, ...] = ()
    """The word after each `setup`: "once", "always" or ""."""
    user: Expression | None = None
    env: tuple[tuple[str, Expression], ...] = ()
    files: tuple[tuple[str, Expression], ...] = ()
    copies: tuple[tuple[str, str], ...] = ()
    """Project files to copy, by their name in the node's data directory."""
    modes: tuple[tuple[str, str], ...] = ()
    """Explicit file modes, written as for `chmod`."""
    ports: tuple[tuple[str, int], ...] = ()
    tls: tuple[str, ...] = ()
    """The ports that use TLS."""
    params: tuple[tuple[str, Expression], ...] = ()
    needs: tuple[Need, ...] = ()
    ready: Ready | None = None
    status: Status | None = None
    metrics: Metrics | None = None
    roles: tuple[Role, ...] = ()
    stop: Stop | None = None
    plants: tuple[PlantedBug, ...] = ()
    hooks: tuple[Hook, ...] = ()
    after_ready: AfterReady | None = None
    mortal: bool = False
    """Whether its nodes may exit without a fault."""
    job: Job | None = None
    restart: RestartPolicy | None = None
    compose: Compose | None = None
    """The Compose service whose settings this one overrides."""
    image: Image | None = None
    entrypoint: Expression | None = None
    tolerates: Tolerance | None = None
    sandbox: bool = False
    build_command: Expression | None = None
    env_files: tuple[str, ...] = ()
    """The paths after `env from`, relative to the project root."""
    args: tuple[Args, ...] = ()
    one_by_one: bool = False

    @property
    def has_program(self) -> bool:
        """Whether it says how a node runs, and not only how planc talks to one."""
        return any((self.command, self.python, self.image, self.compose))

    def port_names(self) -> tuple[str, ...]:
        return tuple(name for name, _ in self.ports)

    def accepts_port(self, port: str) -> bool:
        """Return whether a name or number is a port. An image may listen on undeclared ports."""
        in_container = self.compose is not None or self.image is not None
        return declares(dict(self.ports), port) or (in_container and port.isdecimal())

    def has_default_port(self) -> bool:
        """Return whether the first port is used where a plan names none."""
        if self.image is not None and self.compose is None and not self.ports:
            return True  # It is the port that the image exposes.
        return len(self.ports) == 1 or (self.compose is not None and bool(self.ports))

    def role_names(self) -> tuple[str, ...]:
        return tuple(role.name for role in self.roles)


# --- clusters -----------------------------------------------------------------------------------


class Nodes(Item):
    count: Expression
    service: Reference
    label: str | None = None
    zone: str | None = None
    spare: bool = False


class NormalLinks(Item):
    delay: float
    jitter: float = 0.0
    loss: float | None = None
    rate: float | None = None


class Dependency(Item):
    cluster: Reference
    condition: str = "ready"
    """"started", "ready" or "completed"."""


class NodeAlias(Item):
    """A DNS name that resolves to one node of its cluster, and can move."""

    name: str
    to: str
    """The name of a node, or the role that the name follows."""
    is_role: bool = False


class Cluster(Declaration):
    kind: Literal["cluster"] = "cluster"
    is_implied: bool = False
    """Whether it is the default cluster of a service."""
    members: tuple[Nodes, ...]
    settings: tuple[tuple[str, Expression], ...] = ()
    links: NormalLinks | None = None
    retransmit: float | Expression | None = None
    after_ready: AfterReady | None = None
    depends: tuple[Dependency, ...] = ()
    aliases: tuple[str, ...] = ()
    """Additional DNS names that resolve to its nodes."""
    node_aliases: tuple[NodeAlias, ...] = ()
    pods: Pods | None = None
    release: Release | None = None
    addresses: tuple[Expression, ...] = ()
    stack: str = ""
    """The Compose file that defines it. A scenario starts all clusters of a stack."""
    node_names: tuple[str, ...] = ()
    """The names of all nodes. If the count is known only at run time, the largest count is used."""
    node_services: tuple[str, ...] = ()
    """The key of each node's service, in the same order."""
    counted: bool = True
    """Whether `node_names` is complete."""
    original: Reference | None = None
    """The plan's cluster of which this is a scenario's copy, perhaps with other parameters."""

    @property
    def may_be_running(self) -> bool:
        """Whether a backend can test it as a system that planc has not started."""
        return bool(self.addresses or self.pods)

    def node_called(self, name: str) -> str | None:
        """Return the name of a node as it runs. The only node of `as w` is both `w` and `w1`."""
        labels = (each.label for each in self.members if f"{each.label}1" == name)
        return next((each for each in (name, *labels) if each in self.node_names), None)


# --- clients and workloads ----------------------------------------------------------------------


class Operation(Item):
    name: str
    parameters: tuple[str, ...]
    action: Action | Flow | None
    returns: Expression | None = None
    fails_when: Expression | None = None
    unknown_when: Expression | None = None
    means: str = ""
    """The semantics of the operation for workloads and checkers, such as "write(key, value)"."""
    only_when: Expression | None = None
    resume: Expression | None = None
    resume_from: Expression | None = None
    dialogue: tuple[DialogueStep, ...] = ()
    unique: tuple[str, ...] = ()
    """The parameters that never get the value that another operation had under the same name."""
    defaults: tuple[Expression, ...] = ()
    """The default values of the last parameters. Each call already has them as arguments."""

    @property
    def meaning(self) -> Meaning:
        if self.means:
            return parse_meaning(self.means)
        return infer_from_names(self.name, self.parameters)

    @property
    def calls(self) -> tuple[str, ...]:
        """The operations that it calls if it is a flow."""
        steps = self.action.calls if isinstance(self.action, Flow) else ()
        return tuple(step.operation for step in steps)

    @property
    def has_check(self) -> bool:
        """Whether it is a flow that checks something."""
        return any(isinstance(each, Expect | Eventually | Stays) for each in walk(self.action))


class ClientTls(Item):
    version: str | None = None
    name: Expression | None = None
    """The name in the client certificate. It defaults to the client's name."""
    shows: str | None = None
    """A key of `planc_vocabulary.tls_file_names.CLIENT_CERTIFICATES`; None for no certificate."""


class Client(Declaration):
    kind: Literal["client"] = "client"
    folder: str
    over: str
    has_over: bool = True
    """Whether the plan spells out the protocol."""
    port: str | None = None
    python: str | None = None
    operations: tuple[Operation, ...] = ()
    fail_on: tuple[str, ...] = ()
    unknown_on: tuple[str, ...] = ()
    ok_on: tuple[int, ...] = ()
    absent_on: tuple[int, ...] = ()
    absent_when: Expression | None = None
    lease: float | None = None
    has_sessions: bool = False
    """Whether `lease` is the timeout of a session, to which the locks belong."""
    timeout: float | Expression | None = None
    route: str | None = None
    headers: tuple[tuple[Expression, Expression], ...] = ()
    connect: tuple[tuple[str, Expression], ...] = ()
    """Arguments of the driver's `connect` function."""
    isolation: Expression | None = None
    token: ClientCall | None = None
    """The call that obtains the token that is sent with every request."""
    logs_in_once: bool = False
    """Whether all connections share that call's session."""
    sends_bearer: bool = False
    """Whether a shared token becomes an Authorization header, if it turns out to be a string."""
    tls: ClientTls | None = None
    cookies: bool = False
    program: ExecCall | None = None
    """The long-lived program of a client over exec."""

    def operation(self, name: str) -> Operation | None:
        return next((each for each in self.operations if each.name == name), None)


class Rate(Item):
    start: Expression
    end: Expression | None = None
    over: Expression | None = None


class Keys(Item):
    count: Expression
    distribution: str
    parameter: float | None = None
    name: str | None = None
    """The name under which several workloads share these keys."""


class TransactionSteps(Item):
    """The length of generated transactions, and the shares of read, append and write steps."""

    low: Expression
    high: Expression
    shares: tuple[tuple[str, float], ...] = ()


class Values(Item):
    form: str
    """"unique" or "size"; or "like", "unlike" or "python" if `described` is set."""
    low: Expression | None = None
    high: Expression | None = None
    described: Expression | None = None
    """A schema or a Python reference."""


class Subscribers(Item):
    count: Expression
    """The number of subscribers of each key."""
    client: Reference
    operation: str
    on: Reference | None = None
    reconnect: float | None = None


class Workload(Declaration):
    kind: Literal["workload"] = "workload"
    is_implied: bool = False
    """Whether it is the default workload of a client."""
    cluster: Reference
    client: Reference
    clients: Expression | None = None
    """Of a ramp, the larger end if the compiler knows it, and else the last."""
    client_ramp: Rate | None = None
    rate: Rate | None = None
    think: Expression | None = None
    mix: tuple[tuple[str, float], ...] = ()
    keys: Keys | None = None
    values: Values | None = None
    steps: TransactionSteps | None = None
    operations: Expression | None = None
    timeout: Expression | None = None
    nodes: Expression | None = None
    """The target nodes, or None for all nodes."""
    processes: Expression | None = None
    subscribers: tuple[Subscribers, ...] = ()

    def default_clients(self, cluster: Declaration | None) -> int:
        """Return its clients without a `clients` line, on a system that planc starts."""
        names = cluster.node_names if isinstance(cluster, Cluster) else ()
        count = len(names) if self.nodes is None else _most_nodes(self.nodes, names)
        return default_clients(max(count, 1), is_counted=self.operations is not None)


def _most_nodes(nodes: Expression, names: Sequence[str]) -> int:
    """Return the size of a set of a cluster's nodes, or a bound if only a run knows it."""
    match nodes:
        case NodeReference() | Apply(function="leader" | "first" | "last"):
            return 1
        case Apply(function="any_of", arguments=(Constant(type="number", value=int(count)), _)):
            return count
        case Apply(function="group" | "joined", arguments=parts):
            others = (each for each in parts if not isinstance(each, NodeReference))
            count = len(_named_nodes(nodes)) + sum(_most_nodes(each, names) for each in others)
            return min(count, len(names))
        case Apply(function="leaving_out", arguments=(removed, Reference(means="cluster"))):
            return len({*names} - _named_nodes(removed))
    return len(names)


def _named_nodes(nodes: Expression) -> set[str]:
    match nodes:
        case Apply(function="group" | "joined", arguments=parts) | ListOf(items=parts):
            return {each.name for each in parts if isinstance(each, NodeReference)}
    return {nodes.name} if isinstance(nodes, NodeReference) else set()


class Suite(Declaration):
    """A workload that runs a test command."""

    kind: Literal["suite"] = "suite"
    cluster: Reference
    command: Expression
    env: tuple[tuple[str, Expression], ...] = ()
    timeout: Expression | None = None


# --- faults, mocks, state machines --------------------------------------------------------------


class FaultDeclaration(Declaration):
    kind: Literal["fault"] = "fault"
    parameters: tuple[str, ...]
    body: tuple[Statement, ...]
    place: Place | None = None
    """Where its statements must be used, or None if they work anywhere."""
    watched: tuple[str, ...] = ()
    """The parameters that are the only changing part of a condition such as `eventually`."""
    repeated: tuple[str, ...] = ()
    """The parameters that are used inside `repeat every`."""


class Forwarding(Item):
    """The cluster that answers a request in place of a mock."""

    cluster: Reference
    port: str | None


class MockReply(Item):
    probability: float | None
    status: Expression | Forwarding
    json_body: Expression | None = None
    text: Expression | None = None
    headers: tuple[tuple[Expression, Expression], ...] = ()
    after: Expression | None = None
    cut: float | None = None
    """The share of the body that is sent before the connection is closed."""
    times: Expression | None = None
    """The number of requests that get it, if that is not one."""


class MockRoute(Item):
    method: str
    path: Constant
    replies: tuple[MockReply, ...]
    per: Expression | None = None
    """Requests with the same value share a place in the sequence."""


class Mock(Declaration):
    kind: Literal["mock"] = "mock"
    port: int | None = None
    routes: tuple[MockRoute, ...]
    fallback: Forwarding | None = None


class Transition(Item):
    sources: tuple[str, ...]
    target: str
    event: str


class StateMachine(Declaration):
    kind: Literal["machine"] = "machine"
    service: Reference | None = None
    cluster: Reference | None = None
    client: Reference
    state: Expression | None = None
    initial: str | None = None
    transitions: tuple[Transition, ...]


class SessionStep(Item):
    """A query of one session. `returns` is the result that indicates the anomaly."""

    session: str
    query: Expression
    returns: Expression | None = None


class Interleaving(Item):
    title: str
    given: tuple[Expression, ...] = ()
    turns: tuple[SessionStep, ...]


class Schedule(Declaration):
    kind: Literal["schedule"] = "schedule"
    interleavings: tuple[Interleaving, ...]


AnyDeclaration = (
    Let
    | Service
    | Cluster
    | Client
    | Workload
    | Suite
    | FaultDeclaration
    | Mock
    | StateMachine
    | Schedule
)
