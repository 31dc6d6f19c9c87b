"""Evaluation of the values that `let`, `set`, `for` and the arguments of `steps` give to names."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from random import Random
from typing import Any

from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.statements.starting_nodes import StartingNodes
from planc_runtime.errors import PlancError
from planc_runtime.faults.statement_completion_tracker import PendingStatements
from planc_runtime.faults.target_resolver import TARGET_TIMEOUT, check_counts
from planc_runtime.interfaces.exchange import RequestFailed
from planc_runtime.plan.expressions.expr import (
    ErrorExpr,
    Expr,
    NamedValue,
    describe,
    held_of,
    prefetch,
    subexpressions,
    value_of,
)
from planc_runtime.plan.expressions.node_targets import AnyOf, InRole, NodeGroup, OneNode
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.variables import Argument, Variable
from planc_runtime.plan.values.evaluation_errors import Missing, Undecided, WrongItems, WrongType
from planc_runtime.plan.values.nodeset import NodeSet, NodeView
from planc_runtime.plan.values.scope import Scope
lazy from planc_runtime.plan.expressions.call_results import quotes_in
lazy from planc_runtime.plan.expressions.loop_items import require_step_parts
lazy from planc_runtime.plan.statements.rules import loop_values, with_origin


@dataclass(slots=True)
class ValueEvaluator:
    context: EvalContext
    pending: PendingStatements
    starting: StartingNodes
    _draws: Counter[str] = field(default_factory=Counter)

    def let(self, name: str, value: Any, location: SourceLocation | None) -> NamedValue:
        """Take a value that does not depend on the running system."""
        return self._taken(name, value, self.scope(self._stream(name)), location)

    def require_parts(self, names: str, value: Any) -> None:
        """Check a file's `let a, b`. Raises WrongType, or else fails the step."""
        try:
            whole = _named(names, value, self.scope())
        except PlancError:
            # It may need a variable or a cluster that only other scenarios have.
            return
        require_step_parts(names, whole)

    async def fetch(self, name: str, value: Any, location: SourceLocation | None) -> NamedValue:
        """Take a value. No other task runs between its evaluation and the return."""
        await self.starting.wait_for(value)
        await self.context.refresh(value)
        scope = self.scope(self._stream(name))
        if isinstance(value, Expr):
            await prefetch(value, scope)
        return self._taken(name, value, scope, location)

    def _taken(
        self, name: str, value: Any, scope: Scope, location: SourceLocation | None
    ) -> NamedValue:
        found = _named(name, value, scope)
        self._check_counts(value, location)
        return found

    def _check_counts(self, value: Any, location: SourceLocation | None) -> None:
        """A name must not hide that `any 3 of` has found fewer nodes."""
        if any(isinstance(each, AnyOf) for each in subexpressions(value)):
            check_counts(location, describe(value), [value], self.context, self.pending)

    async def items(self, values: Any, location: SourceLocation | None) -> Sequence[Any]:
        """Return the values of a `for`."""
        await self.starting.wait_for(values)
        await self.context.refresh(values)
        with self.context.executing(describe(values)):
            scope = self.scope()
            await prefetch(values, scope)
            items = loop_values(values, scope)
            self._check_counts(values, location)
            return items

    async def arguments(self, given: Sequence[Any], location: SourceLocation | None) -> list[Any]:
        """Return the arguments of a named block with the values that they have now."""
        found: list[Any] = []
        for each in given:
            if isinstance(each, Argument):
                found.append(await self._argument(each.describe(), each.known, found))
                if not isinstance(found[-1], ErrorExpr):
                    self._check_counts(each.known, location)
            else:
                found.append(each)
        return found

    async def _argument(self, name: str, value: Any, earlier: Sequence[Any]) -> Expr:
        match value:
            case NodeGroup(targets=(target,)):
                # A fault recognizes `each of` by its form.
                return replace(value, targets=(await self._argument(name, target, earlier),))
            case Variable():
                return replace(value, name=name)
        await self.starting.wait_for(value)
        await self.context.refresh(value)
        # As for the target of a fault, an election may have to end first.
        awaits_role = any(isinstance(each, InRole) for each in subexpressions(value))
        deadline = self.context.now() + (TARGET_TIMEOUT if awaits_role else 0.0)
        while True:
            is_last = self.context.now() >= deadline
            try:
                found = await self._apart_from(earlier, name, value)
                if is_last or not isinstance(value, AnyOf) or found.known:
                    return found
            except Missing as missing:
                if is_last:
                    # The line that uses the argument reports this, as it would without the block.
                    return ErrorExpr(describe(value), missing)
            await self.context.observed()

    async def _apart_from(self, earlier: Sequence[Any], name: str, value: Any) -> NamedValue:
        """Evaluate an argument. Random nodes avoid those of earlier arguments if enough remain,
        so that `split(n1, any 1 of store)` has two sides.
        """
        scope = self.scope(self._stream(name))
        await prefetch(value, scope)
        found = held_of(value, scope)
        if isinstance(found, NodeSet):
            apart = value_of(value, replace(scope, taken=_nodes_among(earlier, scope)))
            found = apart if len(apart) == len(found) else found
        return with_origin(found, name, value, scope, quotes_in(value, scope))

    def scope(self, rng: Random | None = None) -> Scope:
        """Return a scope in which a comparison that can never be true is an error."""
        return replace(self.context.scope(rng), strict_types=True)

    def _stream(self, name: str) -> Random:
        """Return a random stream. `let victim = any 1 of store` draws again in each round."""
        earlier = self._draws[name]
        self._draws[name] += 1
        return self.context.rng("let", name, earlier) if earlier else self.context.rng("let", name)


def _named(name: str, value: Any, scope: Scope) -> NamedValue:
    quotes = quotes_in(value, scope)
    try:
        return with_origin(held_of(value, scope), name, value, scope, quotes)
    except WrongItems, WrongType, Undecided:
        raise
    except Missing as missing:
        raise RequestFailed(f"{describe(value)} has no value: {missing}", *quotes) from None


def _nodes_among(arguments: Sequence[Any], scope: Scope) -> tuple[NodeView, ...]:
    found: list[NodeView] = []
    for each in arguments:
        match each:
            case NamedValue(known=NodeSet() as nodes):
                found += nodes
            case OneNode():
                found += each.value(scope)
    return tuple(found)
