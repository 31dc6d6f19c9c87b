"""Builder functions with which generated test modules declare services, clusters, clients and
workloads.

Each returns an immutable entity.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from planc_runtime.interfaces.container import Container
from planc_runtime.interfaces.targets import Pods, Release
from planc_runtime.plan.declarations.compose_reference import ComposeReference
from planc_runtime.plan.declarations.dialogues import DialogueStep
from planc_runtime.plan.declarations.entities import (
    BinaryNeed,
    Client,
    ClientTls,
    Cluster,
    Forwarding,
    GeneratorSpec,
    Hook,
    Interleaving,
    Keys,
    Metrics,
    Mock,
    MockReply,
    MockRoute,
    ModuleNeed,
    Nodes,
    NormalLinks,
    Operation,
    Plan,
    PlantedBug,
    Ramp,
    Ready,
    Schedule,
    Service,
    SessionStep,
    StateMachine,
    Status,
    Steps,
    Stop,
    Subscribers,
    Suite,
    Token,
    Transition,
    Values,
    Workload,
)
from planc_runtime.plan.declarations.lifecycle_settings import Args, Dependency, Job, RestartPolicy
from planc_runtime.plan.declarations.requests import Request
from planc_runtime.plan.expressions.compound_expr import Either
from planc_runtime.plan.expressions.expr import Expr, Var
from planc_runtime.plan.location import caller_location
from planc_runtime.plan.modules.module_version import require_current
from planc_runtime.plan.statements.actions import Action
from planc_vocabulary.operation_semantics import parse_meaning


def plan(
    title: str,
    *,
    source: str,
    owner: str = "",
    tags: Sequence[str] = (),
    severity: str = "medium",
    about: str = "",
    seed: int | None = None,
    simulator: int | None = None,
    stress: bool | None = None,
    version: int | None = None,
) -> Plan:
    """Declare the plan that a module was generated from, and the module's format version."""
    location = caller_location()
    require_current(location.file, source, version)
    return Plan(
        title, source, owner, tuple(tags), severity, about, seed, location, simulator, stress
    )


def binary(
    name: str, wheel: str | None = None, package: str | None = None, path: str | None = None
) -> BinaryNeed:
    """Declare a program that a service needs, and its source."""
    return BinaryNeed(name, wheel, package, path)


def module(name: str, wheel: str | None = None) -> ModuleNeed:
    """Declare a Python module that a service needs, and the wheel that provides it."""
    return ModuleNeed(name, wheel)


def ready(probe: Request | Action, has: Any = None, within: Any = 10.0) -> Ready:
    """Declare a readiness probe and its deadline in seconds."""
    return Ready(probe, has, within)


def status(request: Request | Action, returns: Any = None) -> Status:
    """Declare the request that reads a node's status."""
    return Status(request, returns)


def metrics(request: Request, every: Any = 1.0) -> Metrics:
    """Declare a node's Prometheus endpoint and the scrape interval in seconds."""
    return Metrics(request, every)


def stop(signal: str = "SIGTERM", kill_after: Any = 5.0) -> Stop:
    """Declare the signal that stops a node, and the grace period in seconds before it is killed."""
    return Stop(signal, kill_after, declared=True)


def plant(
    sentence: str,
    env: Mapping[str, Any] | None = None,
    args: Any = None,
    params: Mapping[str, Any] | None = None,
) -> PlantedBug:
    """Declare a planted bug and the settings that enable it."""
    return PlantedBug(sentence, env or {}, args, params or {})


def hook(request: Request, undo: Request | None = None) -> Hook:
    """Declare a fault as a command or an HTTP request, and the one that heals it."""
    return Hook(request, undo)


def service(
    name: str,
    *,
    folder: str,
    command: Any = None,
    python: str | None = None,
    build_command: Any = None,
    cwd: Any = None,
    env: Mapping[str, Any] | None = None,
    env_files: Sequence[str] = (),
    files: Mapping[str, Any] | None = None,
    copies: Mapping[str, str] | None = None,
    modes: Mapping[str, str] | None = None,
    ports: Mapping[str, int] | None = None,
    tls: Sequence[str] = (),
    params: Mapping[str, Any] | None = None,
    needs: Sequence[Any] = (),
    ready: Ready | None = None,
    status: Status | None = None,
    metrics: Metrics | None = None,
    roles: Mapping[str, Any] | None = None,
    setup: Any = None,
    user: Any = None,
    stop: Stop | None = None,
    plants: Mapping[str, PlantedBug] | None = None,
    hooks: Mapping[str, Request | Hook] | None = None,
    mortal: bool = False,
    sandbox: bool = False,
    after_ready: Callable[[Expr], Any] | None = None,
    job: Job | None = None,
    restart: RestartPolicy | None = None,
    container: Container | None = None,
    compose: ComposeReference | None = None,
    setup_reuse: Sequence[str] = (),
    args: Sequence[Args] = (),
    one_by_one: bool = False,
) -> Service:
    """Declare how one node runs. `folder` is the directory of the declaring file."""
    return Service(
        name,
        folder,
        command=command,
        python=python,
        build_command=build_command,
        cwd=cwd,
        env=env or {},
        env_files=tuple(env_files),
        files=files or {},
        copies=copies or {},
        modes=modes or {},
        ports=ports or {},
        tls=tuple(tls),
        params=params or {},
        needs=tuple(needs),
        ready=ready,
        status=status,
        metrics=metrics,
        roles=roles or {},
        setup=setup,
        setup_reuse=tuple(setup_reuse),
        user=user,
        stop=stop or Stop(),
        plants=plants or {},
        hooks=hooks or {},
        mortal=mortal,
        sandbox=sandbox,
        args=tuple(args),
        one_by_one=one_by_one,
        job=job,
        restart=restart or RestartPolicy(),
        container=container,
        compose=compose,
        after_ready=after_ready,
        location=caller_location(),
    )


