"""Checkers for lost, duplicated, unexpected and reordered messages."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Any

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.counterexample import against_first
from planc_runtime.checkers.message_history_extraction import (
    TAKES,
    Channel,
    channels,
    delivered_messages,
)
from planc_runtime.checkers.operation_formatting import describe, value_text
from planc_runtime.checkers.realtime_order import invocation, precedes
from planc_runtime.checkers.verdicts import inconclusive, passed, violated
from planc_runtime.history import History, Operation, Outcome, Verdict
from planc_runtime.history.operation import READS
from planc_vocabulary.phrases import plural

Anomaly = tuple[str, list[Operation]]
"""A description of a delivery anomaly, and the operations that show it."""
_ANOMALY_KINDS = ("lost", "duplicated", "unexpected")
_MARKS: Mapping[tuple[str, ...], str] = {
    ("lost",): "lost",
    ("duplicated",): "again",
    ("unexpected",): "from nowhere",
}
"""The label for the culprit operations when all anomalies are of one kind."""


def queue_total(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that no acknowledged message is lost and that none is duplicated or unexpected.

    Loss can be shown only for a drained queue, in which a dequeue after the last acknowledged
    enqueue found nothing. `data["reordered"]` counts reordered messages, but they do not fail this
    check. Use `linearizable as queue` to check the order.
    """
    return _check(
        history,
        "queue-total",
        lambda channel: [*_lost(channel), *_duplicated(channel), *_unexpected(channel)],
    )


