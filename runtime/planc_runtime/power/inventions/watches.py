"""Watch anomalies: events that are reordered, duplicated or missing."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.checkers.order import invocation
from planc_runtime.checkers.values import canonical
from planc_runtime.history import Operation, Outcome
from planc_runtime.power.invention import Invention, Recorded
from planc_runtime.power.objects import by, in_turn, shuffled

WATCHES = frozenset({"watch"})
WRITES = frozenset({"write", "append", "add", "cas", "delete"})


@dataclass(frozen=True, slots=True)
class _Told:
    event: Any
    """The event as the watcher received it."""
    look: Operation

    @property
    def key(self) -> Hashable:
        named = isinstance(self.event, Mapping) and "key" in self.event
        return canonical(self.event["key"] if named else self.look.key)

    @property
    def value(self) -> Hashable:
        return canonical(self.event.get("value") if isinstance(self.event, Mapping) else self.event)


def disordered_events(recorded: Recorded) -> Iterator[Invention]:
    """Make a watcher alternately receive two events in reverse order and one event twice."""
    for number, (writes, told) in enumerate(_runs(recorded, 2)):
        one, other = told
        if number % 2:
            yield Invention("events told twice", [*writes, _look([one, one, other])], certain=False)
        else:
            yield Invention("events out of order", [*writes, _look([other, one])], certain=False)


def missing_events(recorded: Recorded) -> Iterator[Invention]:
    """Make a watcher miss the event between two others."""
    for writes, (first, _, last) in _runs(recorded, 3):
        yield Invention("missing events", [*writes, _look([first, last])], certain=False)


def _runs(recorded: Recorded, length: int) -> Iterator[tuple[list[Operation], Sequence[_Told]]]:
    """Yield runs of consecutive events of one watcher and key, with their writes."""
    written = by(
        (o for o in recorded.operations if o.f in WRITES and o.args),
        lambda o: (canonical(o.key), None if o.f == "delete" else canonical(o.args[-1])),
    )
    looks = [o for o in recorded.operations if o.f in WATCHES and o.outcome is Outcome.OK]
    told = [each for look in sorted(looks, key=invocation) for each in _events(look)]
    of_key: dict[Hashable, list[_Told]] = {}
    for each in told:
        of_key.setdefault((each.look.process, each.key), []).append(each)

    def of(events: Sequence[_Told]) -> Iterator[tuple[list[Operation], Sequence[_Told]]]:
        for start in shuffled(range(len(events) - length + 1), recorded.rng):
            run = events[start : start + length]
            yield [w for each in run for w in written.get((each.key, each.value), ())], run

    return in_turn(map(of, shuffled(list(of_key.values()), recorded.rng)))


def _events(look: Operation) -> Iterator[_Told]:
    found = look.value
    listed = found if isinstance(found, (list, tuple)) else () if found is None else (found,)
    return (_Told(event, look) for event in listed)


def _look(told: Sequence[_Told]) -> Operation:
    """Return a single poll that delivers the given events, at the time of the last of them."""
    last = max((each.look for each in told), key=invocation)
    return replace(last, value=[each.event for each in told])
