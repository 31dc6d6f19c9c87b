"""Generators that inject lock anomalies into a history: two owners at once, and fencing token
violations.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from planc_runtime.checkers.realtime_order import completion, invocation, precedes, was_refused
from planc_runtime.detection_power.anomaly_types import InjectedAnomaly, RecordedRun
from planc_runtime.detection_power.history_sampling import group_by, objects, round_robin, shuffled
from planc_runtime.history import Operation, Outcome
lazy from planc_runtime.checkers.fencing import refused_stale_writes
lazy from planc_runtime.checkers.mutual_exclusion import is_granted, owner_of
lazy from planc_runtime.detection_power.history_prefixes import ended

_HOLDS = frozenset({"acquire", "release", "renew"})
_MAX_HOLDERS = 8
"""The number of most recent holders that each acquire is tried against."""


def two_owners(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make an acquire succeed immediately although another owner held the lock."""

    def of(operations: Sequence[Operation]) -> Iterator[InjectedAnomaly]:
        granted = [o for o in operations if o.f == "acquire" and is_granted(o)]
        of_owner = group_by(operations, owner_of)
        attempts = [o for o in operations if o.f == "acquire" and _was_served(o)]
        for attempt in shuffled(attempts, recorded.rng):
            before = [
                o for o in granted if precedes(o, attempt) and owner_of(o) != owner_of(attempt)
            ]
            for holder in sorted(before, key=completion, reverse=True)[:_MAX_HOLDERS]:
                context = _holding(holder, of_owner[owner_of(holder)])
                if all(o.f != "release" or invocation(attempt) < invocation(o) for o in context):
                    granted_copy = _granted_immediately(attempt, holder)
                    yield InjectedAnomaly("second owners", [*context, granted_copy], certain=False)
                    break

    relevant = [o for o in recorded.operations if o.f in _HOLDS]
    return round_robin(map(of, objects(relevant, recorded.rng)))


def _was_served(operation: Operation) -> bool:
    """Return whether a request can have reached the service, which could otherwise not grant it."""
    return operation.outcome is not Outcome.FAIL or was_refused(operation)


def _holding(acquire: Operation, own: Sequence[Operation]) -> list[Operation]:
    """Return an acquire with its owner's operations up to the release."""
    context = [acquire]
    for operation in own:
        if operation.f != "acquire" and ended(operation) > invocation(acquire):
            context.append(operation)
            if operation.f == "release":
                break
    return context


def _granted_immediately(attempt: Operation, like: Operation) -> Operation:
    """Return a copy of an acquire that succeeds at its invocation, with the result of `like`."""
    return replace(
        attempt, outcome=Outcome.OK, value=like.value, error=None,
        completed=attempt.invoked, ended=attempt.began,
    )  # fmt: skip


def repeated_tokens(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a later grant return the token of an earlier one."""
    granted = [o for o in recorded.operations if o.f == "acquire" and is_granted(o)]
    for one, other in _pairs(granted, recorded):
        wrong = replace(other, value=one.value)
        yield InjectedAnomaly("tokens given out again", [one, wrong], certain=False)


def late_writes(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a refused write with a stale token succeed."""
    for newer, stale in shuffled(list(refused_stale_writes(recorded.operations)), recorded.rng):
        accepted = replace(stale, outcome=Outcome.OK, value=newer.value, error=None)
        yield InjectedAnomaly("writes under an old token", [newer, accepted])


def _pairs(
    operations: Sequence[Operation], recorded: RecordedRun
) -> Iterator[tuple[Operation, Operation]]:
    """Yield pairs of operations on one object, the earlier first."""

    def of(same_object: Sequence[Operation]) -> Iterator[tuple[Operation, Operation]]:
        if len(same_object) > 1:
            for operation in shuffled(same_object, recorded.rng):
                one, other = sorted((operation, recorded.rng.choice(same_object)), key=invocation)
                if one is not other:
                    yield one, other

    return round_robin(map(of, objects(operations, recorded.rng)))
