"""Injected anomalies, verified by brute force or by definition on small histories.

Every anomaly that counts must be a real violation, whether or not the checker detected it.
"""

import random
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice, permutations
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable import MODELS
from planc_runtime.checkers.linearizable.partition import partition_history
from planc_runtime.checkers.realtime_order import precedes
from planc_runtime.checkers.transactions.levels import LEVELS
from planc_runtime.detection_power.anomaly_types import InjectedAnomaly, RecordedRun
from planc_runtime.detection_power.generator_registry import method_of
from planc_runtime.detection_power.measure import detects, generate_anomalies
from planc_runtime.history import History, Operation, Outcome, Result
from support.histories import Shape, number_events, valid_history
from support.isolation import IsolationOracle, scribbled_transactions
from support.oracle import can_be_ordered

SEEDS = st.integers(0, 2**32)
MOST = 12


def injected(
    name: str, made: History, seed: int, **options: Any
) -> Iterator[tuple[InjectedAnomaly, History]]:
    """Yield the anomalies that count: those that are detected or invalid by construction."""
    method = method_of(name, made, options)
    assert method is not None
    recorded = RecordedRun(made.operations, options, random.Random(seed))
    for invention in islice(
        generate_anomalies((*method.generators, *method.otherwise), recorded), MOST
    ):
        latest = {operation.index: operation for operation in invention.operations}
        copy = History([latest[index] for index in sorted(latest)])
        if detects(name, invention, options, Budget(20_000)) or invention.certain:
            yield invention, copy


def orderable(made: History, **options: Any) -> bool:
    objects = partition_history(made, options)
    assert not isinstance(objects, str)
    return all(can_be_ordered(model, calls) for model, calls in objects.values())


KINDS = {
    "register": ("read", "read", "write", "cas", "delete"),
    "set": ("add", "remove", "contains", "read"),
    "list": ("append", "read"),
    "counter": ("increment", "decrement", "read"),
    "queue": ("enqueue", "dequeue"),
    "stack": ("push", "pop"),
    "lock": ("acquire", "release"),
}


@pytest.mark.parametrize("model", KINDS)
@settings(max_examples=60, deadline=None)
@given(seed=SEEDS, values=st.sampled_from([None, 2, 3]), keys=st.integers(0, 2))
def test_counted_anomalies_are_not_linearizable(
    model: str, seed: int, values: int | None, keys: int
) -> None:
    """A history without keys has one unnamed object."""
    shape = Shape(
        operations=10, keys=keys or 1, values=values, unknown=0.1, kinds=KINDS[model], hits=0.5
    )
    made = valid_history(random.Random(seed), MODELS[model], shape)
    number_events(made)
    if not keys:
        made = History([replace(operation, args=operation.args[1:]) for operation in made])
    for invention, copy in injected("linearizable", made, seed):
        assert not orderable(copy, **invention.options), invention


@settings(max_examples=100, deadline=None)
@given(seed=SEEDS, values=st.sampled_from([None, 2, 3]))
def test_a_wrong_read_is_wrong_in_the_whole_history_too(seed: int, values: int | None) -> None:
    shape = Shape(operations=12, keys=2, values=values, unknown=0.1, hits=0.5)
    made = valid_history(random.Random(seed), MODELS["register"], shape)
    for _, copy in injected("linearizable", made, seed):
        wrong = {o.index: o.value for o in copy if o.f == "read"}
        whole = [replace(o, value=wrong.get(o.index, o.value)) for o in made]
        assert not orderable(History(whole))


@settings(max_examples=100, deadline=None)
@given(seed=SEEDS, values=st.sampled_from([None, 2]))
def test_counted_anomalies_are_not_sequentially_consistent(seed: int, values: int | None) -> None:
    shape = Shape(operations=8, values=values, unknown=0.1, kinds=("read", "read", "write"))
    made = valid_history(random.Random(seed), MODELS["register"], shape)
    for _, copy in injected("sequential", made, seed):
        assert not any(
            _keeps_sessions(order) and _explained(order) for order in permutations(copy.operations)
        )


def _keeps_sessions(order: Sequence[Operation]) -> bool:
    latest: dict[int, int] = defaultdict(lambda: -1)
    for operation in order:
        if operation.index < latest[operation.process]:
            return False
        latest[operation.process] = operation.index
    return True


def _explained(order: Sequence[Operation]) -> bool:
    value = None
    for operation in order:
        if operation.f == "read" and canonical(operation.value) != value:
            return False
        value = value if operation.f == "read" else canonical(operation.args[-1])
    return True


GUARANTEES = ("read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads")


@pytest.mark.parametrize("guarantee", GUARANTEES)
@settings(max_examples=60, deadline=None)
@given(seed=SEEDS, values=st.sampled_from([None, None, 4]))
def test_an_injected_session_read_is_older_than_required(
    guarantee: str, seed: int, values: int | None
) -> None:
    shape = Shape(operations=25, keys=2, values=values, unknown=0.05, kinds=("read", "write"))
    made = valid_history(random.Random(seed), MODELS["register"], shape)
    for _, copy in injected(guarantee, made, seed):
        wrong = next(o for o in reversed(copy.operations) if made[o.index].value != o.value)
        writes = [o for o in made if o.f == "write" and o.key == wrong.key]
        writers = [
            o
            for o in writes
            if canonical(o.args[1]) == canonical(wrong.value) and not precedes(wrong, o)
        ]
        demanded = list(_demanded(guarantee, made, wrong))
        assert any(all(precedes(w, version) for w in writers) for version in demanded)


def _demanded(guarantee: str, made: History, read: Operation) -> Iterator[Operation]:
    """Yield the writes that a read must not be older than, as defined by Terry et al."""
    own = _before(made, read)
    if guarantee == "read-your-writes":
        yield from (o for o in own if o.f == "write" and o.key == read.key)
    elif guarantee == "monotonic-reads":
        yield from (w for o in own if o.key == read.key for w in _seen(made, o))
    else:
        for write in (w for o in own for w in _seen(made, o)):
            earlier = [o for o in _before(made, write) if o.key == read.key]
            if guarantee == "monotonic-writes":
                yield from (o for o in earlier if o.f == "write")
            else:
                yield from (w for o in earlier for w in _seen(made, o))


def _before(made: History, operation: Operation) -> list[Operation]:
    session = [o for o in made if o.process == operation.process and o.outcome is Outcome.OK]
    return [o for o in session if o.index < operation.index]


def _seen(made: History, read: Operation) -> list[Operation]:
    if read.f != "read":
        return []
    writes = [o for o in made if o.f == "write" and o.key == read.key]
    return [o for o in writes if canonical(o.args[1]) == canonical(read.value)]


@pytest.mark.parametrize("level", LEVELS)
@settings(max_examples=60, deadline=None)
@given(seed=SEEDS, lists=st.booleans())
def test_counted_anomalies_violate_their_isolation_level(
    level: str, seed: int, lists: bool
) -> None:
    made = scribbled_transactions(random.Random(seed), lists=lists)
    if HISTORY_CHECKS[level](made, options={}, budget=Budget()).result is Result.PASSED:
        for _, copy in injected(level, made, seed):
            assert not IsolationOracle(History([*map(_comparable, copy)]), lists=lists).allows(
                level
            )


def _comparable(operation: Operation) -> Operation:
    """Return a transaction with its values as strings, as checkers compare them."""
    asked = [[f, key, canonical(value)] for f, key, value in operation.args[0]]
    found = [[f, key, canonical(value)] for f, key, value in operation.value or ()]
    return replace(operation, args=(asked,), value=found or None)
