"""Builder of a failure's story from its stored result.

It needs no history and no logs. The engine adds what only a run knows in
`engine.explain.story_details`.
"""

import re
from collections.abc import Mapping, Sequence
from math import inf
from typing import Any

from planc_runtime.history.operation_kinds import SUBSCRIBERS
from planc_runtime.history.verdict import Result
from planc_runtime.history.witness import Witness
from planc_runtime.interfaces.exchange import Exchange
from planc_runtime.results import fault_selection
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.property_definitions import meaning
from planc_runtime.results.story import EVIDENCE_LINES, WITHOUT_SERVICE, Story
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.result_kinds import (
    DIFFERENCES,
    FAULTS_SINCE,
    LOST,
    NODE,
    OTHER_DOUBTS,
    PERIOD,
    ROLE_READINGS,
    ResultKind,
)

_OUTCOMES = {"ok": "acknowledged", "fail": "refused", "unknown": "outcome unknown"}
_LONG = 80
"""A line of evidence that repeats so many characters of the response adds nothing to it."""

_Operation = Mapping[str, Any]


def story_of(
    failure: ExpectationSummary, faults: Sequence[FaultSummary], errors: Sequence[Exchange] = ()
) -> Story:
    """Tell a result that is no pass, given the faults of its run and the errors of its loads."""
    if failure.kind is ResultKind.RACE:
        return _race(failure.line, failure.measured, failure.data)
    faults = fault_selection.disturbances(faults)
    witness = failure.witness or _witness_in(failure)
    chosen = _faults(failure, witness, faults)
    between = fault_selection.between_answers(witness, faults) if witness else chosen
    rollbacks = [*each.describe_rollback() for each in chosen if each in between]
    return Story(
        line=failure.line,
        promise=failure.text,
        measured=_measured(failure),
        wanted=meaning(failure.text) or ("" if witness else _wanted(failure)),
        witness=witness,
        exchanges=[] if witness else _exchanges(failure, errors),
        # In an account, it matters which of two equal faults came before the write.
        faults=[*map(fault_selection.described, chosen)]
        if witness
        else fault_selection.for_story(chosen),
        found=witness.found
        if witness
        else [*_evidence(failure), *failure.data.get(ROLE_READINGS, ())],
        other_faults=sum(each not in chosen for each in between),
        unharmed_losses=fault_selection.unharmed(witness.losses, faults) if witness else 0,
        is_after_faults=not witness and _is_after(failure, chosen),
        notes=rollbacks,
    )


def _faults(
    failure: ExpectationSummary, witness: Witness | None, faults: Sequence[FaultSummary]
) -> list[FaultSummary]:
    if failure.kind is ResultKind.KNOWN_SYMPTOM:
        return []  # The failure that it repeats has them.
    if failure.kind is ResultKind.UNEXPECTED_EXIT and failure.at is not None:
        return fault_selection.before_exit(faults, failure.data.get(NODE, ""), failure.at)
    if witness:
        return fault_selection.suspects(witness, faults)
    if period := period_of(failure):
        return fault_selection.at_onset(faults, *period)
    if FAULTS_SINCE in failure.data:
        faults = fault_selection.overlapping(faults, failure.data[FAULTS_SINCE], inf)
    return fault_selection.preceding(faults, inf if failure.at is None else failure.at)


def _is_after(failure: ExpectationSummary, faults: Sequence[FaultSummary]) -> bool:
    # An exit or a lasting outage is what a fault leaves behind, however late it shows.
    period = period_of(failure) if failure.kind is ResultKind.CHECK else None
    return bool(faults and period and fault_selection.unharmed([period], faults))


def period_of(failure: ExpectationSummary) -> tuple[float, float] | None:
    """Return when a failure showed, if that was before its check was evaluated."""
    if PERIOD in failure.data:
        start, end = failure.data[PERIOD]
        return start, end
    if operations := _counterexample(failure).get("operations"):
        return min(each["start"] for each in operations), max(map(_end, operations))
    return None


def _measured(failure: ExpectationSummary) -> str:
    proof, anomaly = _counterexample(failure), failure.data.get("anomaly", "")
    if not (proof.get("edges") and anomaly.startswith("G")):
        return failure.measured
    # The checker describes a cycle in the terms of Adya's thesis.
    name = f"{anomaly} ({also})" if (also := failure.data.get("also")) else anomaly
    count = len(proof["operations"])
    return f"no order of these {count} transactions explains their results; this is called {name}"


def _wanted(failure: ExpectationSummary) -> str:
    is_stated = _compact(failure.wanted) in _compact(failure.text)
    return "" if is_stated or failure.kind is ResultKind.MISSED_DEADLINE else failure.wanted


def _compact(text: str) -> str:
    """Remove what differs between the plan's spelling of a condition and the runtime's."""
    return re.sub(r'[ "]|\.0+\b', "", text)


