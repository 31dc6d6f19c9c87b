"""Checkers for read-your-writes, monotonic reads, monotonic writes and writes-follow-reads.

The definitions are from Terry et al., "Session Guarantees for Weakly Consistent Replicated Data"
(PDIS 1994). A session is a process. Each guarantee defines versions that the session's later reads
must not be older than:

- read-your-writes: the versions that the session wrote;
- monotonic-reads: the versions that it read;
- monotonic-writes: the earlier writes of any session whose write it read;
- writes-follow-reads: the earlier reads of any session whose write it read.

A version is *older* than another of the same key if it is the initial state, if its write was
acknowledged before the other's was invoked, or if the session that imposes the requirement observed
it first. Versions are identified by value. A read of a value that was written twice is ignored, and
so is an empty read of a key that was deleted.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.order import precedes
from planc_runtime.checkers.results import inconclusive, passed, violated
from planc_runtime.checkers.sessions.accesses import Access, Session, Sessions, Version
from planc_runtime.checkers.values import canonical
from planc_runtime.checkers.words import action, plural, value_text
from planc_runtime.history import History, Operation, Verdict


@dataclass(frozen=True, slots=True)
class Demand:
    """A version that a session's reads must not be older than, and the reason."""

    version: Version
    source: Session
    place: int
    """The position of the version in the session that imposes the requirement."""
    because: Sequence[Operation]


def read_your_writes(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that no read is older than an earlier write of its own session."""
    return _judge(history, "read-your-writes", OwnAccesses(writes=True))


def monotonic_reads(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that no read is older than an earlier read of its own session."""
    return _judge(history, "monotonic-reads", OwnAccesses(writes=False))


def monotonic_writes(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that a session which observes a write also observes the writer's earlier writes."""
    return _judge(history, "monotonic-writes", SeenSessions(writes=True))


def writes_follow_reads(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that a session which observes a write also observes what the writer had read before."""
    return _judge(history, "writes-follow-reads", SeenSessions(writes=False))


class Rule(Protocol):
    def demands(
        self, sessions: Sessions, session: Session, key: Hashable, place: int
    ) -> Iterator[Demand]:
        """Yield the versions that a session's read of a key must not be older than.

        It must be called for the reads of each session in session order.
        """


@dataclass(slots=True)
class OwnAccesses:
    """The rule that reads must not be older than the session's own writes, or its own reads."""

    writes: bool

    def demands(
        self, sessions: Sessions, session: Session, key: Hashable, place: int
    ) -> Iterator[Demand]:
        for access in session.track(key, writes=self.writes).before(place):
            if access.version is not None:
                yield Demand(access.version, session, access.place, [access.operation])


@dataclass(slots=True)
class _Sight:
    """The prefix of another session that a session has observed."""

    other: Session
    reach: int
    """The position of the other session's latest write that was read."""
    read: Operation


@dataclass(slots=True)
class SeenSessions:
    """The rule that reads must not be older than what preceded any write that the session
    observed.
    """

    writes: bool
    _sights: dict[int, dict[int, _Sight]] = field(default_factory=lambda: defaultdict(dict))
    _looked: dict[int, int] = field(default_factory=dict)

    def demands(
        self, sessions: Sessions, session: Session, key: Hashable, place: int
    ) -> Iterator[Demand]:
        self._look(sessions, session, place)
        for sight in self._sights[id(session)].values():
            for access in sight.other.track(key, writes=self.writes).before(sight.reach):
                if access.version is not None:
                    seen = sight.other.accesses[sight.reach][1].operation
                    because = [access.operation, seen, sight.read]
                    yield Demand(access.version, sight.other, access.place, because)

    def _look(self, sessions: Sessions, session: Session, place: int) -> None:
        sights = self._sights[id(session)]
        for _, access in session.accesses[self._looked.get(id(session), 0) : place]:
            if access.version is None or access.writes:
                continue
            other, reach = sessions.place[access.version.index]
            known = sights.get(id(other))
            if other is not session and (known is None or reach > known.reach):
                sights[id(other)] = _Sight(other, reach, access.operation)
        self._looked[id(session)] = place


def _judge(history: History, wanted: str, rule: Rule) -> Verdict:
    sessions = Sessions(history)
    compared = 0
    for session in sessions.by_process.values():
        for key, access in session.accesses:
            if access.writes:
                continue
            for demand in rule.demands(sessions, session, key, access.place):
                compared += 1
                if _behind(access, demand):
                    return _fallen_behind(wanted, access, demand)
    if not compared:
        return inconclusive(
            wanted, "no read was required to observe anything, so nothing was tested"
        )
    return passed(
        wanted, f"{plural(compared, 'comparison')} found no read older than it was allowed to be"
    )


def _behind(access: Access, demand: Demand) -> bool:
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


def _fallen_behind(wanted: str, access: Access, demand: Demand) -> Verdict:
    read, version = access.operation, demand.version
    proof = [*demand.because, version, read]
    proof += [access.version] if access.version is not None else []
    newer = f"{value_text(read.key)} = {value_text(version.args[-1])}"
    measured = f"client {read.process} {action(read)} although {_WHY[wanted].format(newer)}"
    return violated(wanted, measured, proof, culprits={read.index})
