"""Evaluation of a condition at one instant, allowing for nodes whose state is unknown."""

import contextlib
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.node_observation_history import Observations
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.exchange import Exchange, Quote, examples_of
from planc_runtime.plan.declarations.entities import Cluster
from planc_runtime.plan.expressions.call_conditions import CallCondition, CallOutcome
from planc_runtime.plan.expressions.compound_expr import Both, Call, Either, Negate
from planc_runtime.plan.expressions.expr import (
    AsyncExpr,
    Binary,
    Expr,
    Field,
    NamedValue,
    Qualified,
    describe_left_out,
    prefetch,
    subexpressions,
    value_of,
)
from planc_runtime.plan.expressions.node_targets import (
    AsNodes,
    FilteredNodes,
    InRole,
    Leader,
    OneNode,
)
from planc_runtime.plan.functions.builtin_functions import CountBy, LogOf, StatusOf
from planc_runtime.plan.values.evaluation_errors import (
    Incomparable,
    Missing,
    NodeDown,
    NotObserved,
    StatusUnavailable,
    Undecided,
    WrongItems,
    WrongType,
)
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import show
lazy from planc_runtime.engine.monitor.assumed_roles_view import HypotheticalView
lazy from planc_runtime.plan.expressions.call_results import quotes_in
lazy from planc_runtime.plan.expressions.empty_lists import has_quantifier, sees_items, vacuous_part
lazy from planc_runtime.plan.expressions.truth import is_true
lazy from planc_runtime.plan.expressions.value_diff import evidence_lines


@dataclass(frozen=True, slots=True)
class Sample:
    """The result of one evaluation, with the observed values. `holds` is None if it is
    undecided.
    """

    holds: bool | None
    seen: Sequence[str] = ()
    unknowns: Sequence[str] = ()
    """The missing node states that left the condition undecided."""
    nodes_at_fault: bool = False
    """True if the nodes are at fault: they responded earlier, and the known state fails the
    condition.
    """
    condition_error: str = ""
    """An error in the condition itself."""
    is_type_error: bool = field(default=False, kw_only=True)
    """Whether that error is a type error of the plan, which decides nothing and ends a wait."""
    mistake: WrongItems | None = field(default=None, kw_only=True)
    roles: Sequence[tuple[str, str]] = ()
    """The (cluster, role) pairs that the condition refers to."""
    doubt: str = ""
    """Why a `fails` that holds is no evidence of a rejection. Only expectations heed it."""
    lacks_measure: bool = field(default=False, kw_only=True)
    """Whether a measure left it undecided. `doubt` is then set if that measure had a value."""
    quotes: Sequence[Quote] = ()
    calls: Sequence[CallOutcome] = ()
    """The outcomes of the calls that the condition has made."""
    qualified: Sequence[Qualified] = ()
    """The values that were true only with a doubt or an excuse."""
    follows_false: bool = False
    """True if the wait that has ended with this sample has seen the condition false."""
    refused_since: float | None = field(default=None, kw_only=True)
    """The time since which each attempt of that wait has promptly ended with an error."""
    down: Sequence[str] = ()
    """The names of the nodes that left the condition undecided, because they are down."""
    without_down_nodes: Sample | None = None
    """In that case, the result if `all` and `any` are only about the other nodes."""
    vacuous_part: str = field(default="", kw_only=True)
    """The `all` or `any` that has decided the condition although its list was empty."""
    sees_items: bool = field(default=False, kw_only=True)
    """Whether the condition is false, and some `all` or `any` in it has items."""

    def of_running_nodes(self) -> Sample:
        """Return the sample that can violate an invariant, even while a node is down."""
        found = self.without_down_nodes
        return self if found is None else replace(found, down=self.down, quotes=self.quotes)

    @property
    def examples(self) -> list[Exchange]:
        return examples_of(self.quotes)

    @property
    def awaits_nodes(self) -> bool:
        return self.holds is None and bool(self.unknowns) and not self.lacks_measure

    @property
    def unseen(self) -> bool:
        """True if the condition is undecided because nodes never reported their state."""
        return self.holds is None and bool(self.unknowns) and not self.nodes_at_fault


_PLAIN = (
    FilteredNodes, Binary, Both, Call, Cluster, CountBy, Either, Field, InRole, NamedValue,
    Negate, OneNode, StatusOf, Leader, AsNodes, LogOf,
)  # fmt: skip


