"""Entry point of the linearizability checker, which picks the fastest exact method per object."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.culprit_selection import with_culprit
from planc_runtime.checkers.linearizable.fastpath.check import ProvenObjects, run_fast_path
from planc_runtime.checkers.linearizable.minimize import violation_of
from planc_runtime.checkers.linearizable.models import Model, ModelFailed
from planc_runtime.checkers.linearizable.partition import partition_history
from planc_runtime.checkers.linearizable.result import (
    CheckResult,
    Linearizable,
    Undecided,
    Violation,
)
from planc_runtime.checkers.linearizable.search.search import search
from planc_runtime.checkers.linearizable.unique_values.dispatch import check_without_search
from planc_runtime.checkers.linearizable.vacuous_history_detection import (
    UNCHANGED,
    vacuity_reason,
    without_initial_state_reads,
)
from planc_runtime.checkers.verdicts import UNTESTED, inconclusive, passed, vacuous, violated
from planc_runtime.history import History, Outcome, Verdict
from planc_vocabulary.phrases import plural

_WANTED = "linearizable"


def linearizable(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that the operations have a total order that both real time and the model allow.

    The option `model` is a name in MODELS or a function `(state, operation) -> state`. By default
    the names of the operations select the model. The option `initial` is the initial state of each
    object. Failed operations are ignored. An operation with an unknown outcome may take effect at
    any time after its invocation, or never.
    """
    first = options.get("initial") is not None
    proven = ProvenObjects(history) if first else run_fast_path(history, options)
    rest = without_initial_state_reads(history, proven.rest, options)
    objects = partition_history(history, options, rest) if proven.rest.operations else {}
    if isinstance(objects, str):
        return inconclusive(_WANTED, objects)
    certain = sum(c.certain and not c.synthetic for _, calls in objects.values() for c in calls)
    certain += sum(proven.counts.values())
    if not certain:
        return _nothing_certain(history)
    undecided: list[str] = []
    for model, calls in objects.values():
        try:
            result = check_object(model, calls, budget)
        except ModelFailed as error:
            return inconclusive(_WANTED, str(error))
        if isinstance(result, Violation):
            result = with_culprit(model, result, budget)
            if result.unwritten is not None:
                from planc_runtime.checkers.linearizable.failed_writes import with_failed_write

                result = with_failed_write(model, result, history)
            culprits = {result.culprit.operation.index} if result.culprit is not None else None
            proof = [call.operation for call in result.calls if not call.synthetic]
            against = result.against
            newer = None if against is None or against.synthetic else against.operation
            return violated(
                _WANTED,
                result.reason,
                proof,
                culprits=culprits,
                against=newer,
                symptom=result.symptom,
            )
        if isinstance(result, Undecided):
            undecided.append(result.reason)
    kinds = {model.name for model, _ in objects.values()} | (
        {proven.kind} if proven.counts else set()
    )
    noun = kinds.pop() if len(kinds) == 1 else "object"
    count = len(objects) + len(proven.counts)
    counted = f"{plural(certain, 'operation')} on {plural(count, noun)}"
    if undecided:
        reason = f"undecided for {len(undecided)} of {counted}: {undecided[0]}"
        return inconclusive(_WANTED, reason)
    untested = vacuity_reason(history, options)
    if untested:
        summary = f"{counted} can be ordered trivially"
        return vacuous(_WANTED, f"{untested}: {summary}", **{UNTESTED: summary})
    data = {"objects": count, "states": budget.spent}
    return passed(_WANTED, f"{counted} can be ordered", checked=certain, **data)


def _nothing_certain(history: History) -> Verdict:
    """Return the inconclusive verdict for a history in which no acknowledged operation can be
    checked.
    """
    if any(operation.outcome is Outcome.OK for operation in history):
        return vacuous(_WANTED, UNCHANGED, **{UNTESTED: True})
    return vacuous(_WANTED, "no operation succeeded, so there is nothing to order")


def check_object(model: Model, calls: list[Call], budget: Budget) -> CheckResult:
    """Check the calls of one object. A violation comes with a minimal counterexample."""
    fast_result = check_without_search(model, calls, budget)
    if fast_result is not None:
        return fast_result
    try:
        stuck = search(model, calls, budget)
    except OutOfBudget as reason:
        return Undecided(str(reason))
    if stuck is None:
        return Linearizable()
    return violation_of(model, calls, stuck, budget)
