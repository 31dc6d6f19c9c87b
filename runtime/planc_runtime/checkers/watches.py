"""Checkers that watch (change notification) streams deliver their events in order and without gaps.

They implement `watch-ordered` and `watch-complete`.

A watcher is a process. Its events are the concatenated results of its ok `watch`, `observe` or
`events` operations. An event is a value, or a record with `value` and optionally `key` and
`revision`. The value of a deleted key is None. An event is matched to its write by value, so for a
value that was written several times only the revisions are checked.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from math import isnan
from typing import Any, NamedTuple

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.container_models import number
from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.checkers.realtime_order import changed_nothing, completion, invocation, precedes
from planc_runtime.checkers.verdicts import inconclusive, passed, violated
from planc_runtime.history import History, Operation, Outcome, Verdict
from planc_runtime.interfaces.text_conversion import number_text
from planc_vocabulary.operation_verbs import names_of
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import DUPLICATED

_WATCHES = names_of("watch")
_WRITES = names_of("write", "append", "add", "delete") | {"cas"}
_MAX_POLLS = 3
"""The number of polls that may miss a completed write before the verdict is inconclusive."""
_Written = Mapping[tuple[Hashable, Hashable], list[Operation]]


@dataclass(frozen=True, slots=True)
class Event:
    key: Hashable
    value: Hashable
    revision: float | None
    delivery: Operation
    """The operation that returned the event."""


Anomaly = tuple[str, Sequence[Operation]]


class _Duplicate(NamedTuple):
    """The anomaly of an event that was delivered twice."""

    reason: str
    proof: Sequence[Operation]


def watch_ordered(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that watchers receive only written values, once each and in write order.

    All watchers must agree on the order of a key's events, and revisions must not decrease.
    """
    return _check("watch-ordered", history, complete=False)


