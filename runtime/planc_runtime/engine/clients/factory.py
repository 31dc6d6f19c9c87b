"""Factory that turns a plan's client declarations into runnable clients with their endpoints."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import count, takewhile
from typing import TYPE_CHECKING, Any

from planc_host.bundled_libraries import BUNDLED_FOLDER, STALE_REPLICAS, STAND_INS
from planc_runtime.clients import spec as clients
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.request_text import built_text, credentials_among
from planc_runtime.clients.spec import Endpoint
from planc_runtime.engine.clients.prepared_requests import (
    form_of,
    protocol_request_builder,
    redis_encoder,
)
from planc_runtime.engine.clients.second_logins import SecondLogins
from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.nodes.certificates import Certificates
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import (
    number,
    plain,
    render_argv,
    render_headers,
    render_template,
)
from planc_runtime.engine.nodes.topology import TESTER, Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.errors import CannotRun
from planc_runtime.history.http_not_found import can_be_absent
from planc_runtime.interfaces.node import command_of, environment_of
from planc_runtime.plan.declarations.entities import Client, Operation, Service, Token
from planc_runtime.plan.declarations.flows import Flow
from planc_runtime.plan.declarations.requests import (
    NOTHING,
    Command,
    Http,
    Line,
    ProtocolRequest,
    Python,
    Query,
    Redis,
    Request,
    Transaction,
)
from planc_runtime.plan.expressions.compiled_expr import compile_expr, compile_unguarded
from planc_runtime.plan.expressions.compound_expr import Text
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.expressions.status_code_extraction import statuses_in
from planc_runtime.plan.expressions.written_cells import inserted_items, inserted_value
from planc_runtime.plan.functions.builtin_functions import reads_cookie, uses_tls
from planc_runtime.plan.values.excerpts import excerpt
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.port_selection import declares, having_port, port_number
lazy from planc_runtime.clients.credentials import logins_of
lazy from planc_runtime.clients.login import shared_login
lazy from planc_runtime.clients.login.http_auth import Login, TokenAuthTransport
lazy from planc_runtime.clients.login.shared_login_transport import LoginUse, SharedLoginTransport
lazy from planc_runtime.clients.redis.transport import RedisTransport
lazy from planc_runtime.clients.routing import hang_ups
lazy from planc_runtime.engine.clients.cookie_headers import with_cookie_headers
lazy from planc_runtime.engine.clients.dialogue_binding import bound_dialogue
lazy from planc_runtime.engine.clients.flow_binding import with_flows
lazy from planc_runtime.engine.clients.program_binding import program_transport
lazy from planc_runtime.engine.clients.sent_operations import is_read

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.clients.login.shared_login import SharedLogin
    from planc_runtime.clients.routing.hang_ups import HangUps
    from planc_runtime.engine.clients.earlier_data import EarlierData

_REFUSAL_WAIT = 0.25
"""Many servers write the body of a response just after its head."""


@dataclass(frozen=True, slots=True)
class ClientFactory:
    """Factory of runnable clients and their endpoints."""

    topology: Topology
    context: EvalContext
    user_code: UserCode
    controls: ControlHooks
    certificates: Certificates
    config: ScenarioConfig
    second_logins: SecondLogins
    earlier_data: dict[Client, EarlierData] = field(default_factory=dict)
    shared_logins: dict[tuple[Client, str, str], SharedLogin] = field(default_factory=dict)
    """The login of each distinct `auth once call`."""
    _bindings: Iterator[int] = field(default_factory=count)
    _hang_ups: dict[Client, HangUps] = field(default_factory=dict)

    def client_spec(
        self, client: Client, timeout: Any = None, part: int = 0, host: str | None = None
    ) -> clients.ClientSpec:
        """Bind a client's expressions. Raises CannotRun if its Python class cannot be found.

        `host` is the origin of a `call`.
        """
        scope = self.context.scope()
        folders = self.user_code.folders(client.folder)
        given = client.connect
        operations = {
            name: _operation(op, scope, client.absent_when)
            if client.over != "python" or isinstance(op.action, Flow)
            else _shape(op)
            for name, op in client.operations.items()
        }
        if timeout is not None:
            operations = {name: replace(op, timeout=None) for name, op in operations.items()}
        if client.cookies:
            operations = {k: with_cookie_headers(client, op, scope) for k, op in operations.items()}
        if any(isinstance(each.action, Flow) for each in client.operations.values()):
            draws = self.context.rng("flows", next(self._bindings))
            operations = with_flows(client, operations, scope, draws)
        seconds = number(client.timeout if timeout is None else timeout, scope)
        spec = clients.ClientSpec(
            name=client.name,
            over=client.over,
            operations=operations,
            cookies=client.cookies,
            added=self.config.added,
            errors=self.config.errors if host is None else None,
            refusal_wait=min(_REFUSAL_WAIT, seconds / 4),
            filter=self.earlier_data[client].filtered if client in self.earlier_data else None,
            hang_ups=self._hang_ups_of(client),
            reply_cuts=self.topology.watched_cuts() if client.over == "http" else None,
            timeout=seconds,
            route=client.route,
            declares_owners=client.declares_owners,
            fail_on=frozenset(client.fail_on),
            unknown_on=frozenset(client.unknown_on),
            ok_on=frozenset(client.ok_on),
            headers={} if client.token else render_headers(fixed_headers(client), scope),
            transport=self._transport(client, host),
            connect=lambda names: {
                name: value_of(value, Scope(names, scope.view)) for name, value in given.items()
            },
            isolation=None
            if client.isolation is None
            else render_template(client.isolation, scope),
        )
        if client.python is not None:
            spec = self.user_code.client(spec, client.python, folders, part, host or TESTER)
        return self.controls.intercepted(spec, client)

    def request_text(self, client: Client, name: str, args: Sequence[Any]) -> str:
        """Build a past request again. The text is empty if its arguments do not suffice."""
        if (spec := self._rebuilt(client, name)) is None:
            return ""
        arguments = dict(zip(spec.parameters, args, strict=False))
        return excerpt(built_text(spec, arguments), is_request=True)

    def credentials(self, client: Client, name: str, calls: Iterable[Sequence[Any]]) -> set[str]:
        """Return the credentials among the arguments of past calls of one operation."""
        if (spec := self._rebuilt(client, name)) is None:
            return set()
        named = (dict(zip(spec.parameters, args, strict=False)) for args in calls)
        return {each for arguments in named for each in credentials_among(spec, arguments)}

    def _rebuilt(self, client: Client, name: str) -> clients.OperationSpec | None:
        """Return an operation whose requests can be built again without running a user's code."""
        declared = client.operations.get(name)
        if declared is None or client.over == "python":
            return None
        return _operation(declared, self.context.scope())

    def _hang_ups_of(self, client: Client) -> HangUps | None:
        if "hang_up" not in self.config.declaration.facts.faults:
            return None
        rng = partial(self.context.rng, "hang up", client.name)
        found = self._hang_ups.setdefault(
            client, hang_ups.HangUps(self.topology.hang_up_switches, rng)
        )
        for node in self.topology.nodes():
            found.switches_of(node.host, port_number(node.placement.ports, client.port))
        return found

    def _transport(
        self, client: Client, host: str | None
    ) -> Callable[[clients.ClientSpec], Any] | None:
        """Return the factory of the client's transport, or None for its protocol's default."""
        if client.program is not None:
            return program_transport(client, self.context.scope(), self.config, self.topology.world)
        if client.token is not None and client.token.once:
            return partial(SharedLoginTransport, use=self._shared_login(client, client.token, host))
        if client.token is not None:
            return partial(TokenAuthTransport, login=self._login(client, host))
        served = (
            node for nodes in self.topology.clusters.values() for node in served_by(client, nodes)
        )
        if client.over == "redis" and any(enables_redis_cluster(node.service) for node in served):
            return partial(RedisTransport, cluster=True)
        return None

    def _shared_login(self, client: Client, token: Token, host: str | None) -> LoginUse:
        """Bind a client to its login. `host` is the origin of a `call`."""
        context, record = self.context, self.second_logins
        arguments = tuple(plain(each, context.scope()) for each in token.arguments)
        key = token.client, token.operation, repr(arguments)
        if key not in self.shared_logins:
            spec, rng = self.client_spec(token.client), context.rng("login", token.client.name)
            self.shared_logins[key] = shared_login.SharedLogin(
                spec, token.operation, arguments, context.now, rng
            )

        def headers(value: Any) -> dict[str, str]:
            given = render_headers(fixed_headers(client), context.scope().with_names(token=value))
            is_bearer = token.bearer and isinstance(value, str)
            return {"Authorization": f"Bearer {value}", **given} if is_bearer else given

        return LoginUse(
            self.shared_logins[key],
            headers,
            frozenset(name for name in client.operations if is_read(client, name)),
            partial(self._login_endpoints, client, token.client),
            is_step=host is not None,
            may_be_lost=record.may_be_lost,
            on_used=partial(record.record_login, client, host),
            on_rejected=partial(record.record_rejection, client),
        )

    def _login_endpoints(self, client: Client, login: Client) -> list[Endpoint]:
        """Return the nodes of a login client that names another port than its user."""
        if login.port is None or login.port == client.port:
            return []
        nodes = [
            each for each in self.topology.nodes() if declares(each.placement.ports, login.port)
        ]
        first = [each for each in nodes if each.cluster == nodes[0].cluster]
        return self.entrances(login, first) if first else []

    def _login(self, client: Client, host: str | None) -> Login:
        """Bind the call that obtains a client's token."""
        token, scope = client.token, self.context.scope()
        assert token is not None
        login, headers = token.client.operations[token.operation], fixed_headers(client)
        return Login(
            self.client_spec(token.client),
            token.operation,
            tuple(value_of(each, scope) for each in token.arguments),
            lambda token_value: render_headers(headers, scope.with_names(token=token_value)),
            needs_token=not client.cookies or login.returns is not None,
            clock=self.context.now,
            on_login=partial(self.second_logins.record_login, client, host),
            on_rejected=partial(self.second_logins.record_rejection, client),
            earlier_session=partial(self.second_logins.earlier_session, client, host),
        )

    def endpoints(
        self, client: Client, nodes: Sequence[ClusterNode], *, listed: bool = False
    ) -> list[clients.Endpoint]:
        """Return an endpoint for every node that has the client's port, including spare nodes.

        `listed` means that a workload names the nodes, so that it reads a replica on purpose.
        """
        found = []
        named = client.tls and client.tls.name
        name = None if named is None else render_template(named, self.context.scope())
        for node in having_port(nodes, client.port, lambda node: node.placement.ports):
            port = port_number(node.placement.ports, client.port)
            leads = partial(_leads, node) if "leader" in node.service.roles else None
            data = str(node.placement.data)
            secured = client.tls is not None or uses_tls(node, client.port)
            tls_config = self.certificates.for_client(client, name) if secured else None
            place = node.name, node.host, port, node.ip6
            settings, kind = {**_settings(node), "machine": node.machine}, clients.Endpoint
            if client.over == "sql" or client.folder == BUNDLED_FOLDER:
                settings["logins"] = logins_of(self.topology.nodes())
            if _needs_primary(client, node, listed) and self._is_whole_cluster(client, node, nodes):
                settings["is_replica"] = partial(_is_replica, node, nodes)
            if (link := node.placement.address_link) is not None:
                settings["address_link"], kind = str(link), clients.MovingEndpoint
            found.append(kind(*place, leads, data, tls_config, **settings))
        if not found:
            raise CannotRun(f"no node has the port {client.port!r} of client {client.name!r}")
        return found

    def entrances(self, client: Client, nodes: Sequence[ClusterNode]) -> list[clients.Endpoint]:
        """Return the endpoints that users have: the balancers of a whole cluster, or its nodes."""
        direct, node = self.endpoints(client, nodes), nodes[0]
        first = direct[0]
        balancers = node.placement.balancers.get(first.port or 0)
        # These clients need a particular node.
        chooses = client.route == "leader" or client.over == "exec"
        if not balancers or chooses or not self._is_whole_cluster(client, node, nodes):
            return direct
        shared = {"data": first.data, "tls": first.tls, **_settings(node)}
        return [clients.BalancedEndpoint("", e.address, e.port, **shared) for e in balancers]

    def _is_whole_cluster(
        self, client: Client, node: ClusterNode, nodes: Sequence[ClusterNode]
    ) -> bool:
        """Return whether the client chooses among all nodes, and not among those a step names."""
        return all(e in nodes for e in served_by(client, self.topology.nodes_of(node.cluster)))

    def endpoints_of(self, client: Client, cluster: str) -> list[Endpoint]:
        """Return the endpoints of a client in one cluster."""
        nodes = self.topology.nodes_of(cluster)
        return self.endpoints(client, served_by(client, nodes) or nodes)


