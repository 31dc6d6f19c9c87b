"""Status probes, and the derivation of a node's role from its status."""

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Protocol

from planc_runtime.clients.http.body import fields_of
from planc_runtime.engine.nodes.http_request_builder import build_request, describe_request, quoted
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.probe_client import HttpResponse, ProbeFailed
from planc_runtime.engine.nodes.template_rendering import render_template
from planc_runtime.engine.nodes.topology import OBSERVER
from planc_runtime.engine.probes.node_commands import NodeCommands, probe_fields
from planc_runtime.engine.probes.prepared_status import UNUSUAL, PreparedStatus
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.errors import CannotRun, PlancError, StepFailed
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import UNANSWERED, ReplyClass
from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.declarations.requests import Command, Http, ProtocolRequest, Python
from planc_runtime.plan.expressions.expr import Var, describe, subexpressions, value_of
from planc_runtime.plan.expressions.undecodable_body import Undecodable
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.additions import Added
lazy from planc_runtime.engine.probes import grpc_probe
lazy from planc_runtime.plan.expressions.free_names import free_names

STATUS_TIMEOUT = 1.0
"""The timeout of a status probe in seconds. The node is then unknown until it responds again."""
_NO_ANSWER = UNANSWERED | {ReplyClass.LOGIN_FAILED}


class CallSender(Protocol):
    async def send(self, node: ClusterNode, call: Step, scope: Scope) -> Reply: ...

    async def close(self) -> None: ...


@dataclass(slots=True)
class StatusProbe:
    """Prober that reads a node's status."""

    context: EvalContext
    user_code: UserCode
    commands: NodeCommands
    added: Counter[Added]
    new_sender: Callable[[], CallSender]
    _sender: CallSender | None = None
    _prepared: dict[Service, PreparedStatus] = field(default_factory=dict)

    def prepared(self, service: Service) -> PreparedStatus:
        if (prepared := self._prepared.get(service)) is None:
            prepared = self._prepared[service] = PreparedStatus(service)
        return prepared

    async def read_status(self, node: ClusterNode) -> Any:
        """Request a node's status. Raises ProbeFailed with the request and its result."""
        declared = node.service.status
        assert declared is not None
        self.added[Added.STATUS_PROBE] += 1
        if isinstance(http := declared.request, Http):
            prepared = self.prepared(node.service)
            try:
                client = node.shared_probe_client(http.port)
                sent = prepared.request or build_request(http, self._scope(node))
                answer = await client.ask(sent, STATUS_TIMEOUT)
            except ProbeFailed as failure:
                described = describe_request(http, self._scope(node))
                raise ProbeFailed(f"{described}: {failure}") from None
            if (status := prepared.status_of(answer)) is not UNUSUAL:
                return status
            return _http_status(answer, http, declared.returns, self._scope(node))
        scope = self._scope(node)
        match declared.request:
            case ProtocolRequest() as request:
                names = await grpc_probe.call_node(
                    node, request, scope, STATUS_TIMEOUT, any_code=_reads_code(declared.returns)
                )
                if declared.returns is None:
                    return names.get("message")
                call = grpc_probe.describe_call(request)
                return _read(declared.returns, scope, names, lambda: f"{call} answered")
            case Step() as step:
                reply = await self._send(node, step, scope)
                return _call_status(reply, step, declared.returns, scope)
            case Command():
                try:
                    output = await self.commands.run_command(node, declared.request)
                except StepFailed as failure:
                    raise ProbeFailed(failure.message) from failure
                command = render_template(declared.request.text, scope)
                describe_response = partial('exec "{}" gave {}'.format, command, quoted(output))
                if declared.returns is None:
                    return output
                return _read(declared.returns, scope, probe_fields(output), describe_response)
            case Python(reference=reference):
                try:
                    return await self.user_code.call(
                        reference, (node,), node.service.folder, OBSERVER
                    )
                except (StepFailed, CannotRun) as failure:
                    raise ProbeFailed(failure.message) from failure
        raise ProbeFailed(f"{type(declared.request).__name__} cannot read a status")

    async def require(self, node: ClusterNode, call: Step, condition: Any) -> None:
        """Send the call of `ready`. Raises ProbeFailed unless its reply meets the condition."""
        scope = self._scope(node)
        reply = await self._send(node, call, scope)
        holds = _call_status(reply, call, condition, scope)
        if condition is not None and not holds:
            ending = f"ended {reply.outcome.value}: {reply.error or quoted(reply.value)}"
            raise ProbeFailed(f"{call.describe()} {ending}; wanted: {describe(condition)}")

    async def _send(self, node: ClusterNode, call: Step, scope: Scope) -> Reply:
        self._sender = self._sender or self.new_sender()
        try:
            return await self._sender.send(node, call, scope)
        except PlancError as failure:
            raise ProbeFailed(f"{call.describe()}: {failure.message}") from failure

    async def close(self) -> None:
        if self._sender is not None:
            await self._sender.close()

    def role_of(self, node: ClusterNode, status: Any) -> tuple[str | None, str]:
        """Return the first role whose condition holds, and why other roles could not be evaluated.

        A service that declares a leader has an implicit follower role.
        """
        prepared = self.prepared(node.service)
        if (usual := prepared.role_of(status)) is not UNUSUAL:
            return usual, ""
        scope = Scope({**node.names(), "status": status})
        role_errors: list[str] = []
        for role, condition in node.service.roles.items():
            try:
                if value_of(condition, scope):
                    return role, "; ".join(role_errors)
            except Missing as missing:
                role_errors.append(f"the role {role} could not be evaluated: {missing.message}")
        return prepared.default_role, "; ".join(role_errors)

    def _scope(self, node: ClusterNode) -> Scope:
        return self.context.scope(names=node.names())


