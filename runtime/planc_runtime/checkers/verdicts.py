"""Constructors for the passed, failed and inconclusive verdicts that checkers return."""

from collections.abc import Collection, Iterable, Sequence
from typing import Any

from planc_runtime.checkers.counterexample import IMPOSSIBLE, Dependency, counterexample_data
from planc_runtime.checkers.operation_formatting import describe_all
from planc_runtime.history import Operation, Result, Verdict
from planc_runtime.interfaces.text_conversion import head_lines
from planc_vocabulary.result_kinds import ResultKind

MAX_EVIDENCE_LINES = 1_000
"""The maximum number of stored evidence lines. The terminal shows the first few, the report all."""


UNTESTED = "untested"
"""The data key that marks an inconclusive verdict on a vacuous history. Its value is True or a
description of what was checked.
"""

ANY_VIOLATION = "any_violation"
"""The option of a caller that needs only the result, and not the earliest violation."""


def passed(wanted: str, measured: str, **data: Any) -> Verdict:
    return Verdict(Result.PASSED, measured, wanted=wanted, data=data)


def inconclusive(wanted: str, reason: str, **data: Any) -> Verdict:
    return Verdict(Result.INCONCLUSIVE, reason, wanted=wanted, data=data)


def vacuous(wanted: str, reason: str, **data: Any) -> Verdict:
    """Return the inconclusive verdict on a history that has too little to examine."""
    return Verdict(Result.INCONCLUSIVE, reason, wanted, data=data, kind=ResultKind.VACUOUS)


def violated(
    wanted: str,
    measured: str,
    operations: Iterable[Operation],
    evidence: Sequence[str] | None = None,
    *,
    culprits: Collection[int] | None = None,
    cycle: Sequence[Dependency] = (),
    against: Operation | None = None,
    mark: str = IMPOSSIBLE,
    premises: Iterable[Operation] = (),
    symptom: str = "",
    **data: Any,
) -> Verdict:
    """Return a failed verdict whose evidence is, by default, one line per operation.

    `culprits`, `cycle`, `against`, `mark` and `premises` go into the structured counterexample.
    """
    proof = list(operations)
    lines = describe_all(proof) if evidence is None else list(evidence)
    lines = truncate_evidence(lines)
    data["operations"] = sorted({operation.index for operation in proof})
    data["evidence"] = counterexample_data(proof, culprits, cycle, against, mark, premises)
    return Verdict(
        Result.FAILED, measured, wanted=wanted, evidence=lines, data=data, symptom=symptom
    )


def truncate_evidence(lines: Sequence[str]) -> list[str]:
    """Truncate evidence lines to the stored maximum."""
    return head_lines(
        lines, MAX_EVIDENCE_LINES, "of the kind: `operations` in summary.json has them all"
    )