def _exchanges(failure: ExpectationSummary, errors: Sequence[Exchange]) -> list[Exchange]:
    if failure.examples:
        # A condition may compare the responses of two steps. One error of a load is enough.
        return failure.examples if failure.examples[0].first is None else failure.examples[:1]
    if failure.kind is ResultKind.NOT_SERVING:
        return sorted(errors, key=lambda each: -(each.last or 0.0))[:1]
    if failure.kind in WITHOUT_SERVICE:
        return list(errors[:1])
    if failure.kind is ResultKind.VACUOUS:
        return [each for each in errors if not each.is_routine][:1]
    return []


def _evidence(failure: ExpectationSummary) -> list[str]:
    further = set(failure.further)
    lines = [line for at, line in enumerate(failure.evidence) if at not in further]
    endings = tuple(e.response[-_LONG:] for e in failure.examples[:1] if len(e.response) > _LONG)
    lines = [line for line in lines if not line.endswith(endings)]
    if failure.result is Result.INCONCLUSIVE:
        lines = list(dict.fromkeys(lines))
    if (omitted := len(lines) - EVIDENCE_LINES) > 1:
        lines = [
            *lines[:EVIDENCE_LINES],
            f"... {omitted:,} more lines are in the report",
        ]
    return [line for line in lines if not failure.measured.endswith(line.strip())]


# --- counterexamples of the checkers ---


def _counterexample(failure: ExpectationSummary) -> Mapping[str, Any]:
    proof = failure.data.get("evidence")
    return proof if isinstance(proof, dict) else {}


def _witness_in(failure: ExpectationSummary) -> Witness | None:
    """Return the account of a check that has stored only a counterexample.

    It begins with the earlier of two conflicting operations, or else with the one that is blamed.
    """
    proof = _counterexample(failure)
    operations = proof.get("operations", [])
    culprit = next((each for each in operations if each.get("culprit")), None)
    if culprit is None or proof.get("edges"):
        return None
    others = [each for each in operations if each is not culprit]
    against = next((each for each in others if each["id"] == proof.get("against")), None)
    if against is None and len(others) == 1 and not others[0].get("culprit"):
        against = others[0]
    first, last = sorted((culprit, against or culprit), key=lambda each: each["start"])
    if str(first.get("workload")).endswith(SUBSCRIBERS):
        return None  # A delivery is no request.
    is_lost = proof.get("mark") in (LOST, "missing")
    until = inf if is_lost and against is None else _end(last)
    # The evidence of an impossible result is only that operation again.
    evidence = _evidence(failure) if others or is_lost or failure.evidence[1:] else []
    return Witness(
        call=_call(first),
        node=first.get("node") or "",
        sent=first["start"],
        answered=first.get("end"),
        outcome=_OUTCOMES.get(first.get("outcome"), "answered"),
        found=_found(last) if against else evidence,
        since=None if against else min(each["start"] for each in operations),
        until=until,
        read_at=last["start"] if against else None,
        is_loss=is_lost or (against is first and not proof.get("omitted") and len(others) == 1),
        affected=[each["start"] for each in operations],
        index=first.get("id"),
        read_index=last.get("id") if against else None,
    )


def _found(operation: _Operation) -> list[str]:
    node = f" on {operation['node']}" if operation.get("node") else ""
    return [f"{_call(operation)}{node} at {operation['start']:.3f} s"]


def _call(operation: _Operation) -> str:
    return f"client {operation.get('process')} {operation.get('text')}"


def _end(operation: _Operation) -> float:
    return float(operation.get("end") or operation["start"])


# --- findings of `explore together` ---


def stories_of_differences(block: ExpectationSummary) -> list[Story]:
    """Tell each trial that has made a block inconclusive like a race, and then the other doubts."""
    stories = [_race(each["line"], each["measured"], each) for each in block.data[DIFFERENCES]]
    if others := block.data[OTHER_DOUBTS]:
        stories.append(Story(line=block.line, promise=block.text, measured=others))
    return stories


def _race(location: str, measured: str, data: Mapping[str, Any]) -> Story:
    requests, *statements, responses = data["telling"]
    letters = ("A: ", "B: ") if len(requests) > 1 else ("",)
    return Story(
        line=location,
        promise="overlapping requests act as if one followed the other"
        if len(requests) > 1
        else "an interrupted request takes effect once or not at all",
        measured=measured,
        exchanges=[
            Exchange(request.removeprefix(letter), response.removeprefix("-> "))
            for letter, request, response in zip(letters, requests, responses, strict=True)
        ],
        order=[
            letter + text
            for line in statements
            for letter, text in zip(letters, line, strict=True)
            if text
        ],
        found=data["rows"],
        logs=data.get("logged", []),
        xfails=data.get("xfails", []),
        replay=data["replay"],
    )
