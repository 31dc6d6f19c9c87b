"""Checker for `mutually-exclusive`: no two owners hold a lock or a lease at the same time.

`linearizable as lock` checks the lock object. This checker tests the lock's purpose, which is that
critical sections do not overlap. An owner definitely holds a lock from the response to its acquire
until it invokes release. It holds a lease no longer than the time to live after it requested or
renewed it. A paused process may believe that it holds a lease for longer, and only fencing protects
against that.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from math import inf, isnan
from typing import Any

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.container_models import number
from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.checkers.realtime_order import NEVER, Moment, completion, invocation
from planc_runtime.checkers.verdicts import inconclusive, passed, violated
from planc_runtime.history import History, Operation, Outcome, Verdict
from planc_vocabulary.operation_verbs import names_of
from planc_vocabulary.phrases import plural

ACQUIRE = names_of("acquire")
RELEASE = names_of("release")
RENEW = names_of("renew")


@dataclass(frozen=True, slots=True)
class Holding:
    owner: Hashable
    acquire: Operation
    start: Moment
    end: Moment
    """The owner definitely held the lock from `start` to `end`."""
    release: Operation | None


def mutually_exclusive(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that no two owners hold the same lock at the same time.

    The operations are `acquire(lock, owner, ttl)`, `release(lock, owner)` and `renew(lock, owner,
    ttl)`. The owner defaults to the process. A `ttl` in seconds, given as an argument or as an
    option, makes the lock a lease. An acquire that returned false was refused, and one with an
    unknown outcome holds nothing. An owner that has invoked release no longer relies on the lock,
    whatever the response.
    """
    property_name, count, contended = "mutually-exclusive", 0, False
    for name, holdings in holdings_by_lock(history, options.get("ttl")).items():
        count += len(holdings)
        contended = contended or len({held.owner for held in holdings}) > 1
        overlap = _overlap(holdings)
        if overlap is not None:
            return _held_twice(property_name, name, *overlap)
    if not contended:
        return inconclusive(
            property_name, "no two owners ever acquired the same lock, so nothing was tested"
        )
    return passed(
        property_name, f"{plural(count, 'critical section')} never overlapped", holdings=count
    )


def holdings_by_lock(history: History, ttl: Any = None) -> dict[Hashable, list[Holding]]:
    """Return the holdings of each lock, sorted by start."""
    return {
        name: sorted(_holdings(operations, ttl), key=lambda held: held.start)
        for name, operations in _by_lock(history).items()
    }


def _by_lock(history: History) -> dict[Hashable, list[Operation]]:
    locks: dict[Hashable, list[Operation]] = defaultdict(list)
    for operation in history:
        if operation.f in RELEASE or (
            operation.f in ACQUIRE | RENEW and operation.outcome is not Outcome.FAIL
        ):
            locks[canonical(operation.key)].append(operation)
    return locks


def _holdings(operations: Sequence[Operation], ttl: Any) -> Iterator[Holding]:
    releases: dict[Hashable, list[Operation]] = defaultdict(list)
    renewals: dict[Hashable, list[Operation]] = defaultdict(list)
    for operation in operations:
        if operation.f in RELEASE:
            releases[owner_of(operation)].append(operation)
        elif operation.f in RENEW and is_granted(operation):
            renewals[owner_of(operation)].append(operation)
    for acquire in operations:
        if acquire.f not in ACQUIRE or not is_granted(acquire):
            continue
        owner, start = owner_of(acquire), completion(acquire)
        later = [r for r in releases[owner] if _ended(r) > invocation(acquire)]
        release = min(later, key=invocation, default=None)
        end = NEVER if release is None else max(start, invocation(release))
        expires_at = _expiry(acquire, renewals[owner], ttl, end)
        yield Holding(owner, acquire, start, min(end, (expires_at, -1)), release)


def _ended(release: Operation) -> Moment:
    """Return the latest time at which a release can apply. A failed one ends with its response."""
    if release.outcome is Outcome.FAIL and release.completed is not None:
        return (release.completed, release.ended)
    return completion(release)


def is_granted(operation: Operation) -> bool:
    return operation.outcome is Outcome.OK and canonical(operation.value) != "false"


def owner_of(operation: Operation) -> Hashable:
    return canonical(operation.args[1]) if len(operation.args) > 1 else operation.process


def _expiry(acquire: Operation, renewals: Sequence[Operation], ttl: Any, released: Moment) -> float:
    """Return the earliest expiry of a lease, counting the renewals that completed before it
    expired.
    """
    expires_at = acquire.invoked + lifetime(acquire, ttl)
    for renewal in sorted(renewals, key=invocation):
        if invocation(acquire) < invocation(renewal) and completion(renewal) < released:
            if completion(renewal)[0] > expires_at:
                break
            expires_at = max(expires_at, renewal.invoked + lifetime(renewal, ttl))
    return expires_at


def lifetime(operation: Operation, default: Any = None) -> float:
    """Return the seconds for which an acquire or a renewal grants a lock."""
    given = operation.args[2] if len(operation.args) > 2 else default
    seconds = inf if given is None else number(canonical(given))
    return inf if isnan(seconds) else seconds


def _overlap(holdings: Sequence[Holding]) -> tuple[Holding, Holding] | None:
    """Return overlapping holdings of two different owners. `holdings` must be sorted by start."""
    longest: Holding | None = None
    other: Holding | None = None
    for held in holdings:
        for before in (longest, other):
            if before is None or before.owner == held.owner:
                continue
            if held.start < before.end and held.start < held.end:
                return before, held
        if longest is None or held.end > longest.end:
            if longest is not None and longest.owner != held.owner:
                other = longest
            longest = held
        elif held.owner != longest.owner and (other is None or held.end > other.end):
            other = held
    return None


def _held_twice(property_name: str, name: Hashable, one: Holding, other: Holding) -> Verdict:
    # The second owner's release is irrelevant to the time at which it acquired the lock.
    proof = [each for each in (one.acquire, other.acquire, one.release) if each is not None]
    until = "onwards" if one.end[0] == inf else f"until {one.end[0]:.3f} s"
    measured = (
        f"{_owner_name(other)} acquired {value_text(name)} at {other.start[0]:.3f} s, "
        f"which {_owner_name(one)} held from {one.start[0]:.3f} s {until}"
    )
    return violated(property_name, measured, proof, culprits={other.acquire.index})


def _owner_name(held: Holding) -> str:
    """Return the owner's name, or the client's if the acquire names no owner."""
    named = len(held.acquire.args) > 1
    return value_text(held.owner) if named else f"client {held.owner}"
