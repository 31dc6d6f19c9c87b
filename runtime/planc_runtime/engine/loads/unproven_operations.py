"""Search of a history for the operations of loads that have never worked.

An operation works once it is served, or refused in a way that the state of a healthy application
can explain. A key that has been written explains no 404, and no refusal of a `cas` that names its
value.
"""

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.clients.answers import is_groundless_refusal, may_block
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.reply_class import REFUSED, SERVED, ReplyClass
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_vocabulary.operation_verbs import VERBS

_WORKING = SERVED | {
    ReplyClass.ABORTED,
    ReplyClass.SHED,
    # The checks of a flow judge these.
    ReplyClass.VIOLATED,
    ReplyClass.MISSED_DEADLINE,
    ReplyClass.NEVER_FOUND,
}
_OF_THE_LOAD = frozenset({ReplyClass.DROPPED, ReplyClass.VOID})
_NOT_IMPLEMENTED = "501"
"""A deliberate refusal, unless the checks of the data need the operation."""

OperationKey = tuple[str, Client, str]
"""A cluster, a client and the name of an operation. Workloads with the same client share it."""


class _Evidence(Enum):
    WORKS = auto()
    FAILS = auto()
    NONE = auto()


@dataclass(slots=True)
class Unproven:
    """An operation that has not worked yet."""

    workload: Workload
    name: str
    failures: list[Operation] = field(default_factory=list)
    """Its requests that failed before the first fault, since another operation began to work."""
    in_flight: list[Operation] = field(default_factory=list)


def operation_keys(workload: Workload) -> list[OperationKey]:
    return [(workload.on.name, workload.client, name) for name in workload.sent]


class OperationSearch:
    """Remembers the operations that work, so that a healthy load is read only at its start."""

    def __init__(self, *, compares_reads: bool) -> None:
        """With `compares_reads`, a `read` works only once it returns a value that was written."""
        self._compares_reads = compares_reads
        self.working: set[OperationKey] = set()

    def is_settled(self, workloads: Sequence[Workload]) -> bool:
        return all(key in self.working for each in workloads for key in operation_keys(each))

    def unproven(
        self, workloads: Sequence[Workload], history: Iterable[Operation], first_fault: float
    ) -> list[Unproven]:
        if self.is_settled(workloads):
            return []
        by_name = {each.name: each for each in workloads}
        found = {key: Unproven(e, key[2]) for e in workloads for key in operation_keys(e)}
        registers = _Registers()
        has_writes = any(
            client.operations[name].meaning.verb == "write" for _, client, name in found
        )
        for request in history:
            if (workload := by_name.get(request.workload)) is None:
                continue
            normalized = normalize_operation(request)
            registers.note(normalized)
            if (key := (workload.on.name, workload.client, request.f)) not in found:
                continue
            if request.completed is None and request.error is None:
                found[key].in_flight.append(request)
                continue
            evidence = self._evidence(workload, normalized, registers if has_writes else None)
            if evidence is _Evidence.WORKS:
                self.working.add(key)
                del found[key]
                if self.working.issuperset(found):
                    return []
                # A cluster that was still electing has failed every operation until now.
                if request.invoked < first_fault:
                    for each in found.values():
                        each.failures.clear()
            elif evidence is _Evidence.FAILS and (request.completed or 0.0) < first_fault:
                found[key].failures.append(request)
        return [each for key, each in found.items() if key not in self.working]

    def _evidence(
        self, workload: Workload, request: Operation, registers: _Registers | None
    ) -> _Evidence:
        client, found, name = workload.client, request.reply_class, request.called
        # A workload has its own timeout so that its clients give up.
        may_time_out = workload.timeout is not None or may_block(client, name)
        if found in _OF_THE_LOAD or (found is ReplyClass.TIMEOUT and may_time_out):
            return _Evidence.NONE
        if request.error == _NOT_IMPLEMENTED and request.f not in VERBS:
            return _Evidence.WORKS
        if found in _WORKING:
            if registers is None or request.f != "read" or not self._compares_reads:
                return _Evidence.WORKS
            if registers.has_seen(request.value):
                return _Evidence.WORKS
        elif found not in REFUSED or is_groundless_refusal(client, name, found):
            return _Evidence.FAILS
        elif registers is None or request.f not in ("read", "cas"):
            return _Evidence.WORKS
        return _Evidence.FAILS if registers.should_serve(request) else _Evidence.NONE


class _Registers:
    """What the requests so far have written."""

    def __init__(self) -> None:
        self._sent: set[Hashable] = set()
        self._latest: dict[Hashable, Operation] = {}

    def note(self, request: Operation) -> None:
        if request.f in ("write", "cas") and request.args:
            self._sent.add(canonical(request.args[-1]))
        if request.f == "write" and request.succeeded:
            self._latest[_register_of(request)] = request
        elif request.f == "delete":
            self._latest.pop(_register_of(request), None)

    def has_seen(self, value: object) -> bool:
        return value is not None and canonical(value) in self._sent

    def should_serve(self, request: Operation) -> bool:
        """Return whether a `read` or a `cas` was sent after the write that it needs."""
        write = self._latest.get(_register_of(request))
        if write is None or (write.completed or 0.0) > request.invoked:
            return False
        return request.f == "read" or canonical(request.args[-2:-1]) == canonical(write.args[-1:])


def _register_of(request: Operation) -> Hashable:
    return request.cluster, canonical(request.key)
