"""Generators that inject lost, duplicated and reordered message deliveries into a history.

Each checked history contains only the one or two messages involved.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.message_history_extraction import delivered_messages
from planc_runtime.checkers.realtime_order import precedes
from planc_runtime.detection_power.anomaly_types import InjectedAnomaly, RecordedRun
from planc_runtime.detection_power.history_sampling import group_by, name_of, round_robin, shuffled
from planc_runtime.history import Operation, Outcome

PUTS = frozenset({"enqueue", "append", "add"})


class _Traffic:
    """The sends and deliveries of one queue or log."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        self.puts: dict[Hashable, list[Operation]] = defaultdict(list)
        self.takes: list[Operation] = []
        for operation in operations:
            if operation.f in PUTS:
                self.puts[canonical(operation.args[-1])].append(operation)
            elif operation.outcome is Outcome.OK and delivered_messages(operation):
                self.takes.append(operation)

    def put_of(self, message: Hashable) -> Operation | None:
        """Return a message's send, if it is the only one and was acknowledged."""
        puts = self.puts.get(message, ())
        return puts[0] if len(puts) == 1 and puts[0].outcome is Outcome.OK else None


def _traffic(recorded: RecordedRun) -> Iterator[_Traffic]:
    relevant = [o for o in recorded.operations if (o.f in PUTS and o.args) or o.f == "dequeue"]
    if all(o.f in PUTS for o in relevant):
        finals = [o for o in recorded.operations if o.f == "final_read"]
        relevant += finals or [o for o in recorded.operations if o.f == "read"]
    for operations in shuffled(list(group_by(relevant, name_of).values()), recorded.rng):
        yield _Traffic(operations)


def lost_messages(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a delivery return nothing."""

    def of(traffic: _Traffic) -> Iterator[InjectedAnomaly]:
        for take in shuffled(traffic.takes, recorded.rng):
            message = recorded.rng.choice(delivered_messages(take))
            put = traffic.put_of(message)
            if put is not None and precedes(put, take):
                yield InjectedAnomaly(
                    "lost messages", [put, replace(take, value=_in_result_shape(take, []))]
                )

    return round_robin(map(of, _traffic(recorded)))


def repeated_messages(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Deliver a message a second time in place of another."""

    def of(traffic: _Traffic) -> Iterator[InjectedAnomaly]:
        for take in shuffled(traffic.takes, recorded.rng):
            message = recorded.rng.choice(delivered_messages(take))
            put = traffic.put_of(message)
            if put is None:
                continue
            if isinstance(take.value, (list, tuple)):
                duplicates = [replace(take, value=[put.args[-1]] * 2)]
            else:
                other = recorded.rng.choice(traffic.takes)
                duplicates = [take, replace(other, value=take.value)] if other is not take else []
            if duplicates:
                yield InjectedAnomaly("messages given twice", [put, *duplicates])

    return round_robin(map(of, _traffic(recorded)))


def overtaking_messages(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a consumer receive two messages of one sender in the opposite order."""

    def of(traffic: _Traffic) -> Iterator[InjectedAnomaly]:
        consumers = group_by(
            traffic.takes, lambda o: o.process if o.f == "dequeue" else ("read", o.index)
        )
        for takes in shuffled(list(consumers.values()), recorded.rng):
            latest: dict[int, tuple[Operation, Operation]] = {}
            for take in takes:
                for message in delivered_messages(take):
                    put = traffic.put_of(message)
                    if put is None:
                        continue
                    before = latest.get(put.process)
                    if before is not None and before[0].invoked < put.invoked:
                        yield _reordered_delivery(*before, put, take)
                    latest[put.process] = (put, take)

    return round_robin(map(of, _traffic(recorded)))


def _reordered_delivery(
    first: Operation, one: Operation, second: Operation, other: Operation
) -> InjectedAnomaly:
    a, b = first.args[-1], second.args[-1]
    if one is other:
        takes = [replace(one, value=[b, a])]
    else:
        takes = [
            replace(one, value=_in_result_shape(one, [b])),
            replace(other, value=_in_result_shape(other, [a])),
        ]
    return InjectedAnomaly("messages out of order", [first, second, *takes], certain=False)


def _in_result_shape(take: Operation, messages: list[Any]) -> Any:
    """Return messages in the form that `take` returns them: as a list or as a single value."""
    if isinstance(take.value, (list, tuple)):
        return messages
    return messages[0] if messages else None
