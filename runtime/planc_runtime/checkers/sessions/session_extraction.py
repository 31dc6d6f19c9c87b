"""Partitioning of a history into sessions, with each read traced to the write that it observed."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, field

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.realtime_order import BEGINNING, Moment, changed_nothing, invocation
from planc_runtime.history import History, Operation, Outcome
from planc_vocabulary.operation_verbs import names_of

_READS = names_of("read") | {"final_read"}
_WRITES = names_of("write") | {"cas"}

Version = Operation
"""A version of a key is identified by the operation that wrote it."""


@dataclass(slots=True)
class Access:
    """One version that a session read or wrote."""

    place: int
    """The position in the session."""
    operation: Operation
    version: Version | None
    """None denotes the initial state."""
    writes: bool


@dataclass(slots=True)
class Track:
    """The reads or the writes of one key by one session, in session order."""

    places: list[int] = field(default_factory=list)
    accesses: list[Access] = field(default_factory=list)
    newest: list[Access] = field(default_factory=list)
    """For each access, the access up to it whose version was written last."""

    def add(self, access: Access) -> None:
        self.places.append(access.place)
        self.accesses.append(access)
        leading = self.newest[-1] if self.newest else access
        self.newest.append(access if _written(access) > _written(leading) else leading)

    def before(self, place: int) -> Sequence[Access]:
        """Return the two strongest constraints before a position: the last access and the newest.

        A read that is older than any earlier access is older than one of these: than the newest in
        real time, or than the last in session order.
        """
        end = bisect_left(self.places, place)
        return (self.accesses[end - 1], self.newest[end - 1]) if end else ()


def _written(access: Access) -> Moment:
    return BEGINNING if access.version is None else invocation(access.version)


@dataclass(slots=True)
class ProcessSession:
    """The accesses of one process, in session order and by key."""

    accesses: list[tuple[Hashable, Access]] = field(default_factory=list)
    reads: dict[Hashable, Track] = field(default_factory=lambda: defaultdict(Track))
    writes: dict[Hashable, Track] = field(default_factory=lambda: defaultdict(Track))
    first: dict[tuple[Hashable, int, bool], int] = field(default_factory=dict)
    """The position of the first access to each version, by key, writer index and access kind."""

    def add(
        self, key: Hashable, operation: Operation, version: Version | None, *, writes: bool
    ) -> None:
        access = Access(len(self.accesses), operation, version, writes)
        self.accesses.append((key, access))
        if writes and operation.outcome is not Outcome.OK:
            # An indeterminate write may take effect later or never, so no read has to observe it.
            return
        self.track(key, writes=writes).add(access)
        if version is not None:
            self.first.setdefault((key, version.index, writes), access.place)

    def track(self, key: Hashable, *, writes: bool) -> Track:
        """Return the session's writes to a key, or its reads of that key."""
        return (self.writes if writes else self.reads)[key]

    def orders(self, key: Hashable, version: Version, place: int) -> bool:
        """Return whether this session shows a version to be older than the access at a position.

        A read after the session's own write shows no order. It may be stale, which violates only
        read-your-writes.
        """
        kinds = (False, True) if self.accesses[place][1].writes else (False,)
        return any(self.first.get((key, version.index, kind), place) < place for kind in kinds)


class Sessions:
    """The sessions of a history, with each read traced to the write that it observed."""

    def __init__(self, history: History) -> None:
        operations = [operation for operation in history if _is_access(operation)]
        writers = _writers(operations)
        self.by_process: dict[int, ProcessSession] = defaultdict(ProcessSession)
        self.place: dict[int, tuple[ProcessSession, int]] = {}
        """The session and position of each write, by operation index."""
        for operation in sorted(operations, key=invocation):
            self._enter(operation, writers)

    def _enter(
        self, operation: Operation, writers: Mapping[Hashable, dict[Hashable, list[Operation]]]
    ) -> None:
        key = canonical(operation.key)
        session = self.by_process[operation.process]
        seen = operation.args[1] if operation.f == "cas" else operation.value
        if operation.outcome is Outcome.OK and operation.f in (*_READS, "cas"):
            versions = writers[key].get(canonical(seen), [])
            deleted = None in writers[key]
            if len(versions) == 1 or (seen is None and not deleted):
                session.add(key, operation, versions[0] if versions else None, writes=False)
        if operation.f in _WRITES:
            self.place[operation.index] = (session, len(session.accesses))
            session.add(key, operation, operation, writes=True)


def _is_access(operation: Operation) -> bool:
    if operation.outcome is Outcome.FAIL or changed_nothing(operation):
        return False
    needed = 2 if operation.f in _WRITES else 1
    known = operation.f in _READS or operation.f in _WRITES or operation.f == "delete"
    return known and len(operation.args) >= needed


def _writers(operations: Sequence[Operation]) -> dict[Hashable, dict[Hashable, list[Operation]]]:
    writers: dict[Hashable, dict[Hashable, list[Operation]]] = defaultdict(dict)
    for operation in operations:
        if operation.f in _WRITES:
            values = writers[canonical(operation.key)]
            values.setdefault(canonical(operation.args[-1]), []).append(operation)
        elif operation.f == "delete":
            writers[canonical(operation.key)].setdefault(None, []).append(operation)
    return writers
