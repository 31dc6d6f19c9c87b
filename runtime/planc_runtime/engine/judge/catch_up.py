"""The excuse of final reads that were behind at first, because replicas need time to converge."""

from collections.abc import Hashable, Sequence
from dataclasses import replace

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.engine.record.entries import CatchUp
from planc_runtime.engine.record.facts import ReadBack
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history import History
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.operation_kinds import PROBE_KEY
from planc_runtime.history.verdict import Result, Verdict
from planc_vocabulary.result_kinds import LOST, ResultKind
lazy from planc_runtime.checkers.catch_up_time import (
    OVERDUE,
    CatchUpTime,
    probe_times,
    seconds_to_catch_up,
)
lazy from planc_vocabulary.excuses import CATCH_UP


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


def with_probe_lag(
    verdict: Verdict, record: RunRecord, faults: Sequence[Fault], *, is_about_loss: bool
) -> Verdict:
    """Review a pass whose final reads began only after the missing write of a probe had appeared.

    That write gets the same time to catch up as any other.
    """
    read_back = record.read_back
    if verdict.result is not Result.PASSED or not read_back.probe_rounds:
        return verdict
    history, usual = record.history, seconds_to_catch_up(len(record.nodes))
    allowed = CatchUpTime(usual, normalize_history(history), faults, probe_times(history)).seconds
    if read_back.longest_absence > allowed:
        return _overdue_probe(verdict.wanted, read_back, allowed, is_about_loss=is_about_loss)
    if any(each.name == CATCH_UP.name for each in verdict.excuses):
        return verdict
    reads, seconds = "the probes before the final reads", read_back.probe_seconds
    return verdict.excused_by(CATCH_UP.used(read_back.probe_rounds, reads=reads, seconds=seconds))


def _overdue_probe(
    wanted: str, read_back: ReadBack, allowed: float, *, is_about_loss: bool
) -> Verdict:
    """For another property, the probe shows only that the final reads came too late to tell."""
    measured = (
        f"the store acknowledged a write to {PROBE_KEY} before the final reads, and did not "
        f"return it for {read_back.longest_absence:.1f} s"
    )
    advice = (
        f"the store has {allowed:.1f} s to catch up; "
        "if it needs longer, `wait` before the expectation"
    )
    doubt = Verdict(Result.INCONCLUSIVE, measured, wanted, [advice])
    if read_back.host_delay:
        measured = f"{measured}, but {read_back.host_delay}"
        return replace(doubt, measured=measured, kind=ResultKind.OVERLOAD)
    return replace(doubt, result=Result.FAILED, symptom=LOST) if is_about_loss else doubt
