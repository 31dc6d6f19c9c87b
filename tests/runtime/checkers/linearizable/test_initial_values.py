"""Initial values: those that the user declares, and unknown ones that must not cause a false
alarm.
"""

import random
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.linearizable import MODELS
from planc_runtime.history import History, Operation, Outcome, Result, Verdict
from support.histories import Shape, failed, history, op, unknown, valid_history


def run_check(*operations: Operation, **options: Any) -> Verdict:
    return check(history(*operations), **options)


def check(made: History, name: str = "linearizable", **options: Any) -> Verdict:
    return HISTORY_CHECKS[name](made, options=options, budget=Budget())


@pytest.mark.parametrize("name", ["linearizable", "sequential"])
@pytest.mark.parametrize(
    ("first", "found", "wrong"),
    [
        ("0", op(0, "read", "x", at=(0, 1), value=0), 1),
        (7, op(0, "read", "x", at=(0, 1), value="7"), None),
        ([1, 2], op(0, "dequeue", "q", at=(0, 1), value=1), 2),
        ([1, 2], op(0, "pop", "s", at=(0, 1), value=2), 1),
        ([1], op(0, "contains", "s", 1, at=(0, 1), value=True), False),
    ],
)
def test_a_declared_initial_value_must_be_read(
    name: str, first: Any, found: Operation, wrong: Any
) -> None:
    made = history(found)
    assert check(made, name, initial=first).result is Result.PASSED
    other = history(replace(found, value=wrong))
    verdict = check(other, name, initial=first)
    assert verdict.result is Result.FAILED
    assert verdict.data["operations"] == [0]


def test_an_overwritten_initial_value_is_stale() -> None:
    verdict = run_check(
        op(0, "write", "x", 5, at=(0, 1)), op(1, "read", "x", at=(2, 3), value=0), initial=0
    )
    assert verdict.result is Result.FAILED
    assert len(verdict.evidence) == 2


def test_an_empty_read_contradicts_the_initial_value() -> None:
    verdict = run_check(
        op(0, "read", "x", at=(0, 1), value=0), op(1, "read", "x", at=(2, 3)), initial=0
    )
    assert verdict.result is Result.FAILED
    assert "inf" not in verdict.measured + "".join(verdict.evidence)


@pytest.mark.parametrize(
    ("operation", "first", "why"),
    [
        (op(0, "acquire", "l", at=(0, 1)), "me", "a lock takes no initial value"),
        (op(0, "add", "s", 1, at=(0, 1)), 1, "the initial value of a set must be a list"),
        (
            op(0, "increment", "c", at=(0, 1)),
            "many",
            "the initial value of a counter must be a number",
        ),
    ],
)
def test_an_invalid_initial_value_is_rejected(operation: Operation, first: Any, why: str) -> None:
    verdict = run_check(operation, initial=first)
    assert verdict.result is Result.INCONCLUSIVE
    assert verdict.measured.startswith(why)


KINDS = {
    "register": (("read", "write", "cas"), 3),
    "counter": (("read", "increment"), 4),
    "set": (("read", "add", "contains"), [50, 51]),
    "list": (("read", "append"), [50, 51]),
    "queue": (("enqueue", "dequeue"), [50, 51]),
    "stack": (("push", "pop"), [50, 51]),
}


@pytest.mark.parametrize("name", KINDS)
@settings(max_examples=40, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_a_valid_history_continues_from_the_final_state_of_another(name: str, seed: int) -> None:
    """The values inserted before the checked part are its initial state."""
    kinds, first = KINDS[name]
    model = MODELS[name]
    begun: Any = {"register": "3", "counter": 4, "set": frozenset({"50", "51"})}
    started = type("Started", (type(model),), {"initial": begun.get(name, ("50", "51"))})()
    made = valid_history(random.Random(seed), started, Shape(operations=12, kinds=kinds))
    if any(o.outcome is Outcome.OK for o in made):
        assert check(made, model=name, initial=first).result is not Result.FAILED


# --- undeclared initial values ---


REFUSED = {
    "write": failed(0, "write", "x", 1, at=(0, 1), error="500"),
    "increment": failed(0, "increment", "x", at=(0, 1), error="409"),
    "add": failed(0, "add", "x", 1, at=(0, 1), error="409"),
    "append": failed(0, "append", "x", 1, at=(0, 1), error="409"),
}


@pytest.mark.parametrize("refused", REFUSED.values(), ids=list(REFUSED))
@pytest.mark.parametrize("found", [0, 17, None, [], [4, 5], "text"])
def test_a_store_that_acknowledged_no_write_does_not_fail(refused: Operation, found: Any) -> None:
    for change in (refused, replace(refused, outcome=Outcome.UNKNOWN)):
        verdict = run_check(change, op(1, "read", "x", at=(2, 3), value=found))
        assert verdict.result is Result.INCONCLUSIVE, verdict.measured


def test_the_value_of_a_refused_write_is_not_an_initial_value() -> None:
    verdict = run_check(REFUSED["write"], op(1, "read", "x", at=(2, 3), value=1))
    assert verdict.result is Result.FAILED


def test_an_unwritten_value_fails_once_a_write_is_acknowledged() -> None:
    verdict = run_check(
        op(0, "write", "x", 1, at=(0, 1)),
        op(1, "read", "x", at=(2, 3), value=1),
        op(1, "read", "y", at=(4, 5), value=99),
    )
    assert verdict.result is Result.FAILED
    assert verdict.measured.startswith("y never held 99")


def test_an_indeterminate_write_that_appears_and_disappears_is_a_violation() -> None:
    verdict = run_check(
        unknown(0, "write", "x", 1, at=0),
        op(1, "read", "x", at=(2, 3), value=1),
        op(1, "read", "x", at=(4, 5)),
    )
    assert verdict.result is Result.FAILED


def test_a_history_without_a_key_that_is_both_written_and_read_is_inconclusive() -> None:
    verdict = run_check(op(0, "write", "x", 1, at=(0, 1)), op(1, "read", "y", at=(2, 3)))
    assert verdict.result is Result.INCONCLUSIVE
