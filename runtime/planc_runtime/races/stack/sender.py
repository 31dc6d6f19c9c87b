"""Sender of the calls of `explore together`. They stay out of the history, which restores undo."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.clients.http.cookies import CookieJar
from planc_runtime.clients.sql.rollback_analysis import analyze_query
from planc_runtime.engine.calls.executor import CallExecutor, run_flow
from planc_runtime.engine.calls.outcome_capture import outcome_of_reply
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.clients.sent_operations import is_read
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.stopwatch import spends
from planc_runtime.errors import StepFailed
from planc_runtime.interfaces.client import Connection, Reply
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.declarations.flows import Flow, FlowExpect
from planc_runtime.plan.declarations.requests import Http, Query
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.compound_expr import Text
from planc_runtime.plan.expressions.expr import CallResult, Expr, cell_texts_of, describe, evaluate
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.values.cell_texts import with_argument_texts
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.races.record.calls import CallOutline
from planc_runtime.races.record.flow_requests import SentRequests
from planc_runtime.races.stack.earlier_steps import texts_in
from planc_runtime.races.stack.flows import Invoke, send_flow
from planc_runtime.races.stack.mock_effects import idempotency_keys
from planc_runtime.results.known_secrets import SECRETS
from planc_runtime.results.progress_messages import Phase

_LANES = 2
_MIN_TIMEOUT = 15.0
"""A held call waits for the whole of another one, which the client's timeout does not allow for."""

User = tuple[Client, str]
"""The owner of a cookie jar: a client on a host."""


@dataclass(frozen=True, eq=False, slots=True)
class Call:
    """A call whose arguments have been evaluated."""

    client: Client
    operation: str
    values: Sequence[Any]
    nodes: tuple[ClusterNode, ...]
    host: str

    @property
    def name(self) -> str:
        return f"{self.client.name}.{self.operation}"

    @property
    def user(self) -> User:
        return self.client, self.host

    @property
    def constants(self) -> list[str]:
        """The texts that its bodies spell out."""
        return [*texts_in([(each.json, each.body) for each in self._requests])]

    @property
    def _requests(self) -> list[Http]:
        client = self.client
        actions = (
            client.operations[name].action for name in client.operations_within(self.operation)
        )
        return [each for each in actions if isinstance(each, Http)]

    @property
    def is_flow(self) -> bool:
        return isinstance(self.client.operations[self.operation].action, Flow)

    @property
    def is_declared_read(self) -> bool:
        client = self.client
        return all(
            is_read(client, each) or isinstance(client.operations[each].action, Flow)
            for each in client.operations_within(self.operation)
        )

    def outline(self, number_of: Callable[[object], int]) -> CallOutline:
        """`number_of` gives equal requests the same number."""
        client, arguments = self.client, repr(self.values)
        action, route, page = client.operations[self.operation].action, None, None
        if isinstance(action, Http):
            route = describe(action.method), describe(action.path)
            if self.is_declared_read:
                headers = tuple((name, describe(value)) for name, value in action.headers.items())
                page = number_of((client, self.nodes, route[1], headers, arguments))
        only_reads = self.is_declared_read
        if isinstance(action, Query):
            only_reads = all(map(_only_selects, action.texts))
        keys = (idempotency_keys({**client.headers, **e.headers}, e.json) for e in self._requests)
        steps = enumerate(action.steps if isinstance(action, Flow) else ())
        return CallOutline(
            self.name,
            machines=tuple(node.machine for node in self.nodes),
            clusters=tuple(node.cluster for node in self.nodes),
            is_declared_read=self.is_declared_read,
            may_write=not only_reads,
            is_flow=self.is_flow,
            has_idempotency_key=any(keys),
            route=route,
            request=number_of((self.name, self.nodes, self.host, arguments)),
            page=page,
            expectations={at: each.location for at, each in steps if isinstance(each, FlowExpect)},
        )

    def is_http_write(self, operation: str) -> bool:
        is_http = isinstance(self.client.operations[operation].action, Http)
        return is_http and not is_read(self.client, operation)


def _only_selects(text: Any) -> bool:
    pieces = text.pieces if isinstance(text, Text) else (text,)
    query = analyze_query("".join(each if isinstance(each, str) else "?" for each in pieces))
    return query.first == "select" and not query.several


