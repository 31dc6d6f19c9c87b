"""Backtracking search for a version order among a few transactions."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.transactions.moments import (
    Conclusion,
    Moments,
    Step,
    circle_in,
    topological,
)
from planc_runtime.checkers.transactions.rivals import Rivals

_DEEPEST = 300
"""The maximum depth of nested assumptions."""


@dataclass(frozen=True, slots=True)
class Circle:
    """A refutation in which the constraints form a cycle."""

    about: Moments
    steps: Sequence[Step]


@dataclass(frozen=True, slots=True)
class Split:
    """A refutation by case split: either order of two writers of a key leads to a cycle."""

    about: Moments
    key: int
    one: int
    other: int
    one_first: Circle | Split
    other_first: Circle | Split


Refuted = Circle | Split


def refuted(moments: Moments, budget: Budget, depth: int = 0) -> Refuted | None:
    """Return a refutation, or None if an order exists. In that case `moments.turns` holds the
    order.
    """
    circle = moments.saturate(budget)
    if circle:
        return Circle(moments, circle)
    guess, guessed = _guess(moments)
    order, left = topological(guess)
    if not left:
        moments.turns = {moments.node(moment): turn for turn, moment in enumerate(order)}
        return None
    if depth > _DEEPEST:
        raise OutOfBudget(f"gave up after {depth} nested assumptions")
    rival, one, other = next(guessed[step] for step in circle_in(guess, left) if step in guessed)
    # The failed guess had `one` first, so the opposite order is tried first.
    other_first = _if_first(moments, rival, other, one, budget, depth + 1)
    if other_first is None:
        return None
    one_first = _if_first(moments, rival, one, other, budget, depth + 1)
    if one_first is None:
        return None
    return Split(moments, rival.key, one, other, one_first, other_first)


def _if_first(
    moments: Moments, rival: Rivals, earlier: int, later: int, budget: Budget, depth: int
) -> Refuted | None:
    supposed = moments.copy()
    for source, target, kind in rival.if_first(earlier, later):
        for step in moments.between(source, target, kind):
            supposed.following[step[0]].append(step[1])
            supposed.conclusions.setdefault(step, Conclusion(rival.key, earlier, source, later, ()))
    found = refuted(supposed, budget, depth)
    moments.turns = supposed.turns
    return found


def _guess(moments: Moments) -> tuple[list[list[int]], dict[Step, tuple[Rivals, int, int]]]:
    """Order undecided writers topologically. Return the graph and the guess behind each new
    step.
    """
    order, _ = topological(moments.following)
    turn = {moment: position for position, moment in enumerate(order)}
    guess = [list(targets) for targets in moments.following]
    guessed: dict[Step, tuple[Rivals, int, int]] = {}
    for rival in moments.rivals:
        writers = sorted(rival.writers, key=lambda writer: turn[moments.end(writer)])
        for earlier, later in pairwise(writers):
            for source, target, kind in rival.if_first(earlier, later):
                for one, two in moments.between(source, target, kind):
                    if not moments.after[one] >> two & 1:
                        guessed.setdefault((one, two), (rival, earlier, later))
                        guess[one].append(two)
    return guess, guessed
