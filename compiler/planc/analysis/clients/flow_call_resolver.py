"""Semantic analysis of the calls in a flow, whose client is still being resolved."""

from collections.abc import Mapping
from dataclasses import replace

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver, with_words
from planc.analysis.calls.parameter_defaults import call_arguments, defaults_of
from planc.analysis.expressions.operator_type_rules import condition
from planc.analysis.names.hidden_field_checks import FieldScope
from planc.analysis.names.scope import Local, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc_vocabulary.flow_errors import SUCCEEDED_FIELD, TIMED_OUT_FIELD, AcceptedErrors
from planc_vocabulary.protocols import Protocol
from planc_vocabulary.scenario_facts import LATENCY_FIELD, VALUE_FIELD
lazy from planc.analysis.clients.flow_result_uses import OUTCOME_FIELDS, result_use
lazy from planc.analysis.names.named_arguments import arity_problem

AS_SETUP = " as setup"
_EXPECTED_ENDINGS: Mapping[str, tuple[str, m.Scalar, AcceptedErrors]] = {
    "ok": (SUCCEEDED_FIELD, True, "response"),
    "fails": ("outcome", "fail", "rejection"),
    "late": (TIMED_OUT_FIELD, True, "response or timeout"),
}
"""For a check without `has`: a field of the response, its value, and the errors to judge."""


class FlowCallResolver(CallResolver):
    def __init__(self, client: SettingsBlock, name: str, protocol: Protocol, scope: Scope) -> None:
        super().__init__(client.resolver)
        self._client = client
        self._protocol = protocol
        self._scope = scope
        self._name = name
        self._lines = {line.name.id: line for line in client.every(n.Operation)}

    def call(self, node: n.AnyCall, scope: Scope) -> m.FlowCall:
        assert isinstance(node, n.ClientCall)
        line = self._lines.get(node.operation.id)
        parameters = [each.id for each in line.parameters] if line else None
        defaults = defaults_of(self.resolver, line, self._scope) if line else ()
        arguments = call_arguments(self.resolver, node, parameters, defaults, scope)
        self._check_operation(node, len(arguments), scope)
        operation = node.operation.id + AS_SETUP * node.is_setup
        return m.FlowCall(span=node.span, operation=operation, arguments=arguments)

    def result(self, node: n.AnyCall, resolved: m.Call | None) -> Local:
        return Local("word", "any", node.span, is_call_result=True)

    def named(self, call: m.FlowCall, name: n.Name, owner: n.Node) -> m.FlowCall:
        """Add how the statements of `owner` use the result of a call through a name."""
        has_value = self._has_value(call)
        fields, accepts = result_use(owner, name, self._protocol, has_returns=has_value)
        if not has_value and accepts == "none" and set(fields) <= {VALUE_FIELD}:
            operation = call.operation.removesuffix(AS_SETUP)
            message = f"`{operation}` returns no value to name `{name.id}`"
            help = f"add a `returns` clause to `{operation}`, such as `returns json.id`"
            self.problems.report("bad-flow", name.span, message, help=help)
        return call.changed(response_fields=fields, accepts=accepts)

    def outcome(self, node: n.CallOutcome, scope: Scope) -> m.CallOutcome:
        """Resolve how a call must end, as a condition on a name for its response."""
        span, call = node.span, self.call(node.call, scope)
        name = f"{call.operation}({'...' if call.arguments else ''})"
        accepts: AcceptedErrors = "response"
        if node.has is not None:
            inner = self.response_scope(call, scope, *OUTCOME_FIELDS, LATENCY_FIELD)
            inner.names = {word: replace(each, field_of=name) for word, each in inner.names.items()}
            holds = condition(self.resolver, node.has, inner, "the condition after `has`")
        else:
            field, value, accepts = _EXPECTED_ENDINGS[node.form]
            response = m.Reference(span=span, type="any", name=name, means="word")
            operands = (
                m.Member(span=span, type="any", value=response, field=field),
                m.Constant(span=span, type="bool" if value is True else "text", value=value),
            )
            holds = m.Operator(span=span, type="bool", op="==", operands=operands)
        call = call.changed(response_fields=self._fields_read(holds, name), accepts=accepts)
        return m.CallOutcome(span=span, call=call, form=node.form, has=holds, result_name=name)

    def response_scope(self, call: m.FlowCall, scope: Scope, *more: str) -> FieldScope:
        """Add `value` and the fields of a response to a scope. The names of the flow hide them."""
        protocol = self._protocol
        words = (*[VALUE_FIELD] * self._has_value(call), *protocol.answer, *more)
        hidden = [word for word in words if scope.find(word)]
        hidden += [VALUE_FIELD] if scope.declares(VALUE_FIELD) else []
        is_http = protocol.name == "http"
        return with_words(scope, words, protocol.text_fields, is_http=is_http, hidden=hidden)

    def _has_value(self, call: m.FlowCall) -> bool:
        """Return whether a call's operation returns something, or is unknown."""
        line = self._lines.get(call.operation.removesuffix(AS_SETUP))
        return not self._protocol.answers or line is None or line.returns is not None

    def _fields_read(self, holds: m.Expression, name: str) -> tuple[str, ...]:
        parts = list(m.walk(holds))
        read = [
            each.field
            for each in parts
            if isinstance(each, m.Member) and isinstance(each.value, m.Reference)
            if each.value.name == name
        ]
        if not read and not any(isinstance(e, m.Constant) and e.type == "any" for e in parts):
            message = "this condition reads nothing of the response"
            help = (
                "use one of its fields, which no name of the plan may hide, as in `has code == 200`"
            )
            self.problems.report("response-not-read", holds.span, message, help=help)
        return tuple(dict.fromkeys(read))

    def _is_own(self, client: n.Name, scope: Scope) -> bool:
        """The lines of `steps` may be in another file, where the name means something else."""
        if scope.file is self._scope.file:
            return client.id in ("", self._name)
        return scope.file.find(client.id, "client") is self._scope.file.find(self._name, "client")

    def _check_operation(self, node: n.ClientCall, given: int, scope: Scope) -> None:
        client, name, report = self._client, node.operation, self.problems.report
        if not self._is_own(node.client, scope):
            message = f"a flow calls only operations of its own client, not of `{node.client.id}`"
            help = f"declare `{name.id}` in {client.what}"
            report("bad-flow", node.client.span, message, help=help)
        elif (line := self._lines.get(name.id)) is None:
            if not client.broken:
                message = f"{client.what} has no operation `{name.id}`"
                self.problems.unknown("unknown-operation", name.span, message, name.id, self._lines)
        elif isinstance(line.action, n.Flow):
            message = f"`{name.id}` is a flow, and a flow cannot call a flow"
            help = f"move the lines of `{name.id}` into `steps`, and use those in both flows"
            report("bad-flow", name.span, message, help=help)
        elif problem := arity_problem(name.id, len(line.parameters), len(line.defaults), given):
            help = f"write {name.id}({', '.join(each.id for each in line.parameters)})"
            report("wrong-arity", name.span, problem, help=help)
