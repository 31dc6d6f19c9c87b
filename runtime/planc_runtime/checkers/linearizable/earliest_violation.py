"""Search for the first wrong answer of an object that is not linearizable.

The history up to any moment is linearizable if the whole history is. So there is one call whose
response first makes it invalid, and a bisection over the responses finds that call.
"""

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import replace

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.invalid_reads import with_contradiction
from planc_runtime.checkers.linearizable.minimize import weaken
from planc_runtime.checkers.linearizable.models import Model, Register
from planc_runtime.checkers.linearizable.result import Violation
from planc_runtime.checkers.linearizable.unique_values.dispatch import check_without_search
from planc_runtime.checkers.operation_formatting import seconds
from planc_runtime.checkers.realtime_order import Moment
from planc_vocabulary.operation_verbs import PUBLISHING_VERBS


def earliest_violation(
    model: Model, calls: Sequence[Call], found: Violation, budget: Budget
) -> Violation:
    """Return the violation whose culprit is the first wrong answer, given any violation.

    The search already stops at that answer. The near-linear checks find any wrong one.
    """

    def violation_in(some: Sequence[Call]) -> Violation | None:
        result = check_without_search(model, some, budget) if some else None
        return result if isinstance(result, Violation) else None

    def is_invalid(call: Call) -> bool:
        return violation_in(calls_until(model, calls, call.end)) is not None

    last = _last_answer(model, found)
    answers = [c for c in calls if c.certain and not c.synthetic and c.end <= last.end]
    answers.sort(key=lambda call: call.end)
    if answers and is_invalid(answers[-1]):
        first = answers[bisect_left(answers, True, hi=len(answers) - 1, key=is_invalid)]
        # A value that was read before its write began must not pass for one that nobody wrote.
        later = [weaken(c) for c in calls if c.start > first.end and c.f in PUBLISHING_VERBS]
        known = calls_until(model, calls, first.end)
        is_register = isinstance(model, Register)
        if first in found.calls and not is_register:
            found = replace(found, culprit=first)
        elif earliest := (with_later := violation_in([*known, *later])) or violation_in(known):
            # What has "never" left a queue by then may still leave it. So may a value be written.
            is_final = is_register and (with_later or earliest.unwritten is None)
            scope = "" if is_final else f" (in the history up to {seconds(first.end[0])} s)"
            proof, first = _as_recorded(earliest.calls, calls), _last_answer(model, earliest)
            found = replace(earliest, reason=earliest.reason + scope, calls=proof, culprit=first)
    if found.culprit not in found.calls:
        found = replace(found, culprit=last)
    return with_contradiction(found, calls) if isinstance(model, Register) else found


def _last_answer(model: Model, found: Violation) -> Call:
    """Of simultaneous responses, return that of a read."""
    certain = (call for call in found.calls if call.certain)
    return max(certain, key=lambda call: (call.end, model.pure(call)))


def calls_until(model: Model, calls: Sequence[Call], moment: Moment) -> list[Call]:
    """Return the calls as they were known at a moment, when some had no result yet."""
    return [
        call if call.end <= moment or not call.certain else weaken(call)
        for call in calls
        if call.end <= moment or (call.start <= moment and not model.pure(call))
    ]


def _as_recorded(proof: Sequence[Call], calls: Sequence[Call]) -> list[Call]:
    """Give the calls that were pending at the violation their results again."""
    recorded = {call.operation.index: call for call in calls if not call.synthetic}
    return [c if c.certain else recorded.get(c.operation.index, c) for c in proof]
