"""The kinds of damage that a failure can show, by which every output ranks its findings.

The rank depends only on the kind, the concern and the symptom of a result. It never decides a
verdict.
"""

from enum import StrEnum

from planc_runtime.history.verdict import Concern
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.result_kinds import DUPLICATED, LOST, ResultKind
lazy from planc_vocabulary.overlaps import Harm


class Damage(StrEnum):
    """The most harmful first."""

    LOST_DATA = "lost data"
    DOUBLED_DATA = "doubled data"
    WRONG_DATA = "wrong data"
    OUTAGE = "outage"
    FAILED_CHECK = "failed check"
    """Only the plan's author knows what the check protects."""
    ERROR = "error"
    SERVICE_LEVEL = "service level"

    @property
    def rank(self) -> int:
        return list(Damage).index(self)


_OF_KINDS = {
    ResultKind.UNEXPECTED_EXIT: Damage.OUTAGE,
    ResultKind.CRASH_LOOP: Damage.OUTAGE,
    ResultKind.NOT_SERVING: Damage.OUTAGE,
    ResultKind.RUNAWAY: Damage.OUTAGE,
    ResultKind.STEP: Damage.ERROR,
    ResultKind.USER_CODE: Damage.ERROR,
    ResultKind.RACE_ERRORS: Damage.ERROR,
}
_OF_SYMPTOMS = {LOST: Damage.LOST_DATA, DUPLICATED: Damage.DOUBLED_DATA}
_OF_CONCERNS = {Concern.STEP: Damage.ERROR, Concern.SERVICE: Damage.SERVICE_LEVEL}


def damage_of(failure: ExpectationSummary) -> Damage:
    if failure.kind is ResultKind.RACE:
        # An invariant or a forbidden advisory has no harm of its own.
        is_harm = failure.symptom in Harm
        return _of_harm(Harm(failure.symptom)) if is_harm else Damage.FAILED_CHECK
    # The symptom of an exit or of the plan's Python is any name that the user's code has chosen.
    if known := _OF_KINDS.get(failure.kind) or _OF_SYMPTOMS.get(failure.symptom):
        return known
    has_operations = failure.witness is not None or "evidence" in failure.data
    if failure.concern is Concern.SAFETY and has_operations:
        return Damage.WRONG_DATA
    return _OF_CONCERNS.get(failure.concern, Damage.FAILED_CHECK)


def _of_harm(harm: Harm) -> Damage:
    match harm:
        case (
            Harm.LOST_UPDATE
            | Harm.LOST_DATA
            | Harm.LOST_AMOUNT
            | Harm.LOST_JOB
            | Harm.PARTIAL_WRITE
        ):
            return Damage.LOST_DATA
        case (
            Harm.DUPLICATE
            | Harm.DOUBLE_WRITE
            | Harm.DOUBLE_EFFECT
            | Harm.REPEATED_EFFECT
            | Harm.BOTH_SUCCEED
        ):
            return Damage.DOUBLED_DATA
        case (
            Harm.NOT_SERIAL
            | Harm.STALE_READ
            | Harm.WRONG_ANSWER
            | Harm.ALTERED_WRITE
            | Harm.UNFINISHED_WRITE
        ):
            return Damage.WRONG_DATA
        case Harm.BROKEN_READ | Harm.BROKEN_REMAINDER | Harm.NO_RECOVERY:
            return Damage.OUTAGE
        case Harm.SERVER_ERROR:
            return Damage.ERROR
