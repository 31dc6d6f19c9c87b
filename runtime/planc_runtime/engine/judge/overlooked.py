"""The excuses of what belongs to no claim: of waits, calls, logins and loads."""

from planc_runtime.engine.record.entries import (
    SESSION_ADVICE,
    AbsentAnswers,
    FailedExecutions,
    LateWait,
    Overlooked,
    RejectedSessions,
    SkippedMessages,
)
from planc_runtime.history.http_not_found import name_statuses
from planc_vocabulary.excuses import (
    ABSENT_KEY,
    LATE_WAIT,
    SECOND_LOGIN,
    SKIPPED_MESSAGE,
    SUITE_AS_LOAD,
)
from planc_vocabulary.result_kinds import Excused


def excuse_of(seen: Overlooked) -> Excused:
    match seen:
        case LateWait(subject, bound, seconds, cause):
            return LATE_WAIT.used(1, subject=subject, seconds=seconds, bound=bound, cause=cause)
        case AbsentAnswers(errors):
            return ABSENT_KEY.used(len(errors), statuses=name_statuses(set(errors)))
        case RejectedSessions(client, count, is_shared):
            answer = "401, 403 or the login page" if is_shared else "401 or 403"
            return SECOND_LOGIN.used(count, client=client, answer=answer, advice=SESSION_ADVICE)
        case SkippedMessages(count):
            return SKIPPED_MESSAGE.used(count)
        case FailedExecutions(suite, count, total, failure):
            return SUITE_AS_LOAD.used(count, suite=suite, total=total, failure=failure)
