"""What a flow keeps of the reply to a named call, and the errors after which it goes on."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import LATE, REFUSED, UNANSWERED, ReplyClass
from planc_runtime.plan.values.scope import response_name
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

    def bind(
        self, names: dict[str, Any], name: str, reply: Reply, latency: float, *, is_error: bool
    ) -> None:
        """Give a name the value of a reply, and keep the fields that later steps read."""
        is_absent = self.is_read and reply.reply_class is ReplyClass.NOT_FOUND
        has_value = is_absent or not is_error
        if self.is_checked:
            value = {VALUE_FIELD: reply.value} if has_value else {}
            names[name] = {**self._response(reply, latency), **value}
            return
        if has_value:
            names[name] = reply.value
        else:
            names.pop(name, None)
        if self.fields or is_error:
            names[response_name(name)] = self._response(reply, latency)
        else:
            names.pop(response_name(name), None)

    def _response(self, reply: Reply, latency: float) -> dict[str, Any]:
        known = {
            **reply.call_fields,
            LATENCY_FIELD: latency,
            SUCCEEDED_FIELD: reply.succeeded,
            TIMED_OUT_FIELD: reply.reply_class in LATE,
        }
        return {name: known[name] for name in (*self.fields, "outcome", "error") if name in known}
