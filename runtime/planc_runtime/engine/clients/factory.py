"""Client factory, which binds the expressions of a declared client and finds its endpoints."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from itertools import takewhile
from typing import TYPE_CHECKING, Any

from planc_runtime.clients import spec as clients
from planc_runtime.clients.http_auth import Login, TokenAuthTransport
from planc_runtime.clients.redis import RedisTransport
from planc_runtime.engine.clients.prepared_requests import form_of, redis_encoder
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.templates import (
    number,
    plain,
    render_argv,
    render_template,
    render_templates,
)
from planc_runtime.engine.usercode.dispatcher import TESTER
from planc_runtime.errors import CannotRun
from planc_runtime.history.http_not_found import can_be_absent
from planc_runtime.plan.builtin_functions import uses_tls
from planc_runtime.plan.compiled_expr import compile_expr, compile_unguarded
from planc_runtime.plan.compound_expr import Text
from planc_runtime.plan.entities import Client, Operation, Ramp, Service, Workload
from planc_runtime.plan.expr import value_of
from planc_runtime.plan.requests import (
    NOTHING,
    Command,
    Http,
    Line,
    ProtocolRequest,
    Query,
    Redis,
    Request,
    Transaction,
)
from planc_runtime.plan.scope import Scope
from planc_runtime.plan.status_codes import statuses_in
from planc_runtime.workloads import spec as loads

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


def client_spec(
    client: Client, stage: Stage, timeout: Any = None, part: int = 0, host: str = TESTER
) -> clients.ClientSpec:
    """Bind a client's expressions. Raises CannotRun if its Python class cannot be found."""
    scope = stage.scope()
    folders = stage.folders(client.folder)
    given = client.connect
    spec = clients.ClientSpec(
        name=client.name,
        over=client.over,
        operations={
            name: _operation(op, scope, client.absent_when)
            for name, op in client.operations.items()
        }
        if client.over != "python"
        else {name: _shape(op) for name, op in client.operations.items()},
        timeout=number(client.timeout if timeout is None else timeout, scope),
        route=client.route,
        fail_on=frozenset(client.fail_on),
        unknown_on=frozenset(client.unknown_on),
        ok_on=frozenset(client.ok_on),
        headers={} if client.token else render_templates(client.headers, scope),
        transport=_transport(client, stage),
        connect=lambda names: {
            name: value_of(value, Scope(names, scope.view)) for name, value in given.items()
        },
        isolation=None if client.isolation is None else render_template(client.isolation, scope),
    )
    if client.python is not None:
        spec = stage.authors.client(spec, client.python, folders, part, host)
    return stage.controls.intercepted(spec, client)


def _transport(client: Client, stage: Stage) -> Callable[[clients.ClientSpec], Any] | None:
    """Return the factory of the client's transport, or None for its protocol's default."""
    if client.token is not None:
        return partial(TokenAuthTransport, login=_login(client, stage))
    served = (node for nodes in stage.clusters.values() for node in served_by(client, nodes))
    if client.over == "redis" and any(_enables_redis_cluster(node.service) for node in served):
        return partial(RedisTransport, cluster=True)
    return None


def _enables_redis_cluster(service: Service) -> bool:
    """Return whether a service runs Redis Cluster. Other servers are not sent CLUSTER SLOTS."""
    texts = (service.command, *service.files.values())
    pieces = (
        each for text in texts for each in (text.pieces if isinstance(text, Text) else [text])
    )
    return any(isinstance(each, str) and "cluster-enabled" in each for each in pieces)


def _login(client: Client, stage: Stage) -> Login:
    """Bind the call that obtains a client's token."""
    token, scope = client.token, stage.scope()
    assert token is not None
    return Login(
        client_spec(token.client, stage),
        token.operation,
        tuple(value_of(each, scope) for each in token.arguments),
        lambda said: render_templates(client.headers, scope.with_names(token=said)),
    )


def _shape(operation: Operation) -> clients.OperationSpec:
    return clients.OperationSpec(operation.name, operation.parameters)


