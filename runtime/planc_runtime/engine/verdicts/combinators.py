"""Negation, conjunction and disjunction of verdicts."""

from __future__ import annotations

from dataclasses import replace

from planc_runtime.history.verdict import Result, Verdict

OPPOSITE = {
    Result.PASSED: Result.FAILED,
    Result.FAILED: Result.PASSED,
    Result.INCONCLUSIVE: Result.INCONCLUSIVE,
}


def negated(verdict: Verdict) -> Verdict:
    return replace(verdict, result=OPPOSITE[verdict.result], wanted=f"not {verdict.wanted}")


_WORST_FIRST = (Result.FAILED, Result.INCONCLUSIVE, Result.PASSED)


def worst(*verdicts: Verdict) -> Verdict:
    return min(verdicts, key=lambda verdict: _WORST_FIRST.index(verdict.result))


def best(*verdicts: Verdict) -> Verdict:
    return max(verdicts, key=lambda verdict: _WORST_FIRST.index(verdict.result))
