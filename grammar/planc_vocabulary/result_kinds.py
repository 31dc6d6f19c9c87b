"""Kinds of the results in a scenario's summary: of its expectations, reasons and remarks.

Messages are for people and may be reworded. A component that reacts to a result reads its kind.
"""

from dataclasses import dataclass
from enum import StrEnum


class ResultKind(StrEnum):
    # --- expectations ---
    CHECK = "check"
    """The result of a check in the plan, if no other kind applies."""
    MISSED_DEADLINE = "missed_deadline"
    """The condition of an `eventually` could be evaluated, and was false until its bound."""
    VACUOUS = "vacuous"
    """The history gave the check too little to examine, so more load may decide it."""
    NO_REPEAT = "no_repeat"
    """No id was sent twice, so a check of idempotency had nothing to examine."""
    FLOWS_STOPPED = "flows_stopped"
    """Flows stopped before their `expect`, and no fault explains that."""
    STREAM_INTERRUPTED = "stream_interrupted"
    """A subscriber missed messages before it had a position, and no fault explains that."""
    UNSTABLE = "unstable"
    """A difference between two changing sources kept returning."""
    FIELDS_NOT_COMPARED = "fields_not_compared"
    """One of two sources lacked fields of the other, and the plan does not exclude them."""
    NOT_REJECTED = "not_rejected"
    """A call that had to fail did not succeed, but the service did not reject it either."""
    RACE_ERRORS = "race_errors"
    """A stress run exceeded a limit on errors with server errors that two requests can cause."""
    RACE = "race"
    """A finding of `explore together`. Its symptom is the name of the harm."""
    STEP = "step"
    """A statement could not be executed, or a wait or the scenario ran out of time."""
    USER_CODE = "user_code"
    """The plan's Python raised an exception."""
    ABORTED = "aborted"
    """An `abort when` condition held."""
    KNOWN_SYMPTOM = "known_symptom"
    """The run ended at a check that had failed before, instead of waiting for it again."""
    UNEXPECTED_EXIT = "unexpected_exit"
    CRASH_LOOP = "crash_loop"
    NOT_SERVING = "not_serving"
    """A request kept failing after the faults were healed."""
    SUITE_FAILED = "suite_failed"
    """The test command of a workload failed."""
    SUITE_UNDECIDED = "suite_undecided"
    """It succeeded, but tested nothing or missed its fault."""
    SUITE_UNUSABLE = "suite_unusable"
    """It cannot pass twice without a fault, so a hunt cannot use it."""
    OLD_OUTPUT = "old-output"
    RUNAWAY = "runaway"
    """The nodes exceeded the run's budget. As a reason, they were about to when it was stopped."""
    HAND_BACK = "hand_back"
    """A release that planc had adopted was left unhealthy, or someone else disturbed it."""

    # --- expectations and reasons ---
    OVERLOAD = "overload"
    """A busy host, or planc's own load, may explain the result."""

    # --- reasons ---
    NOT_EXECUTED = "not_executed"
    NOTHING_EVALUATED = "nothing_evaluated"
    FAULT_NOT_APPLIED = "fault_not_applied"
    FAULT_WITHOUT_EFFECT = "fault_without_effect"
    FAULT_WITHOUT_LOAD = "fault_without_load"
    FAULT_UNSUPPORTED = "fault_unsupported"
    NODE_NOT_ASKED = "node_not_asked"
    WORKLOAD_IDLE = "workload_idle"
    WORKLOAD_UNANSWERED = "workload_unanswered"
    WORKLOAD_REJECTED = "workload_rejected"
    MISSING_COLUMN = "missing_column"
    KEY_NEVER_FOUND = "key_never_found"
    SESSION_LOST = "session_lost"
    UNDECODABLE = "undecodable"
    HINDERED = "hindered"
    """A program met a difference between its private files and those of a plain host."""
    NOT_REPRODUCED = "not_reproduced"
    """A run was stopped before it wrote a shared file, and its repetition did not write one."""
    UNCONFIRMED_FINDING = "unconfirmed_finding"
    """The scenario is a finding that has never failed in a replay."""
    BUILD_FAILED = "build_failed"
    CLEAN_UP_FAILED = "clean_up_failed"
    """A statement of `after scenario` failed."""
    PYTEST_ERROR = "pytest_error"
    """pytest failed the test outside its scenario, as in a fixture, or its process died."""
    UNEXPECTED_PASS = "unexpected_pass"
    """A scenario or a check that is marked as a known bug passed."""

    UNKNOWN = "unknown"
    """A kind of a later release, or one that an earlier release did not record.

    It must never count as harmless, so code lists the kinds that it tolerates.
    """

    @classmethod
    def _missing_(cls, value: object) -> ResultKind:
        return cls.UNKNOWN


@dataclass(frozen=True, slots=True)
class Excused:
    """The use of an excuse in one result."""

    name: str
    """The name of a row of `excuses.EXCUSES` or of `recovery_exemptions.EXEMPTIONS`."""
    count: int
    """The number of observations that it has covered."""
    text: str
    """The line that the reports print."""


class Routine(str):
    """A remark that only counts, or says how planc did what the plan asks for.

    `planc run -v` and the reports show it. A plain string is always printed, so a remark on a
    skipped or weakened check cannot be hidden by an oversight.
    """

    __slots__ = ()


LOST, DUPLICATED, LATE = "lost", "duplicated", "late"
"""Symptoms that several checks share. Others are the names of anomalies, exceptions and signals."""
IS_CHECK = "is_check"
"""The key in the data of a failed step that is itself what its scenario checks."""
LEFT_OUT = "tests_left_out"
"""The key in the data of a result under which the ignored tests are listed with their reasons."""
NODE = "node"
"""The key in the data of a result for the node that has exited, or that does not answer."""
OPERATION = "operation"
"""The key in the data of a result for the name of the operation that keeps failing."""
PERIOD = "period"
"""The key in the data of a result for the start and the end of its first or worst symptom."""
OFFENDERS = "offenders"
"""The key in the data of a measure for the indices of served requests that broke its limit."""
ROLE_READINGS = "role_readings"
"""The key in the data of a result for the `role` lines of a condition, and what they have read."""
FAULTS_SINCE = "faults_since"
"""The key in the data of a result for the time before which a fault's end makes it no suspect."""
REFUSED_CALL = "refused_call"
"""The key in the data of an `explore together` with a call that did not work even in order."""
DIFFERENCES, OTHER_DOUBTS = "differences", "other_doubts"
"""The keys in the data of an inconclusive `explore together` for its trials that went wrong, each
with the data of a race, and for the text of its other reasons."""
ROUND = "round"
"""The key in the data of a late failure for the index of the earlier round that has caused it."""
UNREADABLE = "unreadable"
"""The key in the data of an inconclusive check whose query got only errors."""
CAUSE = "cause"
"""The key in the data of a race for a digest of the statements that have caused it."""
FINDING_ID = "finding_id"
"""The key in the data of a failure for the id under which a hunt lists it."""
VIOLATED_AT = "violated_at"
"""The key in the data of an invariant for the time at which it was seen to be violated."""
UNWATCHED = "unwatched"
"""The key in the data of a missed deadline that was not watched, so that it may only be late."""