def _operation(operation: Operation, scope: Scope, absent: Any = None) -> clients.OperationSpec:
    method = operation.action.method if isinstance(operation.action, Http) else None
    absent = absent if can_be_absent(operation.meaning.verb, method) else None
    conditions = (operation.returns, operation.fails_when, operation.unknown_when, absent)
    reads = [None if each is None else compile_expr(each, scope.view) for each in conditions]
    returns, fails_when, unknown_when, absent_when = (each and each[0] for each in reads)
    used_names = [frozenset() if each is None else each[1] for each in reads]
    return clients.OperationSpec(
        operation.name,
        operation.parameters,
        build=None if operation.action is None else _builder(operation.action, scope),
        returns=returns,
        fails_when=fails_when,
        unknown_when=unknown_when,
        absent_when=absent_when,
        means=operation.meaning,
        used_names=None if None in used_names else frozenset().union(*filter(None, used_names)),
        template=form_of(operation.action, operation.parameters, scope)
        if isinstance(operation.action, Http)
        else None,
        words=redis_encoder(operation.action, operation.parameters)
        if isinstance(operation.action, Redis)
        else None,
        value_statuses=statuses_in(operation.returns),
        fast_returns=None if operation.returns is None else compile_unguarded(operation.returns),
    )


def _builder(action: Request, scope: Scope) -> Callable[[clients.Scope], clients.Request]:
    def build(names: clients.Scope) -> clients.Request:
        inner = Scope(names, scope.view)
        match action:
            case Http():
                return _http(action, inner)
            case Redis():
                return clients.RedisCommand(tuple(value_of(word, inner) for word in action.words))
            case Query(texts=texts):
                made = (partial(statement, text, scope) for text in texts)
                return clients.Queries(tuple(made))
            case Transaction():
                return clients.TransactionSteps(action.operations)
            case Line():
                return clients.Line(render_template(action.text, inner))
            case Command():
                return clients.Command(render_argv(action.text, inner))
            case ProtocolRequest(form=form, arguments=arguments):
                return clients.ProtocolRequest(form, tuple(plain(arguments, inner)))
        raise CannotRun(f"a client cannot send {type(action).__name__}")

    return build


def statement(text: Any, scope: Scope, names: clients.Scope) -> clients.Statement:
    """Return a SQL statement with its bound parameters."""
    inner = Scope(names, scope.view)
    pieces, values = [""], []
    for piece in text.pieces if isinstance(text, Text) else (text,):
        if isinstance(piece, str):
            pieces[-1] += piece
        else:
            values.append(plain(piece, inner))
            pieces.append("")
    return clients.Statement(tuple(pieces), tuple(values))


def _http(action: Http, scope: Scope) -> clients.HttpRequest:
    return clients.HttpRequest(
        render_template(action.method, scope),
        render_template(action.path, scope),
        render_templates(action.headers, scope),
        json=None if action.json is NOTHING else plain(action.json, scope),
        body=None if action.body is None else render_template(action.body, scope),
        has_json=action.json is not NOTHING,
    )


def served_by(client: Client, nodes: Sequence[ClusterNode]) -> list[ClusterNode]:
    """Return the nodes of a cluster that a client can use.

    Two services may use the same port name. The first node with the client's port is selected,
    along with the nodes that run the same program, such as a primary and its replicas.
    """
    having = [node for node in nodes if client.port is None or client.port in node.placement.ports]
    if client.port is None or not having:
        return having
    kind = _program(having[0].service)
    return [node for node in having if _program(node.service) == kind]


def _program(service: Service) -> object:
    """Return the identity of a service's program: its command up to the first option."""
    if service.python is not None:
        return service.folder, service.python
    command = service.command.pieces[0] if isinstance(service.command, Text) else service.command
    first = command.split() if isinstance(command, str) else []
    return tuple(takewhile(lambda word: not word.startswith("-"), first)) or service.name