def _http_status(answer: HttpResponse, request: Http, returns: Any, scope: Scope) -> Any:
    names = fields_of(answer)

    def describe_response() -> str:
        output = quoted(names["text"]) or "and nothing else"
        return f"{describe_request(request, scope)} answered {answer.status}, {output}"

    if answer.status >= 400 and not _reads_code(returns):
        raise ProbeFailed(describe_response())
    status = names["json"] if returns is None else _read(returns, scope, names, describe_response)
    if isinstance(status, Undecodable):
        raise ProbeFailed(describe_response())
    if status is None and _is_not_json(names):
        raise ProbeFailed(f"{describe_response()}: that is not JSON")
    return status


def _call_status(reply: Reply, call: Step, returns: Any, scope: Scope) -> Any:
    def describe_response() -> str:
        ending = f"{call.describe()} ended {reply.outcome.value}"
        return f"{ending}: {reply.error}" if reply.error else ending

    # A refusal can show a role, but a node that has not answered is unknown.
    is_answer = reply.reply_class not in _NO_ANSWER
    if not (reply.succeeded or (is_answer and _reads_code(returns, "outcome", "error", "exit"))):
        raise ProbeFailed(describe_response())
    if returns is None:
        return reply.value
    ending = {"value": reply.value, "outcome": reply.outcome.value, "error": reply.error}
    return _read(returns, scope, {**reply.fields, **ending}, describe_response)


def _reads_code(returns: Any, *other_names: str) -> bool:
    """Return whether a plan tells errors apart. Otherwise, their bodies would pass for a status."""
    names = free_names(returns) or {e.name for e in subexpressions(returns) if isinstance(e, Var)}
    return not names.isdisjoint(("code", "status", *other_names))


def _read(
    returns: Any, scope: Scope, names: dict[str, Any], describe_response: Callable[[], str]
) -> Any:
    """Extract the status from a response. `describe_response` supplies the text of an error."""
    if type(returns) is Var and returns.name in names:
        return names[returns.name]
    try:
        return value_of(returns, scope.with_names(**names))
    except Missing as missing:
        raise ProbeFailed(f"{describe_response()}: {missing.message}") from None


def _is_not_json(names: dict[str, Any]) -> bool:
    return names["json"] is None and names["text"].strip("\ufeff \t\r\n") != "null"
