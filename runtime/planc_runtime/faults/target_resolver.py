"""Resolution of the nodes that a fault targets, and of its parameters, at injection time."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from random import Random
from typing import Any

from planc_runtime.errors import PlancError
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.interfaces import Evaluator, FaultTopology
from planc_runtime.faults.statement_completion_tracker import PendingStatements
from planc_runtime.plan.expressions.expr import Expr, NamedValue, describe, subexpressions, value_of
from planc_runtime.plan.expressions.node_targets import (
    AnyOf,
    Clients,
    NodeGroup,
    Others,
    as_nodes,
    is_mock,
    nodes_in,
)
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.plan.statements.expectations import drawn
from planc_runtime.plan.values.evaluation_errors import Missing, WrongItems
from planc_runtime.plan.values.nodeset import NodeSet
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_range_checks import check_limit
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
        except Missing as missing:
            if isinstance(missing, WrongItems) or context.now() >= began + TARGET_TIMEOUT:
                raise
        rng.setstate(state)
        await context.observed()


def is_rolling(fault: Fault) -> bool:
    """Return whether the nodes of a fault's first side take turns."""
    target = next(iter(targets_of(fault)), None)
    while isinstance(target, NamedValue):
        target = target.known
    is_each = isinstance(target, NodeGroup | NodeSet) and target.how == "each"
    return not _is_others(target) and (fault.every is not None or is_each)


def turn_of(
    node: FaultTarget,
    fault: Fault,
    targets: Targets,
    context: Evaluator,
    topology: FaultTopology,
    rng: Random,
) -> Targets:
    """Return the sides of a fault while it is the turn of one node of its first side."""
    rest = list(zip(targets_of(fault), targets.sides, strict=True))[1:]
    named = (each for target, side in rest if not _is_others(target) for each in side)
    taken = [each for each in (node, *named) if not each.is_mock]
    sides = (
        resolve_nodes(target, context, topology, rng, taken)
        if _is_others(target)
        else tuple(each for each in side if each is not node) or side
        for target, side in rest
    )
    return Targets(((node,), *sides), targets.amounts)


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
    choices = (each for target in targets for each in subexpressions(target))
    for choice in (each for each in choices if isinstance(each, AnyOf)):
        # A choice in a branch that is not taken may have no value.
        with suppress(Missing):
            scope = context.scope(Random(0))
            found = nodes_in(choice.target, scope)
            wanted, _ = choice.size(found, scope)
            reason = (
                f"`{text}` asks for {wanted} nodes, but `{describe(choice.target)}` had only "
                f"{len(found)}; ask for fewer, or wait until there are enough"
            )
            is_short = len(found) < wanted
            pending.at_least_once(location, choice.describe(), reason if is_short else "")


def _resolve(
    fault: Fault, context: Evaluator, topology: FaultTopology, rng: Random, began: float
) -> Targets:
    targets = targets_of(fault)
    found: dict[int, tuple[FaultTarget, ...]] = {}
    # Explicit targets are resolved first, because `others` means the remaining nodes.
    for position, target in sorted(enumerate(targets), key=lambda pair: _is_others(pair[1])):
        # Where the nodes take turns, `others` leaves out only one of them.
        beside = found | {0: found[0][:1]} if _is_others(target) and is_rolling(fault) else found
        taken = [node for side in beside.values() for node in side if not node.is_mock]
        found[position] = resolve_nodes(target, context, topology, rng, taken, began)
    sides = tuple(found[position] for position in range(len(targets)))
    for target, side in zip(targets, sides, strict=True):
        if not side and not isinstance(target, Clients):
            raise Missing(f"{describe(target)} is empty")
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
    known = {(p.cluster, p.name): p for p in topology.nodes()}
    found: list[FaultTarget] = []
    for member in _members(target, scope):
        if is_mock(member):
            found.append(member)
        else:
            found += (known[node.cluster, node.name] for node in as_nodes(member, target, scope))
    return tuple(dict.fromkeys(found))


def _members(target: Any, scope: Scope) -> Iterator[Any]:
    """Yield the values in a target. A list that has a mock is no set, and so is not yet flat."""
    is_list = isinstance(target, NodeGroup) and target.how == "group"
    found = target.targets if is_list else value_of(target, scope)
    if isinstance(found, list | tuple):
        for each in found:
            yield from _members(each, scope)
    else:
        yield found


def seconds_of(duration: Any, context: Evaluator, rng: Random) -> float | None:
    """Return a duration in seconds, drawing it at random if it is a range. None stays None."""
    if duration is None:
        return None
    found = drawn(value_of(duration, context.scope(rng)), rng)
    if not isinstance(found, int | float) or found < 0:
        raise PlancError(f"{found!r} is not a duration")
    return check_limit(limits.TIME_BOUND, float(found))


def _is_others(target: Expr | None) -> bool:
    return any(isinstance(each, Others) for each in subexpressions(target))
