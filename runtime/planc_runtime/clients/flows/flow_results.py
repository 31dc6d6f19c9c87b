"""What a flow keeps of the reply to a named call, and the errors after which it goes on."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import LATE, REFUSED, UNANSWERED, ReplyClass
from planc_runtime.plan.expressions.expr import CallResult, NamedValue
from planc_runtime.plan.expressions.type_errors import Source
from planc_vocabulary.flow_errors import SUCCEEDED_FIELD, TIMED_OUT_FIELD, AcceptedErrors
from planc_vocabulary.scenario_facts import LATENCY_FIELD, VALUE_FIELD

READ_ONLY = frozenset({"read", "read_all", "contains"})
"""The verbs whose requests change nothing."""
_RESPONSES = frozenset(ReplyClass) - UNANSWERED - {ReplyClass.LOGIN_FAILED}
_ACCEPTED: Mapping[AcceptedErrors, frozenset[ReplyClass]] = {
    "none": frozenset(),
    "absence": frozenset({ReplyClass.NOT_FOUND}),
    "rejection": REFUSED | {ReplyClass.SHED},
    "response": _RESPONSES,
    "response or timeout": _RESPONSES | LATE,
}


@dataclass(frozen=True, eq=False, slots=True)
class EmptyResult(CallResult):
    """The result of a call that is not ok, and yet has the value none, as after a redirect."""

    @property
    def _has_value(self) -> bool:
        return True


@dataclass(frozen=True, slots=True)
class ResultUse:
    """How later steps use the result of a call. See `FlowCall` for the fields."""

    fields: tuple[str, ...] = ()
    accepts: AcceptedErrors = "none"
    is_checked: bool = False
    is_read: bool = False
    """True for the verb `read`, whose value is none if the key is absent."""

    def goes_on_after(self, error: Reply) -> bool:
        is_excluded = self.accepts == "absence" and not self.is_read
        return error.reply_class in _ACCEPTED[self.accepts] and not is_excluded

    def named(self, name: str, reply: Reply, latency: float, *, is_error: bool) -> NamedValue:
        """Return what a name holds of a reply: its value, and the fields that later steps read."""
        is_absent = self.is_read and reply.reply_class is ReplyClass.NOT_FOUND
        has_value = is_absent or not is_error
        response = self._response(reply, latency)
        if self.is_checked:
            value = {VALUE_FIELD: reply.value} if has_value else {}
            return NamedValue(response | value, name, source=Source.EXCHANGE)
        kind = EmptyResult if has_value and reply.outcome is not Outcome.OK else CallResult
        known = reply.value if has_value else None
        return kind(known, name, None, response, call=f"the call of `let {name}`")

    def _response(self, reply: Reply, latency: float) -> dict[str, Any]:
        if not self.fields:
            return {"outcome": reply.outcome.value, "error": reply.error}
        known = {
            **reply.call_fields,
            LATENCY_FIELD: latency,
            SUCCEEDED_FIELD: reply.succeeded,
            TIMED_OUT_FIELD: reply.reply_class in LATE,
        }
        return {name: known[name] for name in (*self.fields, "outcome", "error") if name in known}
