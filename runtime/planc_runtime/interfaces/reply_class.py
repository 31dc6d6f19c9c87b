"""Classes of replies, from which checkers and measures learn how an operation ended.

The outcome says whether an operation took effect. The class says why, in terms that are the same
for every protocol. The `error` of a reply is for people, and decides nothing.
"""

from enum import StrEnum

from planc_runtime.interfaces.operation_outcome import Outcome


class ReplyClass(StrEnum):
    OK = "ok"
    ACCEPTED = "accepted"
    """The work may happen later, as after 202."""
    NOT_MODIFIED = "not_modified"
    """The request succeeded, but the response lacks the value."""
    REDIRECTED = "redirected"
    """Many services answer a successful form with a redirect, which a client cannot verify."""
    REJECTED = "rejected"
    """The application declined: a conflict, a failed precondition or the plan's `fails when`."""
    ABSENT = "absent"
    """The key does not exist."""

    NOT_FOUND = "not_found"
    """The key does not exist, or the client asks at a wrong place. See `with_absences`."""
    NEVER_FOUND = "never_found"
    """A flow that reads polled until its deadline, and its last request found no key."""
    DENIED = "denied"
    """The service refused the request as invalid or forbidden."""
    ABORTED = "aborted"
    """A database aborted a transaction because of a serialization failure or a deadlock."""
    SHED = "shed"
    """The service was overloaded, and the plan declares that response with `fails when`."""
    ERROR = "error"
    """Any other error. It also replaces a class that this release does not know."""
    UNDECODABLE = "undecodable"
    """The response was complete, but its body is damaged or has an unsupported coding."""
    MISSING_COLUMN = "missing_column"
    """The plan reads a column that its query does not return."""
    VIOLATED = "violated"
    """An `expect` of a flow was false."""
    MISSED_DEADLINE = "missed_deadline"
    """An `until` of a flow did not hold in time."""
    VOID = "void"
    """A final read asked for a reserved key that the store has never been able to hold."""

    TIMEOUT = "timeout"
    CONNECTION_LOST = "connection_lost"
    CONNECTION_REFUSED = "connection_refused"
    UNREACHABLE = "unreachable"
    """An attempt to connect got no response."""
    LOGIN_FAILED = "login_failed"
    NOT_SENT = "not_sent"
    """The client could not make the request."""
    DROPPED = "dropped"
    """The operation was due, but no client of the workload was free."""

    @classmethod
    def _missing_(cls, value: object) -> ReplyClass:
        return cls.ERROR


SUCCEEDED = frozenset({ReplyClass.OK, ReplyClass.ACCEPTED, ReplyClass.NOT_MODIFIED})
"""The response reported success, even if the effect or the value is unknown."""
DECLINED = frozenset({ReplyClass.REJECTED, ReplyClass.ABSENT})
"""The answers by which a healthy application says no."""
SERVED = SUCCEEDED | DECLINED | {ReplyClass.REDIRECTED}
"""The replies that show a working service, to every measure and every check of recovery."""
REFUSED = DECLINED | {ReplyClass.NOT_FOUND, ReplyClass.DENIED, ReplyClass.ABORTED}
"""The service examined the request and refused it, whether or not that counts as served."""
KEY_MISSING = frozenset({ReplyClass.NOT_FOUND, ReplyClass.NEVER_FOUND})
"""The replies to a read that may show a lost key."""
LATE = frozenset({ReplyClass.TIMEOUT, ReplyClass.UNREACHABLE})
"""A request got no response in time."""
OUT_OF_TIME = LATE | {ReplyClass.DROPPED, ReplyClass.MISSED_DEADLINE, ReplyClass.NEVER_FOUND}
"""The replies that slowness alone can cause."""
UNANSWERED = OUT_OF_TIME | {
    ReplyClass.CONNECTION_LOST,
    ReplyClass.CONNECTION_REFUSED,
    ReplyClass.NOT_SENT,
}
"""The replies that do not show that the system was reached."""
BUSY = frozenset({ReplyClass.SHED, ReplyClass.TIMEOUT})
THROTTLED_STATUSES = (429, "RESOURCE_EXHAUSTED")
BUSY_STATUSES = (*THROTTLED_STATUSES, 503, "UNAVAILABLE")
"""The statuses of HTTP and gRPC by which a limiter or a full pool turns a request away."""

DECLARED_UNKNOWN = "a response that does not confirm success"
"""The error of a response that `unknown when` matches."""
DECLARED_FAILURE = "a response that reports a failure"
"""The error of a response that `fails when` matches. A status may precede it."""


def default_class(outcome: Outcome, *, has_error: bool) -> ReplyClass:
    """Return the class of a reply that is not ok and names none, such as that of a plug-in.

    A failure without any error is the answer no, as of a cas whose value differs. Any other reply
    does not show that the service has examined the request.
    """
    return ReplyClass.REJECTED if outcome is Outcome.FAIL and not has_error else ReplyClass.ERROR


def is_declared_failure(error: str) -> bool:
    """Return whether the plan has declared an error. Only advice may depend on this text."""
    return error.endswith(DECLARED_FAILURE)
