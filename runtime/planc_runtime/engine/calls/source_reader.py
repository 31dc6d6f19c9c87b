"""Reader of the data that an invariant across services observes through a call."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from planc_runtime.clients.exchange_text import error_text
from planc_runtime.clients.routing.router import MISDIRECTED
from planc_runtime.engine.calls.executor import CallExecutor
from planc_runtime.engine.calls.fanout import Fanout
from planc_runtime.errors import Inconclusive, StepFailed
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import THROTTLED_STATUSES, ReplyClass
from planc_runtime.plan.declarations.requests import NOTHING
from planc_runtime.plan.expressions.compound_expr import deep_value
from planc_runtime.plan.expressions.expr import describe
from planc_runtime.plan.expressions.undecodable_body import Undecodable
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_vocabulary.additions import Added
from planc_vocabulary.protocols import get_protocol

_NOT_FOUND = (404, 410)


@dataclass(frozen=True, slots=True)
class Unreadable:
    """The result of a call that returned no data."""

    reason: str
    absent: bool = False
    """True if the response said that the key does not exist."""
    cluster: str | None = field(default=None, compare=False)
    """The cluster that was asked, if it is known."""
    throttled: bool = field(default=False, compare=False)
    """True if a rate limiter refused the call."""
    timed_out: bool = field(default=False, compare=False)
    referred: bool = field(default=False, compare=False)
    """True if the node said that another one is responsible."""


def errors_in(results: Mapping[str, Any]) -> list[str]:
    """Return why nodes gave no data. An absent key is data."""
    return [e.reason for e in results.values() if isinstance(e, Unreadable) and not e.absent]


def is_throttled(results: Mapping[str, Any]) -> bool:
    return any(isinstance(each, Unreadable) and each.throttled for each in results.values())


def values_in(results: Mapping[str, Any]) -> dict[str, Any]:
    """Return results that have no errors, with None for an absent key."""
    return {node: None if isinstance(e, Unreadable) else e for node, e in results.items()}


class FailingQuery(NamedTuple):
    step: Step
    reason: str
    clusters: frozenset[str]
    """Those that gave no data, as far as they are known."""
    is_silent: bool = False
    """Whether it timed out."""
    is_deflected: bool = False
    """Whether the answer was to ask elsewhere or later."""


@dataclass(frozen=True, slots=True)
class SourceReader:
    """Makes calls that the history does not record, so that other checks are not affected."""

    fanout: Fanout
    executor: CallExecutor
    added: Counter[Added]
    failing: dict[str, FailingQuery] = field(default_factory=dict)
    """The queries whose last attempt returned no data, by their descriptions."""
    answered: set[str] = field(default_factory=set)
    """The queries that have returned data at some time."""

    def untracked(self) -> SourceReader:
        """Return a reader for calls that a healthy service may refuse."""
        return replace(self, failing={}, answered=set())

    def unanswered(self) -> FailingQuery | None:
        """Return a query that has only ever failed."""
        failing = (each for query, each in self.failing.items() if query not in self.answered)
        return next((each for each in failing if not each.is_deflected), None)

    async def read(self, step: Step) -> dict[str, Any]:
        """Return the value, or `Unreadable`, for each node that a step names."""
        try:
            if step.kind == "list":
                return {"": await self._evaluated(step.arguments[0])}
            found = await self.fanout.on_each_node(step, self._read_one)
        except (StepFailed, Inconclusive, Missing) as error:
            return {"": Unreadable(error.message)}
        query = f"{step.describe()} on {describe(step.options.get('on'))}"
        if errors := errors_in(found):
            unread = [each for each in found.values() if isinstance(each, Unreadable)]
            asked = frozenset(each.cluster for each in unread if each.cluster)
            is_silent = any(each.timed_out for each in unread)
            is_deflected = any(each.referred or each.throttled for each in unread)
            self.failing[query] = FailingQuery(step, errors[0], asked, is_silent, is_deflected)
        else:
            self.failing.pop(query, None)
            self.answered.add(query)
        return found

    async def _evaluated(self, rows: Any) -> Any:
        context = self.fanout.context
        await context.prepare(rows)
        return deep_value(rows, context.scope())

    async def _read_one(self, step: Step) -> Any:
        self.added[Added.POLL] += 1
        first, *rest = step.arguments
        try:
            if step.kind == "call":
                return await self._call(step)
            if step.kind == "exec":
                result, _, _ = await self.executor.exec(first, step.options["on"], must=True)
                return _default_value(result, "output")
            options = {"headers": None, "json": NOTHING, "body": None, "timeout": None}
            fields, quote = await self.executor.http(
                first, rest[0], must=False, **{**options, **step.options}
            )
        except StepFailed as error:
            return Unreadable(error.message)
        if not 200 <= (status := fields["status"]) < 300:
            return Unreadable(
                f"{step.describe()} answered {quote().response}",
                status in _NOT_FOUND,
                throttled=status in THROTTLED_STATUSES,
            )
        return _default_value(fields, "json")

    async def _call(self, step: Step) -> Any:
        client, name, *arguments = step.arguments
        on, origin = step.options["on"], step.options.get("origin")
        reply = await self.executor.observe(client, name, arguments, on, origin)
        # A `returns` that tests the status would make a value of a limiter's refusal.
        if (status := (reply.last_step or reply).fields.get("status")) in THROTTLED_STATUSES:
            reason = f"{step.describe()} was refused by a rate limiter with {status}"
            return Unreadable(reason, cluster=reply.cluster_tag.name, throttled=True)
        if reply.outcome is not Outcome.OK:
            node = f" on {reply.display_node}" if reply.node else ""
            reason = f"{step.describe()}{node} ended {reply.outcome.value}: {error_text(reply)}"
            is_absent = reply.reply_class in (ReplyClass.NOT_FOUND, ReplyClass.ABSENT)
            # `unknown on 4xx` doubts whether a write had an effect. It says nothing about a read.
            if reply.outcome is Outcome.UNKNOWN and "4xx" in client.unknown_on:
                is_declared = client.absent_when is not None or str(status) in client.unknown_on
                is_absent = status in _NOT_FOUND and not is_declared
            return Unreadable(
                reason,
                is_absent,
                reply.cluster_tag.name,
                timed_out=reply.reply_class is ReplyClass.TIMEOUT,
                referred=status in MISDIRECTED,
            )
        fields = get_protocol(client.over, client.program).answer
        if client.operations[name].returns is not None or reply.value is not None or not fields:
            return reply.value
        return _default_value(reply.fields, fields[0])


def _default_value(fields: Mapping[str, Any], name: str) -> Any:
    """Return the data of a response for which the plan has no `returns`."""
    value = fields.get(name)
    if isinstance(value, Undecodable):
        return Unreadable(value.describe())
    if name == "output" and isinstance(value, str):
        return [line for line in value.splitlines() if line]
    if name == "json" and value is None and fields.get("text", "").strip() not in ("", "null"):
        return fields["text"]
    return value
