"""Classes of replies, from which checkers and measures learn how an operation ended.

The outcome says whether an operation took effect. The class says why, in terms that are the same
for every protocol. The `error` of a reply is for people, and only `derive_class` reads it.
"""

from __future__ import annotations

from enum import StrEnum
from functools import lru_cache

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

_WORDS = {
    "timeout": ReplyClass.TIMEOUT,
    "connection lost": ReplyClass.CONNECTION_LOST,
    "connection refused": ReplyClass.CONNECTION_REFUSED,
    "no connection": ReplyClass.UNREACHABLE,
    "no token": ReplyClass.LOGIN_FAILED,
    "expectation failed": ReplyClass.VIOLATED,
    **dict.fromkeys(("never sent", "cannot be sent", "no client"), ReplyClass.NOT_SENT),
}
_UNKNOWN = {
    "202": ReplyClass.ACCEPTED,
    "304": ReplyClass.NOT_MODIFIED,
    **dict.fromkeys(("300", "301", "302", "303"), ReplyClass.REDIRECTED),
}
_FAILED: dict[str | None, ReplyClass] = {
    **dict.fromkeys((None, "the plan calls it failed", "409", "412"), ReplyClass.REJECTED),
    "absent": ReplyClass.ABSENT,
    **dict.fromkeys(("404", "410"), ReplyClass.NOT_FOUND),
    "429, the plan calls it failed": ReplyClass.SHED,
    "503, the plan calls it failed": ReplyClass.SHED,
    "never sent: no client was free": ReplyClass.DROPPED,
    "the store keeps only the keys that it was set up with": ReplyClass.VOID,
}


@lru_cache(maxsize=4096)
def derive_class(outcome: Outcome, error: str | None) -> ReplyClass:
    """Return the class of a reply that has none.

    Such replies come from histories of earlier releases and of other tools, from plug-ins, and from
    the `Refused` of a Python client. The texts here are those that release 0.5 wrote. They must not
    follow changes to today's messages. Any other text counts as not served.
    """
    if outcome is Outcome.OK:
        return ReplyClass.OK
    failed = outcome is Outcome.FAIL
    if exact := _FAILED.get(error) if failed else _UNKNOWN.get(error or ""):
        return exact
    text = error or ""
    word = text.partition(":")[0]
    if word in _WORDS:
        return _WORDS[word]
    if "the query has no column" in text:
        return ReplyClass.MISSING_COLUMN
    if not failed:
        is_damaged = "the body cannot be decoded" in text and "close_notify" not in text
        return ReplyClass.UNDECODABLE if is_damaged else ReplyClass.ERROR
    if word in ("ALREADY_EXISTS", "FAILED_PRECONDITION"):
        return ReplyClass.REJECTED
    if text.startswith(("40001 ", "40P01 ", "1213 ")):
        return ReplyClass.ABORTED
    status = word.partition(",")[0]
    is_error = status in ("401", "408", "421", "429") or (len(status) == 3 and status[0] == "5")
    return ReplyClass.ERROR if is_error or text.startswith("no ") else ReplyClass.DENIED


def is_declared_failure(error: str) -> bool:
    """Return whether the plan has declared an error. Only advice may depend on this text."""
    return error.endswith("the plan calls it failed")


def in_plain_words(text: str) -> str:
    """Reword the errors of `unknown when` and `fails when`, which stored histories must keep."""
    text = text.replace("the plan calls it unknown", "a response that does not confirm success")
    return text.replace("the plan calls it failed", "a response that reports a failure")
