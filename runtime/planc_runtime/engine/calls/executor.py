"""Executor of `call`, `http`, `exec`, `python` and `play` steps. A failed step ends the
scenario.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from functools import partial
from socket import gaierror
from ssl import SSLError
from typing import Any, NamedTuple, cast

from planc_host.platform_support import ON_LOCAL
from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.connect import connect
from planc_runtime.clients.errors import NoResponse as NoAnswer
from planc_runtime.clients.errors import NotSent
from planc_runtime.clients.exchange_text import content_of, exchange_of
from planc_runtime.clients.http.cookies import CookieJar
from planc_runtime.clients.http.encoder import InvalidRequest
from planc_runtime.clients.request_text import step_exchange
from planc_runtime.clients.routing.router import MISDIRECTED
from planc_runtime.clients.spec import Command, OperationSpec
from planc_runtime.clients.tcp.connection import host_port
from planc_runtime.clients.tls.errors import failure_text
from planc_runtime.engine.calls.caller_hosts import CallerHosts
from planc_runtime.engine.calls.default_cluster import DefaultCluster
from planc_runtime.engine.clients.call_recording import log_call, record_call, track_call
from planc_runtime.engine.clients.factory import ClientFactory, served_by
from planc_runtime.engine.clients.not_found_tracker import AbsentKeys, is_not_found
from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.nodes.certificates import Certificates
from planc_runtime.engine.nodes.http_request_builder import build_request
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import number, render_argv
from planc_runtime.engine.nodes.topology import OBSERVER, TESTER, Topology
from planc_runtime.engine.probes.node_commands import NodeCommands, run_locally
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.errors import CannotRun, Inconclusive, NotSupported, StepFailed
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Verdict
from planc_runtime.interfaces.client import Connection, Reply
from planc_runtime.interfaces.exchange import Quote, RequestFailed
from planc_runtime.interfaces.reply_class import BUSY_STATUSES, ReplyClass
from planc_runtime.plan.declarations.entities import Client, Schedule
from planc_runtime.plan.declarations.flows import Flow
from planc_runtime.plan.declarations.requests import NOTHING, Http
from planc_runtime.plan.expressions.expr import cell_texts_of, evaluate
from planc_runtime.plan.expressions.url_encoding import as_url_template
from planc_runtime.plan.statements.expectations import settled
from planc_runtime.plan.values.cell_texts import with_argument_texts
from planc_runtime.plan.values.excerpts import excerpt
from planc_vocabulary.additions import Added
from planc_vocabulary.operation_verbs import VERBS
from planc_vocabulary.rolled_back import FLUSH
lazy from planc_runtime.clients.error_hints import suggest_fix
lazy from planc_runtime.clients.flows.flow_steps import flow_steps
lazy from planc_runtime.clients.http.step_client import send
lazy from planc_runtime.engine.calls.call_clauses import CLAUSES
lazy from planc_runtime.engine.calls.form_submission import is_submitted
lazy from planc_runtime.engine.calls.sql_interleaving_runner import play
lazy from planc_runtime.engine.calls.target_node_resolver import (
    DEFAULT_NODES,
    FAILOVER,
    wait_for_nodes,
)


class _PoolKey(NamedTuple):
    client: Client
    host: str
    incarnations: tuple[tuple[str, int], ...]
    clauses: object


class NoResponse(StepFailed):
    """A request got no response.

    The ending NOT_SENT means that the plan is at fault: the request is invalid, or its host name is
    unknown.
    """

    def __init__(
        self, request: str, error: str, ending: ReplyClass, node: str, latency: float
    ) -> None:
        where = f" on {node}" if node else ""
        super().__init__(f"{request}{where} got no answer: {error}", help=suggest_fix(error))
        self.error = error
        self.ending = ending
        self.latency = latency


@dataclass(eq=False, repr=False)
class CallExecutor:
    """Step executor with a connection pool for each client and set of nodes."""

    config: ScenarioConfig
    topology: Topology
    context: EvalContext
    oplog: OperationLog
    user_code: UserCode
    commands: NodeCommands
    controls: ControlHooks
    certificates: Certificates
    client_factory: ClientFactory
    absent_keys: AbsentKeys
    callers: CallerHosts
    default_cluster: DefaultCluster

    def __post_init__(self) -> None:
        self._idle: dict[_PoolKey, list[Connection]] = {}
        """The idle connections. A connection carries one operation at a time."""
        self.jars: dict[tuple[Client, str], CookieJar] = {}
        """The cookies of each client on each caller host, which outlast its connections."""

    def now(self) -> float:
        return self.context.now()

    async def close(self) -> None:
        """Close the idle connections. A later call opens a new one."""
        pools, self._idle = self._idle, {}
        for connections in pools.values():
            for connection in connections:
                await connection.close()

    async def call(
        self,
        client: Client,
        operation: str,
        args: Sequence[Any],
        on: Any,
        *,
        must: bool,
        origin: Any = None,
    ) -> Reply:
        """Call an operation. With `must`, raises StepFailed unless it succeeds."""
        if must and client.over == "sql":
            # A wrong password is an error in the plan, unless the plan examines the outcome.
            host = await self._host(origin)
            async with self._connection(client, await self._nodes(client, on), host) as connection:
                await self.as_tester(connection.prepare(), host)
        values = await self._values(args)
        reply = await self._invoke(client, operation, values, on, origin)
        if must and not reply.succeeded:
            if is_submitted(client.operations[operation], reply):
                return reply
            is_missing = is_not_found(client, operation, reply)
            if is_missing and self.absent_keys.may_be_absent(client, operation, values):
                self.absent_keys.excuse(client, operation, reply)
                return reply
            message = (
                f"{client.name}.{operation} ended {reply.outcome.value}{_failure_details(reply)}"
            )
            if client.over == "sql" and reply.reply_class is ReplyClass.CONNECTION_REFUSED:
                node = reply.display_node or "each node"
                message += f"; the log of {node} says whether it listens there"
            if on is not None and reply.fields.get("status") in MISDIRECTED:
                message += "; a call with `on` is not sent on to other nodes"
            if reply.reply_class is ReplyClass.NOT_SENT:
                raise Inconclusive(message, help=suggest_fix(reply.error))
            raise RequestFailed(message, partial(exchange_of, reply), help=suggest_fix(reply.error))
        return reply

    async def reply(
        self,
        client: Client,
        operation: str,
        args: Sequence[Any],
        on: Any,
        origin: Any = None,
    ) -> Reply:
        """Call an operation and return its reply, whatever the outcome."""
        reply = await self._invoke(client, operation, await self._values(args), on, origin)
        failover = FAILOVER.get()
        if failover is not None and failover.should_move(client, operation, reply):
            await self._leave_node(client, (reply.last_step or reply).node, on, origin)
        return reply

    async def _leave_node(self, client: Client, name: str | None, on: Any, origin: Any) -> None:
        """Send the following calls to the next node, if the target has another."""
        nodes, host = await self.route(client, on, origin)
        names = [each.node for each in self.client_factory.entrances(client, nodes)]
        if len(names) < 2 or not name or name not in names:
            return
        idle, host = self._pool(client, nodes, host)
        if idle:
            await idle.pop().close()
        idle.append(self.connect(client, nodes, host, start=names.index(name) + 1))

    async def observe(
        self, client: Client, operation: str, args: Sequence[Any], on: Any, origin: Any
    ) -> Reply:
        """Call an operation for a check, without recording it."""
        values = await self._values(args)
        nodes, host = await self.route(client, on, origin)
        async with self._connection(client, nodes, host) as connection:
            return await self._send(connection, nodes, operation, values, host)

    async def repeat(self, client: Client, earlier: Operation) -> Reply:
        """Send an operation again, to the cluster that it went to."""
        own = served_by(client, self.topology.nodes_of(earlier.cluster or ""))
        nodes = own or await self._nodes(client, None)
        async with self._connection(client, nodes, TESTER) as connection:
            self.config.added[Added.DUPLICATE] += 1
            called = self._send(connection, nodes, earlier.f, earlier.args, TESTER)
            return await log_call(
                self.topology.world,
                self.oplog,
                client,
                earlier.f,
                earlier.args,
                called,
                earlier.workload,
            )

    def assume_absent(self, client: Client, operation: str, reply: Reply) -> None:
        """See `AbsentKeys.assume`."""
        self.absent_keys.assume(client, operation, reply)

    async def _values(self, args: Sequence[Any]) -> Sequence[Any]:
        scope = self.context.scope()
        values = [settled(await evaluate(argument, scope)) for argument in args]
        return with_argument_texts(values, [cell_texts_of(each, scope) for each in args])

    async def _invoke(
        self, client: Client, operation: str, values: Sequence[Any], on: Any, origin: Any
    ) -> Reply:
        nodes, host = await self.route(client, on, origin)
        declared = client.operations.get(operation)
        if declared and isinstance(declared.action, Flow) and declared.meaning.verb not in VERBS:
            spec = self.client_factory.client_spec(client).operations[operation]
            invoke = partial(self._invoke, client, on=on, origin=origin)
            await self.callers.admit(host)
            flow = self.timed(run_flow(spec, values, self.context.now, invoke))
            return _unless_violated(
                await log_call(self.topology.world, self.oplog, client, operation, values, flow)
            )
        async with self._connection(client, nodes, host) as connection:
            called = self._send(connection, nodes, operation, values, host)
            called = log_call(self.topology.world, self.oplog, client, operation, values, called)
            called = track_call(
                self.topology.world, self.oplog, nodes, client, operation, values, called
            )
            reply = await record_call(
                self.config, self.topology.world, self.oplog, client, operation, values, called
            )
        self.oplog.server_errors.record(reply.fields.get("status"), partial(exchange_of, reply))
        if reply.is_turned_away:
            self.oplog.turned_away.append(self.now())
        self.absent_keys.record(client, operation, reply)
        return _unless_violated(reply)

    async def _send(
        self,
        connection: Connection,
        nodes: Sequence[ClusterNode],
        operation: str,
        values: Sequence[Any],
        host: str,
    ) -> Reply:
        """Send an operation to one of some nodes, and return the reply with that node's cluster."""
        await self.callers.admit(host)
        reply = await self.timed(self.as_tester(connection.invoke(operation, values), host))
        if reply.cluster_tag.name is None:  # A control has replaced the reply.
            reply.cluster_tag = nodes[0].cluster_tag
        return reply

    async def timed(self, call: Awaitable[Reply]) -> Reply:
        """Give a reply its latency. Admit the caller's host first, because that can take time."""
        began = self.now()
        reply = await call
        reply.latency = self.now() - began
        return reply

    def _pool(
        self, client: Client, nodes: Sequence[ClusterNode], host: str
    ) -> tuple[list[Connection], str]:
        """Return the idle connections for a call, and the host that they belong to."""
        is_setup = bool(DEFAULT_NODES.get()) and host == TESTER
        if is_setup and client.over == "sql" and self.user_code.runs_only_probes:
            # `after ready` borrows the process of the probes, which has loaded the driver.
            host = OBSERVER
        # The key includes the incarnation, because a connection does not survive a restart.
        incarnations = tuple((node.machine, node.starts) for node in nodes)
        return self._idle.setdefault(_PoolKey(client, host, incarnations, CLAUSES.get()), []), host

    @asynccontextmanager
    async def _connection(
        self, client: Client, nodes: Sequence[ClusterNode], host: str
    ) -> AsyncIterator[Connection]:
        """Borrow an idle connection, or open a new one."""
        idle, host = self._pool(client, nodes, host)
        connection = idle.pop() if idle else self.connect(client, nodes, host)
        try:
            yield connection
        except BaseException:
            # A late response must not be mistaken for that of the next operation.
            await connection.close()
            raise
        idle.append(connection)
        if clauses := CLAUSES.get():
            await self._close_other_variants(clauses)

    async def _close_other_variants(self, kept: object) -> None:
        """Calls with ever new headers must not each leave a connection open."""
        for key, idle in list(self._idle.items()):
            while idle and key.clauses not in (None, kept):
                await idle.pop().close()

    async def http(
        self,
        method: Any,
        url: Any,
        *,
        headers: Mapping[str, Any] | None,
        json: Any,
        body: Any,
        timeout: Any,  # noqa: ASYNC109
        must: bool,
        origin: Any = None,
    ) -> tuple[dict[str, Any], Quote]:
        """Send a request, and return its status, headers, json, text and latency in seconds.

        Raises StepFailed if there is no response, or with `must` if the status is an error.
        """
        given = NOTHING if json is None else json
        template = Http(method, as_url_template(url), headers=headers or {}, json=given, body=body)
        scope = self.context.scope()
        request = build_request(template, scope)
        seconds = 5.0 if timeout is None else number(timeout, scope)
        host = await self._host(origin)
        await self.callers.admit(host)
        began = self.context.now()
        self.oplog.has_http_steps = True
        if request.method not in ("GET", "HEAD"):
            self.client_factory.second_logins.record_change()
            self.oplog.other_changes.append(began)
        certificates = self.certificates
        tls = certificates.anonymous() if certificates.wanted() else None
        request_line = f"{request.method} {request.path}"
        target, cuts = self._node_at(request.path), self.topology.watched_cuts()
        node = target.display_name if target else ""

        try:
            fields = await self.controls.http(
                request.method,
                request.path,
                seconds,
                lambda: self.as_tester(send(request, seconds, tls, cuts), host),
            )
        except TimeoutError:
            self.oplog.turned_away.append(self.now())
            message = f"no whole answer within {seconds:g} s"
            raise NoResponse(
                request_line, message, ReplyClass.TIMEOUT, node, self.now() - began
            ) from None
        except (NotSent, NoAnswer) as error:
            raise NoResponse(
                request_line,
                failure_text(error, tls),
                _ending(error),
                node,
                self.now() - began,
            ) from None
        if fields["status"] in BUSY_STATUSES:
            self.oplog.turned_away.append(self.now())
        quote = partial(step_exchange, request, node, fields)
        self.oplog.server_errors.record(fields["status"], quote)
        if must and fields["status"] >= 400:
            raise RequestFailed(f"{request_line} answered {fields['status']}", quote)
        return {**fields, "latency": self.context.now() - began}, quote

    def _node_at(self, url: str) -> ClusterNode | None:
        """Return the node that a URL leads to."""
        place = url.partition("://")[2].partition("/")[0]
        return next(
            (
                node
                for node in self.topology.nodes()
                for port in node.placement.ports.values()
                if place == host_port(node.host, port)
            ),
            None,
        )

    async def exec(self, text: Any, on: Any, *, must: bool) -> tuple[dict[str, Any], float, Quote]:
        """Run a program on a node or on the controller's host. Return its exit, output and
        errors, and then its latency.
        """
        is_flush = on is not None and isinstance(text, str) and text == FLUSH
        if traits_of(self.topology.world.name).simulated and not is_flush:
            raise NotSupported(
                self.topology.world.name,
                "run programs",
                help=f"exec needs real processes: {ON_LOCAL}",
            )
        scope = self.context.scope()
        if on is None:
            argv = render_argv(text, scope)
            running = run_locally(argv)
        else:
            node = self._node((await wait_for_nodes(on, self.topology, self.context))[0])
            argv = render_argv(text, scope.with_names(**node.names()))
            running = self.commands.run_on_node(node, argv)
        began = self.now()
        seconds = clauses.timeout if (clauses := CLAUSES.get()) else None
        try:
            async with asyncio.timeout(seconds):
                result = await running
        except TimeoutError:
            if seconds is None:
                raise
            message, where = (
                f"no exit within {seconds:g} s",
                "" if on is None else node.display_name,
            )
            raise NoResponse(argv[0], message, ReplyClass.TIMEOUT, where, seconds) from None
        finally:
            self.oplog.other_changes.append(self.now())
        latency = self.now() - began
        quote = partial(
            step_exchange, Command(argv), "" if on is None else node.display_name, result
        )
        if must and result["exit"] != 0:
            message = excerpt(content_of(result)) or "it wrote nothing"
            raise RequestFailed(f"{argv[0]} ended with {result['exit']}: {message}", quote)
        return result, latency, quote

    async def python(self, reference: str, args: Sequence[Any]) -> Any:
        result = await self.as_tester(self.user_code.call(reference, await self._values(args)))
        self.oplog.other_changes.append(self.now())
        return result

    async def play(self, schedule: Schedule, client: Client, level: Any, showing: Any) -> Verdict:
        """Play a schedule on the first node that has the client's port and is not a standby."""
        spec = self.client_factory.client_spec(client)
        nodes = self.client_factory.endpoints(client, await self._nodes(client, None))
        primaries = (each for each in nodes if not (each.is_replica and each.is_replica()))
        destination = next(primaries, nodes[0])
        played = play(schedule, spec, destination, self.context, level=level, showing=showing)
        return await self.as_tester(played)

    async def as_tester[T](self, work: Coroutine[Any, Any, T], host: str = TESTER) -> T:
        """Run a coroutine on a caller host, by default the one that steps come from."""
        context = self.topology.world.host(host)
        await self.callers.admit(host)
        return await asyncio.get_running_loop().create_task(work, context=context)

    async def _host(self, origin: Any) -> str:
        return TESTER if origin is None else await self.callers.host_of(origin)

    async def route(
        self, client: Client, on: Any, origin: Any
    ) -> tuple[Sequence[ClusterNode], str]:
        """Return the nodes that a call may go to, and the host that it comes from."""
        return await self._nodes(client, on), await self._host(origin)

    def connect(
        self,
        client: Client,
        nodes: Sequence[ClusterNode],
        host: str,
        min_timeout: float = 0.0,
        *,
        start: int = 0,
    ) -> Connection:
        spec = replace(self.client_factory.client_spec(client, host=host), follows_roles=True)
        if clauses := CLAUSES.get():
            spec = clauses.applied_to(spec)
        if spec.timeout < min_timeout:
            spec = replace(spec, timeout=min_timeout)
        if client.cookies:
            spec = replace(spec, jar=self.jars.setdefault((client, host), CookieJar()))
        rng = self.context.rng("step", client.name)
        destination = self.client_factory.entrances(client, nodes)
        return connect(spec, destination, clock=self.context.now, rng=rng, start=start)

    async def _nodes(self, client: Client, on: Any) -> Sequence[ClusterNode]:
        """Return the nodes named, or those of the cluster that the client is meant for."""
        if on is not None:
            targets = await wait_for_nodes(on, self.topology, self.context)
            named = [self._node(target) for target in targets]
            self.default_cluster.note(client, named)
            return named
        home = DEFAULT_NODES.get()
        if fitting := served_by(client, home) if home else self.default_cluster.nodes_for(client):
            return fitting
        raise CannotRun(
            f"no cluster of this scenario has the port {client.port!r} of client {client.name!r}"
        )

    def _node(self, target: Any) -> ClusterNode:
        assert isinstance(target, ClusterNode)
        return target


