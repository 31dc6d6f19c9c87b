"""Filters that select operations for measures, and count lasting rejections as errors."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import groupby
from math import inf
from statistics import median

from planc_runtime.history import History, Intervals, Operation, Outcome, Timeline, Window
from planc_runtime.history.http_not_found import is_assumed_absent
from planc_runtime.history.operation_kinds import REFUSED_BY_ALL, needed_retry
from planc_runtime.interfaces.reply_class import DECLINED, ReplyClass
from planc_vocabulary.operation_verbs import canonical_verb

GRACE = 0.5
"""Seconds for which requests may wait, without any answer, before that is an outage."""
REFUSED = "refused, and no later request succeeded"
DOUBTFUL_REFUSALS = (
    "requests were refused and no later one of their kind ended ok, so the refusals may be errors;"
    " check `fails when`, and send requests that the service accepts. Declare an expected 404 with"
    " `absent on`, and an expected redirect with `ok on`"
)
_REJECTED_SESSION = "session rejected, and served only after a new login; `ok on 401` accepts that"
_REFUSED_BY_ALL = "refused by every node, and answered only when planc tried again"
LATE = "not answered inside the window"
_UNCONDITIONAL = frozenset({"read", "write", "add", "append", "increment", "enqueue", "push"})
"""Verbs that have no precondition. A healthy service may refuse every cas, but not every write."""
_MIN_STREAK = 10
"""Consecutive refusals that are never suspicious by themselves."""


def by_kind(operations: Iterable[Operation]) -> dict[str, list[Operation]]:
    """Group operations by their name."""
    kinds: dict[str, list[Operation]] = defaultdict(list)
    for operation in operations:
        kinds[operation.f].append(operation)
    return kinds


def stall_threshold(operations: Iterable[Operation]) -> float:
    """Return the wait after which one of these operations counts as stalled, in seconds."""
    latencies = [o.completed - o.intended for o in operations if o.completed and o.served]
    return GRACE + (2 * median(latencies) if latencies else 0.0)


def with_first_answers(operations: list[Operation]) -> list[Operation]:
    """Return the operations with an error in place of each answer that needed planc's retry.

    The history has the last answer, because that says what became of the data.
    """
    return [_unserved(o) if o.extra and needed_retry(o) and o.served else o for o in operations]


def _unserved(retried: Operation) -> Operation:
    error = _REFUSED_BY_ALL if REFUSED_BY_ALL in retried.extra else _REJECTED_SESSION
    return replace(
        retried, outcome=Outcome.FAIL, error=error, error_class=ReplyClass.ERROR, own=None
    )


def without_doubtful_refusals(
    operations: Sequence[Operation], timeline: Timeline
) -> list[Operation] | None:
    """Return the operations with doubtful refusals turned into errors; None if there are none.

    A refusal shows a working service only if the service also accepts requests. It is doubtful if
    nothing ever succeeded, or if a fault began an unusually long streak that never ended.
    Redirects and undeclared 404s count as refusals here: a service without routes answers that way.
    """
    if not any(map(_is_refusal, operations)):
        return None
    any_success = any(o.succeeded for o in operations)
    faults = timeline.disturbed
    doubtful = {
        id(refusal)
        for kind in by_kind(operations).values()
        for refusal in _doubtful(kind, faults, any_success)
    }
    if not doubtful:
        return None
    return [
        replace(o, outcome=Outcome.FAIL, error=REFUSED, error_class=ReplyClass.ERROR)
        if id(o) in doubtful
        else o
        for o in operations
    ]


def _is_refusal(operation: Operation) -> bool:
    if operation.outcome is Outcome.OK:
        return is_assumed_absent(operation)
    return operation.served and not operation.succeeded


def _doubtful(kind: Sequence[Operation], faults: Intervals, any_success: bool) -> list[Operation]:
    answered = (o for o in kind if o.served)
    streaks = [(refused, list(run)) for refused, run in groupby(answered, _is_refusal)]
    if not streaks or not streaks[-1][0]:
        return []
    last_streak = streaks[-1][1]
    if len(streaks) == 1:
        verb = (
            canonical_verb(last_streak[0].f)
            if last_streak[0].means is None
            else last_streak[0].means.verb
        )
        if not any(o.reply_class in DECLINED for o in last_streak):
            # A healthy web form redirects after every write, and a sparse store returns 404 for
            # reads.
            return last_streak if verb == "read" and not any_success else []
        return last_streak if verb in _UNCONDITIONAL or not any_success else []
    usual = max((len(run) for refused, run in streaks[:-1] if refused), default=0)
    began_in_fault = faults.touches(streaks[-2][1][-1].intended, last_streak[0].intended)
    return last_streak if began_in_fault and len(last_streak) > _MIN_STREAK + 3 * usual else []


def without_recent(operations: Sequence[Operation], now: float) -> Sequence[Operation]:
    """Leave out operations that are still in flight, unless they have stalled."""
    if all(o.completed is not None for o in operations):
        return operations
    since = now - stall_threshold(operations)
    return [o for o in operations if o.completed is not None or o.intended < since]


def in_window(
    operations: list[Operation], timeline: Timeline, window: Window
) -> Sequence[Operation]:
    """Return the operations of a window, except those that are in flight and have not stalled."""
    return without_recent(timeline.select(History(operations), window).operations, timeline.end)


def without_refused_connections(
    operations: Sequence[Operation], whole: Iterable[Operation], timeline: Timeline
) -> list[Operation]:
    """Leave out connections that were refused during a fault from which the service came back.

    The plan took the node down, and no request reached it. That is lost availability; there is no
    response whose latency could be fast or slow.
    """
    faults = timeline.disturbed
    last_served = max((o.intended for o in whole if o.served), default=-inf)
    return [
        o
        for o in operations
        if o.outcome is not Outcome.FAIL
        or o.reply_class is not ReplyClass.CONNECTION_REFUSED
        or o.intended > last_served
        or not faults.touches(o.intended, o.completed or o.intended)
    ]


def without_conflicts(operations: Sequence[Operation]) -> list[Operation]:
    """Leave out aborted transactions: a healthy database resolves conflicts that way."""
    return [
        o
        for o in operations
        if o.outcome is not Outcome.FAIL or o.reply_class is not ReplyClass.ABORTED
    ]


def as_seen_inside(
    operations: Sequence[Operation], spans: Intervals, usual: float
) -> Iterator[Operation]:
    """Yield the operations of a window with the outcome that they had inside it.

    A request that stalled inside the window and was answered after it was not served there. One
    that merely crossed an edge says nothing about the window. `usual` is the run's
    `stall_threshold`.
    """
    inside = [o.latency or 0.0 for o in operations if o.served and spans.covers(o)]
    limit = max(usual, GRACE + max(inside, default=0.0))
    for o in operations:
        if not o.served or o.completed is None or spans.covers(o):
            yield o
        elif spans.contains(o.completed):
            continue
        elif spans.within(o.intended, o.completed).duration > limit:
            yield replace(o, outcome=Outcome.UNKNOWN, error=LATE, error_class=ReplyClass.TIMEOUT)
