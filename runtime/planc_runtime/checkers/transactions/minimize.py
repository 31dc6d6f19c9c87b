"""Shrinking of a set of transactions that has no valid version order to a minimal
counterexample.
"""

from collections.abc import Iterator, Sequence

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.transactions.graph import Kind
from planc_runtime.checkers.transactions.subhistory import Subhistory
from planc_runtime.checkers.transactions.version_order_backtracking import CaseSplit, Refutation

_EFFORT = 200_000
"""The number of states that shrinking may spend."""


def minimize(
    excerpt: Subhistory, orders: Sequence[Kind], *, snapshots: bool, budget: Budget
) -> Subhistory:
    """Remove every transaction that the refutation does not need."""
    trials = budget.part(_EFFORT)
    try:
        why = excerpt.refuted(orders, snapshots=snapshots, budget=trials, reasons=True)
        needed = {*_involved(why)} if why is not None else {*range(len(excerpt.txns))}
        fewer = excerpt.without({*range(len(excerpt.txns))} - needed)
        if fewer.refuted(orders, snapshots=snapshots, budget=trials) is not None:
            excerpt = fewer
        for number in reversed(range(len(excerpt.txns))):
            fewer = excerpt.without({number})
            if fewer.refuted(orders, snapshots=snapshots, budget=trials) is not None:
                excerpt = fewer
    except OutOfBudget:
        pass
    return excerpt


def _involved(why: Refutation) -> Iterator[int]:
    """Yield the transactions that a refutation mentions."""
    if isinstance(why, CaseSplit):
        yield from (why.one, why.other)
        yield from _involved(why.one_first)
        yield from _involved(why.other_first)
        return
    waiting, visited = list(why.steps), set()
    while waiting:
        step = waiting.pop()
        if step in visited:
            continue
        visited.add(step)
        yield from (node for node in map(why.about.node, step) if node < why.about.size)
        if step in why.about.conclusions:
            conclusion = why.about.conclusions[step]
            yield from (conclusion.writer, conclusion.reader, conclusion.other)
            waiting += conclusion.support
