"""Reconstruction of the sends and deliveries of each queue, log or set in a history.

The checkers in `message_delivery` build on it. A message is identified by its value, which
workloads make unique. It is sent by enqueue, append, add, send or publish. It is delivered by
dequeue, receive, consume or poll, each of which returns one or several messages. In a history
without those operations, reads of the whole collection deliver it: the final reads, or else the
last read. An element that was removed from a set need not be delivered.
"""

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from math import inf

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.realtime_order import Moment, completion, invocation
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.operation import READS
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.operation_verbs import names_of

PUTS = names_of("enqueue", "append", "add")
TAKES = names_of("dequeue")
UNNAMED = "the queue"


@dataclass(slots=True)
class Channel:
    """The sends and deliveries of one queue or log, by message."""

    name: str
    puts: dict[Hashable, list[Operation]] = field(default_factory=dict)
    """The sends of each message, with any outcome."""
    takes: dict[Hashable, list[Operation]] = field(default_factory=dict)
    """The ok operations that delivered each message, with one entry per delivery."""
    reads: list[Operation] = field(default_factory=list)
    """The whole reads that show the final content, for a channel without consumers."""
    unanswered: int = 0
    """The number of indeterminate takes. Each may have removed an unseen message."""
    in_batches: bool = False
    """Whether takes return lists, so that one take may remove any number of messages."""
    removed: set[Hashable] = field(default_factory=set)
    """Messages that a remove deleted or may have deleted."""
    drained_by: Operation | None = None
    """The operation that found the channel empty, or read it whole, after the last send."""

    @property
    def drained(self) -> bool:
        """Whether all messages that will ever be delivered have been delivered."""
        return self.drained_by is not None

    def acknowledged(self) -> Iterator[tuple[Hashable, Operation]]:
        for message, puts in self.puts.items():
            yield from ((message, put) for put in puts if put.outcome is Outcome.OK)

    def uncertain(self) -> int:
        """Return the number of messages that may have been sent but were never acknowledged."""
        return sum(all(p.outcome is not Outcome.OK for p in puts) and
                   any(p.outcome is Outcome.UNKNOWN for p in puts)
                   for puts in self.puts.values())  # fmt: skip

    def lost(self) -> list[tuple[Hashable, Operation]]:
        """Return the acknowledged messages that a drained channel never delivered.

        Each indeterminate take may account for one of them, or for all of them if takes return
        batches.
        """
        missing = self.missing()
        return missing if self.drained and len(missing) > self._unseen() else []

    def missing(self) -> list[tuple[Hashable, Operation]]:
        """Return the acknowledged messages that have not been delivered."""
        return [(message, put) for message, put in self.acknowledged()
                if message not in self.takes and message not in self.removed]  # fmt: skip

    def _unseen(self) -> float:
        """Return the number of messages that indeterminate takes may have removed."""
        return inf if self.unanswered and self.in_batches else self.unanswered

    def undecided(self) -> int:
        """Return the number of acknowledged messages that may still be queued or were taken
        unseen.
        """
        missing = len(self.missing())
        return missing if not self.drained or missing <= self._unseen() else 0

    def duplicated(self) -> list[tuple[Hashable, list[Operation]]]:
        """Return the messages that were delivered more often than they were sent."""
        return [
            (message, takes)
            for message, takes in self.takes.items()
            if message in self.puts and len(takes) > self._times_put(message)
        ]

    def _times_put(self, message: Hashable) -> int:
        return max(1, sum(put.outcome is not Outcome.FAIL for put in self.puts[message]))

    def unexpected(self) -> list[tuple[Hashable, Operation]]:
        """Return the messages that were delivered although they were never sent or their send
        failed.
        """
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
    responses: dict[Hashable, list[Operation]] = {}
    for operation in history:
        if operation.f in (TAKES if consumed else READS) and _is_answered(operation):
            responses.setdefault(canonical(operation.key), []).append(operation)
    for name, channel in found.items():
        if not consumed:
            _read_whole(channel, responses.get(name, []))
        answered = responses.get(name, []) if consumed else channel.reads
        channel.drained_by = _drained_by(channel, answered)
    return [channel for channel in found.values() if channel.puts]


def _is_answered(operation: Operation) -> bool:
    """Return whether a take or read got a response. A 404 that means "absent" is an empty queue."""
    absent = operation.outcome is Outcome.FAIL and operation.reply_class is ReplyClass.ABSENT
    return operation.outcome is Outcome.OK or absent


def _read_whole(channel: Channel, reads: Sequence[Operation]) -> None:
    """Record the messages that whole reads return. A message in two reads is not a duplicate."""
    finals = {read.display_node: read for read in reads if read.f == "final_read"}
    channel.reads = list(finals.values()) or sorted(reads, key=invocation)[-1:]
    deciding = set(map(id, channel.reads))
    for read in reads:
        for message, times in Counter(delivered_messages(read)).items():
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
    for message in delivered_messages(operation):
        channel.takes.setdefault(message, []).append(operation)


def delivered_messages(operation: Operation) -> list[Hashable]:
    """Return the messages that an ok operation delivered, in order."""
    if operation.value is None:
        return []
    if isinstance(operation.value, (list, tuple)):
        return [canonical(message) for message in operation.value]
    return [canonical(operation.value)]


def _drained_by(channel: Channel, responses: Iterable[Operation]) -> Operation | None:
    """Return what saw the channel empty, or read it whole, after the last acknowledged send."""
    last: Moment = max((completion(put) for _, put in channel.acknowledged()), default=(0.0, -1))
    later = (o for o in responses if last < invocation(o))
    return next((o for o in later if o.f in READS or not delivered_messages(o)), None)