def fixed_headers(client: Client) -> dict[Any, Any]:
    """Return the headers that are the same for all requests of a session."""
    return {name: value for name, value in client.headers.items() if not reads_cookie(value)}


def _settings(node: ClusterNode) -> dict[str, Any]:
    """Return the fields of an endpoint that give its cluster, and how its node was started."""
    found: dict[str, Any] = {"cluster_tag": node.cluster_tag, "inspector": node.placement.inspector}
    if (launch := node.launch) is None:
        return found
    params = dict(launch.info.params)
    return found | {"env": environment_of(launch), "params": params, "command": command_of(launch)}


def enables_redis_cluster(service: Service) -> bool:
    """Return whether a service runs Redis Cluster. Other servers are not sent CLUSTER SLOTS."""
    texts = (service.command, *service.files.values())
    pieces = (
        each for text in texts for each in (text.pieces if isinstance(text, Text) else [text])
    )
    return any(isinstance(each, str) and "cluster-enabled" in each for each in pieces)


def _shape(operation: Operation) -> clients.OperationSpec:
    return clients.OperationSpec(operation.name, operation.parameters, means=operation.meaning)


def _operation(operation: Operation, scope: Scope, absent: Any = None) -> clients.OperationSpec:
    method = operation.action.method if isinstance(operation.action, Http) else None
    is_flow = isinstance(operation.action, Flow)
    absent = absent if can_be_absent(operation.meaning.verb, method) and not is_flow else None
    conditions = (operation.returns, operation.fails_when, operation.unknown_when, absent)
    reads = [None if each is None else compile_expr(each, scope.view) for each in conditions]
    returns, fails_when, unknown_when, absent_when = (each and each[0] for each in reads)
    used_names = [frozenset() if each is None else each[1] for each in reads]
    dialogue = None
    if operation.dialogue:
        dialogue = bound_dialogue(operation, scope)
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
        only_when=_compiled(operation.only_when, scope),
        resume=_compiled(operation.resume, scope),
        resume_from=plain(operation.resume_from, scope),
        dialogue=dialogue,
        timeout=_compiled(getattr(operation.action, "timeout", None), scope),
        fast_returns=None if operation.returns is None else compile_unguarded(operation.returns),
    )


