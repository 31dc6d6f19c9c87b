"""The search for the excuses without which a measure would not have met its limit.

The measure is computed again, as if the operations that an excuse covers had been errors.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from planc_runtime.checkers.measures import counted, sampled
from planc_runtime.engine.judge.overload_correction import Check, OverloadCorrection
from planc_runtime.history.history import History
from planc_runtime.history.http_not_found import name_statuses, with_absences
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Timeline, Window
from planc_runtime.interfaces.reply_class import DECLINED, ReplyClass
from planc_vocabulary.excuses import (
    ABSENT_KEY,
    DECLINED_REQUEST,
    UNTIMED_REQUEST,
    ExcuseRule,
)
from planc_vocabulary.measures import MEASURES_BY_LABEL
from planc_vocabulary.result_kinds import Excused

_DECLINED = DECLINED | {ReplyClass.REDIRECTED}


def covered_operations(
    measure: str, of: str | None, history: History, timeline: Timeline, window: Window
) -> dict[ExcuseRule, list[Operation]]:
    """Return the operations that each excuse covers in a measure."""
    if all(o.outcome is Outcome.OK for o in history):
        return {}
    operations = counted(measure, with_absences(history.operations), of)
    inside = timeline.select(History(operations), window).operations
    covered: dict[ExcuseRule, list[Operation]] = {}
    for rule, operation in _covered(measure, inside):
        covered.setdefault(rule, []).append(operation)
    if measure == "latency":
        timed = {id(o) for o in sampled(measure, operations, timeline, window)[0]}
        covered[UNTIMED_REQUEST] = [o for o in inside if o.completed and id(o) not in timed]
    return {rule: found for rule, found in covered.items() if found}


def _covered(
    measure: str, operations: Sequence[Operation]
) -> Iterator[tuple[ExcuseRule, Operation]]:
    row = MEASURES_BY_LABEL[measure]
    # A refusal is an answer, so it contradicts no limit on the time that answers take.
    times_answers = row.type == "duration" and not row.of_outages
    for each in operations:
        if each.own is not None and each.own.reply_class is ReplyClass.NOT_FOUND:
            yield ABSENT_KEY, each
        elif each.reply_class in _DECLINED and not times_answers:
            yield DECLINED_REQUEST, each


def with_excuses(
    passed: Verdict, check: Check, covered: dict[ExcuseRule, list[Operation]]
) -> Verdict:
    """Add to a pass the excuses that it needs, or all of them if it needs only one of several."""

    def needs(rules: Collection[ExcuseRule]) -> bool:
        errors = {o.index for rule in rules for o in covered[rule]}
        return check(_Unexcused(errors)).result is not Result.PASSED

    if not covered or not needs(covered):
        return passed
    needed = [rule for rule in covered if len(covered) > 1 and needs([rule])] or list(covered)
    return passed.excused_by(*(_used(rule, covered[rule]) for rule in needed))


def _used(rule: ExcuseRule, operations: Sequence[Operation]) -> Excused:
    if rule is not ABSENT_KEY:
        return rule.used(len(operations))
    statuses = name_statuses(each.own.error for each in operations if each.own)
    return rule.used(len(operations), statuses=statuses)


class _Unexcused(OverloadCorrection):
    """A view of a run in which some operations are errors."""

    def __init__(self, errors: Collection[int]) -> None:
        super().__init__()
        self._errors = errors

    def history(self, history: History) -> History:
        return History(
            [
                replace(o, error_class=ReplyClass.ERROR) if o.index in self._errors else o
                for o in history
            ]
        )