def endpoints(client: Client, nodes: Sequence[ClusterNode], stage: Stage) -> list[clients.Endpoint]:
    """Return an endpoint for every node that has the client's port, including spare nodes."""
    found = []
    named = client.tls and client.tls.name
    name = None if named is None else render_template(named, stage.scope())
    for node in nodes:
        ports = node.placement.ports
        if client.port is None or client.port in ports:
            port = ports[client.port] if client.port else next(iter(ports.values()), None)
            leads = partial(_leads, node) if "leader" in node.service.roles else None
            data = str(node.placement.data)
            secured = client.tls is not None or uses_tls(node, client.port)
            terms = stage.papers.of_client(client, name) if secured else None
            found.append(clients.Endpoint(node.name, node.host, port, node.ip6, leads, data, terms))
    if not found:
        raise CannotRun(f"no node has the port {client.port!r} of client {client.name!r}")
    return found


def _leads(node: ClusterNode) -> bool:
    return node.role == "leader"


def load_spec(workload: Workload, stage: Stage, rate: Any = None) -> loads.LoadSpec:
    """Evaluate all settings of a workload."""
    scope = stage.scope()
    declared = workload.client.operations
    mix = workload.mix or dict.fromkeys(declared, 1.0)
    if missing := [name for name in mix if name not in declared]:
        raise CannotRun(f"client {workload.client.name!r} has no operation {missing[0]!r}")
    shares = {name: number(share, scope) for name, share in mix.items()}
    total = sum(shares.values()) or 1.0
    timeout = workload.client.timeout if workload.timeout is None else workload.timeout
    limit = workload.operations
    return loads.LoadSpec(
        workload.name,
        {name: _drawn(declared[name]) for name in shares},
        {name: share / total for name, share in shares.items()},
        clients=int(number(workload.clients, scope)),
        rate=_ramp(workload.rate if rate is None else rate, scope),
        think=0.0 if workload.think is None else number(workload.think, scope),
        keys=_keys(workload, scope),
        values=_values(workload, scope),
        steps=_steps(workload, scope),
        limit=None if limit is None else int(number(limit, scope)),
        timeout=number(timeout, scope),
    )


def _drawn(operation: Operation) -> loads.OperationShape:
    return loads.OperationShape(operation.name, operation.parameters, operation.meaning)


def _ramp(rate: Any, scope: Scope) -> loads.Ramp | None:
    match rate:
        case None:
            return None
        case Ramp():
            ends = number(rate.start, scope), number(rate.end, scope)
            return loads.Ramp(*ends, number(rate.over, scope))
        case _:
            steady = number(rate, scope)
            return loads.Ramp(steady, steady)


def _keys(workload: Workload, scope: Scope) -> loads.KeySpace:
    keys = workload.keys
    if keys is None:
        return loads.KeySpace(10)
    count = int(number(keys.count, scope))
    if keys.parameter is None:
        return loads.KeySpace(count, keys.distribution, name=workload.key_name)
    parameter = number(keys.parameter, scope)
    return loads.KeySpace(count, keys.distribution, parameter, workload.key_name)


def _values(workload: Workload, scope: Scope) -> loads.ValueShape:
    values = workload.values
    if values is None or values.low is None:
        return loads.ValueShape()
    low = int(number(values.low, scope))
    high = None if values.high is None else int(number(values.high, scope))
    return loads.ValueShape(low, high)


def _steps(workload: Workload, scope: Scope) -> loads.StepShape:
    """Return the shape of transactions, which by default mix all operations that the client
    allows.
    """
    said, usual = workload.steps, loads.StepShape()
    operations = workload.client.operations
    shares = dict(said.shares) if said is not None else {}
    if not shares:
        done = [op.action for op in operations.values() if isinstance(op.action, Transaction)]
        verbs = sorted({operations[name].meaning.verb for each in done for name in each.operations})
        shares = dict.fromkeys(verbs, 1 / len(verbs)) if verbs else dict(usual.shares)
    if said is None:
        return loads.StepShape(shares=shares)
    return loads.StepShape(int(number(said.low, scope)), int(number(said.high, scope)), shares)
