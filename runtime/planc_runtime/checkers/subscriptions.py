"""Reconstruction of what each subscriber in a history received, and of what it was owed.

A subscriber is owed the acknowledged writes to its key that began during its subscription. Only
the end of a subscription shows that a message is lost: the engine records there whether the
subscriber was connected and had waited long enough.
"""

from collections.abc import Hashable, Iterable, Iterator
from dataclasses import dataclass, field
from math import inf
from typing import NamedTuple

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.history import Operation, Outcome
from planc_runtime.history.operation_kinds import (
    CONNECT,
    DELIVERY,
    END,
    SUBSCRIBERS,
    checked_operations,
    kind_of,
    verb_of,
)
from planc_vocabulary.operation_semantics import VALUES
from planc_vocabulary.operation_verbs import PUBLISHING_VERBS

REGISTRATION = 1.0
"""Seconds that a server may need to register a subscriber after it has accepted the connection."""
_NO_KEY = sentinel("_NO_KEY")


class Write(NamedTuple):
    operation: Operation
    key: Hashable
    message: Hashable

    @property
    def possible(self) -> bool:
        """Whether it may have taken effect."""
        operation = self.operation
        mismatch = operation.value is False and verb_of(operation) == "cas"
        return operation.outcome is not Outcome.FAIL and not mismatch

    @property
    def acknowledged(self) -> bool:
        return self.operation.outcome is Outcome.OK and self.possible

    @property
    def key_text(self) -> str:
        return "" if self.key is _NO_KEY else str(self.key)


@dataclass(slots=True)
class Subscription:
    process: int
    workload: str
    key: Hashable
    first_connected: float = inf
    since: float = inf
    """The time from which writes are owed."""
    connections: list[Operation] = field(default_factory=list)
    """The attempts to connect, with any outcome."""
    deliveries: dict[Hashable, list[Operation]] = field(default_factory=dict)
    """The deliveries of each message, in the order of its first arrival."""
    unreadable: list[Operation] = field(default_factory=list)
    end: Operation | None = None
    writes: dict[Hashable, list[Write]] = field(default_factory=dict)
    """The writes that it could receive, by message. Subscribers of one key share this."""

    def __str__(self) -> str:
        return f"subscriber {self.process}" + ("" if self.key is _NO_KEY else f" of {self.key}")

    @property
    def ended(self) -> float:
        return inf if self.end is None else self.end.invoked

    def owed(self, since: float | None = None) -> Iterator[Write]:
        since, ended = self.since if since is None else since, self.ended
        for writes in self.writes.values():
            for write in writes:
                if write.acknowledged and since <= write.operation.invoked < ended:
                    shares_key = self.key is not _NO_KEY and write.key is not _NO_KEY
                    if shares_key or write.operation.workload == self.workload:
                        yield write

    def missing(self) -> list[Write]:
        """Return the owed writes without a delivery. A repeated value needs one for each write."""
        counts: dict[Hashable, int] = {}
        found = []
        for write in self.owed():
            counts[write.message] = counts.get(write.message, 0) + 1
            if counts[write.message] > len(self.deliveries.get(write.message, ())):
                found.append(write)
        return found

    def skipped(self) -> list[Write]:
        """Return the undelivered writes that are not owed only because it had to connect again."""
        begun = self.connections[0].invoked + REGISTRATION if self.connections else inf
        if begun >= self.since:
            return []
        return [
            write
            for write in self.owed(begun)
            if write.operation.invoked < self.since and write.message not in self.deliveries
        ]

    def has_gap(self) -> bool:
        """Return whether it received a message that was written after one that it lacks."""
        first = min((w.operation.completed or inf for w in self.missing()), default=inf)
        return any(
            w.operation.invoked > first and w.message in self.deliveries for w in self.owed()
        )

    def known_deliveries(self) -> int:
        """Return the number of deliveries of messages that a recorded operation wrote."""
        return sum(len(each) for message, each in self.deliveries.items() if message in self.writes)

    def doubt(self) -> str:
        """Return why a missing message is not known to be lost, or an empty string."""
        if self.end is None:
            return "the run ended first"
        if self.end.outcome is not Outcome.OK:
            return self.end.error or ""
        if self.unreadable and len(self.missing()) <= len(self.unreadable):
            return (
                f"it received messages without a value ({self.unreadable[0].error}); correct "
                "`returns`, or skip them with `only when`"
            )
        return ""

    def _add(self, event: Operation) -> None:
        kind = kind_of(event)
        if kind == CONNECT:
            self.connections.append(event)
            if event.outcome is Outcome.OK:
                self.first_connected = min(self.first_connected, event.invoked)
                # Until a message has given it a position, a client can only start again.
                if self.since == inf or (event.value is None and not self.deliveries):
                    self.since = event.invoked + REGISTRATION
        elif kind == END:
            self.end = event
        elif event.outcome is not Outcome.OK:
            self.unreadable.append(event)
        else:
            self.since = min(self.since, event.invoked)
            self.deliveries.setdefault(canonical(event.value), []).append(event)


def subscriptions(operations: list[Operation]) -> tuple[list[Subscription], list[Write]]:
    """Return the subscriptions of a history that is not normalized, and all of its writes."""
    found: dict[int, Subscription] = {}
    for event in operations:
        if kind_of(event) in (CONNECT, DELIVERY, END):
            if event.process not in found:
                workload = event.workload.removesuffix(SUBSCRIBERS)
                found[event.process] = Subscription(event.process, workload, _key_of(event))
            found[event.process]._add(event)
    delivered = {message for each in found.values() for message in each.deliveries}
    writes = [
        _write(o, delivered)
        for o in checked_operations(operations)
        if o.args and verb_of(o) in PUBLISHING_VERBS
    ]
    by_key: dict[Hashable, list[Write]] = {}
    for write in writes:
        by_key.setdefault(write.key, []).append(write)
    visible = {
        key: _by_message(
            writes if key is _NO_KEY else (*by_key.get(key, ()), *by_key.get(_NO_KEY, ()))
        )
        for key in {each.key for each in found.values()}
    }
    for each in found.values():
        each.writes = visible[each.key]
    return list(found.values()), writes


def _by_message(writes: Iterable[Write]) -> dict[Hashable, list[Write]]:
    found: dict[Hashable, list[Write]] = {}
    for write in writes:
        found.setdefault(write.message, []).append(write)
    return found


def _key_of(operation: Operation) -> Hashable:
    if operation.means is None:
        return canonical(operation.args[0]) if len(operation.args) > 1 else _NO_KEY
    return _NO_KEY if operation.means.key is None else canonical(operation.key)


def _write(operation: Operation, delivered: set[Hashable]) -> Write:
    """Identify a write by its value. Of several values, the stream may return any one."""
    roles = () if operation.means is None else operation.means.roles
    values = [
        canonical(a) for role, a in zip(roles, operation.args, strict=False) if role in VALUES
    ]
    values = values or [canonical(operation.args[-1])]
    message = next((each for each in values if each in delivered), values[-1])
    return Write(operation, _key_of(operation), message)
