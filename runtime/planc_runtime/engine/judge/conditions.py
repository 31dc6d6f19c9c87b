"""The verdicts on conditions, from what their looks have seen.

A look is undecided if a node is down, there is no leader, or a node reports no status. An invariant
ignores it, but is inconclusive if fewer than half of its looks were decided, or if a node did not
return. No condition passes that refers to a role which no node ever had.
"""

from dataclasses import replace

from planc_runtime.engine.record.claims import (
    Awaited,
    Condition,
    Evidence,
    Extension,
    Look,
    Looked,
    Watched,
)
from planc_runtime.history.verdict import Result, Verdict
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import PERIOD, ROLE_READINGS, VIOLATED_AT, ResultKind

EXTENDED_BY = "extended_by"
"""The key in a verdict's data for the seconds that a busy host has added to its bound."""
_IMMEDIATE = 0.0005
"""Waits shorter than this many seconds are reported as immediate."""
_TRANSIENT = "if this state is meant to pass, await it with `wait until`"


def judge_condition(claim: Looked | Awaited | Watched) -> Verdict:
    match claim:
        case Looked():
            verdict = _of_look(claim)
        case Awaited():
            verdict = _with_course(_of_wait(claim), claim)
        case Watched():
            verdict = _of_watch(claim)
            if claim.cut_after is not None:
                watched = f"watched for {claim.cut_after:.3f} s"
                verdict = replace(verdict, measured=f"{verdict.measured}; {watched}")
    if verdict.result is Result.PASSED or not claim.role_readings:
        return verdict
    return replace(verdict, data={**verdict.data, ROLE_READINGS: list(claim.role_readings)})


def _of_look(claim: Looked) -> Verdict:
    look, wanted = claim.look, claim.wanted
    if look.unseen:
        return _unseen(look, wanted)
    if look.is_type_error:
        return _mistyped(look, wanted)
    if look.holds is None:
        first, *rest = look.evidence or ["it could not be evaluated"]
        return Verdict(Result.FAILED, first, wanted, rest, examples=look.examples)
    if look.holds and look.doubt:
        return _not_rejected(look, wanted)
    if look.holds:
        return _unless_role_unseen(Verdict(Result.PASSED, "; ".join(look.seen), wanted), claim)
    measured = "; ".join(look.seen) or "it does not hold"
    return Verdict(Result.FAILED, measured, wanted, examples=look.examples)


def _of_wait(claim: Awaited) -> Verdict:
    last, wanted, within, extension = claim.last, claim.wanted, claim.within, claim.extension
    if (after := claim.true_after) is not None:
        if last.doubt:
            return _not_rejected(last, wanted)
        measured = f"true after {after:.3f} s" if after >= _IMMEDIATE else "true at once"
        passed = Verdict(Result.PASSED, measured, wanted, (), {"value": after, "unit": "s"})
        return _unless_role_unseen(passed, claim)
    if last.is_type_error:
        return _mistyped(last, wanted)
    if last.unseen:
        return _unseen(last, wanted)
    measured = f"not true after {within:g} s{after_bound(extension)}"
    if claim.dead_nodes:
        measured = f"not true within {within:g} s: {ended_early(claim.dead_nodes)}"
    if last.condition_error:
        measured += f": {last.condition_error}"
    kind = ResultKind.CHECK if last.condition_error else ResultKind.MISSED_DEADLINE
    failed = Verdict(
        Result.FAILED, measured, wanted, last.evidence, kind=kind, examples=last.examples
    )
    if extension is None:
        return failed
    if extension.evidence is Evidence.WRONG:
        return replace(failed, data={EXTENDED_BY: extension.elapsed - within})
    # The bound is a promise, so a condition that held only later does not pass.
    measured = f"inconclusive: {measured}, but {extension.cause}"
    return replace(failed, result=Result.INCONCLUSIVE, measured=measured, kind=ResultKind.OVERLOAD)