def _compiled(expression: Any, scope: Scope) -> Callable[[clients.Scope], Any] | None:
    return None if expression is None else compile_expr(expression, scope.view)[0]


def _builder(action: Request, scope: Scope) -> Callable[[clients.Scope], clients.BuiltRequest]:
    if isinstance(action, ProtocolRequest):
        return protocol_request_builder(action, scope)
    until = _compiled(action.until, scope) if isinstance(action, Line) else None

    def build(names: clients.Scope) -> clients.BuiltRequest:
        inner = Scope(names, scope.view)
        match action:
            case Http():
                return _http(action, inner)
            case Redis():
                words = (inserted_value(word, inner) for word in action.words)
                rest = () if action.rest is None else inserted_items(action.rest, inner)
                return clients.RedisCommand((*words, *rest))
            case Query(texts=texts):
                statements = (partial(statement, text, scope) for text in texts)
                return clients.Queries(tuple(statements))
            case Transaction():
                return clients.TransactionSteps(action.operations)
            case Line():
                return clients.Line(render_template(action.text, inner), until)
            case Command():
                return clients.Command(render_argv(action.text, inner))
        raise CannotRun(f"a client cannot send {type(action).__name__}")

    return build


def statement(text: Any, scope: Scope, names: clients.Scope) -> clients.Statement:
    """Return a SQL statement with its bound parameters."""
    inner = Scope(names, scope.view)
    pieces, values = [""], []
    for piece in text.pieces if isinstance(text, Text) else (text):
        if isinstance(piece, str):
            pieces[-1] += piece
        else:
            values.append(plain(piece, inner))
            pieces.append("")
    return clients.Statement(tuple(pieces), tuple(values))