def nodes(
    count: Any,
    service: Service,
    name: str | None = None,
    zone: str | None = None,
    spare: bool = False,
) -> Nodes:
    """Declare some nodes of a service; spare ones are placed but not started."""
    return Nodes(count, service, name, zone, spare)


def links(delay: Any = 0.0, jitter: Any = 0.0, loss: Any = 0.0, rate: Any = None) -> NormalLinks:
    """Declare a cluster's fault-free network. Units are seconds, a ratio and bits per second."""
    return NormalLinks(delay, jitter, loss, rate)


def cluster(
    name: str,
    *members: Nodes,
    set: Mapping[str, Any] | None = None,
    links: NormalLinks | None = None,
    retransmit: Any = None,
    after_ready: Callable[[Expr], Any] | None = None,
    depends: Sequence[Dependency] = (),
    aliases: Sequence[str] = (),
    pods: Pods | None = None,
    release: Release | None = None,
    addresses: Sequence[Any] = (),
    node_aliases: Sequence[Sequence[str]] = (),
) -> Cluster:
    """Declare the nodes of a cluster. `set` overrides parameters of their services."""
    return Cluster(
        name,
        members,
        set or {},
        links,
        retransmit,
        after_ready,
        tuple(depends),
        tuple(aliases),
        pods,
        release,
        tuple(addresses),
        node_aliases=node_aliases,
    )


def operation(
    name: str,
    parameters: Sequence[str],
    action: Request | None = None,
    returns: Any = None,
    fails_when: Any = None,
    unknown_when: Any = None,
    means: str | None = None,
    only_when: Any = None,
    resume: Any = None,
    resume_from: Any = None,
    dialogue: Sequence[DialogueStep] = (),
    unique: Sequence[str] = (),
) -> Operation:
    """Declare one operation of a client.

    `means` gives the semantics where the names do not imply them, such as "write(key, value)" for
    `book(room, guest)`.
    """
    parsed_meaning = None if means is None else parse_meaning(means)
    return Operation(
        name,
        tuple(parameters),
        action,
        returns,
        fails_when,
        unknown_when,
        parsed_meaning,
        only_when,
        resume,
        resume_from,
        tuple(dialogue),
        tuple(unique),
    )


def client(
    name: str,
    *,
    over: str,
    folder: str = "",
    port: str | None = None,
    operations: Sequence[Operation] = (),
    python: str | None = None,
    fail_on: Sequence[str] = (),
    unknown_on: Sequence[str] = (),
    timeout: Any = 5.0,
    route: str = "sticky",
    headers: Mapping[str, Any] | None = None,
    connect: Mapping[str, Any] | None = None,
    isolation: Any = None,
    tls: ClientTls | None = None,
    token: Token | None = None,
    ok_on: Sequence[str] = (),
    absent_on: Sequence[str] = (),
    absent_when: Any = None,
    lease: float | None = None,
    cookies: bool = False,
    program: Any = None,
    has_sessions: bool = False,
) -> Client:
    """Declare a client of a cluster."""
    for status in absent_on:
        has_status = Var("code") == int(status)
        absent_when = has_status if absent_when is None else Either(has_status, absent_when)
    return Client(
        name,
        over,
        folder,
        port,
        {operation.name: operation for operation in operations},
        python,
        tuple(fail_on),
        tuple(unknown_on),
        timeout,
        route,
        headers or {},
        connect or {},
        isolation,
        tls,
        token,
        location=caller_location(),
        ok_on=tuple(ok_on),
        absent_when=absent_when,
        lease=lease,
        cookies=cookies,
        program=program,
        has_sessions=has_sessions,
    )


def tls(name: Any = None, version: str | None = None, shows: str | None = None) -> ClientTls:
    """Declare a client's TLS settings: its certificate and its protocol version."""
    return ClientTls(name, version, shows)


