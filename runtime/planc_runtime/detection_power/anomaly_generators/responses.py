"""Generators that inject anomalies into a history by replacing the responses of operations.

They cover IDs, balances, replicas and custom models. No rule guarantees that the substituted
response is invalid, so only those that the checker detects are counted.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.realtime_order import was_refused
from planc_runtime.detection_power.anomaly_types import InjectedAnomaly, RecordedRun
from planc_runtime.detection_power.history_sampling import group_by, objects, round_robin, shuffled
from planc_runtime.history import Operation, Outcome
lazy from planc_runtime.detection_power.history_prefixes import ended, prefix_until


def repeated_ids(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make an operation return the same value as another."""
    with_values = [
        o for o in recorded.operations if o.outcome is Outcome.OK and o.value is not None
    ]

    def of(same_name: Sequence[Operation]) -> Iterator[InjectedAnomaly]:
        for operation in shuffled(same_name, recorded.rng):
            other = recorded.rng.choice(same_name)
            if other is not operation:
                duplicates = [other, replace(operation, value=other.value)]
                yield InjectedAnomaly("ids given out twice", duplicates, certain=False)

    return round_robin(map(of, group_by(with_values, lambda o: o.f).values()))


def half_transfers(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a read of all accounts return one balance from a different read."""
    reads = [o for o in recorded.operations if o.outcome is Outcome.OK and _balances(o)]
    for read in shuffled(reads, recorded.rng):
        other = recorded.rng.choice(reads)
        balances, other_balances = _balances(read), _balances(other)
        moved = [
            name
            for name in balances
            if name in other_balances and other_balances[name] != balances[name]
        ]
        if moved:
            name = recorded.rng.choice(moved)
            wrong = replace(read, value=_with_balance(read, name, other_balances[name]))
            yield InjectedAnomaly("half transfers", [other, wrong], certain=False)


def _balances(read: Operation) -> Mapping[Any, Any]:
    found = read.value
    if read.f == "txn":
        steps = found if isinstance(found, (list, tuple)) else ()
        found = [step[2] for step in steps if step[0] in ("r", "read", "get")]
        return dict(enumerate(found)) if len(found) == len(steps) else {}
    if isinstance(found, (list, tuple)):
        return dict(enumerate(found))
    return found if isinstance(found, Mapping) else {}


def _with_balance(read: Operation, name: Any, balance: Any) -> Any:
    if read.f == "txn":
        return [[*s[:2], balance] if place == name else s for place, s in enumerate(read.value)]
    if isinstance(read.value, Mapping):
        return {**read.value, name: balance}
    return [balance if place == name else each for place, each in enumerate(read.value)]


def replicas_behind(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make one node miss the last write to a key."""
    finals = [o for o in recorded.operations if o.f == "final_read" and o.node is not None]

    def of(reads: Sequence[Operation]) -> Iterator[InjectedAnomaly]:
        for read in shuffled(reads, recorded.rng):
            held = read.value
            older = held[:-1] if isinstance(held, (list, tuple)) else None
            yield InjectedAnomaly(
                "replicas left behind",
                [replace(o, value=older) if o is read else o for o in reads],
                certain=False,
            )

    return round_robin(map(of, objects(finals, recorded.rng)))


def swapped_responses(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Swap the responses of two operations with the same name."""
    answered = [same for same in _by_name(recorded) if len({repr(o.value) for o in same}) > 1]
    if answered:
        for _ in recorded.operations:
            one, other = recorded.rng.sample(recorded.rng.choice(answered), 2)
            if canonical(one.value) != canonical(other.value):
                exchanged = [replace(one, value=other.value), replace(other, value=one.value)]
                yield _up_to(recorded, exchanged, "wrong answers")


def swapped_on_one_object(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Swap the responses of two operations on the same object.

    With repeated values and unknown outcomes, hardly any read is invalid by construction, so the
    checker has to decide.
    """

    def of(operations: Sequence[Operation]) -> Iterator[InjectedAnomaly]:
        return swapped_responses(replace(recorded, operations=operations))

    return round_robin(map(of, objects(recorded.operations, recorded.rng)))


def accepted_refusals(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a refused operation succeed, with the result of another operation of the same name."""
    done = {same[0].f: same for same in _by_name(recorded)}
    refused = [o for o in recorded.operations if o.outcome is Outcome.FAIL and o.f in done]
    for operation in shuffled(
        [o for o in refused if o.completed is not None and was_refused(o)], recorded.rng
    ):
        value = recorded.rng.choice(done[operation.f]).value
        accepted = replace(operation, outcome=Outcome.OK, value=value, error=None)
        yield _up_to(recorded, [accepted], "refused operations that succeed")


def _by_name(recorded: RecordedRun) -> list[list[Operation]]:
    done = (o for o in recorded.operations if o.outcome is Outcome.OK)
    return list(group_by(done, lambda operation: operation.f).values())


def _up_to(recorded: RecordedRun, changed: Sequence[Operation], kind: str) -> InjectedAnomaly:
    """Combine modified operations with the prefix of the history up to their completion."""
    known = prefix_until(recorded.operations, max(map(ended, changed)))
    return InjectedAnomaly(kind, [*known, *changed], certain=False)