def watch_complete(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check `watch-ordered`, and that no watcher missed a write between two events that it
    received.

    The verdict is inconclusive if a watcher polled repeatedly and never received the latest write.
    """
    return _check("watch-complete", history, complete=True)


def _check(wanted: str, history: History, *, complete: bool) -> Verdict:
    written: dict[tuple[Hashable, Hashable], list[Operation]] = defaultdict(list)
    for operation in history:
        if operation.f in _WRITES and operation.args and not changed_nothing(operation):
            value = None if operation.f == "delete" else canonical(operation.args[-1])
            written[canonical(operation.key), value].append(operation)
    watchers = _events_by_watcher(history)
    reference: dict[Hashable, list[Event]] = {}
    unique_writes = _written_once(written) if complete else {}
    count = longest = 0
    for events in watchers:
        count += len(events)
        longest = max(longest, len(events))
        anomaly = _decreasing_revision(events)
        for key, of_key in _by_key(events).items():
            anomaly = anomaly or _invalid_event(of_key, written) or _out_of_order(of_key, written)
            anomaly = anomaly or _disagree(reference.setdefault(key, of_key), of_key, written)
            if complete:
                anomaly = anomaly or _missed(key, of_key, written, unique_writes.get(key, ()))
        if anomaly is not None:
            reason, proof = anomaly
            delivery = [o.index for o in proof if o.f in _WATCHES]
            symptom = DUPLICATED if isinstance(anomaly, _Duplicate) else ""
            return violated(
                wanted, reason, proof, culprits={delivery[-1]}, mark="wrong", symptom=symptom
            )
    if not count:
        return inconclusive(wanted, "no watcher received an event")
    if longest < 2:
        return inconclusive(wanted, "no watcher received two events, so no order could be checked")
    if complete and (undelivered := _undelivered_write(history, unique_writes)):
        return inconclusive(wanted, undelivered)
    counted = f"{plural(count, 'event')} received by {plural(len(watchers), 'watcher')}"
    return passed(wanted, f"{counted} match the writes", events=count)


def _events_by_watcher(history: History) -> list[list[Event]]:
    return [[*_events(poll) for poll in polls] for polls in _polls(history).values()]


def _polls(history: History) -> Mapping[int, list[Operation]]:
    """Return the successful polls of each watcher, in order."""
    found: dict[int, list[Operation]] = defaultdict(list)
    watches = [o for o in history if o.f in _WATCHES and o.outcome is Outcome.OK]
    for operation in sorted(watches, key=invocation):
        found[operation.process].append(operation)
    return found


def _events(operation: Operation) -> Iterator[Event]:
    found = operation.value
    listed = found if isinstance(found, (list, tuple)) else () if found is None else (found,)
    for event in listed:
        if not isinstance(event, Mapping):
            yield Event(canonical(operation.key), canonical(event), None, operation)
            continue
        revision = number(canonical(event.get("revision")))
        numbered = event.get("revision") is not None and not isnan(revision)
        key = canonical(event.get("key", operation.key))
        value = canonical(event.get("value"))
        yield Event(key, value, revision if numbered else None, operation)


def _by_key(events: Sequence[Event]) -> dict[Hashable, list[Event]]:
    found: dict[Hashable, list[Event]] = defaultdict(list)
    for event in events:
        found[event.key].append(event)
    return found


def _decreasing_revision(events: Sequence[Event]) -> Anomaly | None:
    """Find a decreasing revision. Equal ones are valid, because one revision may change several
    keys.
    """
    newest: Event | None = None
    for event in events:
        if event.revision is None:
            continue
        if newest is not None and newest.revision is not None and event.revision < newest.revision:
            late, early = number_text(event.revision), number_text(newest.revision)
            reason = f"revision {late} was delivered after {early}"
            return reason, [newest.delivery, event.delivery]
        newest = event
    return None


def _write_of(event: Event, written: _Written) -> Operation | None:
    """Return the only write of an event's value."""
    writes = written.get((event.key, event.value), ())
    return writes[0] if len(writes) == 1 else None


def _invalid_event(events: Sequence[Event], written: _Written) -> Anomaly | None:
    seen: dict[Hashable, Event] = {}
    for event in events:
        named = f"{value_text(event.key)} = {value_text(event.value)}"
        writes = written.get((event.key, event.value), ())
        possible = [write for write in writes if write.outcome is not Outcome.FAIL]
        if not possible:
            cause = "its write was reported as failed" if writes else "no client wrote it"
            return f"{named} was delivered, but {cause}", [*writes, event.delivery]
        if all(precedes(event.delivery, write) for write in possible):
            return f"{named} was delivered before it was written", [event.delivery, *possible]
        first_delivery = seen.setdefault(event.value, event)
        if len(writes) == 1 and first_delivery is not event:
            proof = [possible[0], first_delivery.delivery, event.delivery]
            return _Duplicate(f"{named} was delivered twice", proof)
    return None


def _out_of_order(events: Sequence[Event], written: _Written) -> Anomaly | None:
    latest: tuple[Operation, Event] | None = None
    for event in events:
        write = _write_of(event, written)
        if write is None:
            continue
        if latest is not None and precedes(write, latest[0]):
            earlier, later = value_text(event.value), value_text(latest[1].value)
            watcher = f"the watcher on client {event.delivery.process}"
            reason = f"{watcher} received {earlier} after {later}, which was written later"
            return reason, [write, latest[0], latest[1].delivery, event.delivery]
        if latest is None or invocation(write) > invocation(latest[0]):
            latest = (write, event)
    return None


def _disagree(one: Sequence[Event], other: Sequence[Event], written: _Written) -> Anomaly | None:
    place = {e.value: n for n, e in enumerate(one) if _write_of(e, written) is not None}
    before: Event | None = None
    for event in other:
        if event.value not in place:
            continue
        if before is not None and place[event.value] < place[before.value]:
            first, second = value_text(before.value), value_text(event.value)
            reason = (
                f"one watcher received {first} before {second}, and another in the opposite order"
            )
            proof = [before.delivery, event.delivery]
            proof += [one[place[value]].delivery for value in (event.value, before.value)]
            return reason, proof
        before = event
    return None


def _written_once(written: _Written) -> dict[Hashable, list[tuple[Hashable, Operation]]]:
    """Return the acknowledged writes of unique values, by key."""
    found: dict[Hashable, list[tuple[Hashable, Operation]]] = defaultdict(list)
    for (key, value), writes in written.items():
        if len(writes) == 1 and writes[0].outcome is Outcome.OK:
            found[key].append((value, writes[0]))
    return found


def _missed(
    key: Hashable,
    events: Sequence[Event],
    written: _Written,
    unique_writes: Sequence[tuple[Hashable, Operation]],
) -> Anomaly | None:
    delivery = [(w, e) for e in events if (w := _write_of(e, written)) is not None]
    if len(delivery) < 2:
        return None
    first = min(delivery, key=lambda pair: completion(pair[0]))
    last = max(delivery, key=lambda pair: invocation(pair[0]))
    values = {event.value for event in events}
    for value, write in unique_writes:
        if value not in values and precedes(first[0], write) and precedes(write, last[0]):
            watcher = f"the watcher on client {first[1].delivery.process}"
            reason = f"{value_text(key)} = {value_text(value)} was never delivered to {watcher}"
            return reason, [first[0], write, last[0], first[1].delivery, last[1].delivery]
    return None


def _undelivered_write(
    history: History, unique_writes: Mapping[Hashable, Sequence[tuple[Hashable, Operation]]]
) -> str:
    """Describe a write that a watcher never received despite polling, or return an empty string.

    Events may be delayed, so this is not a violation, but it prevents a pass.
    """
    for process, polls in _polls(history).items():
        delivery = {(event.key, event.value) for poll in polls for event in _events(poll)}
        poll_starts = [invocation(poll) for poll in polls]
        named = {canonical(poll.key) for poll in polls if poll.args}
        for key, writes in unique_writes.items():
            if named and key not in named | {k for k, _ in delivery}:
                continue
            known = [completion(write) for value, write in writes if (key, value) in delivery]
            since = max(known, default=completion(polls[0]))
            for value, write in writes:
                later_polls = len(poll_starts) - bisect_right(poll_starts, completion(write))
                if (
                    (key, value) not in delivery
                    and invocation(write) > since
                    and later_polls >= _MAX_POLLS
                ):
                    event_text = f"{value_text(key)} = {value_text(value)}"
                    return (
                        f"the watcher on client {process} did not receive {event_text}, although "
                        f"it polled {later_polls} times after that write: it may lag, or the event "
                        "may be lost"
                    )
    return ""