def _with_course(verdict: Verdict, claim: Awaited) -> Verdict:
    """Add what has preceded and followed a wait."""
    measured = verdict.measured
    if claim.turned_after is not None:
        turned = f"true at first, but no longer after {claim.turned_after:.1f} s, and then"
        measured = f"{turned} {measured}"
        if verdict.result is Result.PASSED:
            verdict = replace(verdict, data={**verdict.data, "value": claim.watched})
        else:
            verdict = replace(verdict, evidence=[*verdict.evidence, _TRANSIENT])
    elif claim.watched is not None:
        measured += f", and still after {claim.watched:.1f} s"
    if verdict.result is Result.FAILED and claim.incident:
        measured = f"after {claim.incident}: {measured}"
    return replace(verdict, measured=measured)


def _of_watch(claim: Watched) -> Verdict:
    wanted, at = claim.wanted, claim.violated_at
    if (violation := claim.violation) is not None:
        violated = f"it {'did not hold' if claim.must_hold else 'held'} at {at:.3f} s"
        return Verdict(
            Result.FAILED,
            violation.condition_error or violated,
            wanted,
            violation.seen,
            {PERIOD: [at] * 2, VIOLATED_AT: at},
            examples=violation.examples,
        )
    if claim.mistyped is not None:
        return _mistyped(claim.mistyped, wanted)
    if claim.measure_doubt:
        return Verdict(Result.INCONCLUSIVE, claim.measure_doubt, wanted)
    if not claim.decided:
        never = "the condition could never be evaluated"
        return Verdict(Result.INCONCLUSIVE, never, wanted, claim.unknown)
    data, count = {"known": claim.known}, plural(claim.decided, "observation")
    if claim.decided < claim.unobserved:
        total = claim.decided + claim.unobserved
        measured = f"the condition could be evaluated in only {count} of {total:,}"
        return Verdict(Result.INCONCLUSIVE, measured, wanted, claim.unknown, data)
    if claim.absence_doubt:
        return Verdict(Result.INCONCLUSIVE, claim.absence_doubt, wanted, (), data)
    if doubt := claim.overload_doubt:
        return Verdict(Result.INCONCLUSIVE, doubt, wanted, (), data, ResultKind.OVERLOAD)
    measured = f"true in {'all' if claim.must_hold else 'none'} of {count}"
    measured = "; ".join(filter(None, (measured, claim.visibility)))
    passed = Verdict(Result.PASSED, measured, wanted, (), data if claim.known else {})
    return _unless_role_unseen(passed, claim)


def ended_early(dead_nodes: str) -> str:
    return f"the wait ended early, because {dead_nodes}"


def after_bound(extension: Extension | None) -> str:
    """Describe what was observed after the bound."""
    if extension is None or extension.evidence is Evidence.SLOW:
        return ""
    if extension.evidence is Evidence.HOLDS:
        return f" (only after {extension.elapsed:.1f} s)"
    return f" (nor after {extension.elapsed:.1f} s, which allows for the busy host)"


def _unseen(look: Look, wanted: str) -> Verdict:
    return Verdict(Result.INCONCLUSIVE, f"inconclusive: {look.unseen}", wanted, look.evidence)


def _mistyped(look: Look, wanted: str) -> Verdict:
    """The plan has chosen the wrong type. One that the system has sent fails the check instead."""
    first, *rest = look.evidence
    return Verdict(Result.INCONCLUSIVE, first, wanted, rest, examples=look.examples)


def _not_rejected(look: Look, wanted: str) -> Verdict:
    """A `fails` holds, although the service may have accepted the request."""
    kind = ResultKind.NOT_REJECTED
    return Verdict(
        Result.INCONCLUSIVE, look.doubt, wanted, look.seen, kind=kind, examples=look.examples
    )


def _unless_role_unseen(passed: Verdict, claim: Condition) -> Verdict:
    if not claim.unseen_role:
        return passed
    return Verdict(Result.INCONCLUSIVE, f"inconclusive: {claim.unseen_role}", passed.wanted)
