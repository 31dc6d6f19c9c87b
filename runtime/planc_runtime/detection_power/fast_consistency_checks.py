"""Linearizability and sequential consistency checks that skip the costly counterexample."""

from collections.abc import Mapping
from typing import Any

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.linearizable.models import ModelFailed
from planc_runtime.checkers.linearizable.partition import partition_history
from planc_runtime.checkers.linearizable.result import Violation
from planc_runtime.checkers.linearizable.search.search import search
from planc_runtime.checkers.linearizable.unique_values.dispatch import check_without_search
from planc_runtime.history import History
lazy from planc_runtime.checkers.sequential import Step, orderable


def not_linearizable(history: History, options: Mapping[str, Any], budget: Budget) -> bool:
    """Return whether a history is provably not linearizable."""
    objects = partition_history(history, options)
    if isinstance(objects, str):
        return False
    for model, calls in objects.values():
        quick = check_without_search(model, calls)
        try:
            if isinstance(quick, Violation) or (quick is None and search(model, calls, budget)):
                return True
        except OutOfBudget, ModelFailed:
            continue
    return False


def not_sequential(history: History, options: Mapping[str, Any], budget: Budget) -> bool:
    """Return whether a history is provably not sequentially consistent."""
    objects = partition_history(history, options)
    if isinstance(objects, str):
        return False
    steps = [Step(name, model, call) for name, (model, calls) in objects.items() for call in calls]
    steps.sort(key=lambda step: step.call.start)
    try:
        return not orderable(steps, budget)
    except OutOfBudget, ModelFailed:
        return False
