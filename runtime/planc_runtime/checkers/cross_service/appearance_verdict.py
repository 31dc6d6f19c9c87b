"""Verdict and evidence of `every acknowledged OPERATION appears ...`, from a checker's findings."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any, get_args

from planc_runtime.checkers.counterexample import counterexample_data
from planc_runtime.checkers.cross_service.appearances import (
    Findings,
    IdentifiedRequest,
    Kind,
    Rule,
    Snapshot,
    Violation,
    check_appearances,
)
from planc_runtime.checkers.cross_service.evidence import operation_line
from planc_runtime.checkers.cross_service.id_shapes import similar_rows
from planc_runtime.checkers.cross_service.repeats_across_restarts import repeats_across, unspanned
from planc_runtime.checkers.cross_service.row_values import Normalizer
from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.checkers.operation_formatting import plural, value_text
from planc_runtime.checkers.witnesses import at_edge_of_loss, witness_of
from planc_runtime.history.operation import Outcome
from planc_runtime.history.verdict import FaultWindow, Result, Verdict
from planc_runtime.history.witness import Answer, Holding, Replica, Witness
from planc_vocabulary.result_kinds import DUPLICATED, UNREADABLE, ResultKind

_FIRST = 6
"""The number of violations of each kind that come first, so that a terminal shows all kinds."""
_LISTED = 200
"""The maximum number of violations of each kind in the evidence."""
_DRAWN = 3 * _FIRST
_EXAMPLES = 3
_MARKS: dict[Kind, str] = {
    "missing": "missing",
    "duplicated": "duplicated",
    "refused but present": "refused",
    "still present": "present",
}
"""The word with which the diagram marks the requests of a violation."""


def appearance_verdict(
    requests: Sequence[IdentifiedRequest],
    snapshots: Sequence[Snapshot],
    rule: Rule,
    faults: Sequence[FaultWindow] = (),
    error: str = "",
    restarts: Sequence[Fault] = (),
    samples: Sequence[Any] = (),
) -> Verdict:
    """Return the verdict. `error` is the reason why no snapshot is final, if none is.

    `samples` has the ids that the query has returned outside of the snapshots.
    """
    findings = check_appearances(requests, snapshots, rule)
    if findings.violations or (findings.unexplained and rule.nothing_else):
        witness = _witness(findings, requests, snapshots, rule)
        return replace(_failure(findings, rule, faults), witness=witness)
    if doubt := _doubt(findings, requests, snapshots, rule, faults, error):
        kind = ResultKind.CHECK if findings.required else ResultKind.VACUOUS
        cause = {UNREADABLE: True} if error and not snapshots else {}
        return Verdict(Result.INCONCLUSIVE, doubt[0], evidence=doubt[1:], data=cause, kind=kind)
    similar = 0
    if rule.never:
        polled = {id(each.ids): each.ids for each in snapshots}.values()
        rows = [*(row for ids in polled for row in ids), *samples]
        if not (similar := similar_rows(requests, rows)):
            return _unmatchable(requests, rows)
    tests_repeats = rule.shared_ids and rule.at_most_once
    if tests_repeats and not findings.repeated:
        reason = (
            "no id was sent twice, so idempotency was not tested: send the request again in a flow "
            "or a `call`, or write `by` instead of `per`"
        )
        return Verdict(Result.INCONCLUSIVE, reason, kind=ResultKind.NO_REPEAT)
    survivors = max((_threatened(requests, each, rule) for each in restarts), default=0)
    if restarts and not survivors:
        reason = (
            f"no operation had been acknowledged before {restarts[0]}, so it had nothing to lose: "
            "inject it later"
        )
        return Verdict(Result.INCONCLUSIVE, reason, kind=ResultKind.VACUOUS)
    ended = [each for each in restarts if each.end is not None] if tests_repeats else []
    if untested := unspanned(requests, ended):
        reason = (
            f"no id from before {untested[0]} was answered again after it, so a service that "
            "forgets its ids would pass: repeat a request after the restart, in a flow or a `call`"
        )
        return Verdict(Result.INCONCLUSIVE, reason, kind=ResultKind.NO_REPEAT)
    refused = sum(each.operation.outcome is Outcome.FAIL for each in requests)
    unknown = len(requests) - refused - sum(each.acknowledged for each in requests)
    required = plural(findings.required, "acknowledged operation")
    parts = [f"{findings.found:,} of {required} appeared"]
    if rule.never:
        parts = [f"the rows of {required} were gone"]
    if findings.complete_at is not None:
        parts[0] += f" within {findings.complete_at - rule.since:.3f} s"
    parts += ["none twice"] if rule.at_most_once else []
    parts += [f"none of {refused:,} refused"] if refused and not rule.never else []
    measured = ", ".join(parts)
    if similar:
        measured += f"; the query has returned {plural(similar, 'row')} with such an id"
    if tests_repeats:
        measured += f"; {plural(findings.repeated, 'id')} repeated"
    if across := max((repeats_across(requests, each) for each in ended), default=0):
        measured += f", {across:,} across a restart"
    if restarts:
        measured += f"; {survivors:,} from before a restart"
    if unknown:
        measured += f"; {unknown:,} had an unknown outcome"
    if findings.other_rows:
        other = plural(len(findings.other_rows), "other row")
        measured += f"; ignored {other}" if findings.unexplained else f", which may explain {other}"
    data = {"acknowledged": findings.required}
    return Verdict(Result.PASSED, measured, data=data)


def _unmatchable(requests: Sequence[IdentifiedRequest], rows: Sequence[Any]) -> Verdict:
    example = value_text(next(each.id for each in requests if each.id is not None))
    reason = f"the query never returned an id like {example}, so a wrong query or id would pass too"
    advice = (
        f"it returned {', '.join(map(value_text, rows[-_EXAMPLES:]))}; check the id after `by`"
        if rows
        else "keep some rows, or make the same call before the deletion"
    )
    return Verdict(Result.INCONCLUSIVE, reason, evidence=[advice], kind=ResultKind.VACUOUS)


def _threatened(requests: Sequence[IdentifiedRequest], restart: Fault, rule: Rule) -> int:
    """Return the number of required operations whose effect a restart could have destroyed.

    What other nodes acknowledge while one is down counts too, because it has to wait for that node.
    """
    end = rule.since if restart.end is None else min(restart.end, rule.since)
    return sum(
        each.acknowledged_by(
            min(restart.start, end) if each.operation.display_node in restart.targets else end
        )
        for each in requests
    )


def _failure(findings: Findings, rule: Rule, faults: Sequence[FaultWindow]) -> Verdict:
    kinds = [kind for kind in get_args(Kind) if (kind == "still present") is rule.never]
    by_kind: dict[str, list[Violation]] = {kind: [] for kind in kinds}
    for each in sorted(findings.violations, key=lambda v: v.requests[0].operation.invoked):
        by_kind[each.kind].append(each)
    counts = {kind: len(found) for kind, found in by_kind.items()}
    counts["unexplained"] = 0
    notes = []
    if findings.unexplained and rule.nothing_else:
        counts["unexplained"] = max(1, len(findings.other_rows) - findings.explainable)
        notes.append(f"unexplained: {_other_rows(findings)}")
    elif findings.other_rows and not findings.found:
        notes.append(f"{_other_rows(findings)}; check that the query returns the id after `by`")
    shown = [*found[:_FIRST] for found in by_kind.values()]
    rest = [*found[_FIRST:_LISTED] for found in by_kind.values()]
    lines = notes + [_line(each, faults) for each in (*shown, *rest)]
    lines += [f"and {n - _LISTED:,} more {k}" for k in by_kind if (n := counts[k]) > _LISTED]
    measured = ", ".join(f"{number:,} {kind}" for kind, number in counts.items() if number)
    data: dict[str, Any] = {"acknowledged": findings.required, "violations": counts}
    if shown:
        data |= _counterexample([*shown, *rest])
    measured += f" ({plural(findings.required, 'operation')} acknowledged)"
    symptom = DUPLICATED if counts.get(DUPLICATED) else ""
    verdict = Verdict(Result.FAILED, measured, evidence=lines, data=data, symptom=symptom)
    of_each_kind = [_line(found[0], faults) for found in by_kind.values() if found]
    examples = dict.fromkeys([*notes, *of_each_kind, *lines])
    return verdict.leading_with([each] for each in examples)


def _witness(
    findings: Findings,
    requests: Sequence[IdentifiedRequest],
    snapshots: Sequence[Snapshot],
    rule: Rule,
) -> Witness | None:
    """Choose one operation of the first kind of violation."""
    if not findings.violations:
        return None
    kind = min((each.kind for each in findings.violations), key=get_args(Kind).index)
    pairs = [
        (_blamed(each)[0].operation, each) for each in findings.violations if each.kind == kind
    ]
    operation, violation = min(pairs, key=lambda pair: pair[0].invoked)
    harmed, seen = [each for each, _ in pairs], violation.snapshot.ended
    if kind in ("missing", "still present"):
        ids = {id(request) for _, each in pairs for request in each.requests}
        intact = (
            e.operation for e in requests if id(e) not in ids and e.acknowledged_by(rule.since)
        )
        operation, witness = at_edge_of_loss(harmed, intact, seen)
        violation = next(found for each, found in pairs if each is operation)
        if violation.last_seen is not None and not violation.count:
            since, until = violation.last_seen, violation.snapshot.ended
            right = Answer(f"the query returned its row at {since:.3f} s", since)
            witness = replace(witness, span=None, since=since, until=until, last_right=right)
        if kind == "missing":
            witness = replace(witness, replicas=_replicas(violation, snapshots))
    else:
        witness = replace(witness_of(operation, harmed), until=seen)
    found = [f"{_seen(violation)} for the id {value_text(violation.requests[0].id)}"]
    if repeats := [e.operation for e in violation.requests if e.operation is not operation]:
        found.append(f"the request was also sent at {repeats[-1].invoked:.3f} s")
    if findings.other_rows and not findings.found:
        found.append(f"{_other_rows(findings)}; check that the query returns the id after `by`")
    return replace(witness, found=found)


def _replicas(missing: Violation, snapshots: Sequence[Snapshot]) -> list[Replica]:
    """Return which nodes have the row at last, if the query names several."""
    latest = {each.node: each.ids for each in snapshots if each.node}
    if len(latest) < 2 or missing.count:
        return []
    wanted, normalizer = missing.requests[0].id, Normalizer()
    normalizer.learn([wanted, *(row for ids in latest.values() for row in ids)])
    replicas = []
    for node, ids in latest.items():
        has_row = normalizer.key(wanted) in map(normalizer.key, ids)
        holding = Holding.HAS if has_row else Holding.LACKS
        was_wrong = not has_row or node == missing.snapshot.node
        replicas.append(Replica(node, holding, was_wrong=was_wrong, kept_it=has_row))
    return replicas


def _counterexample(violations: Sequence[Violation]) -> dict[str, Any]:
    """Return the data of the report's diagram. Calls that the history omits are not part of it."""
    marks = {
        request.operation.index: (request.operation, _MARKS[each.kind])
        for each in violations
        for request in _blamed(each)
        if request.operation.index >= 0
    }
    if not marks:
        return {}
    operations = [operation for operation, _ in marks.values()]
    # The diagram is limited to the first violations of each kind, so that it stays legible.
    drawn = operations[:_DRAWN]
    evidence = counterexample_data(drawn, marks.keys(), mark=marks[drawn[0].index][1])
    evidence["omitted"] = len(operations) - len(drawn)
    for each in evidence["operations"]:
        each["mark"] = marks[each["id"]][1]
    return {"operations": sorted(marks), "evidence": evidence}


