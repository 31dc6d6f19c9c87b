"""Messages that never come out, come out again, or overtake those that were sent before them.

What is judged speaks of one message, or of two, as if no others had been sent.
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
    """Who put each message into one queue or log, and who got it out."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        self.puts: dict[Hashable, list[Operation]] = defaultdict(list)
        self.takes: list[Operation] = []
        for operation in operations:
            if operation.f in PUTS:
                self.puts[canonical(operation.args[-1])].append(operation)
            elif operation.outcome is Outcome.OK and handed_out(operation):
                self.takes.append(operation)

    def put_of(self, message: Hashable) -> Operation | None:
        """Return the only attempt to put a message in, if that was acknowledged."""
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
    """Let the one who got a message find nothing instead."""

    def of(traffic: _Traffic) -> Iterator[Invention]:
        for take in shuffled(traffic.takes, recorded.rng):
            message = recorded.rng.choice(handed_out(take))
            put = traffic.put_of(message)
            if put is not None and precedes(put, take):
                yield Invention("lost messages", [put, replace(take, value=_like(take, []))])

    return in_turn(map(of, _traffic(recorded)))


def repeated_messages(recorded: Recorded) -> Iterator[Invention]:
    """Let a message come out once more, where another one did."""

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
    """Let a consumer get two messages of one sender in the opposite order."""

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
    """Return messages in the form in which an operation hands them out."""
    if isinstance(take.value, (list, tuple)):
        return messages
    return messages[0] if messages else None