def is_plain(condition: Any) -> bool:
    """Return whether a condition only compares known values, without requests, draws or
    defaults.
    """
    if not isinstance(condition, Expr):
        return True
    usual = type(condition) in _PLAIN and not getattr(condition, "wants_scope", False)
    return usual and all(map(is_plain, condition.parts()))


class Quiet(NamedTuple):
    """The result for which nobody will ask why, so that a sample with it needs no evidence.

    This saves much time, because conditions are evaluated a hundred times a second.
    """

    result: bool
    is_plain: bool = False
    shows_values: bool = False
    """Whether such a sample still has the values of the operands, as a passing `expect` does."""
    may_quantify: bool = True
    """False if the condition is known to have no `all` or `any`."""

    @classmethod
    def of(cls, condition: Any, result: bool) -> Quiet:
        return cls(result, is_plain(condition), may_quantify=has_quantifier(condition))


async def sample_condition(
    condition: Any,
    context: EvalContext,
    observations: Observations,
    since: float,
    quiet: Quiet | None = None,
) -> Sample:
    """Evaluate a condition against the current observations."""
    if quiet is not None and quiet.is_plain:
        view = HypotheticalView(context.view)
        scope = Scope(
            context.hidden_names,
            view,
            since,
            strict_types=True,
            warn=context.warn,
        )
        found, _ = _evaluated(condition, scope)
        roles = tuple(view.asked)
        if found is quiet.result and _is_certain(condition, scope, view, found):
            return _with_lists(Sample(found, roles=roles), condition, scope, quiet)
    view = HypotheticalView(context.view)
    scope = _scope(context, view, since)
    if isinstance(condition, Expr):
        await prefetch(condition, scope)
    sample = _sample(condition, scope, view, observations, quiet)
    if sample.mistake is not None:
        raise CannotRun(sample.mistake.as_error_of_plan, help=sample.mistake.help)
    sample = _with_lists(sample, condition, scope, quiet)
    quotes = quotes_in(condition, scope)
    calls = [each for each in scope.readings.values() if isinstance(each, CallOutcome)]
    if qualified := [each for each in scope.readings.values() if isinstance(each, Qualified)]:
        sample = replace(sample, qualified=qualified)
    return replace(sample, quotes=quotes, calls=calls) if quotes or calls else sample


def _with_lists(sample: Sample, condition: Any, scope: Scope, quiet: Quiet | None) -> Sample:
    """Add what the `all` and `any` of a decided condition have seen."""
    if sample.holds is None or (quiet is not None and not quiet.may_quantify):
        return sample
    part = vacuous_part(condition, scope)
    has_items = not sample.holds and sees_items(condition, scope)
    return replace(sample, vacuous_part=part, sees_items=has_items) if part or has_items else sample


def sample_without_requests(
    condition: Any,
    context: EvalContext,
    observations: Observations,
    since: float,
    quiet: Quiet | None = None,
) -> Sample:
    """Evaluate a condition at once. It is undecided if it depends on a value that needs a request.

    No time passes and no task runs, so the schedule of a simulation stays the same.
    """
    view = HypotheticalView(context.view)
    scope = _scope(context, view, since)
    fetched = [part for part in subexpressions(condition) if isinstance(part, AsyncExpr)]
    for part in reversed(fetched):
        unread = StatusUnavailable(f"{part.describe()} was not read", responded_before=False)
        scope.readings[id(part)] = False if _asks_if_down_node_is_ready(part, scope) else unread
    return _sample(condition, scope, view, observations, quiet)


def _scope(context: EvalContext, view: HypotheticalView, since: float) -> Scope:
    return replace(context.scope(), view=view, since=since, strict_types=True)


def _asks_if_down_node_is_ready(part: AsyncExpr, scope: Scope) -> bool:
    what, arguments = part.query
    with contextlib.suppress(Missing):
        if what == "ready" and isinstance(nodes := value_of(arguments[0], scope), NodeSet):
            started = (node for node in nodes if isinstance(node, ClusterNode) and node.starts)
            return any(not node.running and not node.completed for node in started)
    return False