def _blamed(violation: Violation) -> list[IdentifiedRequest]:
    is_promise = violation.kind in ("missing", "still present")
    return [each for each in violation.requests if each.acknowledged or not is_promise][:_EXAMPLES]


def _seen(violation: Violation) -> str:
    snapshot = violation.snapshot
    rows = plural(violation.count, "row") if violation.count else "no row"
    seen = f"{rows}{f' on {snapshot.node}' if snapshot.node else ''} at {snapshot.ended:.3f} s"
    if violation.last_seen is not None and not violation.count:
        seen += f", but present at {violation.last_seen:.3f} s"
    return seen


def _line(violation: Violation, faults: Sequence[FaultWindow]) -> str:
    operations = (operation_line(each.operation, faults) for each in _blamed(violation))
    return f"{violation.kind} ({_seen(violation)}): {'; also '.join(operations)}"


def _other_rows(findings: Findings) -> str:
    examples = ", ".join(map(value_text, findings.other_rows[-_EXAMPLES:]))
    text = f"the query returned {plural(len(findings.other_rows), 'row')} of no known operation"
    text += f", such as {examples}"
    if possible := findings.explainable:
        text += f"; {plural(possible, 'operation')} without a result can explain one each"
    return text


def _doubt(
    findings: Findings,
    requests: Sequence[IdentifiedRequest],
    snapshots: Sequence[Snapshot],
    rule: Rule,
    faults: Sequence[FaultWindow],
    error: str,
) -> list[str]:
    """Return why a check without violations is not a pass, followed by the evidence."""

    def lines(some: Sequence[IdentifiedRequest]) -> list[str]:
        return [operation_line(each.operation, faults) for each in some[:_EXAMPLES]]

    if not findings.required:
        sent = f"none of {plural(len(requests), 'operation')}" if requests else "no operation"
        return [f"{sent} had been acknowledged when the check began", *lines(requests)]
    if not any(each.final for each in snapshots):
        when = "could not be read at the deadline" if snapshots else "could never be read"
        return [f"the query {when}: {error}"]
    if findings.unidentified:
        return [
            f"{plural(len(findings.unidentified), 'acknowledged operation')} had no id",
            *lines(findings.unidentified),
            "check the operation's `returns` and the expression after `by`",
        ]
    if findings.ambiguous:
        group = findings.ambiguous[0]
        return [
            f"the ids are not unique: {len(group):,} operations have {value_text(group[0].id)}",
            *lines(group),
            "identify operations by a parameter with the role `value`, or write `per` instead of "
            "`by` if operations with one id must produce one row",
        ]
    if findings.late:
        # Each final snapshot reports them again.
        distinct = list({id(each): each for each in findings.late}.values())
        late = plural(len(distinct), "operation")
        verb = "had gone" if rule.never else "appeared"
        return [
            f"the query was too slow to show whether {late} {verb} before the deadline",
            *lines(distinct),
            "raise the bound after `within`, or read all rows with one query",
        ]
    if rule.never:
        return []
    if not findings.found:
        return [
            f"none of {plural(findings.required, 'acknowledged operation')} appeared",
            *([_other_rows(findings)] if findings.other_rows else []),
        ]
    forbids_more = rule.at_most_once or any(e.operation.outcome is Outcome.FAIL for e in requests)
    if findings.unexplained and rule.ids_from_results and forbids_more:
        return [
            _other_rows(findings),
            "with ids from responses, such a row may be a duplicate or a refused operation",
            "exclude older rows from the query, and add `and nothing else` to make this a failure",
        ]
    return []