async def run_flow(
    operation: OperationSpec,
    values: Sequence[Any],
    clock: Callable[[], float],
    invoke: Callable[[str, Sequence[Any]], Awaitable[Reply]],
) -> Reply:
    """Run a flow as separate calls, so that the effect and the response of each are known."""
    assert operation.flow is not None
    steps, reply = flow_steps(operation, operation.flow, values, clock), None
    while True:
        try:
            action = steps.send(reply)
        except StopIteration as end:
            ended = cast("Reply", end.value)
            ended.last_step = reply
            if reply is not None:
                ended.cluster_tag = reply.cluster_tag
            return ended
        if isinstance(action, tuple):
            reply = await invoke(action[0].operation, action[1])
        else:
            await asyncio.sleep(action)


def _ending(error: NotSent | NoAnswer) -> ReplyClass:
    if isinstance(error, InvalidRequest) or isinstance(error.__cause__, gaierror):
        return ReplyClass.NOT_SENT
    # A failed handshake is the server's answer, as it is for a client.
    return ReplyClass.ERROR if isinstance(error.__cause__, SSLError) else error.error_class


def _unless_violated(reply: Reply) -> Reply:
    """Raise StepFailed if an `expect` of a flow was false, even if the plan examines the reply."""
    if reply.reply_class is ReplyClass.VIOLATED:
        raise RequestFailed(f"in a flow, an {reply.error}", partial(exchange_of, reply))
    return reply


def _failure_details(reply: Reply) -> str:
    destination = f" on {reply.display_node}" if reply.node else ""
    return f": {reply.error}{destination}" if reply.error else destination