def _http(action: Http, scope: Scope) -> HttpRequest:
    return HttpRequest(
        render_template(action.method, scope),
        render_template(action.path, scope),
        render_headers(action.headers, scope),
        json=None if action.json is NOTHING else plain(action.json, scope),
        body=None if action.body is None else render_template(action.body, scope),
        has_json=action.json is not NOTHING,
    )


def served_by(client: Client, nodes: Sequence[ClusterNode]) -> list[ClusterNode]:
    """Return the nodes of a cluster that a client can use.

    Two services may use the same port name. The first node with the client's port is selected,
    along with the nodes that run the same program, such as a primary and its replicas.
    """
    with_port = having_port(nodes, client.port, lambda node: node.placement.ports)
    if client.port is None or not with_port:
        return with_port
    kind = program_of(with_port[0].service)
    return [node for node in with_port if program_of(node.service) == kind]


def may_choose_node(client: Client) -> bool:
    """Return whether any node may serve a client. A session without a login may exist on one."""
    return client.route != "leader" and not (client.cookies and client.token is None)


def program_of(service: Service) -> object:
    """Return the identity of a service's program: its command up to the first option."""
    if service.python is not None and service.python not in STAND_INS:
        return service.folder, service.python
    command = service.command.pieces[0] if isinstance(service.command, Text) else service.command
    first = command.split() if isinstance(command, str) else []
    return tuple(takewhile(lambda word: not word.startswith("-"), first)) or service.name


def _needs_primary(client: Client, node: ClusterNode, listed: bool) -> bool:
    """Return whether a client must avoid the replicas of a bundled Redis or SQL service.

    They serve stale reads, whereas the followers of other services may forward or redirect them.
    """
    probe = node.service.status and node.service.status.request
    if not (isinstance(probe, Python) and probe.reference in STALE_REPLICAS):
        return False
    if client.route == "leader" and client.over in ("redis", "sql"):
        return True
    # A client without operations plays schedules. One without `read` administers any node.
    reads = "read" in client.operations or not client.operations
    return client.folder == BUNDLED_FOLDER and reads and not listed


def _is_replica(node: ClusterNode, cluster: Sequence[ClusterNode]) -> bool:
    """Return whether a node was last seen as a replica, or has just joined a known primary."""
    if node.last_role is None:
        return any(each.last_role == "leader" for each in cluster)
    return node.last_role == "follower"


def _leads(node: ClusterNode) -> bool:
    return node.read_role() == "leader"
