"""Custom models: partitioning by key, initial states and time limits."""

import time
from typing import Any

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.history import Operation, Result, Verdict
from planc_vocabulary.operation_semantics import parse_meaning
from support.histories import history, op


def run_check(model: Any, *operations: Operation, budget: Budget | None = None) -> Verdict:
    return HISTORY_CHECKS["linearizable"](
        history(*operations), options={"model": model}, budget=budget or Budget()
    )


def room(guest: Any, operation: Any) -> Any:
    """Model a room that is free or has one guest."""
    if operation.f == "enter":
        return operation.args[1] if guest is None else NotImplemented
    return None if guest is not None else NotImplemented


def enter(number: int, room_: str, guest: str) -> Operation:
    means = parse_meaning("enter(key, value)")
    return op(number, "enter", room_, guest, at=(number, number + 0.5), means=means)


def test_two_keys_are_two_objects() -> None:
    assert run_check(room, enter(0, "a", "ann"), enter(1, "b", "bob")).result is Result.PASSED
    verdict = run_check(room, enter(0, "a", "ann"), enter(1, "b", "bob"), enter(2, "a", "cid"))
    assert verdict.result is Result.FAILED
    assert verdict.data["operations"] == [0, 2]


def test_the_declared_meaning_locates_the_key() -> None:
    means = parse_meaning("enter(value, key)")
    entered = [op(n, "enter", "ann", f"room {n}", at=(n, n + 0.5), means=means) for n in (1, 2)]

    def swapped(guest: Any, operation: Any) -> Any:
        return operation.args[0] if guest is None else NotImplemented

    assert run_check(swapped, *entered).result is Result.PASSED


def test_one_operation_without_a_key_makes_all_of_it_one_object() -> None:
    def total(count: Any, operation: Any) -> Any:
        if operation.f == "sum":
            return count if operation.value == count else NotImplemented
        return (count or 0) + 1

    counted = [op(n, "write", f"k{n}", 1, at=(n, n + 0.5)) for n in (1, 2)]
    assert run_check(total, *counted, op(3, "sum", at=(3, 4), value=2)).result is Result.PASSED


def test_an_initial_state_may_be_a_list_or_a_record() -> None:
    def same(state: Any, operation: Any) -> Any:
        return state if state in ((1, 2), (("a", 1),)) else NotImplemented

    for first in ([1, 2], {"a": 1}):
        verdict = HISTORY_CHECKS["linearizable"](
            history(op(0, "look", at=(0, 1))),
            options={"model": same, "initial": first},
            budget=Budget(),
        )
        assert verdict.result is Result.PASSED


def test_the_time_limit_includes_shrinking() -> None:
    """All calls overlap, and each step of the model is slow."""
    spent: list[float] = []

    def slow(state: Any, operation: Any) -> Any:
        spent.append(time.perf_counter())
        time.sleep(0.001)
        held = state or frozenset()
        if operation.f == "look":
            return NotImplemented
        return held | {operation.args[0]}

    takes = [op(n, "take", n, at=(0, 10 + n)) for n in range(14)]
    budget = Budget(states=10**9, seconds=0.2)
    verdict = run_check(slow, *takes, op(99, "look", at=(30, 31)), budget=budget)
    assert verdict.result is not Result.PASSED
    # The test counts steps instead of seconds: at most 200 fit in 0.2 s on any host.
    assert len(spent) <= 201
