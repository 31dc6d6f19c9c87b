"""Checkers for read-your-writes, monotonic reads, monotonic writes and writes-follow-reads.

The definitions are from Terry et al., "Session Guarantees for Weakly Consistent Replicated Data"
(PDIS 1994). A session is a process, which may go on after an unknown outcome. Each guarantee
defines versions that the session's later reads must not be older than:

- read-your-writes: the versions that the session wrote;
- monotonic-reads: the versions that it read;
- monotonic-writes: the earlier writes of any session whose write it read;
- writes-follow-reads: the earlier reads of any session whose write it read.

A version is *older* than another of the same key if it is the initial state, if its write was
acknowledged before the other's was invoked, or if the session that imposes the requirement observed
it first. Versions are identified by value. A read of a value that was written twice is ignored, and
so is an empty read of a key that was deleted.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.operation_formatting import action, value_text
from planc_runtime.checkers.realtime_order import precedes
from planc_runtime.checkers.sessions.session_extraction import (
    Access,
    ProcessSession,
    Sessions,
    Version,
)
from planc_runtime.checkers.verdicts import inconclusive, passed, violated
from planc_runtime.history import History, Operation, Verdict
from planc_vocabulary.phrases import plural


@dataclass(frozen=True, slots=True)
class Requirement:
    """A version that a session's reads must not be older than, and the reason."""

    version: Version
    source: ProcessSession
    place: int
    """The position of the version in the session that imposes the requirement."""
    because: Sequence[Operation]


def read_your_writes(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that no read is older than an earlier write of its own session."""
    return _check(history, "read-your-writes", OwnAccesses(writes=True))


def monotonic_reads(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that no read is older than an earlier read of its own session."""
    return _check(history, "monotonic-reads", OwnAccesses(writes=False))


def monotonic_writes(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that a session which observes a write also observes the writer's earlier writes."""
    return _check(history, "monotonic-writes", SeenSessions(writes=True))


def writes_follow_reads(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that a session which observes a write also observes what the writer had read before."""
    return _check(history, "writes-follow-reads", SeenSessions(writes=False))


class Rule(Protocol):
    def demands(
        self, sessions: Sessions, session: ProcessSession, key: Hashable, place: int
    ) -> Iterator[Requirement]:
        """Yield the versions that a session's read of a key must not be older than.

        It must be called for the reads of each session in session order.
        """


@dataclass(slots=True)
class OwnAccesses:
    """The rule that reads must not be older than the session's own writes, or its own reads."""

    writes: bool

    def demands(
        self, sessions: Sessions, session: ProcessSession, key: Hashable, place: int
    ) -> Iterator[Requirement]:
        for access in session.track(key, writes=self.writes).before(place):
            if access.version is not None:
                yield Requirement(access.version, session, access.place, [access.operation])


@dataclass(slots=True)
class _ObservedPrefix:
    """The prefix of another session that a session has observed."""

    other: ProcessSession
    reach: int
    """The position of the other session's latest write that was read."""
    read: Operation


@dataclass(slots=True)
class SeenSessions:
    """The rule that reads must not be older than what preceded any write that the session
    observed.
    """

    writes: bool
    _prefixes: dict[int, dict[int, _ObservedPrefix]] = field(
        default_factory=lambda: defaultdict(dict)
    )
    _observed_until: dict[int, int] = field(default_factory=dict)

    def demands(
        self, sessions: Sessions, session: ProcessSession, key: Hashable, place: int
    ) -> Iterator[Requirement]:
        self._observe(sessions, session, place)
        for prefix in self._prefixes[id(session)].values():
            for access in prefix.other.track(key, writes=self.writes).before(prefix.reach):
                if access.version is not None:
                    seen = prefix.other.accesses[prefix.reach][1].operation
                    because = [access.operation, seen, prefix.read]
                    yield Requirement(access.version, prefix.other, access.place, because)

    def _observe(self, sessions: Sessions, session: ProcessSession, place: int) -> None:
        prefixes = self._prefixes[id(session)]
        for _, access in session.accesses[self._observed_until.get(id(session), 0) : place]:
            if access.version is None or access.writes:
                continue
            other, reach = sessions.place[access.version.index]
            known = prefixes.get(id(other))
            if other is not session and (known is None or reach > known.reach):
                prefixes[id(other)] = _ObservedPrefix(other, reach, access.operation)
        self._observed_until[id(session)] = place


def _check(history: History, wanted: str, rule: Rule) -> Verdict:
    sessions = Sessions(history)
    compared = 0
    for session in sessions.by_process.values():
        for key, access in session.accesses:
            if access.writes:
                continue
            for demand in rule.demands(sessions, session, key, access.place):
                compared += 1
                if _is_older(access, demand):
                    return _stale_read(wanted, access, demand)
    if not compared:
        return inconclusive(
            wanted, "no read was required to observe anything, so nothing was tested"
        )
    return passed(
        wanted, f"{plural(compared, 'comparison')} found no read older than it was allowed to be"
    )


def _is_older(access: Access, demand: Requirement) -> bool:
    """Return whether a read returned an older version than the required one."""
    if access.version is demand.version:
        return False
    if access.version is None or precedes(access.version, demand.version):
        return True
    if precedes(demand.version, access.version):
        return False
    key = canonical(access.operation.key)
    return demand.source.orders(key, access.version, demand.place)


_WHY = {
    "read-your-writes": "it had itself written the newer {} before",
    "monotonic-reads": "it had read the newer {} before",
    "monotonic-writes": "it had seen a later write of the client that had written {} before that",
    "writes-follow-reads": "it had seen a write of a client that had read {} before it wrote",
}
"""The reason why a read had to observe a version, for each guarantee."""


def _stale_read(wanted: str, access: Access, demand: Requirement) -> Verdict:
    read, version = access.operation, demand.version
    proof = [*demand.because, version, read]
    proof += [access.version] if access.version is not None else []
    newer = f"{value_text(read.key)} = {value_text(version.args[-1])}"
    measured = f"client {read.process} {action(read)} although {_WHY[wanted].format(newer)}"
    # If the two writes overlap, only what a session has seen of the key shows their order.
    key = canonical(read.key)
    seen = (each.operation for name, each in demand.source.accesses if name == key)
    premises = () if access.version is None or precedes(access.version, version) else seen
    return violated(
        wanted, measured, proof, culprits={read.index}, against=version, premises=premises
    )
