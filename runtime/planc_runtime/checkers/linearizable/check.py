"""Entry point of the linearizability checker, which picks the fastest exact method per object."""

from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.linearizable.call_record import Call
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
from planc_runtime.checkers.verdicts import (
    ANY_VIOLATION,
    UNTESTED,
    inconclusive,
    passed,
    vacuous,
    violated,
)
from planc_runtime.history import History, Outcome, Verdict
from planc_vocabulary.phrases import plural
lazy from planc_runtime.checkers.linearizable.earliest_violation import (
    calls_until,
    earliest_violation,
)
lazy from planc_runtime.checkers.linearizable.failed_writes import with_likely_write

_WANTED = "linearizable"


def linearizable(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that the operations have a total order that both real time and the model allow.

    The option `model` is a name in MODELS or a function `(state, operation) -> state`. By default
    the names of the operations select the model. The option `initial` is the initial state of each
    object. Failed operations are ignored. An operation with an unknown outcome may take effect at
    any time after its invocation, or never. A failure reports the earliest wrong answer.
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
    unchecked = iter(objects.values())
    for model, calls in unchecked:
        try:
            result = check_object(model, calls, budget)
        except ModelFailed as error:
            return inconclusive(_WANTED, str(error))
        if isinstance(result, Violation):
            if not options.get(ANY_VIOLATION):
                result = earliest_violation(model, calls, result, budget)
                model, result = _earliest_of_all(model, result, unchecked, budget)
            return _failure(model, result, history)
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


def _earliest_of_all(
    model: Model, found: Violation, others: Iterable[tuple[Model, list[Call]]], budget: Budget
) -> tuple[Model, Violation]:
    """Return the violation of another object if that one gave a wrong answer sooner."""
    for other, calls in others:
        assert found.culprit is not None
        if not (earlier := calls_until(other, calls, found.culprit.end)):
            continue
        with suppress(ModelFailed):
            if isinstance(result := check_object(other, earlier, budget), Violation):
                # The whole history explains more, because it has the results of pending calls.
                whole = check_object(other, calls, budget)
                result = whole if isinstance(whole, Violation) else result
                model, found = other, earliest_violation(other, calls, result, budget)
    return model, found


def _failure(model: Model, found: Violation, history: History) -> Verdict:
    if found.unwritten is not None:
        found = with_likely_write(model, found, history)
    against = found.against
    return violated(
        _WANTED,
        found.reason,
        [call.operation for call in found.calls if not call.synthetic],
        culprits=None if found.culprit is None else {found.culprit.operation.index},
        against=None if against is None or against.synthetic else against.operation,
        premises=(call.operation for call in found.premises if not call.synthetic),
        symptom=found.symptom,
    )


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
