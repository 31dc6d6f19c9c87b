"""Generators that inject reordered, duplicated and missing watch events into a history."""

from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.realtime_order import invocation
from planc_runtime.detection_power.anomaly_types import InjectedAnomaly, RecordedRun
from planc_runtime.detection_power.history_sampling import group_by, round_robin, shuffled
from planc_runtime.history import Operation, Outcome

WATCHES = frozenset({"watch"})
WRITES = frozenset({"write", "append", "add", "cas", "delete"})


@dataclass(frozen=True, slots=True)
class _Delivery:
    event: Any
    """The event as the watcher received it."""
    poll: Operation

    @property
    def key(self) -> Hashable:
        named = isinstance(self.event, Mapping) and "key" in self.event
        return canonical(self.event["key"] if named else self.poll.key)

    @property
    def value(self) -> Hashable:
        return canonical(self.event.get("value") if isinstance(self.event, Mapping) else self.event)


def disordered_events(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a watcher alternately receive two events in reverse order and one event twice."""
    for number, (writes, deliveries) in enumerate(_runs(recorded, 2)):
        one, other = deliveries
        if number % 2:
            yield InjectedAnomaly(
                "events told twice", [*writes, _poll([one, one, other])], certain=False
            )
        else:
            yield InjectedAnomaly(
                "events out of order", [*writes, _poll([other, one])], certain=False
            )


def missing_events(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a watcher miss the event between two others."""
    for writes, (first, _, last) in _runs(recorded, 3):
        yield InjectedAnomaly("missing events", [*writes, _poll([first, last])], certain=False)


def _runs(
    recorded: RecordedRun, length: int
) -> Iterator[tuple[list[Operation], Sequence[_Delivery]]]:
    """Yield runs of consecutive events of one watcher and key, with their writes."""
    written = group_by(
        (o for o in recorded.operations if o.f in WRITES and o.args),
        lambda o: (canonical(o.key), None if o.f == "delete" else canonical(o.args[-1])),
    )
    polls = [o for o in recorded.operations if o.f in WATCHES and o.outcome is Outcome.OK]
    deliveries = [*_events(poll) for poll in sorted(polls, key=invocation)]
    of_key: dict[Hashable, list[_Delivery]] = {}
    for each in deliveries:
        of_key.setdefault((each.poll.process, each.key), []).append(each)

    def of(events: Sequence[_Delivery]) -> Iterator[tuple[list[Operation], Sequence[_Delivery]]]:
        for start in shuffled(range(len(events) - length + 1), recorded.rng):
            run = events[start : start + length]
            yield [*written.get((each.key, each.value), ()) for each in run], run

    return round_robin(map(of, shuffled(list(of_key.values()), recorded.rng)))


def _events(poll: Operation) -> Iterator[_Delivery]:
    found = poll.value
    listed = found if isinstance(found, (list, tuple)) else () if found is None else (found,)
    return (_Delivery(event, poll) for event in listed)


def _poll(deliveries: Sequence[_Delivery]) -> Operation:
    """Return a single poll that delivers the given events, at the time of the last of them."""
    last = max((each.poll for each in deliveries), key=invocation)
    return replace(last, value=[each.event for each in deliveries])
