"""The algorithms for queues and stacks with unique values, compared with a brute-force oracle."""

import random
from collections.abc import Callable, Sequence
from dataclasses import replace

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.linearizable import MODELS
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.result import CheckResult, Linearizable, Violation
from planc_runtime.checkers.linearizable.unique_values import indeterminate_pops
from planc_runtime.checkers.linearizable.unique_values.queue import check_unique_messages
from planc_runtime.checkers.linearizable.unique_values.stack import check_unique_pushes
from planc_runtime.history import Operation, Outcome, Result, Verdict
from support.histories import Shape, history, op, unknown, valid_history
from support.oracle import calls_of, can_be_ordered, scribbled

WORDS = {"queue": ("enqueue", "dequeue"), "stack": ("push", "pop")}
Method = Callable[[str, Sequence[Call]], CheckResult | None]
METHODS: dict[str, Method] = {"queue": check_unique_messages, "stack": check_unique_pushes}


def run_check(*operations: Operation) -> Verdict:
    made = history(*operations)
    return HISTORY_CHECKS["linearizable"](made, options={}, budget=Budget())


def checked(name: str, operations: Sequence[Operation]) -> CheckResult | None:
    return METHODS[name]("it", calls_of(MODELS[name], operations))


@pytest.mark.parametrize("name", WORDS)
@settings(max_examples=40, deadline=None)
@given(seed=st.integers(0, 2**32), most=st.integers(2, 7))
def test_small_histories_agree_with_brute_force(name: str, seed: int, most: int) -> None:
    """Each seed gives twenty histories, because drawing a seed is slower than checking one."""
    rng = random.Random(seed)
    for _ in range(20):
        operations = scribbled(rng, WORDS[name][:1], WORDS[name][1:], most)
        calls = calls_of(MODELS[name], operations)
        if calls:
            _compare(name, calls)


def _compare(name: str, calls: Sequence[Call]) -> None:
    answer = METHODS[name]("it", calls)
    is_valid = can_be_ordered(MODELS[name], calls)
    if answer is None:
        assert name == "stack"
        assert any(call.f == "pop" and not call.certain for call in calls)
    else:
        assert isinstance(answer, Linearizable) == is_valid
    if isinstance(answer, Violation):
        assert not can_be_ordered(MODELS[name], answer.calls), "the evidence proves it"


