"""The sequential consistency checker, which respects process order and ignores real time."""

import random
from dataclasses import replace
from itertools import permutations

from hypothesis import assume, given, settings
from hypothesis import strategies as st

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.linearizable import ILLEGAL, MODELS
from planc_runtime.checkers.linearizable.vacuous_history_detection import (
    vacuity_reason,
    without_initial_state_reads,
)
from planc_runtime.history import History, Operation, Outcome, Result, Verdict
from support.histories import Shape, history, op, valid_history


def run_check(*operations: Operation, states: int = 100_000) -> Verdict:
    return HISTORY_CHECKS["sequential"](history(*operations), options={}, budget=Budget(states))


def test_a_stale_read_by_another_process_is_allowed() -> None:
    verdict = run_check(
        op(1, "write", "x", 1, at=(0, 1)),
        op(2, "read", "x", at=(2, 3), value=None),
        op(2, "read", "x", at=(4, 5), value=1),
    )
    assert verdict.result is Result.PASSED
    assert verdict.wanted == "sequential"


def test_a_process_must_not_read_an_older_value_again() -> None:
    noise = [op(7, "write", "y", n, at=(n, n + 0.5)) for n in range(5)]
    verdict = run_check(
        *noise,
        op(1, "write", "x", 1, at=(0, 1)),
        op(2, "read", "x", at=(2, 3), value=1),
        op(2, "read", "x", at=(4, 5), value=None),
    )
    assert verdict.result is Result.FAILED
    assert len(verdict.evidence) == 2


def test_sequential_consistency_is_not_local() -> None:
    """Each queue alone can be ordered, both together cannot (Herlihy and Wing, 1990)."""
    operations = (
        op(1, "write", "x", 1, at=(0, 1)),
        op(1, "read", "y", at=(2, 3), value=None),
        op(2, "write", "y", 1, at=(0, 1)),
        op(2, "read", "x", at=(2, 3), value=None),
    )
    assert run_check(*operations).result is Result.FAILED
    for key in "xy":
        assert run_check(*(o for o in operations if o.key == key)).result is Result.PASSED


def test_a_violation_on_one_key_is_found_in_a_history_too_long_to_search() -> None:
    busy = [
        op(process, "write", f"k{process}", turn, at=(turn, turn + 0.5))
        for turn in range(20)
        for process in range(1, 9)
    ]
    back = [
        op(0, "write", "x", 1, at=(30, 31)),
        op(0, "write", "x", 2, at=(32, 33)),
        op(0, "read", "x", at=(34, 35), value=1),
    ]

    verdict = HISTORY_CHECKS["sequential"](history(*busy, *back), options={}, budget=Budget(5000))

    assert verdict.result is Result.FAILED


def test_out_of_budget_is_inconclusive() -> None:
    writes = [op(p, "write", "x", f"{p}{n}", at=(n, n + 0.5)) for p in range(5) for n in range(5)]
    reads = [op(9, "read", "x", at=(20, 21), value="00"), op(9, "read", "x", at=(22, 23))]
    assert run_check(*writes, *reads, states=50).result is Result.INCONCLUSIVE


@settings(max_examples=150, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_the_verdict_agrees_with_brute_force(seed: int) -> None:
    rng = random.Random(seed)
    shape = Shape(operations=6, keys=2, values=2, unknown=0.1)
    made = list(valid_history(rng, MODELS["register"], shape))
    victim = rng.randrange(len(made))
    made[victim] = replace(made[victim], value=rng.choice([None, 0, 1]))
    assume(any(o.outcome is Outcome.OK for o in made))
    if_valid = Result.INCONCLUSIVE if vacuity_reason(history(*made), {}) else Result.PASSED
    expected = if_valid if _orderable(history(*made)) else Result.FAILED
    assume(len(list(without_initial_state_reads(made, made, {}))) == len(made))
    assert run_check(*made).result is expected


def _orderable(made: History) -> bool:
    certain = [o for o in made if o.outcome is Outcome.OK]
    maybe = [o for o in made if o.outcome is Outcome.UNKNOWN and o.f != "read"]
    return any(
        _runs(order)
        for mask in range(1 << len(maybe))
        for order in permutations([*certain, *(o for i, o in enumerate(maybe) if mask & 1 << i)])
    )


def _runs(order: tuple[Operation, ...]) -> bool:
    states: dict[object, object] = {}
    latest: dict[int, int] = {}
    for operation in order:
        if operation.index < latest.get(operation.process, -1):
            return False
        latest[operation.process] = operation.index
        known = MODELS["register"].call(operation)
        assert known is not None
        after = MODELS["register"].step(states.get(known[0]), known[1])
        if after is ILLEGAL:
            return False
        states[known[0]] = after
    return True
