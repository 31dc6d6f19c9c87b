"""Condition expressions that make a client call and test whether it succeeds, fails or times out.

Each evaluation makes the call again.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from planc_runtime.interfaces.exchange import Quote
from planc_runtime.plan.expressions.expr import (
    AsyncExpr,
    Binary,
    CallResult,
    Expr,
    NamedValue,
    Var,
    describe,
    only_expressions,
    prefetch,
)
from planc_runtime.plan.expressions.type_errors import Source
from planc_runtime.plan.statements.actions import Action, Step
from planc_runtime.plan.values.evaluation_errors import Missing, NotObserved
from planc_runtime.plan.values.scope import Scope, response_name
lazy from planc_runtime.plan.expressions.status_code_extraction import awaited_statuses
lazy from planc_runtime.plan.expressions.truth import is_true
lazy from planc_runtime.plan.expressions.value_diff import evidence_lines

ExpectedOutcome = Literal["ok", "fails", "late", "has"]
UNSENT_HELP = "remove that cause, or check the call's `error` if it is what you expect"


@dataclass(frozen=True, slots=True)
class CallOutcome:
    """The outcome of a call, with the details that conditions and evidence need."""

    ok: bool
    summary: str
    """A description for evidence, such as `ended ok` or `answered 503`."""
    late: bool = False
    """True if no response arrived in time."""
    names: Mapping[str, Any] = field(default_factory=dict)
    """The response fields that a condition can use."""
    help: str = ""
    """A suggested fix, shown if the call was expected to succeed."""
    invalid_request: bool = False
    """True if the request itself was invalid, so the failure is not a rejection by the system."""
    assume_absent: Callable[[], None] | None = None
    """Set if a read got 404, so its `value` is none. Called when a condition relies on that."""
    unsent: str = ""
    """The reason why the call never reached the system, if the test caused that."""
    is_unbuilt: bool = False
    """True if planc could not even build the request, so that no result is about the system."""
    not_rejected: str = ""
    """The reason why a call that did not succeed is no evidence of a rejection, with advice."""
    quote: Quote | None = None


@dataclass(frozen=True, eq=False, slots=True)
class Polling:
    """The details of a call with `until`."""

    statuses: frozenset[int | str]
    """The statuses that the condition tests for. Other errors never satisfy it."""
    every: Any = None
    name: str | None = None
    """The name under which the condition can read the result."""

    def heeds(self, outcome: CallOutcome) -> bool:
        status = outcome.names.get("status", outcome.names.get("exit"))
        return outcome.ok or status in self.statuses


@dataclass(frozen=True, eq=False, slots=True)
class CallCondition(AsyncExpr):
    """A condition that holds if a call has the expected outcome."""

    step: Step
    wanted: ExpectedOutcome
    has: Any = None
    """With "has", the condition on the response. It applies to any outcome."""
    poll: Polling | None = None

    @property
    def query(self) -> tuple[str, tuple[Any, ...]]:
        return "ending", (self.step,)

    async def prefetch(self, scope: Scope) -> None:
        """Send the call first, because a function after `has` may need its response."""
        outcome = scope.readings[id(self)] = await self.read(scope)
        if isinstance(outcome, CallOutcome):
            await prefetch(self.has, self._inside(scope, outcome))

    def value(self, scope: Scope) -> bool:
        outcome = self._outcome(scope)
        if outcome.unsent and not self._inspects_error() and self._is_moot(outcome, scope):
            raise NotObserved(f"the call was never sent: {outcome.unsent}; {UNSENT_HELP}")
        return self.holds_for(outcome, scope)

    def _is_moot(self, outcome: CallOutcome, scope: Scope) -> bool:
        """An unsent call never passes a check. It can fail one, as after a refused login."""
        return outcome.is_unbuilt or self.wanted == "late" or self.holds_for(outcome, scope)

    @property
    def expects_failure(self) -> bool:
        return self.wanted in ("fails", "late") or _expects_error(self.has)

    def doubt(self, scope: Scope) -> str:
        """Return why a `fails` that holds cannot pass an expectation, or an empty string."""
        if self.wanted != "fails" or not (reason := self._outcome(scope).not_rejected):
            return ""
        return f"{self.step.describe()} was not rejected: {reason}"

    def _inspects_error(self) -> bool:
        """Return whether the condition inspects the cause of a failure, and so expects one."""
        return any(_uses(self.has, name) for name in ("error", "errors"))

    def holds_for(self, outcome: CallOutcome, scope: Scope) -> bool:
        match self.wanted:
            case "ok":
                return outcome.ok
            case "fails":
                return not outcome.ok and not outcome.invalid_request
            case "late":
                return outcome.late
        if self.poll is not None and not self.poll.heeds(outcome):
            return False
        if outcome.assume_absent is not None and _uses(self.has, "value"):
            outcome.assume_absent()
        return is_true(self.has, self._inside(scope, outcome))

    def describe(self) -> str:
        if self.poll is not None:
            return f"{self.step.describe()} until {describe(self.has)}"
        ends = {"ok": "", "fails": " fails", "late": " times out", "has": " has "}[self.wanted]
        return f"{self.step.describe()}{ends}{describe(self.has) if self.wanted == 'has' else ''}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.has)

    def witness(self, scope: Scope) -> Iterator[str]:
        try:
            outcome = self._outcome(scope)
        except Missing as missing:
            yield f"{self.step.describe()}: {missing.message}"
            return
        yield f"{self.step.describe()} {outcome.summary}"
        if outcome.help and (self.wanted == "ok" or outcome.invalid_request):
            yield outcome.help
        if isinstance(self.has, Expr):
            yield from evidence_lines(self.has, self._inside(scope, outcome))

    def response_scope(self, scope: Scope) -> Scope:
        """Return the scope of the condition after `has`. Raises Missing."""
        return self._inside(scope, self._outcome(scope))

    def _outcome(self, scope: Scope) -> CallOutcome:
        found = AsyncExpr.value(self, scope)
        assert isinstance(found, CallOutcome)
        return found

    def _inside(self, scope: Scope, outcome: CallOutcome) -> Scope:
        absent = {} if outcome.assume_absent is None else {"value": None}
        names = {**scope.names, **absent, **outcome.names}
        if self.poll is not None and self.poll.name is not None:
            is_operation = self.step.kind == "call"
            names[self.poll.name] = names.get("value") if is_operation else dict(outcome.names)
            names[response_name(self.poll.name)] = outcome.names if is_operation else {}
        return scope.of_round(names, scope.readings)

    def result_of(self, outcome: CallOutcome) -> Expr:
        """Return what `let` names after the call has had this outcome."""
        fields, location = dict(outcome.names), self.step.location
        quotes = () if outcome.quote is None else (outcome.quote,)
        if self.step.kind == "http":
            return NamedValue(fields, None, location, quotes=quotes, source=Source.EXCHANGE)
        if self.step.kind == "exec":
            metadata = {"latency": fields.pop("latency", None)}
            return CallResult(fields, None, location, metadata, quotes=quotes)
        value, call = fields.pop("value", None), f"the earlier `{self.step.describe()}`"
        return CallResult(value, None, location, fields, call=call, quotes=quotes)


def _uses(condition: Any, name: str) -> bool:
    if isinstance(condition, Var):
        return condition.name == name
    return isinstance(condition, Expr) and any(_uses(part, name) for part in condition.parts())


def _expects_error(condition: Any) -> bool:
    match condition:
        case Binary(symbol="==", right=None):
            return False
        case Var():
            return condition.name == "error"
    return isinstance(condition, Expr) and any(map(_expects_error, condition.parts()))


def succeeds(call: Action) -> Expr:
    """Build the condition that a call ends ok."""
    return _call_condition(call, "ok")


def fails(call: Action) -> Expr:
    """Build the condition that a call does not end ok."""
    return _call_condition(call, "fails")


def times_out(call: Action) -> Expr:
    """Build the condition that a call times out."""
    return _call_condition(call, "late")


def answers(call: Action, has: Any) -> Expr:
    """Build a condition on the response to a call."""
    return _call_condition(call, "has", has)


def polls(call: Action, until: Any, *, every: Any = None, name: str | None = None) -> Expr:
    """Build the condition that a call succeeds with a response for which `until` holds."""
    assert isinstance(call, Step)
    return CallCondition(call, "has", until, Polling(awaited_statuses(until), every, name))


def _call_condition(call: Action, wanted: ExpectedOutcome, has: Any = None) -> Expr:
    assert isinstance(call, Step)
    return CallCondition(call, wanted, has)