def at_least_once(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that every acknowledged message is delivered. Duplicates are allowed."""
    return _check(history, "at-least-once", _lost, ("lost",))


def exactly_once(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that every acknowledged message is delivered once and that no message is duplicated.

    A message whose send failed must not be delivered. One whose send has an unknown outcome may be.
    """
    return _check(
        history,
        "exactly-once",
        lambda channel: [*_lost(channel), *_duplicated(channel), *_unexpected(channel)],
    )


def _check(
    history: History,
    property_name: str,
    find_anomalies: Callable[[Channel], Sequence[Anomaly]],
    forbidden: Sequence[str] = _ANOMALY_KINDS,
) -> Verdict:
    found = channels(history)
    acknowledged = sum(1 for channel in found for _ in channel.acknowledged())
    anomalies = [*find_anomalies(channel) for channel in found]
    if not acknowledged and not anomalies:
        return inconclusive(
            property_name, "no message was acknowledged, so no delivery could be checked"
        )
    data: dict[str, Any] = _anomaly_counts(found) | {"acknowledged": acknowledged}
    if anomalies:
        # A single read of the whole collection can contain a message twice.
        described = [
            [f"{text}: {describe(o)}" for o in operations] for text, operations in anomalies
        ]
        lines = list(dict.fromkeys(line for each in described for line in each))
        proof = [*operations for _, operations in anomalies]
        culprits = {o.index for _, operations in anomalies for o in _culprits(operations)}
        kinds = tuple(name for name in forbidden if data[name])
        counts = ", ".join(f"{data[name]} {name}" for name in kinds)
        measured = f"{counts} of {plural(acknowledged, 'acknowledged message')}"
        mark, symptom = _MARKS.get(kinds, "wrong"), next(iter(kinds), "")
        return violated(
            property_name,
            measured,
            proof,
            lines,
            culprits=culprits,
            against=against_first(_conflicts(found, anomalies)),
            mark=mark,
            symptom=symptom,
            **data,
        ).leading_with(each[:3] for each in described)
    if undecided := [channel for channel in found if channel.undecided()]:
        return inconclusive(property_name, _why_undecided(undecided), **data)
    return passed(
        property_name, f"{plural(acknowledged, 'acknowledged message')} delivered", **data
    )


def _why_undecided(found: Sequence[Channel]) -> str:
    messages = plural(sum(channel.undecided() for channel in found), "acknowledged message")
    if all(channel.drained for channel in found):
        unanswered = plural(sum(channel.unanswered for channel in found), "dequeue")
        return (
            f"{messages} had no delivery, but {unanswered} got no response and may have removed "
            "them: stop the consumers during the faults, or raise the client's `timeout`"
        )
    return (
        f"{messages} may still be in a queue: add a `dequeue` that finds the queue empty after "
        "the last message was sent, or a `read` of the whole queue"
    )


def _culprits(operations: list[Operation]) -> list[Operation]:
    """Return the operations that delivered the message, or all operations if none did."""
    return [o for o in operations if o.f in TAKES | READS] or operations


def _conflicts(
    found: Sequence[Channel], anomalies: Sequence[Anomaly]
) -> Iterator[tuple[Operation, Operation | None]]:
    """Pair each anomaly's culprit with another delivery, its send, or the take that missed it."""
    drains = {put.index: each.drained_by for each in found for _, put in each.lost()}
    for _, operations in anomalies:
        culprits = _culprits(operations)
        first = min(culprits, key=invocation)
        others = (o for o in (*culprits, *operations) if o is not first)
        yield first, next(others, drains.get(first.index))


def _anomaly_counts(found: Sequence[Channel]) -> dict[str, Any]:
    return {
        "lost": sum(len(channel.lost()) for channel in found),
        "duplicated": sum(len(channel.duplicated()) for channel in found),
        "unexpected": sum(len(channel.unexpected()) for channel in found),
        "never_acknowledged": sum(channel.uncertain() for channel in found),
        "reordered": sum(_count_reordered(channel) for channel in found),
    }


def _lost(channel: Channel) -> list[Anomaly]:
    return [(f"{value_text(message)} was lost", [put]) for message, put in channel.lost()]


def _duplicated(channel: Channel) -> list[Anomaly]:
    return [
        (
            f"{value_text(message)} was delivered {len(takes)} times",
            [*channel.puts[message], *takes],
        )
        for message, takes in channel.duplicated()
    ]


def _unexpected(channel: Channel) -> list[Anomaly]:
    anomalies: list[Anomaly] = []
    for message, take in channel.unexpected():
        puts = channel.puts.get(message, ())
        cause = "although its send was reported as failed" if puts else "but never sent"
        anomalies.append((f"{value_text(message)} was delivered {cause}", [take, *puts]))
    return anomalies


def _count_reordered(channel: Channel) -> int:
    """Return how many messages were delivered before a message that was definitely sent earlier."""
    pairs = [
        (puts[0], takes[0])
        for message, puts in channel.puts.items()
        if (takes := channel.takes.get(message)) and takes[0].f in TAKES
    ]
    pairs.sort(key=lambda pair: pair[0].invoked)
    return sum(
        precedes(earlier[0], later[0]) and precedes(later[1], earlier[1])
        for earlier, later in pairwise(pairs)
    )


def ordered_per_sender(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that each consumer receives the messages of each sender in the order of sending.

    A sender is a process. Only the first delivery of a message to a consumer counts. A send with an
    unknown outcome may take effect late, so its message may arrive late. For a log that is read as
    a whole, each final read is a separate consumer.
    """
    return order_per_sender(channels(history))


def order_per_sender(found: Sequence[Channel]) -> Verdict:
    """Check `ordered-per-sender` on the channels of a history."""
    property_name = "ordered-per-sender"
    compared = 0
    for channel in found:
        send_positions = _send_positions(channel)
        for consumer in _consumers(channel):
            latest: dict[int, tuple[int, Operation, Operation]] = {}
            for message, take in consumer:
                if message not in send_positions:
                    continue
                position, put = send_positions[message]
                before = latest.get(put.process)
                if before is not None and position < before[0]:
                    if put.outcome is Outcome.UNKNOWN:
                        continue
                    return _out_of_order(property_name, put, take, before)
                compared += before is not None
                latest[put.process] = (position, put, take)
    if not compared:
        return inconclusive(
            property_name,
            "no consumer received two messages from one sender: use fewer clients, or run longer",
        )
    return passed(
        property_name, f"{plural(compared, 'pair')} of messages arrived in the order of sending"
    )


def _send_positions(channel: Channel) -> dict[Any, tuple[int, Operation]]:
    """Return the position in send order, and the send, of each message that was sent once."""
    sent = [
        (put, message)
        for message, puts in channel.puts.items()
        for put in puts
        if put.outcome is not Outcome.FAIL and len(puts) == 1
    ]
    sent.sort(key=lambda pair: (pair[0].invoked, pair[0].index))
    return {message: (position, put) for position, (put, message) in enumerate(sent)}


def _consumers(channel: Channel) -> Iterator[list[tuple[Any, Operation]]]:
    takes = {id(take): take for taken in channel.takes.values() for take in taken}
    takes |= {id(read): read for read in channel.reads}
    consumers: dict[Any, list[Operation]] = {}
    for take in sorted(takes.values(), key=lambda o: (o.invoked, o.index)):
        whole = take.f not in TAKES
        consumers.setdefault(("read", take.index) if whole else take.process, []).append(take)
    for operations in consumers.values():
        first: dict[Any, Operation] = {}
        for take in operations:
            for message in delivered_messages(take):
                first.setdefault(message, take)
        yield list(first.items())


def _out_of_order(
    property_name: str, put: Operation, take: Operation, before: tuple[int, Operation, Operation]
) -> Verdict:
    _, later_put, earlier_take = before
    measured = f"client {put.process} sent {put.args[-1]} before {later_put.args[-1]}, "
    measured += "but they were delivered in the opposite order"
    return violated(property_name, measured, [put, later_put, earlier_take, take])
