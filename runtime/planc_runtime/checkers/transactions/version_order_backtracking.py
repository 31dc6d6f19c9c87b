"""Backtracking search that proves that no order of writes can explain the reads of a few
transactions.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.transactions.order_constraint_inference import (
    EventGraph,
    Inference,
    Step,
    cycle_in,
    topological,
)
from planc_runtime.checkers.transactions.write_conflicts import WriteConflict

_MAX_DEPTH = 300
"""The maximum depth of nested assumptions."""


@dataclass(frozen=True, slots=True)
class CycleRefutation:
    """A refutation in which the constraints form a cycle."""

    about: EventGraph
    steps: Sequence[Step]


@dataclass(frozen=True, slots=True)
class CaseSplit:
    """A refutation by case split: either order of two writers of a key leads to a cycle."""

    about: EventGraph
    key: int
    one: int
    other: int
    one_first: CycleRefutation | CaseSplit
    other_first: CycleRefutation | CaseSplit


Refutation = CycleRefutation | CaseSplit


def refute(moments: EventGraph, budget: Budget, depth: int = 0) -> Refutation | None:
    """Return a refutation, or None if an order exists. In that case `moments.turns` holds the
    order.
    """
    cycle = moments.saturate(budget)
    if cycle:
        return CycleRefutation(moments, cycle)
    guess, guessed = _guess(moments)
    order, left = topological(guess)
    if not left:
        moments.turns = {moments.node(moment): turn for turn, moment in enumerate(order)}
        return None
    if depth > _MAX_DEPTH:
        raise OutOfBudget(f"gave up after {depth} nested assumptions")
    conflict, one, other = next(guessed[step] for step in cycle_in(guess, left) if step in guessed)
    # The failed guess had `one` first, so the opposite order is tried first.
    other_first = _if_first(moments, conflict, other, one, budget, depth + 1)
    if other_first is None:
        return None
    one_first = _if_first(moments, conflict, one, other, budget, depth + 1)
    if one_first is None:
        return None
    return CaseSplit(moments, conflict.key, one, other, one_first, other_first)


def _if_first(
    moments: EventGraph,
    conflict: WriteConflict,
    earlier: int,
    later: int,
    budget: Budget,
    depth: int,
) -> Refutation | None:
    branch = moments.copy()
    for source, target, kind in conflict.if_first(earlier, later):
        for step in moments.between(source, target, kind):
            branch.following[step[0]].append(step[1])
            branch.conclusions.setdefault(step, Inference(conflict.key, earlier, source, later, ()))
    found = refute(branch, budget, depth)
    moments.turns = branch.turns
    return found


def _guess(
    moments: EventGraph,
) -> tuple[list[list[int]], dict[Step, tuple[WriteConflict, int, int]]]:
    """Order undecided writers topologically. Return the graph and the guess behind each new
    step.
    """
    order, _ = topological(moments.following)
    turn = {moment: position for position, moment in enumerate(order)}
    guess = [list(targets) for targets in moments.following]
    guessed: dict[Step, tuple[WriteConflict, int, int]] = {}
    for conflict in moments.conflicts:
        writers = sorted(conflict.writers, key=lambda writer: turn[moments.end(writer)])
        for earlier, later in pairwise(writers):
            for source, target, kind in conflict.if_first(earlier, later):
                for one, two in moments.between(source, target, kind):
                    if not moments.after[one] >> two & 1:
                        guessed.setdefault((one, two), (conflict, earlier, later))
                        guess[one].append(two)
    return guess, guessed
