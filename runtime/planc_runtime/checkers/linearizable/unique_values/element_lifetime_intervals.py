"""Extraction of each value's insertion and removal times, for checking queues and stacks for
linearizability.

A lifetime has four times: the start and end of the value's put, and the start and end of its take.
The value is definitely in the container from the end of the put to the start of the take. That
interval is the lifetime's *core*. A lifetime without a core may be instantaneous.
"""

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from math import inf
from typing import Any

from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.result import Violation
from planc_runtime.checkers.operation_formatting import value_text
from planc_vocabulary.result_kinds import DUPLICATED

PUT_FROM, PUT_BY, TAKEN_FROM, TAKEN_BY = range(4)

Lifetime = list[float]
"""The four times, of which only the order is meaningful. An event that never occurs is infinite."""


@dataclass(slots=True)
class ContainerHistory:
    """The calls on one queue or stack, grouped into lifetimes."""

    lifetimes: list[Lifetime] = field(default_factory=list)
    puts: list[Call] = field(default_factory=list)
    """The put of each lifetime."""
    takes: list[Call | None] = field(default_factory=list)
    """The take of each lifetime, or None if no call returned the value."""
    empty: list[Call] = field(default_factory=list)
    """The takes that returned nothing."""
    empty_spans: list[tuple[float, float]] = field(default_factory=list)
    """The start and end of each empty take."""
    lost: list[Call] = field(default_factory=list)
    """The indeterminate takes, in order of invocation. Each may have removed one unseen value."""
    unknown_starts: list[float] = field(default_factory=list)
    """The start of each indeterminate take."""

    def name(self, position: int) -> str:
        return value_text(self.puts[position].args[0])

    def position(self, lifetime: Lifetime) -> int:
        return next(place for place, each in enumerate(self.lifetimes) if each is lifetime)

    def calls(self, positions: Iterable[int]) -> list[Call]:
        found = [c for p in positions for c in (self.puts[p], self.takes[p]) if c is not None]
        return list({id(call): call for call in found}.values())


def container_history(
    name: str, calls: Sequence[Call], put: str
) -> ContainerHistory | Violation | None:
    """Group the calls on a container into lifetimes. `put` is the name of its insert operation.

    Return None if a value is None or was put twice, because takes cannot then be matched with puts.
    An indeterminate put counts, with an infinite end, if its value was taken. Otherwise it is
    dropped.
    """
    ordered = sorted(calls, key=lambda call: call.start)
    puts: dict[Hashable, Call] = {}
    for call in ordered:
        if call.f == put:
            if call.args[0] is None or call.args[0] in puts:
                return None
            puts[call.args[0]] = call
    returned: dict[Hashable, Call] = {}
    found = ContainerHistory()
    for call in ordered:
        if call.f == put:
            continue
        if not call.certain:
            found.lost.append(call)
        elif call.value is None:
            found.empty.append(call)
        elif (duplicate := returned.setdefault(call.value, call)) is not call:
            return Violation(
                f"{value_text(call.value)} came out of {name} twice",
                [duplicate, call],
                symptom=DUPLICATED,
            )
    violation = _unexpected_take(name, returned, puts)
    if violation is not None:
        return violation
    for value, call in puts.items():
        if call.certain or value in returned:
            found.puts.append(call)
            found.takes.append(returned.get(value))
    _number(found, ordered)
    return found


def _unexpected_take(
    name: str, returned: dict[Hashable, Call], puts: dict[Hashable, Call]
) -> Violation | None:
    for value, take in returned.items():
        put = puts.get(value)
        if put is None:
            return Violation(
                f"{value_text(value)} came out of {name}, but no client put it in",
                [take],
                unwritten=value,
            )
        if take.end < put.start:
            return Violation(f"{value_text(value)} came out before it was put in", [take, put])
    return None


def _number(found: ContainerHistory, calls: Sequence[Call]) -> None:
    """Replace times with their ranks. Equal times get equal ranks."""
    moments = {call.start for call in calls} | {call.end for call in calls if call.certain}
    number: dict[Any, float] = {moment: place for place, moment in enumerate(sorted(moments))}
    for put, take in zip(found.puts, found.takes, strict=True):
        taken = (number[take.start], number[take.end]) if take is not None else (inf, inf)
        found.lifetimes.append([number[put.start], number.get(put.end, inf), *taken])
    found.empty_spans = [(number[call.start], number[call.end]) for call in found.empty]
    found.unknown_starts = [number[call.start] for call in found.lost]


def covering(lifetimes: Sequence[Lifetime], begin: float, end: float) -> list[int]:
    """Return the fewest lifetimes whose cores cover as much of a span as all cores do."""
    with_core = [
        p
        for p, lifetime in enumerate(lifetimes)
        if lifetime[PUT_BY] < min(lifetime[TAKEN_FROM], end)
    ]
    with_core.sort(key=lambda p: lifetimes[p][PUT_BY])
    chain: list[int] = []
    moment, place, furthest = begin, 0, -1
    while moment <= end:
        while place < len(with_core) and lifetimes[with_core[place]][PUT_BY] < moment:
            if (
                furthest < 0
                or lifetimes[with_core[place]][TAKEN_FROM] > lifetimes[furthest][TAKEN_FROM]
            ):
                furthest = with_core[place]
            place += 1
        if furthest < 0 or lifetimes[furthest][TAKEN_FROM] <= moment:
            if place == len(with_core):
                break
            furthest = with_core[place]
        chain.append(furthest)
        moment = lifetimes[furthest][TAKEN_FROM]
    return chain