class Sender:
    """It has two lanes, each with its own connections, so that two calls can be in flight."""

    def __init__(
        self, context: EvalContext, executor: CallExecutor, factory: ClientFactory
    ) -> None:
        self._context = context
        self._executor = executor
        self._factory = factory
        self._connections: dict[tuple[Client, tuple[ClusterNode, ...], str, int], Connection] = {}

    async def value_of(self, expression: Any) -> Any:
        try:
            return await evaluate(expression, self._context.scope())
        except Missing as missing:
            raise StepFailed(f"{describe(expression)} has no value: {missing}") from None

    async def bind(self, step: Step) -> Call:
        client, operation, *arguments = step.arguments
        nodes, host = await self._executor.route(client, step.options["on"], step.options["origin"])
        values = [await self.value_of(each) for each in arguments]
        texts = [cell_texts_of(each, self._context.scope()) for each in arguments]
        return Call(client, operation, with_argument_texts(values, texts), tuple(nodes), host)

    async def log_in(self, call: Call) -> None:
        """Log in before a snapshot is taken, so that it has the cookie jar and the sessions."""
        self._connection(call, 0)
        if call.client.token is not None:
            for lane in range(_LANES):
                await self._executor.as_tester(self._connection(call, lane).prepare(), call.host)

    @spends(Phase.CALLS)
    async def send(self, call: Call, lane: int = 0, requests: SentRequests | None = None) -> Reply:
        invoke = partial(self._invoke, call, lane)
        if call.is_flow:
            run = partial(self._run_flow, call, call.operation, call.values)
            sent = send_flow(run, invoke, call.is_http_write, requests)
        else:
            sent = invoke(call.operation, call.values)
        return await self._executor.timed(self._executor.as_tester(sent, call.host))

    def satisfies(self, reply: Reply, condition: CallCondition) -> bool | None:
        """Return None if the reply lacks a field that the condition reads."""
        try:
            return condition.holds_for(outcome_of_reply(reply), self._context.scope())
        except Missing:
            return None

    def credentials(self) -> list[str]:
        cookies = (value for jar in self._executor.jars.values() for value in jar.values())
        return [*cookies, *SECRETS.logins]

    def with_cookies(self) -> frozenset[User]:
        return frozenset(user for user, jar in self._executor.jars.items() if jar)

    def forget_cookies_of(self, user: User) -> None:
        if jar := self._executor.jars.get(user):
            jar.start_from(CookieJar())

    def checkpoint(self) -> Sequence[Callable[[], None]]:
        """Return the functions that bring back the present cookies and logins."""
        jars, logins = self._executor.jars.values(), self._factory.shared_logins.values()
        return [each.checkpoint() for each in jars] + [each.checkpoint() for each in logins]

    def forget_cookies(self) -> None:
        """A checkpoint does not know the jars of the users who came after it."""
        for jar in self._executor.jars.values():
            jar.start_from(CookieJar())

    async def return_to(self, checkpoint: Sequence[Callable[[], None]]) -> None:
        for restore in checkpoint:
            restore()
        # A connection that has seen a refusal would replace its shared login.
        for key in [e for e in self._connections if e[0].token is not None and e[0].token.once]:
            await self._connections.pop(key).close()

    async def close(self) -> None:
        while self._connections:
            await self._connections.popitem()[1].close()

    async def _invoke(self, call: Call, lane: int, name: str, values: Sequence[Any]) -> Reply:
        return await self._connection(call, lane).invoke(name, values)

    async def _run_flow(
        self, call: Call, name: str, values: Sequence[Any], invoke: Invoke
    ) -> Reply:
        """`invoke` gets each single request, also those of the flows that this one calls."""

        async def step(name: str, values: Sequence[Any]) -> Reply:
            if isinstance(call.client.operations[name].action, Flow):
                return await self._run_flow(call, name, values, invoke)
            return await invoke(name, values)

        flow = self._factory.client_spec(call.client).operations[name]
        return await run_flow(flow, values, self._context.now, step)

    def _connection(self, call: Call, lane: int) -> Connection:
        key = call.client, call.nodes, call.host, lane
        if key not in self._connections:
            # With several replicas, the two calls go to different ones, which share no mutex.
            nodes = call.nodes[lane::_LANES] or call.nodes
            self._connections[key] = self._executor.connect(
                call.client, nodes, call.host, _MIN_TIMEOUT
            )
        return self._connections[key]


def call_result(reply: Reply, name: str | None = None) -> Expr:
    fields = reply.call_fields
    return CallResult(reply.value, name, None, fields, quotes=(partial(exchange_of, reply),))