def token(
    client: Client, operation: str, *arguments: Any, once: bool = False, bearer: bool = False
) -> Token:
    """Declare the operation that returns an authentication token for another client."""
    return Token(client, operation, arguments, once, bearer)


def ramp(start: Any, end: Any, over: Any) -> Ramp:
    """Change a rate or a number of clients linearly over a number of seconds."""
    return Ramp(start, end, over)


def keys(
    n: Any, distribution: str = "uniform", parameter: Any = None, name: str | None = None
) -> Keys:
    """Declare the keys of a workload. Workloads that use the same name share their keys."""
    return Keys(n, distribution, parameter, name)


def steps(low: Any, high: Any, **shares: float) -> Steps:
    """Declare how many steps transactions have, and the shares of read, append and write."""
    return Steps(low, high, shares)


def unique() -> Values:
    """Write a different short value with every operation."""
    return Values()


def sized(low: Any, high: Any = None) -> Values:
    """Write values of a size in bytes."""
    return Values(low, high)


def generated(*, like: Any = None, unlike: Any = None, python: str | None = None) -> Values:
    """Write values that a schema accepts or rejects, or that a Python generator produces."""
    return Values(described=generator_spec(like, unlike, python))


def generator_spec(like: Any, unlike: Any, python: str | None) -> GeneratorSpec:
    if python is not None:
        return GeneratorSpec("python", python)
    return GeneratorSpec("like", like) if unlike is None else GeneratorSpec("unlike", unlike)


def subscribers(
    count: Any,
    client: Client,
    operation: str,
    *,
    on: Cluster | None = None,
    reconnect: float | None = None,
) -> Subscribers:
    """Describe the subscribers of each key of a workload. `reconnect` is in seconds."""
    return Subscribers(count, client, operation, on, reconnect)


def workload(
    name: str,
    *,
    on: Cluster,
    client: Client,
    clients: Any = None,
    rate: Any = None,
    think: Any = None,
    mix: Mapping[str, Any] | None = None,
    keys: Keys | None = None,
    values: Values | None = None,
    steps: Steps | None = None,
    operations: Any = None,
    timeout: Any = None,
    nodes: Any = None,
    processes: Any = 1,
    subscribers: Sequence[Subscribers] = (),
) -> Workload:
    """Declare a workload. It is open-loop if it has a rate."""
    return Workload(
        name,
        on,
        client,
        clients=clients,
        subscribers=tuple(subscribers),
        rate=rate,
        think=think,
        mix=mix or {},
        keys=keys,
        values=values,
        steps=steps,
        operations=operations,
        timeout=timeout,
        location=caller_location(),
        nodes=nodes,
        processes=processes,
    )


def suite(
    name: str,
    *,
    on: Cluster,
    command: Any,
    env: Mapping[str, Any] | None = None,
    timeout: Any = None,
) -> Suite:
    """Declare a workload that runs a test command."""
    return Suite(name, on, command, env or {}, timeout)


def reply(
    status: Any,
    json: Any = None,
    text: Any = None,
    headers: Mapping[str, Any] | None = None,
    after: Any = 0.0,
    probability: Any = None,
    cut: float | None = None,
    times: Any = 1,
) -> MockReply:
    """Declare a response of a mock."""
    return MockReply(status, json, text, headers or {}, after, probability, cut, times)


def forward_to(cluster: Cluster, port: str | None = None) -> Forwarding:
    """Let a cluster answer a request in place of a mock."""
    return Forwarding(cluster, port)


def route(method: str, path: str, *replies: MockReply, per: Any = None) -> MockRoute:
    """Declare the responses of a mock to one method and path."""
    return MockRoute(method, path, replies, per)


def mock(
    name: str,
    routes: Sequence[MockRoute],
    port: int | None = None,
    fallback: Forwarding | None = None,
) -> Mock:
    """Declare a mock service."""
    return Mock(name, tuple(routes), port, fallback)


def transition(sources: str | Sequence[str], target: str, by: str) -> Transition:
    """Declare a state transition and the event that triggers it."""
    found = (sources,) if isinstance(sources, str) else tuple(sources)
    return Transition(found, target, by)


def machine(
    name: str,
    *,
    client: Client,
    transitions: Sequence[Transition],
    on: Cluster | None = None,
    of: Service | None = None,
    state: Any = None,
    initial: str | None = None,
) -> StateMachine:
    """Declare a state machine to explore."""
    return StateMachine(name, client, tuple(transitions), on, of, state, initial)


def turn(session: str, query: Any, returns: Any = None) -> SessionStep:
    """Declare a step of a schedule."""
    return SessionStep(session, query, returns)


def interleaving(title: str, *turns: SessionStep, given: Sequence[Any] = ()) -> Interleaving:
    """Declare the steps that show one anomaly. The `given` queries run first."""
    return Interleaving(title, turns, tuple(given))


def schedule(name: str, *interleavings: Interleaving) -> Schedule:
    """Declare the interleavings that `play` runs."""
    return Schedule(name, interleavings)
