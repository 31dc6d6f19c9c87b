"""Verdict and evidence of `CALL agrees with CALL`, from the final state of its comparisons."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice, product
from typing import Any

from planc_runtime.checkers.counterexample import counterexample_data
from planc_runtime.checkers.cross_service.agreement import Comparison, Values
from planc_runtime.checkers.cross_service.evidence import faults_around, operation_line
from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.checkers.witnesses import at_edge_of_loss
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import FaultWindow, Result, Verdict
from planc_runtime.history.witness import Witness
from planc_runtime.plan.expressions.value_diff import hidden_difference
from planc_runtime.plan.values.value_formatting import show
from planc_vocabulary.result_kinds import UNREADABLE, ResultKind

_LISTED = 200
"""The maximum number of keys, or of rows on each side, in the evidence."""
_FIRST = 10
"""The number of rows of each side that precede the rest, so that a terminal shows both sides."""
_DOUBTS = {
    "unreadable": "could not be read at the deadline",
    "changing": "kept changing without agreeing; compare them after the load, and omit fields "
    "that change by themselves",
    "unstable": "had a difference that kept returning; compare them after the load",
    "late": "were read too slowly to show that they agreed in time; raise the bound",
}


@dataclass(frozen=True, slots=True)
class ComparedPart:
    """One key, or the whole collections."""

    calls: tuple[str, str]
    """The descriptions of the two calls, with their arguments."""
    comparison: Comparison
    operation: Operation | None = None
    """The latest operation that led to these arguments."""


def agreement_verdict(
    subjects: Sequence[ComparedPart],
    within: float,
    faults: Sequence[FaultWindow],
    *,
    keyed: bool,
    required: Collection[str] = (),
    skipped: int = 0,
) -> Verdict:
    """Return the verdict.

    `keyed` is true if the statement has `for each`, and `required` has the fields that only the
    first call returned, although the second does not exclude them. `skipped` is the
    number of operations that lack the `result` which the calls use.
    """
    total = plural(len(subjects), "key")
    left_out = f"; skipped {plural(skipped, 'operation')} without a result" if skipped else ""
    if not subjects:
        return Verdict(Result.INCONCLUSIVE, f"`for each` selected nothing to compare{left_out}")
    if failed := [each for each in subjects if each.comparison.state == "differs"]:
        if keyed:
            measured = f"{len(failed):,} of {total} differed for {within:g} s"
        else:
            different = plural(len(failed[0].comparison.differences), "row")
            measured = f"{different} remained on only one side for {within:g} s"
        if any(each.comparison.is_intermittent for each in failed):
            measured += ", except in some reads"
        measured += left_out
        lines = [*_lines(each, faults, keyed) for each in failed[:_LISTED]]
        witness = _witness(failed, subjects)
        verdict = Verdict(
            Result.FAILED, measured, evidence=lines, data=_data(failed), witness=witness
        )
        # The last line names the faults, which the story tells itself.
        return verdict.leading_with([list(_lines(failed[0], faults, keyed))[:-1]])
    for state, reason in _DOUBTS.items():
        if found := [each for each in subjects if each.comparison.state == state]:
            scope = f"for {len(found):,} of {total}, " if keyed else ""
            lines = [each.comparison.error or _results(each) for each in found[:_FIRST]]
            kind = ResultKind.UNSTABLE if state == "unstable" else ResultKind.CHECK
            measured = f"{scope}the results {reason}"
            is_unread = state == "unreadable" and len(found) == len(subjects)
            cause = {UNREADABLE: True} if is_unread else {}
            return Verdict(Result.INCONCLUSIVE, measured, evidence=lines, data=cause, kind=kind)
    rows = sum(each.comparison.rows for each in subjects)
    if not rows:
        scope = f" for {total}" if keyed else ""
        return Verdict(Result.INCONCLUSIVE, f"both calls returned nothing{scope}")
    measured = f"the results agreed on {plural(rows, 'row')}"
    if keyed:
        empty = sum(not each.comparison.rows for each in subjects)
        absent = f", of which {empty:,} had no value on either side" if empty else ""
        measured = f"the results agreed for {total}{absent}{left_out}"
    ignored = list(dict.fromkeys(name for each in subjects for name in each.comparison.ignored))
    if not ignored:
        return Verdict(Result.PASSED, measured)
    names = ", ".join(f"`{name}`" for name in ignored)
    measured += f"; not compared, because only the first call has them: {names}"
    data = {"ignored_fields": ignored}
    if not required:
        return Verdict(Result.PASSED, measured, data=data)
    quoted = ", ".join(map(show, sorted(required)))
    measured += (
        "; if they must agree, swap the calls; "
        f"if not, exclude them in the first, as in `returns without(json, {quoted})`"
    )
    return Verdict(Result.INCONCLUSIVE, measured, data=data, kind=ResultKind.FIELDS_NOT_COMPARED)


def _witness(failed: Sequence[ComparedPart], subjects: Sequence[ComparedPart]) -> Witness | None:
    if not (harmed := [each.operation for each in failed if each.operation]):
        return None
    intact = (e.operation for e in subjects if e.operation and e.comparison.state != "differs")
    seen = max(each.since for part in failed for each in part.comparison.differences)
    operation, witness = at_edge_of_loss(harmed, intact, seen)
    part = next(each for each in failed if each.operation is operation)
    return replace(witness, found=[f"at {part.comparison.read_at:.3f} s, {_results(part)}"])


def _lines(subject: ComparedPart, faults: Sequence[FaultWindow], keyed: bool) -> Iterator[str]:
    comparison = subject.comparison
    differences = comparison.differences
    since = min(each.since for each in differences)
    period = f"from {since:.3f} s to {comparison.read_at:.3f} s"
    if keyed:
        yield f"{_results(subject)}; they differed {period}"
        if subject.operation is not None:
            yield f"  after {operation_line(subject.operation, faults)}"
            return
    else:
        sides = [[each for each in differences if each.side == side] for side in (0, 1)]
        for part in (slice(_FIRST), slice(_FIRST, _LISTED)):
            for each in (*sides[0][part], *sides[1][part]):
                node, other = each.nodes[each.side], each.nodes[1 - each.side]
                where = (f" on {node}" if node else "") + (f", not on {other}" if other else "")
                yield f"only in {subject.calls[each.side]}{where}: {show(each.row)}"
    yield f"  {period}: {faults_around(since, comparison.read_at or since, faults)}"


def _results(subject: ComparedPart) -> str:
    first, second = (
        f"{call} returned {_shown(values)}"
        for call, values in zip(subject.calls, subject.comparison.values, strict=True)
    )
    pairs = product(*(values.values() for values in subject.comparison.values))
    hidden = (hidden_difference("the first", one, "the second", other) for one, other in pairs)
    return "; ".join([f"{first}, and {second}", *islice(filter(None, hidden), 1)])


def _shown(values: Values) -> str:
    return ", ".join(
        show(value) + (f" on {node}" if node else "") for node, value in values.items()
    )


def _data(failed: Sequence[ComparedPart]) -> dict[str, Any]:
    operations = [e.operation for e in failed[:_LISTED] if e.operation and e.operation.index >= 0]
    data: dict[str, Any] = {"violations": {"differs": len(failed)}}
    if operations:
        indices = {each.index for each in operations}
        data["operations"] = sorted(indices)
        data["evidence"] = counterexample_data(operations, indices, mark="differs")
    return data
