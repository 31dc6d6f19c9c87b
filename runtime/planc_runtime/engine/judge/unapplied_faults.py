"""The failures that a fault which was not applied may explain.

After `crash leader(store)` has found no leader, `expect count(running(store)) == 2` fails on a
healthy system. A property of the history must hold with any faults, so its failure stands.
"""

from __future__ import annotations

from collections.abc import Iterable

from planc_runtime.engine.state.run_notes import Claim, RunNotes
from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.failure_order import seen_at
from planc_runtime.results.summary import ExpectationSummary, FaultSummary, ScenarioSummary
from planc_vocabulary.result_kinds import ResultKind

_OF_STATEMENTS = (
    ResultKind.CHECK,
    ResultKind.MISSED_DEADLINE,
    ResultKind.STEP,
    ResultKind.USER_CODE,
)


def doubt_later_failures(
    summary: ScenarioSummary, missed: Iterable[FaultSummary], notes: RunNotes
) -> list[ExpectationSummary]:
    """Make the failed lines after the first skipped fault inconclusive, and return them."""
    skipped = (each for each in missed if each.hold is InjectionStatus.SKIPPED)
    if (fault := min(skipped, key=lambda each: each.start, default=None)) is None:
        return []
    skipped_at = fault.start, notes.results_before.get(fault.line, 0)
    doubted = [
        each
        for number, each in enumerate(summary.expectations)
        if each.result is Result.FAILED and (seen_at(each), number) >= skipped_at
        # The checks that planc adds have the scenario's own line.
        if each.kind in _OF_STATEMENTS and each.line != summary.line
        if notes.claims.get(each.line) is not Claim.INVARIANT
    ]
    for each in doubted:
        each.result, each.symptom = Result.INCONCLUSIVE, ""
        each.measured += f", but `{fault.name}` was not applied: {fault.proof}"
    return doubted
