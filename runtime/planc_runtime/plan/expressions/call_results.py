"""Result types for a plan's client calls: never sent, key absent, value found, or one result per
node.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import Any

from planc_runtime.interfaces.exchange import EXAMPLES, Quote
from planc_runtime.plan.expressions.call_conditions import CallCondition, CallOutcome
from planc_runtime.plan.expressions.compound_expr import Call
from planc_runtime.plan.expressions.expr import CallResult, Expr, Field, NamedValue, subexpressions
from planc_runtime.plan.expressions.truth import is_true
from planc_runtime.plan.values.evaluation_errors import Disagreement, Missing
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import show
lazy from planc_runtime.plan.expressions.value_diff import evidence_lines

_PER_NODE_HELP = (
    "to use the result of each node, loop over the nodes: "
    "`for n in nodes(CLUSTER) { let r = call CLIENT.OPERATION() on n }`, "
    "or with `url(n)` for `http`"
)


@dataclass(frozen=True, eq=False, slots=True)
class UnsentResult(CallResult):
    """The result of a call that was never sent. Reading `error` acknowledges that failure."""

    acknowledge: Callable[[], None] = field(kw_only=True)

    def part(self, key: Any, scope: Scope) -> Any:
        if key == "error":
            self.acknowledge()
        return CallResult.part(self, key, scope)


@dataclass(frozen=True, eq=False, slots=True)
class AbsentResult(CallResult):
    """The result of a read that got 404. Its value is none, if that status means "absent"."""

    assume: Callable[[], None] = field(kw_only=True)

    def value(self, scope: Scope) -> Any:
        self.assume()


@dataclass(frozen=True, eq=False, slots=True)
class DataResult(CallResult):
    """The result of a read that found a value."""


@dataclass(frozen=True, eq=False, slots=True)
class MultiNodeResult(NamedValue):
    """The result of a step on several nodes. A field has a value only where all nodes agree."""

    answers: Mapping[str, Expr] = field(default_factory=dict)

    def value(self, scope: Scope) -> Any:
        if scope.responder is not None and scope.responder in self.answers:
            return self.answers[scope.responder].value(scope)
        found: dict[str, Any] = {}
        for node, answer in self.answers.items():
            try:
                found[node] = answer.value(scope)
            except Missing as missing:
                found[node] = missing
        first, *rest = found.values()
        if all(isinstance(each, Missing) for each in found.values()):
            raise first
        if all(each == first for each in rest):
            return first
        shown = ", ".join(
            f"{node}: {each.message if isinstance(each, Missing) else show(each)}"
            for node, each in found.items()
        )
        raise Disagreement(
            f"the nodes disagree about `{self.describe()}` ({shown}); {_PER_NODE_HELP}"
        )

    def __getitem__(self, key: Any) -> Expr:
        parts = {node: answer[key] for node, answer in self.answers.items()}
        return replace(self, name=Field(self, key).describe(), answers=parts)

    def for_presence_test(self) -> Expr:
        tested = {node: answer.for_presence_test() for node, answer in self.answers.items()}
        return replace(self, answers=tested)

    def parts(self) -> Iterable[Expr]:
        return self.answers.values()


@dataclass(frozen=True, eq=False, slots=True)
class OnEachNode(Expr):
    """A condition that must hold for the result of each node."""

    condition: Expr
    nodes: tuple[str, ...]

    def value(self, scope: Scope) -> bool:
        return all(is_true(self.condition, replace(scope, responder=node)) for node in self.nodes)

    def describe(self) -> str:
        return self.condition.describe()

    def parts(self) -> Iterable[Expr]:
        return (self.condition,)

    def witness(self, scope: Scope) -> Iterator[str]:
        """Yield the values of the nodes on which the condition fails, or of all nodes if none
        fails.
        """
        seen: dict[str, list[str]] = {}
        failed = []
        for node in self.nodes:
            own = replace(scope, responder=node)
            try:
                holds = is_true(self.condition, own)
                seen[node] = list(evidence_lines(self.condition, own))
            except Missing as missing:
                holds, seen[node] = False, [missing.message]
            if not holds:
                failed.append(node)
        for node in failed or self.nodes:
            yield from (f"on {node}: {text}" for text in seen[node])


def quotes_in(expression: Any, scope: Scope) -> tuple[Quote, ...]:
    """Return the first requests whose responses an expression reads."""
    return tuple(islice(dict.fromkeys(_quotes(expression, scope)), EXAMPLES))


def _quotes(part: Any, scope: Scope) -> Iterator[Quote]:
    match part:
        case OnEachNode():
            for own in (replace(scope, responder=node) for node in part.nodes):
                with suppress(Missing):
                    if is_true(part.condition, own):
                        continue
                yield from _quotes(part.condition, own)
        case MultiNodeResult() if scope.responder and scope.responder in part.answers:
            yield from _quotes(part.answers[scope.responder], scope)
        case CallCondition():
            if isinstance(outcome := scope.readings.get(id(part)), CallOutcome) and outcome.quote:
                yield outcome.quote
        case Expr():
            yield from part.quotes if isinstance(part, NamedValue) else ()
            for inner in part.parts():
                yield from _quotes(inner, scope)


def per_node(condition: Any) -> Any:
    """Apply a condition to each node's result, if it reads the result of a multi-node step."""
    if not isinstance(condition, Expr) or isinstance(condition, CallCondition):
        return condition
    nodes = dict.fromkeys(_responders(condition))
    # These functions compare values with each other, which one node's result would always satisfy.
    compares = any(
        isinstance(part, Call) and part.name in ("same", "distinct") and any(_responders(part))
        for part in subexpressions(condition)
    )
    return OnEachNode(condition, tuple(nodes)) if nodes and not compares else condition


def _responders(expression: Expr) -> Iterator[str]:
    for part in subexpressions(expression):
        if isinstance(part, MultiNodeResult):
            yield from part.answers
