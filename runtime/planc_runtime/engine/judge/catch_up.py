"""The excuse of final reads that were behind at first, because replicas need time to converge."""

from collections.abc import Hashable
from dataclasses import replace

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.record.entries import CatchUp
from planc_runtime.engine.record.facts import ReadBack
from planc_runtime.history import History
from planc_runtime.history.verdict import Result, Verdict
from planc_vocabulary.excuses import CATCH_UP
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.checkers.catch_up_time import OVERDUE


def keys_behind(verdict: Verdict, history: History) -> set[Hashable]:
    """Return the keys of a failure that depends on final reads."""
    if verdict.result is not Result.FAILED or OVERDUE in verdict.data:
        return set()
    proof = [history[index] for index in verdict.data.get("operations", ())]
    finals = [o for o in proof if o.f == "final_read"]
    if not finals and verdict.data.get("lost") and len(history.of_operation("final_read")):
        finals = proof
    return {canonical(operation.key) for operation in finals}


def with_catch_up(verdict: Verdict, course: CatchUp) -> Verdict:
    if verdict.result is not Result.FAILED:
        lag = f"the first final reads were behind, and caught up after {course.seconds:.1f} s"
        verdict = replace(verdict, measured=f"{verdict.measured}; {lag}")
        if course.delay:
            measured, kind = f"{verdict.measured}, but {course.delay}", ResultKind.OVERLOAD
            return replace(verdict, result=Result.INCONCLUSIVE, measured=measured, kind=kind)
        excuse = CATCH_UP.used(course.bad_rounds, reads="the final reads", seconds=course.seconds)
        return verdict.excused_by(excuse)
    evidence = list(verdict.evidence)
    if course.relapses:
        evidence.append("some repeated reads were good, but a bad one followed each time")
    if course.is_replicated:
        evidence.append(
            f"the final reads were repeated for {course.seconds:.1f} s; "
            "if the nodes need longer to converge, `wait` before the expectation"
        )
    return replace(verdict, evidence=evidence)


def with_probe_lag(verdict: Verdict, read_back: ReadBack) -> Verdict:
    """Add the excuse to a pass whose final reads began only after missing data had appeared."""
    if any(each.name == CATCH_UP.name for each in verdict.excuses):
        return verdict
    reads, seconds = "the probes before the final reads", read_back.probe_seconds
    return verdict.excused_by(CATCH_UP.used(read_back.probe_rounds, reads=reads, seconds=seconds))
