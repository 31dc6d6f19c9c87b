"""Message anomalies: lost, duplicated and reordered deliveries.

Each checked history contains only the one or two messages involved.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.checkers.messages import handed_out
from planc_runtime.checkers.order import precedes
from planc_runtime.checkers.values import canonical
from planc_runtime.history import Operation, Outcome
from planc_runtime.power.invention import Invention, Recorded
from planc_runtime.power.objects import by, in_turn, name_of, shuffled

PUTS = frozenset({"enqueue", "append", "add"})


class _Traffic:
    """The sends and deliveries of one queue or log."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        self.puts: dict[Hashable, list[Operation]] = defaultdict(list)
        self.takes: list[Operation] = []
        for operation in operations:
            if operation.f in PUTS:
                self.puts[canonical(operation.args[-1])].append(operation)
            elif operation.outcome is Outcome.OK and handed_out(operation):
                self.takes.append(operation)

    def put_of(self, message: Hashable) -> Operation | None:
        """Return a message's send, if it is the only one and was acknowledged."""
        puts = self.puts.get(message, ())
        return puts[0] if len(puts) == 1 and puts[0].outcome is Outcome.OK else None


def _traffic(recorded: Recorded) -> Iterator[_Traffic]:
    spoken = [o for o in recorded.operations if (o.f in PUTS and o.args) or o.f == "dequeue"]
    if all(o.f in PUTS for o in spoken):
        finals = [o for o in recorded.operations if o.f == "final_read"]
        spoken += finals or [o for o in recorded.operations if o.f == "read"]
    for operations in shuffled(list(by(spoken, name_of).values()), recorded.rng):
        yield _Traffic(operations)


def lost_messages(recorded: Recorded) -> Iterator[Invention]:
    """Make a delivery return nothing."""

    def of(traffic: _Traffic) -> Iterator[Invention]:
        for take in shuffled(traffic.takes, recorded.rng):
            message = recorded.rng.choice(handed_out(take))
            put = traffic.put_of(message)
            if put is not None and precedes(put, take):
                yield Invention("lost messages", [put, replace(take, value=_like(take, []))])

    return in_turn(map(of, _traffic(recorded)))


def repeated_messages(recorded: Recorded) -> Iterator[Invention]:
    """Deliver a message a second time in place of another."""

    def of(traffic: _Traffic) -> Iterator[Invention]:
        for take in shuffled(traffic.takes, recorded.rng):
            message = recorded.rng.choice(handed_out(take))
            put = traffic.put_of(message)
            if put is None:
                continue
            if isinstance(take.value, (list, tuple)):
                again = [replace(take, value=[put.args[-1]] * 2)]
            else:
                other = recorded.rng.choice(traffic.takes)
                again = [take, replace(other, value=take.value)] if other is not take else []
            if again:
                yield Invention("messages given twice", [put, *again])

    return in_turn(map(of, _traffic(recorded)))


def overtaking_messages(recorded: Recorded) -> Iterator[Invention]:
    """Make a consumer receive two messages of one sender in the opposite order."""

    def of(traffic: _Traffic) -> Iterator[Invention]:
        consumers = by(
            traffic.takes, lambda o: o.process if o.f == "dequeue" else ("read", o.index)
        )
        for takes in shuffled(list(consumers.values()), recorded.rng):
            latest: dict[int, tuple[Operation, Operation]] = {}
            for take in takes:
                for message in handed_out(take):
                    put = traffic.put_of(message)
                    if put is None:
                        continue
                    before = latest.get(put.process)
                    if before is not None and before[0].invoked < put.invoked:
                        yield _overtaken(*before, put, take)
                    latest[put.process] = (put, take)

    return in_turn(map(of, _traffic(recorded)))


def _overtaken(first: Operation, one: Operation, second: Operation, other: Operation) -> Invention:
    a, b = first.args[-1], second.args[-1]
    if one is other:
        takes = [replace(one, value=[b, a])]
    else:
        takes = [replace(one, value=_like(one, [b])), replace(other, value=_like(other, [a]))]
    return Invention("messages out of order", [first, second, *takes], certain=False)


def _like(take: Operation, messages: list[Any]) -> Any:
    """Return messages in the form that `take` returns them: as a list or as a single value."""
    if isinstance(take.value, (list, tuple)):
        return messages
    return messages[0] if messages else None
