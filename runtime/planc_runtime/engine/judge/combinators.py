"""Negation, conjunction and disjunction of verdicts."""

from dataclasses import replace

from planc_runtime.history.verdict import Result, Verdict

OPPOSITE = {
    Result.PASSED: Result.FAILED,
    Result.FAILED: Result.PASSED,
    Result.INCONCLUSIVE: Result.INCONCLUSIVE,
}


def negated(verdict: Verdict) -> Verdict:
    result, wanted = OPPOSITE[verdict.result], f"not {verdict.wanted}"
    return replace(verdict, result=result, wanted=wanted, excuses=())


_WORST_FIRST = (Result.FAILED, Result.INCONCLUSIVE, Result.PASSED)


def worst(*verdicts: Verdict) -> Verdict:
    """Return the verdict on a conjunction, whose pass needs the excuses of all its parts."""
    found = min(verdicts, key=lambda verdict: _WORST_FIRST.index(verdict.result))
    return found.excused_by(*(e for each in verdicts if each is not found for e in each.excuses))


def best(*verdicts: Verdict) -> Verdict:
    """Return the verdict on a disjunction, which prefers a pass that needs no excuse."""
    return max(verdicts, key=lambda each: (_WORST_FIRST.index(each.result), not each.excuses))
