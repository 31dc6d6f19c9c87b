"""Resolution of the nodes that a fault targets, and of its parameters, at injection time."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from random import Random
from typing import Any

from planc_runtime.errors import PlancError
from planc_runtime.faults.interfaces import Evaluator, FaultTarget, FaultTopology
from planc_runtime.faults.statement_completion_tracker import PendingStatements
from planc_runtime.plan.actions import Fault
from planc_runtime.plan.comparisons import Range
from planc_runtime.plan.entities import Mock
from planc_runtime.plan.expr import Expr, NamedValue, value_of
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.node_targets import AnyOf, Clients, NodeGroup, Others, nodes_in
from planc_runtime.plan.scope import Missing, Scope
from planc_runtime.plan.value_range_checks import check_limit
from planc_vocabulary import limits
from planc_vocabulary.faults import FAULTS

TARGET_TIMEOUT = 5.0
"""Seconds to wait for a target, such as a leader, before the statement is skipped."""


@dataclass(frozen=True, slots=True)
class Targets:
    """The nodes on each side of a fault, and its evaluated parameters."""

    sides: tuple[tuple[FaultTarget, ...], ...]
    """Only the side of `clients` is empty, because their hosts may appear later."""
    amounts: dict[str, Any]

    @property
    def all(self) -> tuple[FaultTarget, ...]:
        return tuple(dict.fromkeys(node for side in self.sides for node in side))


async def resolve_targets(
    fault: Fault, context: Evaluator, topology: FaultTopology, rng: Random
) -> Targets:
    """Return the targets of a fault, waiting briefly for them to exist. Raises Missing."""
    began = context.now()
    state = rng.getstate()
    while True:
        try:
            return _resolve(fault, context, topology, rng, began)
        except Missing:
            if context.now() >= began + TARGET_TIMEOUT:
                raise
        rng.setstate(state)
        await context.observed()


def targets_of(fault: Fault) -> list[Expr]:
    if fault.links is not None:
        return [t for t in (fault.links.first, fault.links.second) if t is not None]
    return list(fault.targets)


def check_counts(
    location: SourceLocation | None,
    text: str,
    targets: Iterable[Any],
    context: Evaluator,
    pending: PendingStatements,
) -> None:
    """Record a statement as incomplete where `any N of` finds fewer than N nodes."""
    for target in targets:
        if isinstance(target, AnyOf):
            scope = context.scope(Random(0))
            wanted = int(value_of(target.count, scope))
            found = len(nodes_in(target.target, scope))
            reason = (
                f"`{text}` asks for {wanted} nodes, but `{target.target.describe()}` had only "
                f"{found}; ask for fewer, or wait until there are enough"
            )
            pending.at_least_once(location, target.describe(), reason if found < wanted else "")
        elif isinstance(target, NodeGroup):
            check_counts(location, text, target.targets, context, pending)


def _resolve(
    fault: Fault, context: Evaluator, topology: FaultTopology, rng: Random, began: float
) -> Targets:
    targets = targets_of(fault)
    found: dict[int, tuple[FaultTarget, ...]] = {}
    # Explicit targets are resolved first, because `others` means the remaining nodes.
    for position, target in sorted(enumerate(targets), key=lambda pair: _is_others(pair[1])):
        taken = [node for side in found.values() for node in side if not node.is_mock]
        found[position] = resolve_nodes(target, context, topology, rng, taken, began)
    sides = tuple(found[position] for position in range(len(targets)))
    for target, side in zip(targets, sides, strict=True):
        if not side and not isinstance(target, Clients):
            raise Missing(f"{target.describe()} is empty")
    scope = context.scope(rng)
    amounts = {name: drawn(value_of(v, scope), rng) for name, v in fault.params.items()}
    if limit := limits.of_fault(fault.kind, FAULTS[fault.kind].amount):
        main_amount = next(iter(amounts.values()), None)
        if isinstance(main_amount, int | float) and main_amount:
            check_limit(limit, main_amount)
    return Targets(sides, amounts)


def resolve_nodes(
    target: Expr,
    context: Evaluator,
    topology: FaultTopology,
    rng: Random | None = None,
    taken: Sequence[FaultTarget] = (),
    began: float | None = None,
) -> tuple[FaultTarget, ...]:
    """Return the nodes or mocks of a target. `began` is the start time of a statement that has been
    waiting.
    """
    scope = context.scope(rng, taken)
    if began is not None:
        scope = replace(scope, since=began)
    members = (
        target.targets if isinstance(target, NodeGroup) and target.how == "group" else (target,)
    )
    known = {(p.cluster, p.name): p for p in topology.nodes()}
    found: list[FaultTarget] = []
    for member in members:
        if (mock := _mock_in(member, scope)) is not None:
            found.append(mock)
        else:
            found += (known[node.cluster, node.name] for node in nodes_in(member, scope))
    return tuple(dict.fromkeys(found)) if len(members) > 1 else tuple(found)


def _mock_in(target: Expr, scope: Scope) -> FaultTarget | None:
    """Return the mock that a target names, also through a variable or a parameter."""
    named: Any = target
    while isinstance(named, NamedValue):
        named = named.known
    if isinstance(named, Mock):
        named = named.value(scope)
    return named if getattr(named, "is_mock", False) is True else None


def drawn(amount: Any, rng: Random) -> Any:
    """Return a parameter, drawing it at random if it is a range."""
    return rng.uniform(amount.low, amount.high) if isinstance(amount, Range) else amount


def seconds_of(duration: Any, context: Evaluator, rng: Random) -> float | None:
    """Return a duration in seconds, drawing it at random if it is a range. None stays None."""
    if duration is None:
        return None
    found = drawn(value_of(duration, context.scope(rng)), rng)
    if not isinstance(found, int | float) or found < 0:
        raise PlancError(f"{found!r} is not a duration")
    return check_limit(limits.TIME_BOUND, float(found))


def _is_others(target: Expr) -> bool:
    return isinstance(target, Others)
