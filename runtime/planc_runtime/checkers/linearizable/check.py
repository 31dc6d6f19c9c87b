"""Entry point of `history is linearizable`, which checks each object with the fastest exact
method.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.linearizable.answer import Answer, Orderable, Undecided, Violation
from planc_runtime.checkers.linearizable.blame import blamed
from planc_runtime.checkers.linearizable.call import Call
from planc_runtime.checkers.linearizable.minimize import violation_of
from planc_runtime.checkers.linearizable.models import Model, ModelFailed
from planc_runtime.checkers.linearizable.objects import sort_into_objects
from planc_runtime.checkers.linearizable.passes.vouched import Vouched, vouched
from planc_runtime.checkers.linearizable.search.search import search
from planc_runtime.checkers.linearizable.telling import UNCHANGED, nothing_told, unproven
from planc_runtime.checkers.linearizable.unique.methods import judge_quickly
from planc_runtime.checkers.results import UNTESTED, inconclusive, passed, violated
from planc_runtime.checkers.words import plural
from planc_runtime.history import History, Outcome, Verdict

_WANTED = "linearizable"


def linearizable(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that the operations have a total order that both real time and the model allow.

    The option `model` is a name in MODELS or a function `(state, operation) -> state`. By default
    the names of the operations select the model. The option `initial` is the initial state of each
    object. Failed operations are ignored. An operation with an unknown outcome may take effect at
    any time after its invocation, or never.
    """
    first = options.get("initial") is not None
    sound = Vouched(history) if first else vouched(history, options)
    rest = unproven(history, sound.rest, options)
    objects = sort_into_objects(history, options, rest) if sound.rest.operations else {}
    if isinstance(objects, str):
        return inconclusive(_WANTED, objects)
    certain = sum(c.certain and not c.given for _, calls in objects.values() for c in calls)
    certain += sum(sound.counts.values())
    if not certain:
        return _nothing_certain(history)
    undecided: list[str] = []
    for model, calls in objects.values():
        try:
            answer = judge_object(model, calls, budget)
        except ModelFailed as trouble:
            return inconclusive(_WANTED, str(trouble))
        if isinstance(answer, Violation):
            answer = blamed(model, answer, budget)
            culprits = {answer.culprit.operation.index} if answer.culprit is not None else None
            proof = [call.operation for call in answer.calls if not call.given]
            against = answer.against
            newer = None if against is None or against.given else against.operation.index
            return violated(_WANTED, answer.reason, proof, culprits=culprits, against=newer)
        if isinstance(answer, Undecided):
            undecided.append(answer.reason)
    kinds = {model.name for model, _ in objects.values()} | (
        {sound.kind} if sound.counts else set()
    )
    noun = kinds.pop() if len(kinds) == 1 else "object"
    count = len(objects) + len(sound.counts)
    counted = f"{plural(certain, 'operation')} on {plural(count, noun)}"
    if undecided:
        reason = f"undecided for {len(undecided)} of {counted}: {undecided[0]}"
        return inconclusive(_WANTED, reason)
    untested = nothing_told(history, options)
    if untested:
        told = f"{counted} can be ordered trivially"
        return inconclusive(_WANTED, f"{untested}: {told}", **{UNTESTED: told})
    data = {"objects": count, "states": budget.spent}
    return passed(_WANTED, f"{counted} can be ordered", checked=certain, **data)


def _nothing_certain(history: History) -> Verdict:
    """Return the inconclusive verdict for a history in which no acknowledged operation can be
    checked.
    """
    if any(operation.outcome is Outcome.OK for operation in history):
        return inconclusive(_WANTED, UNCHANGED, **{UNTESTED: True})
    return inconclusive(_WANTED, "no operation succeeded, so there is nothing to order")


def judge_object(model: Model, calls: list[Call], budget: Budget) -> Answer:
    """Check the calls of one object. A violation comes with a minimal counterexample."""
    quick = judge_quickly(model, calls, budget)
    if quick is not None:
        return quick
    try:
        stuck = search(model, calls, budget)
    except OutOfBudget as reason:
        return Undecided(str(reason))
    if stuck is None:
        return Orderable()
    return violation_of(model, calls, stuck, budget)
