"""The diagram that opens a failure: an operation, the faults after it, and its contradiction.

A counterexample can hold a hundred operations, and its lanes are then many screens wide. This
diagram has at most three steps, whatever their number and the time between them.

Each text has a limit of lines, so the steps fit a window of 1280 by 720 pixels. Of a cycle, it
shows the dependency that points furthest back in time. If no second operation exists, as for a
message that never reached a subscriber, it shows the culprit and the faults.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Any

from planc_runtime.checkers.counterexample import IMPOSSIBLE
from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.report.cycle_diagram import named
from planc_runtime.results.story_faults import disturbances, touching
from planc_runtime.results.summary import ExpectationSummary, FaultSummary, ScenarioSummary
from planc_vocabulary.result_kinds import LOST
from planc_vocabulary.rolled_back import describe_changes

MAX_FAULTS = 3
"""The number of faults that are named. The others are counted."""
_BY_OUTCOME = {
    "ok": "The service acknowledged this",
    "fail": "The client saw this fail",
    "unknown": "The outcome of this is unknown",
}
_WRONG = "This result is wrong"
_BY_MARK = {
    LOST: "Later, it was gone",
    "again": "Then it appeared again",
    "differs": "This result differs",
    IMPOSSIBLE: "This result is impossible",
}

_Operation = Mapping[str, Any]
"""An operation as a stored counterexample holds it."""


class Role(StrEnum):
    ACKNOWLEDGED = "acknowledged"
    FAULT = "fault"
    VIOLATION = "violation"
    NEUTRAL = "neutral"


@dataclass(frozen=True, slots=True)
class Step:
    role: Role
    heading: str
    lines: Sequence[str] = ()
    time: str = ""
    note: str = ""


@dataclass(frozen=True, slots=True)
class Conflict:
    expectation: ExpectationSummary
    steps: Sequence[Step]


def first_conflict(summary: ScenarioSummary) -> Conflict | None:
    """Return the diagram of the first failed expectation whose counterexample has operations."""
    for each in summary.expectations:
        # The summary does not hold the faults of the scenario's other run.
        is_shown = each.result is Result.FAILED and each.run is None
        if is_shown and (steps := _steps(each, summary.faults)):
            return Conflict(each, steps)
    return None


def _steps(expectation: ExpectationSummary, faults: Sequence[FaultSummary]) -> list[Step]:
    if witness := expectation.witness:
        sent = {"start": witness.sent}
        note = ", on ".join(filter(None, (witness.outcome, witness.node)))
        role = Role.ACKNOWLEDGED if witness.is_loss else Role.NEUTRAL
        return [
            Step(role, "A client sent this", [witness.call], _at(witness.sent), note),
            _faults(touching(witness, disturbances(faults)), sent, None),
            Step(Role.VIOLATION, "Later, planc found this", witness.found[:1]),
        ]
    evidence = expectation.data.get("evidence")
    if not isinstance(evidence, dict):
        return []
    operations = [o for o in evidence.get("operations", ()) if o.get("start") is not None]
    if evidence.get("edges"):
        return _cycle(operations, evidence["edges"], faults)
    culprit = next((o for o in operations if o.get("culprit")), None)
    if culprit is None:
        return []
    mark = str(evidence.get("mark") or IMPOSSIBLE)
    other = _counterpart(operations, culprit, evidence.get("against"), mark)
    if other is None and (mark == LOST or "mark" in culprit):
        # The culprit is a request, and no operation of the history shows what became of it.
        found = Step(Role.VIOLATION, "Later, planc found this", [expectation.measured])
        return [_accepted(culprit), _faults(faults, culprit, None), found]
    if other is None:
        heading = _BY_MARK[mark] if mark in (IMPOSSIBLE, "differs") else _WRONG
        return [_faults(faults, None, culprit), _violation(culprit, heading)]
    first, second = sorted((other, culprit), key=lambda o: o["start"])
    between = _faults(faults, first, second)
    # An operation that the checker does not name is only context, so nothing contradicts it.
    is_named = other.get("id") == evidence.get("against")
    heading = _BY_MARK.get(mark, "This result contradicts it" if is_named else _WRONG)
    if first is culprit and (mark == IMPOSSIBLE or not (is_named or mark in _BY_MARK)):
        return [_violation(first, heading), between, _accepted(second)]
    return [_accepted(first), between, _violation(second, heading)]


def _counterpart(
    operations: Sequence[_Operation], culprit: _Operation, against: object, mark: str
) -> _Operation | None:
    """Return the operation that the checker names or, without one, the culprit's context."""
    for each in operations:
        if each is not culprit and each.get("id") == against:
            return each
    others = [o for o in operations if not o.get("culprit")]
    if not others:
        return None
    has_one_culprit = len(others) == len(operations) - 1
    if mark == LOST:
        # Earlier releases did not store which of several reads missed the first write.
        return others[-1] if has_one_culprit or len(others) == 1 else None
    earlier = [o for o in others if o["start"] <= culprit["start"] and o.get("outcome") == "ok"]
    return (earlier or others)[-1] if has_one_culprit else None


