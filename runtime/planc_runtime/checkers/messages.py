"""Messages: what was put into a queue, a log or a set, and how often it came out.

The ground for queue totals, at-least-once, exactly-once and order per sender. A message is told by
its value, which workloads make unique. It is put in by enqueue, append, add, send or publish. It
comes out by dequeue, receive, consume or poll, each of which hands out one message or several, or
where none of these is used, by reads of the whole: the final reads, or without them the last read.
What was removed from a set need not come out.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from math import inf

from planc_runtime.checkers.order import Moment, completion, invocation
from planc_runtime.checkers.values import canonical
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.absent import NOT_THERE
from planc_runtime.history.operation import READS

PUTS = frozenset({"enqueue", "append", "add", "send", "publish"})
TAKES = frozenset({"dequeue", "receive", "consume", "poll"})
UNNAMED = "the queue"


@dataclass(slots=True)
class Channel:
    """One queue or log: what went in and what came out, by message."""

    name: str
    puts: dict[Hashable, list[Operation]] = field(default_factory=dict)
    """Attempts to put a message in, by message; of every outcome."""
    takes: dict[Hashable, list[Operation]] = field(default_factory=dict)
    """Ok operations that handed a message out, as often as they did so."""
    reads: list[Operation] = field(default_factory=list)
    """Where nothing is consumed: the reads of the whole that show what it holds in the end."""
    unanswered: int = 0
    """Takes of unknown outcome: each may have removed what nobody saw."""
    in_batches: bool = False
    """Takes hand out lists, so that one may remove any number of messages."""
    removed: set[Hashable] = field(default_factory=set)
    """Messages that somebody took away on purpose, or may have."""
    drained: bool = False
    """Everything that was ever going to come out has come out."""

    def acknowledged(self) -> Iterator[tuple[Hashable, Operation]]:
        for message, puts in self.puts.items():
            yield from ((message, put) for put in puts if put.outcome is Outcome.OK)

    def uncertain(self) -> int:
        """Return how many messages may be in it although nobody was told so."""
        return sum(all(p.outcome is not Outcome.OK for p in puts) and
                   any(p.outcome is Outcome.UNKNOWN for p in puts)
                   for puts in self.puts.values())  # fmt: skip

    def lost(self) -> list[tuple[Hashable, Operation]]:
        """Return acknowledged messages that never came out of a drained channel.

        Takes of unknown outcome may each account for one of them, or where takes hand out several
        at once, for all.
        """
        missing = self.missing()
        return missing if self.drained and len(missing) > self._unseen() else []

    def missing(self) -> list[tuple[Hashable, Operation]]:
        """Return the acknowledged messages that have not come out."""
        return [(message, put) for message, put in self.acknowledged()
                if message not in self.takes and message not in self.removed]  # fmt: skip

    def _unseen(self) -> float:
        """Return how many messages takes of unknown outcome may have removed."""
        return inf if self.unanswered and self.in_batches else self.unanswered

    def undecided(self) -> int:
        """Return how many acknowledged messages may still be inside or may have been taken."""
        missing = len(self.missing())
        return missing if not self.drained or missing <= self._unseen() else 0

    def duplicated(self) -> list[tuple[Hashable, list[Operation]]]:
        """Return messages that came out more often than they were put in."""
        return [
            (message, takes)
            for message, takes in self.takes.items()
            if message in self.puts and len(takes) > self._times_put(message)
        ]

    def _times_put(self, message: Hashable) -> int:
        return max(1, sum(put.outcome is not Outcome.FAIL for put in self.puts[message]))

    def unexpected(self) -> list[tuple[Hashable, Operation]]:
        """Return messages that came out but were never put in, or surely not."""
        return [
            (message, takes[0])
            for message, takes in self.takes.items()
            if all(put.outcome is Outcome.FAIL for put in self.puts.get(message, ()))
        ]


def channels(history: History) -> list[Channel]:
    """Return the channels of a history, in the order in which they were first used."""
    consumed = any(operation.f in TAKES for operation in history)
    found: dict[Hashable, Channel] = {}
    for operation in history:
        if operation.f in PUTS:
            channel = _channel(found, operation, payloads=1)
            message = canonical(operation.args[-1] if operation.args else None)
            channel.puts.setdefault(message, []).append(operation)
        elif operation.f == "remove" and operation.args and operation.outcome is not Outcome.FAIL:
            channel = _channel(found, operation, payloads=1)
            channel.removed.add(canonical(operation.args[-1]))
        elif operation.f in TAKES:
            _take(_channel(found, operation, payloads=0), operation)
    looks: dict[Hashable, list[Operation]] = {}
    for operation in history:
        if operation.f in (TAKES if consumed else READS) and _is_answered(operation):
            looks.setdefault(canonical(operation.key), []).append(operation)
    for name, channel in found.items():
        if not consumed:
            _read_whole(channel, looks.get(name, []))
        channel.drained = _drained(channel, looks.get(name, []) if consumed else channel.reads)
    return [channel for channel in found.values() if channel.puts]


def _is_answered(operation: Operation) -> bool:
    """Say whether a look got an answer; a 404 that means "absent" is that of an empty queue."""
    absent = operation.own is not None and operation.own.error in NOT_THERE
    return operation.outcome is Outcome.OK or (absent and operation.error is None)


def _read_whole(channel: Channel, reads: Sequence[Operation]) -> None:
    """Enter what reads show. Two reads that show a message do not make it come out twice."""
    finals = {read.node: read for read in reads if read.f == "final_read"}
    channel.reads = list(finals.values()) or sorted(reads, key=invocation)[-1:]
    deciding = set(map(id, channel.reads))
    for read in reads:
        for message, times in Counter(handed_out(read)).items():
            counts = id(read) in deciding or times > 1
            if counts and times > len(channel.takes.get(message, ())):
                channel.takes[message] = [read] * times


def _channel(found: dict[Hashable, Channel], operation: Operation, payloads: int) -> Channel:
    named = len(operation.args) > payloads
    name = operation.args[0] if named else None
    return found.setdefault(canonical(name), Channel(str(name) if named else UNNAMED))


def _take(channel: Channel, operation: Operation) -> None:
    if operation.outcome is Outcome.UNKNOWN:
        channel.unanswered += 1
    if operation.outcome is not Outcome.OK:
        return
    if isinstance(operation.value, (list, tuple)):
        channel.in_batches = True
    for message in handed_out(operation):
        channel.takes.setdefault(message, []).append(operation)


def handed_out(operation: Operation) -> list[Hashable]:
    """Return the messages that an ok operation handed out, in order."""
    if operation.value is None:
        return []
    if isinstance(operation.value, (list, tuple)):
        return [canonical(message) for message in operation.value]
    return [canonical(operation.value)]


def _drained(channel: Channel, looks: Iterable[Operation]) -> bool:
    """Say whether the channel was seen empty (or read whole) after the last acknowledged put."""
    last: Moment = max((completion(put) for _, put in channel.acknowledged()), default=(0.0, -1))
    return any((o.f in READS or not handed_out(o)) and last < invocation(o) for o in looks)