@settings(max_examples=30, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_a_stack_counterexample_is_minimal(seed: int) -> None:
    answer = _tangle(random.Random(seed))
    for value in {call.args[0] for call in answer.calls if call.f == "push"}:
        lesser = [call for call in answer.calls if value not in (*call.args, call.value)]
        assert can_be_ordered(MODELS["stack"], lesser)


def _tangle(rng: random.Random) -> Violation:
    for _ in range(200):
        operations = scribbled(rng, ["push"], ["pop"], 10)
        answer = checked("stack", [o for o in operations if o.outcome is Outcome.OK])
        if isinstance(answer, Violation) and "pushed" in answer.reason:
            return answer
    pytest.fail("no values were tangled")


@pytest.mark.parametrize("name", WORDS)
@pytest.mark.parametrize("lost", [0.0, 0.05, 0.3])
@settings(max_examples=10, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_long_valid_histories_need_no_search(name: str, lost: float, seed: int) -> None:
    shape = Shape(processes=8, operations=300, unknown=lost, kinds=WORDS[name])
    answer = checked(name, list(valid_history(random.Random(seed), MODELS[name], shape)))
    assert isinstance(answer, Linearizable) or (answer is None and name == "stack" and lost)


def test_values_popped_in_the_order_of_their_pushes_are_not_from_a_stack() -> None:
    verdict = run_check(
        op(1, "push", "s", "a", at=(0, 1)),
        op(1, "push", "s", "b", at=(2, 3)),
        op(2, "pop", "s", at=(4, 5), value="a"),
        op(2, "pop", "s", at=(6, 7), value="b"),
    )
    assert verdict.result is Result.FAILED
    assert verdict.measured.startswith("a was popped before b, which had been pushed on top of it")
    assert len(verdict.evidence) == 4


def test_a_stack_cannot_pop_a_value_below_the_top() -> None:
    verdict = run_check(
        op(1, "push", "s", "a", at=(0, 1)),
        op(1, "push", "s", "b", at=(2, 3)),
        op(2, "pop", "s", at=(4, 5), value="a"),
    )
    assert verdict.result is Result.FAILED
    assert "a was popped although b, which was never popped" in verdict.measured


def test_three_values_of_which_each_two_could_be_nested_but_not_all_three() -> None:
    """Each pair can be nested, but one value must be at the bottom, and none can.

    b is popped before c, c is pushed after a, and a is popped before c.
    """
    operations = [
        op(1, "push", "s", "a", at=(1, 2)),
        op(2, "push", "s", "b", at=(0, 3)),
        op(3, "push", "s", "c", at=(2.5, 5)),
        op(1, "pop", "s", at=(4, 8), value="a"),
        op(2, "pop", "s", at=(9, 12), value="b"),
        op(3, "pop", "s", at=(13, 14), value="c"),
    ]
    verdict = run_check(*operations)
    assert verdict.result is Result.FAILED
    assert verdict.measured.startswith("s always held at least one of a, b and c")
    for absent in "abc":
        rest = [o for o in operations if absent not in (o.value, *o.args)]
        assert run_check(*rest).result is Result.PASSED


@pytest.mark.parametrize(
    ("begun", "expected"), [(3, Result.PASSED), (5, Result.PASSED), (5.1, Result.FAILED)]
)
def test_an_indeterminate_pop_can_take_the_top_only_after_its_invocation(
    begun: float, expected: Result
) -> None:
    verdict = run_check(
        op(1, "push", "s", "a", at=(0, 1)),
        op(1, "push", "s", "b", at=(2, 3)),
        unknown(3, "pop", "s", at=begun),
        op(2, "pop", "s", at=(4, 5), value="a"),
    )
    assert verdict.result is expected
    if expected is Result.FAILED:
        assert verdict.measured.startswith(
            "b never came out of s, but values pushed earlier did, "
            "and no other client had tried to remove a value by then"
        )


@pytest.mark.parametrize(
    ("begun", "expected"), [(3, Result.PASSED), (5, Result.PASSED), (5.1, Result.FAILED)]
)
def test_an_indeterminate_dequeue_can_take_a_message_only_after_its_invocation(
    begun: float, expected: Result
) -> None:
    verdict = run_check(
        op(1, "enqueue", "q", "a", at=(0, 1)),
        op(1, "enqueue", "q", "b", at=(2, 3)),
        unknown(3, "dequeue", "q", at=begun),
        op(2, "dequeue", "q", at=(4, 5), value="b"),
    )
    assert verdict.result is expected
    if expected is Result.FAILED:
        assert verdict.measured.startswith(
            "a never came out of q, but b did, which was enqueued later, "
            "and no other client had tried to remove a value by then"
        )


@pytest.mark.parametrize(("put", "take"), WORDS.values())
def test_one_indeterminate_take_cannot_take_two_values(put: str, take: str) -> None:
    verdict = run_check(
        op(1, put, "c", "a", at=(0, 1)),
        op(1, put, "c", "b", at=(2, 3)),
        unknown(3, take, "c", at=1),
        op(2, take, "c", at=(4, 5), value=None),
    )
    assert verdict.result is Result.FAILED
    assert f"a {take} found nothing in c, which was not empty: a and b never came out" in (
        verdict.measured
    )
    assert f"only 1 {take} of unknown outcome had begun by then" in verdict.measured
    assert verdict.evidence[-1] == f"client 2 {take}(c) = nothing from 4.000 to 5.000 s"


def test_a_message_may_be_taken_unseen_during_an_empty_dequeue() -> None:
    """The valid time for the empty dequeue depends on when the indeterminate one began."""
    verdict = run_check(
        op(1, "enqueue", "q", "a", at=(0, 1)),
        op(2, "dequeue", "q", at=(2, 8), value=None),
        unknown(3, "dequeue", "q", at=5),
    )
    assert verdict.result is Result.PASSED


@pytest.mark.parametrize("name", WORDS)
def test_many_indeterminate_takes_and_puts_need_no_search(name: str) -> None:
    """No timing is needed: a search over this many calls would exhaust its budget immediately."""
    put, take = WORDS[name]
    count = 3_000
    operations = [
        *(op(1, put, "c", n, at=(n, n + 0.5)) for n in range(count)),
        *(unknown(10 + n, put, "c", count + n, at=n) for n in range(count)),
        *(unknown(10 + n, take, "c", at=n) for n in range(count)),
        op(2, take, "c", at=(count, count + 1), value=None),
    ]
    made = history(*operations)
    verdict = HISTORY_CHECKS["linearizable"](made, options={}, budget=Budget(0))
    assert verdict.result is Result.PASSED


@pytest.mark.parametrize("name", WORDS)
@settings(max_examples=15, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_an_unwritten_value_a_dropped_write_or_an_early_take_fails(name: str, seed: int) -> None:
    rng = random.Random(seed)
    made = valid_history(rng, MODELS[name], Shape(operations=60, unknown=0.1, kinds=WORDS[name]))
    taken = [o for o in made if o.outcome is Outcome.OK and o.value is not None]
    assume(taken)
    victim = rng.choice(taken)
    early = min(o.invoked for o in made) - 1
    damaged = {
        "invented": [replace(o, value=10_000) if o is victim else o for o in made],
        "dropped": [
            replace(o, outcome=Outcome.FAIL) if str(o.args[-1]) == str(victim.value) else o
            for o in made
        ],
        "early": [
            replace(o, invoked=early - 1, completed=early) if o is victim else o for o in made
        ],
        "twice": [
            *made,
            op(99, victim.f, *victim.args, at=(early + 999, early + 1000), value=victim.value),
        ],
    }
    for what, operations in damaged.items():
        verdict = run_check(*(replace(o, index=-1) for o in operations))
        assert verdict.result is Result.FAILED, what


@pytest.mark.parametrize("kinds", ["push pop", "push push pop", "push pop pop"])
def test_indeterminate_pops_of_valid_stacks_are_assigned(kinds: str) -> None:
    """The assignment is a heuristic. The seeds are fixed, because others may need the search."""
    for seed in range(10):
        shape = Shape(processes=10, operations=500, unknown=0.1, kinds=tuple(kinds.split()))
        made = valid_history(random.Random(seed), MODELS["stack"], shape)
        assert isinstance(checked("stack", list(made)), Linearizable)


def test_popped_values_do_not_slow_down_the_deadline_search(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Each value is moved past only the values that are on the stack with it."""
    monkeypatch.setattr(indeterminate_pops, "_MAX_MOVED", 1_000)
    shape = Shape(processes=10, operations=4_000, unknown=0.05, kinds=("push", "pop"))
    made = valid_history(random.Random(1), MODELS["stack"], shape)
    assert isinstance(checked("stack", list(made)), Linearizable)