def _cycle(
    operations: Sequence[_Operation],
    edges: Sequence[Mapping[str, Any]],
    faults: Sequence[FaultSummary],
) -> list[Step]:
    """Return the steps of the dependency that points furthest back in time."""
    by_id = {o.get("id"): o for o in operations}
    known = [e for e in edges if e.get("source") in by_id and e.get("target") in by_id]
    if not known:
        return []
    edge = max(known, key=lambda e: by_id[e["source"]]["start"] - by_id[e["target"]]["start"])
    first, second = by_id[edge["target"]], by_id[edge["source"]]
    name = str(first.get("label"))
    last = _violation(second, "No order explains this transaction")
    note = f"{second.get('label')}: {named(str(edge.get('text')), name)}"
    accepted = _accepted(first)
    accepted = replace(accepted, note=f"{name}: {accepted.note}")
    return [accepted, _faults(faults, first, second), replace(last, note=note)]


def _accepted(operation: _Operation) -> Step:
    outcome = str(operation.get("outcome"))
    role = Role.ACKNOWLEDGED if outcome == "ok" else Role.NEUTRAL
    return _operation(role, _BY_OUTCOME.get(outcome, _BY_OUTCOME["unknown"]), operation)


def _violation(operation: _Operation, heading: str) -> Step:
    return _operation(Role.VIOLATION, heading, operation)


def _operation(role: Role, heading: str, operation: _Operation) -> Step:
    node = f", on {operation['node']}" if operation.get("node") else ""
    note = f"client {operation.get('process')}{node}"
    return Step(role, heading, [str(operation.get("text", ""))], _at(operation["start"]), note)


def _faults(
    faults: Sequence[FaultSummary], first: _Operation | None, last: _Operation | None
) -> Step:
    """Return the step for the faults that were active from one operation to another."""
    since = first["start"] if first else float("-inf")
    until = (last.get("end") or last["start"]) if last else float("inf")
    injected = [f for f in faults if f.hold is not InjectionStatus.SKIPPED and f.start <= until]
    injected.sort(key=lambda fault: fault.start)
    active = [fault for fault in injected if fault.end is None or fault.end >= since]
    if not active:
        before = [f"{f.name} came earlier, at {f.start:.3f} s" for f in injected[-1:]]
        return Step(Role.NEUTRAL, "No fault was active", note="".join(before))
    shown = active[:MAX_FAULTS] if first else active[-MAX_FAULTS:]
    verb = "injected" if all(f.hold is InjectionStatus.INSTALLED for f in active) else "attempted"
    heading = f"planc {verb} {'a fault' if len(active) == 1 else f'{len(active):,} faults'}"
    more = len(active) - len(shown)
    note = f"and {more:,} more" if more else _effect(shown)
    return Step(
        Role.FAULT, heading, [f.applied or f.name for f in shown], _at(shown[0].start), note
    )


def _effect(faults: Sequence[FaultSummary]) -> str:
    if changes := [change for fault in faults for change in fault.rolled_back]:
        return f"the power cut rolled back {describe_changes(changes)}"
    targets = dict.fromkeys(target for fault in faults for target in fault.targets)
    return f"on {', '.join(targets)}" if targets else ""


def _at(time: float) -> str:
    return f"at {time:.3f} s"