def _sample(
    condition: Any,
    scope: Scope,
    view: HypotheticalView,
    observations: Observations,
    quiet: Quiet | None,
) -> Sample:
    found, missing = _evaluated(condition, scope)
    roles = tuple(view.asked)
    if (
        quiet is not None
        and found is quiet.result
        and not any(isinstance(each, StatusUnavailable) for each in scope.replaced)
        and _is_certain(condition, scope, view, found)
    ):
        seen = _seen(condition, scope, is_pass=True, has_value=True) if quiet.shows_values else ()
        return Sample(found, seen, roles=roles)
    sample = _with_evidence(condition, scope, view, observations, found, missing)
    if not isinstance(missing, NodeDown) or scope.omits_down_nodes:
        return sample
    others = _sample(condition, replace(scope, omits_down_nodes=True), view, observations, quiet)
    return replace(sample, down=missing.nodes, without_down_nodes=others)


def _with_evidence(
    condition: Any,
    scope: Scope,
    view: HypotheticalView,
    observations: Observations,
    found: bool | None,
    missing: Missing | None,
) -> Sample:
    roles = tuple(view.asked)
    seen = _seen(condition, scope, has_value=missing is None)
    if isinstance(missing, WrongItems):
        return Sample(None, seen, roles=roles, mistake=missing)
    if isinstance(missing, Incomparable):
        error, is_of_types = missing.message, isinstance(missing, WrongType)
        return Sample(None, seen, condition_error=error, is_type_error=is_of_types, roles=roles)
    if isinstance(missing, Undecided):
        doubt = missing.message if missing.is_measured else ""
        return Sample(None, seen, [missing.message], roles=roles, doubt=doubt, lacks_measure=True)
    unavailable = [
        each for each in (missing, *scope.replaced) if isinstance(each, StatusUnavailable)
    ]
    if not unavailable and isinstance(missing, NotObserved):
        return Sample(None, seen, [missing.message], roles=roles)
    if unavailable:
        messages = list(dict.fromkeys(each.message for each in unavailable))
        nodes_at_fault = not found and all(each.responded_before for each in unavailable)
        return Sample(None, seen, messages, nodes_at_fault, roles=roles)
    if _is_certain(condition, scope, view, found):
        doubt = condition.doubt(scope) if found and isinstance(condition, CallCondition) else ""
        return Sample(found, seen or [missing.message if missing else ""], roles=roles, doubt=doubt)
    nodes_at_fault = not found and all(map(observations.stopped_responding, view.unknowns))
    return Sample(None, seen, list(view.unknowns.values()), nodes_at_fault, roles=roles)


def _is_certain(condition: Any, scope: Scope, view: HypotheticalView, found: bool | None) -> bool:
    """Return whether the result is the same however many unresponsive nodes also have the role."""
    try:
        for others in range(1, view.max_others + 1):
            view.others = others
            if found is None or _evaluated(condition, scope)[0] is not found:
                return False
    finally:
        view.others = 0
    return True


def _evaluated(condition: Any, scope: Scope) -> tuple[bool | None, Missing | None]:
    try:
        return is_true(condition, scope), None
    except Missing as missing:
        return None, missing


def _seen(condition: Any, scope: Scope, *, is_pass: bool = False, has_value: bool) -> list[str]:
    seen = [*_observed_values(condition, scope, is_pass=is_pass), *_forced_stops(condition, scope)]
    return [*seen, *_left_out_nodes(condition, scope)] if has_value else seen


def _observed_values(condition: Any, scope: Scope, *, is_pass: bool) -> list[str]:
    if not isinstance(condition, Expr):
        return [f"the condition is {show(condition)}"]
    try:
        return list(dict.fromkeys(evidence_lines(condition, scope, is_pass=is_pass)))
    except Missing as missing:
        return [missing.message]


def _left_out_nodes(condition: Any, scope: Scope) -> list[str]:
    """Name the nodes that are missing from the lists of statuses that a condition reads."""
    found = []
    for part in subexpressions(condition):
        match part:
            case Field(key=str("status")) | NamedValue(known=Each()) if is_plain(part):
                with contextlib.suppress(Missing):
                    if isinstance(values := part.value(scope), Each) and values.left_out:
                        found.append(describe_left_out(part, values))
    return list(dict.fromkeys(found))


def _forced_stops(condition: Any, scope: Scope) -> list[str]:
    """Explain each `killed` of a node that a condition reads, and that is true."""
    found = []
    for part in subexpressions(condition):
        match part:
            case Field(key=str("killed")):
                with contextlib.suppress(Missing):
                    if isinstance(nodes := part.owner.value(scope), NodeSet):
                        found += [e.forced_stop for e in nodes if isinstance(e, ClusterNode)]
    return [text for text in dict.fromkeys(found) if text]
