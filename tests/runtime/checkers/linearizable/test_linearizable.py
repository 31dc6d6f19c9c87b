"""The linearizability checker, compared with a brute-force oracle and run on corrupted
histories.
"""

import random
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.linearizable import MODELS
from planc_runtime.checkers.linearizable.fastpath.opcodes import NotApplicable
from planc_runtime.checkers.linearizable.fastpath.registers import in_python, with_numpy
from planc_runtime.checkers.linearizable.minimize import cut_after, smallest_violation
from planc_runtime.checkers.linearizable.result import Linearizable
from planc_runtime.checkers.linearizable.search.call_preprocessing import PreparedCalls
from planc_runtime.checkers.linearizable.search.depth_first import CacheWidth, DepthFirstSearch
from planc_runtime.checkers.linearizable.search.search import search
from planc_runtime.checkers.linearizable.unique_values.queue import check_unique_messages
from planc_runtime.checkers.linearizable.unique_values.register import check_unique_values
from planc_runtime.checkers.linearizable.vacuous_history_detection import (
    vacuity_reason,
    without_initial_state_reads,
)
from planc_runtime.history import History, Operation, Outcome, Result, Verdict
from support.histories import (
    Shape,
    brute_force,
    failed,
    history,
    number_events,
    op,
    unknown,
    valid_history,
)

KINDS = {
    "register": ("read", "read", "write", "cas"),
    "set": ("read", "add", "remove", "contains"),
    "counter": ("read", "increment"),
    "queue": ("enqueue", "dequeue"),
    "stack": ("push", "pop"),
    "lock": ("acquire", "release"),
    "list": ("append", "read"),
}


def run_check(given_history: History, **options: Any) -> Verdict:
    return HISTORY_CHECKS["linearizable"](given_history, options=options, budget=Budget())


def test_a_sequential_history_passes() -> None:
    verdict = run_check(
        history(
            op(0, "write", "x", 1, at=(0, 1)),
            op(1, "read", "x", at=(2, 3), value="1"),
            op(0, "cas", "x", 1, 2, at=(4, 5)),
            op(1, "read", "x", at=(6, 7), value=2),
        )
    )
    assert verdict.result is Result.PASSED
    assert verdict.measured == "4 operations on 1 register can be ordered"


def test_a_stale_read_fails_with_the_three_operations_that_matter() -> None:
    noise = [op(5, "write", "y", n, at=(n, n + 0.5)) for n in range(20)]
    verdict = run_check(
        history(
            *noise,
            op(1, "write", "x", 7, at=(1.0, 2.0)),
            op(2, "write", "x", 9, at=(3.0, 3.9)),
            op(3, "read", "x", at=(4.12, 4.125), value=7),
            op(4, "read", "x", at=(4.2, 5), value=9),
        )
    )
    assert verdict.result is Result.FAILED
    assert list(verdict.evidence) == [
        "client 1 wrote x = 7 from 1.000 to 2.000 s",
        "client 2 wrote x = 9 from 3.000 to 3.900 s",
        "client 3 read x = 7 from 4.120 to 4.125 s",
    ]
    assert verdict.measured == (
        "client 3 read x = 7 although client 2 had written x = 9, "
        "acknowledged 220 ms before the read began"
    )


@pytest.mark.parametrize("happened", [True, False])
def test_a_write_of_unknown_outcome_may_take_effect_at_any_later_time_or_never(
    happened: bool,
) -> None:
    verdict = run_check(
        history(
            unknown(1, "write", "x", 1, at=0, until=5),
            op(2, "write", "x", 2, at=(10, 11)),
            op(3, "read", "x", at=(20, 21), value=2),
            op(4, "read", "x", at=(30, 31), value=1 if happened else 2),
        )
    )
    assert verdict.result is Result.PASSED


def test_an_unknown_write_that_was_seen_cannot_be_unseen() -> None:
    verdict = run_check(
        history(
            op(2, "write", "x", 2, at=(0, 1)),
            unknown(1, "write", "x", 1, at=2),
            op(3, "read", "x", at=(20, 21), value=1),
            op(4, "read", "x", at=(30, 31), value=2),
        )
    )
    assert verdict.result is Result.FAILED


def test_a_value_may_come_from_one_unknown_write_so_that_another_is_left_for_later() -> None:
    """The search uses the first two for the read of 1, and then lacks the first for the read of
    2.
    """
    verdict = run_check(
        history(
            unknown(1, "write", "x", 2, at=0),
            unknown(2, "cas", "x", 2, 1, at=0.1),
            unknown(3, "write", "x", 1, at=0.2),
            op(4, "read", "x", at=(1, 2), value=1),
            op(4, "write", "x", 9, at=(3, 4)),
            op(4, "read", "x", at=(5, 6), value=2),
        )
    )
    assert verdict.result is Result.PASSED


@pytest.mark.parametrize(("begun", "expected"), [(3, Result.PASSED), (7, Result.FAILED)])
def test_only_an_already_invoked_dequeue_may_have_taken_a_message_unseen(
    begun: float, expected: Result
) -> None:
    verdict = run_check(
        history(
            op(1, "enqueue", "q", 1, at=(0, 1)),
            op(1, "enqueue", "q", 2, at=(2, 3)),
            unknown(3, "dequeue", "q", at=begun),
            op(2, "dequeue", "q", at=(4, 5), value=2),
        )
    )
    assert verdict.result is expected


def test_a_counterexample_does_not_use_a_response_that_arrived_later() -> None:
    """The failing read returns while a dequeue is pending whose message is enqueued later."""
    model = MODELS["queue"]
    operations = (
        op(1, "dequeue", "q", at=(0, 9), value=5),
        op(2, "dequeue", "q", at=(1, 2), value=7),
        op(3, "enqueue", "q", 5, at=(3, 4)),
    )
    calls = [known[1] for o in operations if (known := model.call(o)) is not None]
    kept = cut_after(model, calls, calls[1])
    assert [(call.operation.process, call.certain, call.answered) for call in kept] == [
        (1, False, True),
        (2, True, True),
    ]


def test_a_failed_write_did_not_happen() -> None:
    verdict = run_check(
        history(
            failed(1, "write", "x", 1, at=(0, 1), error="connection refused"),
            op(3, "read", "x", at=(20, 21), value=1),
        )
    )
    assert verdict.result is Result.FAILED
    assert "its write was reported as failed" in verdict.measured


def test_events_of_one_instant_keep_the_order_in_which_they_were_recorded() -> None:
    recorded = History()
    write = recorded.begin(op(0, "write", "x", 1, at=(0, None), outcome=Outcome.UNKNOWN))
    write.completed, write.outcome = 5.0, Outcome.OK
    recorded.end(write)
    read = recorded.begin(op(0, "read", "x", at=(5.0, None), outcome=Outcome.UNKNOWN))
    read.completed, read.outcome = 5.0, Outcome.OK
    recorded.end(read)
    assert run_check(recorded).result is Result.FAILED


def test_without_that_order_they_count_as_concurrent() -> None:
    verdict = run_check(
        history(op(0, "write", "x", 1, at=(0, 5)), op(1, "read", "x", at=(5, 6), value=None))
    )
    assert verdict.result is not Result.FAILED


def test_two_cas_that_found_the_same_value_fail() -> None:
    verdict = run_check(
        history(
            op(0, "write", "x", 1, at=(0, 1)),
            op(1, "cas", "x", 1, 2, at=(2, 5)),
            op(2, "cas", "x", 1, 3, at=(2, 5)),
        )
    )
    assert verdict.result is Result.FAILED
    assert len(verdict.evidence) == 3


def test_nothing_that_succeeded_is_inconclusive() -> None:
    assert run_check(history(unknown(0, "write", "x", 1, at=0))).result is Result.INCONCLUSIVE
    assert run_check(history()).result is Result.INCONCLUSIVE


def test_a_search_without_budget_is_inconclusive_and_says_so() -> None:
    writes = [op(n, "write", "x", n % 2, at=(0, 10)) for n in range(10)]
    reads = [op(11, "read", "x", at=(11 + n, 11.5 + n), value=n) for n in range(2)]
    check, made = HISTORY_CHECKS["linearizable"], history(*writes, *reads)
    assert check(made, options={}, budget=Budget()).result is Result.FAILED
    verdict = check(made, options={}, budget=Budget(50))
    assert verdict.result is Result.INCONCLUSIVE
    assert "gave up after 50 states" in verdict.measured


def test_operations_no_model_knows_are_inconclusive() -> None:
    verdict = run_check(history(op(0, "ponder", "x", at=(0, 1))))
    assert verdict.result is Result.INCONCLUSIVE
    assert "ponder" in verdict.measured


def test_an_unwritten_value_is_named_when_the_search_finds_it() -> None:
    writes = [op(1, "write", "x", 1, at=(0, 1)), op(1, "delete", "x", at=(2, 3))]
    verdict = run_check(history(*writes, op(3, "read", "x", at=(4, 5), value=7)))
    assert verdict.measured.startswith("x never held 7: no client wrote it")
    assert len(verdict.evidence) == 1


def test_an_indeterminate_cas_of_an_unwritten_value_is_shown_with_its_witness() -> None:
    verdict = run_check(
        history(
            unknown(1, "cas", "x", 7, 8, at=0),
            op(3, "read", "x", at=(4, 5), value=8),
        )
    )
    assert verdict.measured.startswith("x never held 7: no client wrote it")
    assert verdict.data["operations"] == [0, 1]


def test_a_custom_model() -> None:
    def stack(state: tuple[Any, ...] | None, operation: Any) -> Any:
        items = state or ()
        if operation.f == "push":
            return (*items, operation.args[0])
        if not items or items[-1] != operation.value:
            return NotImplemented
        return items[:-1]

    pushes = [op(0, "push", n, at=(n, n + 0.5)) for n in (1, 2)]
    assert (
        run_check(history(*pushes, op(0, "pop", at=(3, 4), value=2)), model=stack).result
        == "passed"
    )
    verdict = run_check(history(*pushes, op(0, "pop", at=(3, 4), value=1)), model=stack)
    assert verdict.result is Result.FAILED
    assert any("pop" in line for line in verdict.evidence)


@pytest.mark.parametrize("name", KINDS)
@settings(max_examples=150, deadline=None)
@given(seed=st.integers(0, 2**32), values=st.sampled_from([None, 2]))
def test_a_valid_history_passes(name: str, seed: int, values: int | None) -> None:
    rng = random.Random(seed)
    shape = Shape(operations=rng.randrange(1, 30), keys=2, values=values, kinds=KINDS[name])
    made = valid_history(rng, MODELS[name], shape)
    assume(any(o.outcome is Outcome.OK for o in made))
    expected = Result.INCONCLUSIVE if vacuity_reason(made, {}) else Result.PASSED
    assert run_check(made, model=name).result is expected


@pytest.mark.parametrize("name", KINDS)
@settings(max_examples=150, deadline=None)
@given(seed=st.integers(0, 2**32), values=st.sampled_from([None, 2]))
def test_a_corrupted_history_agrees_with_brute_force(
    name: str, seed: int, values: int | None
) -> None:
    rng = random.Random(seed)
    model = MODELS[name]
    shape = Shape(operations=rng.randrange(2, 7), values=values, kinds=KINDS[name])
    damaged = _damage(rng, valid_history(rng, model, shape))
    assume(any(o.outcome is Outcome.OK for o in damaged))
    assume(len(list(without_initial_state_reads(damaged, damaged, {}))) == len(damaged))
    if_valid = Result.INCONCLUSIVE if vacuity_reason(damaged, {}) else Result.PASSED
    expected = if_valid if brute_force(model, damaged) else Result.FAILED
    assert run_check(damaged, model=name).result is expected


def test_a_vacuous_history_is_inconclusive() -> None:
    written = (op(1, "write", "x", 1, at=(0, 1)), op(2, "write", "x", 2, at=(2, 3)))
    verdict = run_check(history(*written))
    assert verdict.result is Result.INCONCLUSIVE
    assert verdict.measured == (
        "no operation returned a result that depends on another operation:"
        " 2 operations on 1 register can be ordered trivially"
    )
    read = op(1, "read", "x", at=(4, 5))
    refused = failed(1, "write", "x", 1, at=(0, 1), error="503")
    assert run_check(history(refused, read)).result is Result.INCONCLUSIVE
    lost = unknown(1, "write", "x", 1, at=0)
    assert run_check(history(lost, read)).result is Result.INCONCLUSIVE
    seen = op(1, "read", "x", at=(4, 5), value=1)
    assert run_check(history(lost, seen)).result is Result.PASSED
    locked = op(1, "acquire", "l", at=(0, 1)), op(1, "release", "l", at=(2, 3))
    assert run_check(history(*locked)).result is Result.PASSED


def _found_by_search(damaged: History) -> set[int]:
    model = MODELS["queue"]
    calls = [
        known[1]
        for o in damaged
        if o.outcome is not Outcome.FAIL and (known := model.call(o)) is not None
    ]
    stuck = search(model, calls, Budget())
    assert stuck is not None
    violation = smallest_violation(model, calls, stuck.call)
    return {call.operation.index for call in violation.calls}


def _is_pure(name: str, operation: Operation) -> bool:
    known = MODELS[name].call(operation)
    return known is not None and MODELS[name].pure(known[1])


def _damage(rng: random.Random, made: History) -> History:
    """Change one response, time or outcome."""
    operations = list(made)
    victim = rng.randrange(len(operations))
    old = operations[victim]
    other = rng.choice(operations)
    match rng.randrange(4):
        case 0:
            new = replace(old, value=other.value)
        case 1:
            shift = rng.uniform(-4, 4)
            new = replace(old, invoked=old.invoked + shift, completed=(old.completed or 0) + shift)
        case 2:
            new = replace(old, outcome=rng.choice(list(Outcome)))
        case _:
            new = replace(old, args=(old.args[0], *other.args[1 : len(old.args)]))
            new = new if len(new.args) == len(old.args) else old
    operations[victim] = new
    return history(*(replace(o, index=-1) for o in operations))


@settings(max_examples=300, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_the_near_linear_method_and_the_search_agree(seed: int) -> None:
    rng = random.Random(seed)
    model = MODELS["register"]
    damaged = _damage(rng, valid_history(rng, model, Shape(operations=rng.randrange(2, 25))))
    calls = [
        known[1]
        for o in damaged
        if (o.outcome is Outcome.OK or (o.outcome is Outcome.UNKNOWN and o.f != "read"))
        and (known := model.call(o))
    ]
    quick = check_unique_values("x", calls)
    assume(quick is not None)
    slow = search(model, calls, Budget())
    assert (type(quick).__name__ == "Linearizable") == (slow is None)


def _counts_and_good(fast_path: Any, operations: list[Operation]) -> tuple[Any, Any]:
    result = fast_path(operations)
    return result.counts, result.good


@settings(max_examples=300, deadline=None)
@given(seed=st.integers(0, 2**32), numbered=st.booleans())
def test_the_fast_path_proves_exactly_the_linearizable_registers(seed: int, numbered: bool) -> None:
    rng = random.Random(seed)
    shape = Shape(operations=rng.randrange(2, 25), keys=2, kinds=("read", "read", "write"))
    damaged = _damage(rng, valid_history(rng, MODELS["register"], shape))
    if numbered:
        number_events(damaged)
    counts, good = _counts_and_good(in_python, damaged.operations)
    assert _counts_and_good(with_numpy, damaged.operations) == (counts, good)
    for key in counts:
        of_key = damaged.where(lambda o, key=key: o.key == key and o.outcome is not Outcome.FAIL)
        made = [MODELS["register"].call(o) for o in of_key]
        calls = [known[1] for known in made if known is not None]
        useful = [call for call in calls if call.certain or call.f == "write"]
        answer = check_unique_values(key, useful)
        if answer is None:
            assert key not in good or search(MODELS["register"], useful, Budget()) is None
        else:
            assert (key in good) == isinstance(answer, Linearizable)
        assert counts[key] == sum(call.certain for call in calls)


@settings(max_examples=300, deadline=None)
@given(seed=st.integers(0, 2**32), numbered=st.booleans())
def test_the_quiescence_walk_proves_only_linearizable_registers(seed: int, numbered: bool) -> None:
    rng = random.Random(seed)
    kinds = ("read", "write", "cas", "cas", "delete")
    shape = Shape(
        operations=rng.randrange(2, 25),
        processes=rng.choice([1, 2, 4]),
        values=2,
        unknown=rng.choice([0, 0, 0.1]),
        kinds=kinds,
        hits=0.5,
    )
    made = valid_history(rng, MODELS["register"], shape)
    for operation in made:
        if operation.outcome is Outcome.FAIL:
            operation.outcome, operation.value = Outcome.OK, False
    damaged = _damage(rng, made) if rng.random() < 0.7 else made
    if numbered:
        number_events(damaged)
    counts, good = _counts_and_good(in_python, damaged.operations)
    assert _counts_and_good(with_numpy, damaged.operations) == (counts, good)
    known = [MODELS["register"].call(o) for o in damaged if o.outcome is not Outcome.FAIL]
    calls = [call for _, call in filter(None, known) if call.certain or call.f != "read"]
    answer = search(MODELS["register"], calls, Budget())
    assert not good or answer is None
    if shape.processes == 1 and all(call.certain for call in calls) and damaged is made:
        assert good == set(counts)


@pytest.mark.parametrize("fast_path", [in_python, with_numpy])
def test_the_quiescence_walk_tries_overlapping_operations_in_every_order(fast_path: Any) -> None:
    meeting = [
        op(1, "write", "x", 2, at=(0, 3)),
        op(2, "write", "x", 1, at=(1, 2)),
        op(3, "read", "x", at=(4, 5), value=2),
        op(3, "write", "x", 1, at=(6, 7)),
    ]
    assert _counts_and_good(fast_path, meeting) == ({"x": 4}, {"x"})
    late = op(3, "read", "x", at=(8, 9), value=2)
    assert _counts_and_good(fast_path, [*meeting, late]) == ({"x": 5}, set())


@pytest.mark.parametrize("fast_path", [in_python, with_numpy])
@pytest.mark.parametrize(("seen", "fine"), [("7", True), (7, True), ("07", False), ("7.0", False)])
def test_a_number_equals_only_its_canonical_string(
    fast_path: Any, seen: object, fine: bool
) -> None:
    made = [op(1, "write", "x", 7, at=(0, 1)), op(1, "read", "x", at=(2, 3), value=seen)]
    assert _counts_and_good(fast_path, made) == ({"x": 2}, {"x"} if fine else set())


def test_events_of_which_only_some_are_numbered_are_left_to_the_exact_methods() -> None:
    numbered = op(1, "write", "x", 1, at=(0, 1), began=0, ended=1)
    for fast_path in (in_python, with_numpy):
        with pytest.raises(NotApplicable):
            fast_path([numbered, op(1, "read", "x", at=(2, 3), value=1)])
        with pytest.raises(NotApplicable):
            fast_path([replace(numbered, ended=-1)])


@settings(max_examples=500, deadline=None)
@given(seed=st.integers(0, 2**32), lost=st.sampled_from([0, 0.2, 0.5]))
def test_the_near_linear_method_for_queues_and_the_search_agree(seed: int, lost: float) -> None:
    rng = random.Random(seed)
    model = MODELS["queue"]
    shape = Shape(operations=rng.randrange(2, 14), unknown=lost, kinds=KINDS["queue"])
    damaged = _damage(rng, valid_history(rng, model, shape))
    calls = [
        known[1]
        for o in damaged
        if o.outcome is not Outcome.FAIL and (known := model.call(o)) is not None
    ]
    quick = check_unique_messages("q", calls)
    assume(quick is not None)
    slow = search(model, calls, Budget())
    assert (type(quick).__name__ == "Linearizable") == (slow is None)


@settings(max_examples=100, deadline=None)
@given(seed=st.integers(0, 2**32), name=st.sampled_from(["register", "queue", "set"]))
def test_the_evidence_alone_is_a_violation(seed: int, name: str) -> None:
    """Treat all operations outside the counterexample as indeterminate.

    For queues this holds only for the search's counterexamples. The near-linear algorithm may
    report that a message was never dequeued, which depends on the results of all dequeues.
    """
    rng = random.Random(seed)
    model = MODELS[name]
    shape = Shape(operations=14, values=3, kinds=KINDS[name])
    # In highly concurrent sets, only one corruption in fifteen causes a violation.
    for _ in range(2000):
        damaged = _damage(rng, valid_history(rng, model, shape))
        verdict = run_check(damaged, model=name)
        if verdict.result is Result.FAILED:
            break
    else:
        pytest.fail("no damage did any harm")
    proof = {int(index) for index in verdict.data["operations"]}
    if name == "queue":
        proof = _found_by_search(damaged)
    kept = [
        o if o.index in proof else replace(o, outcome=Outcome.UNKNOWN, completed=None)
        for o in damaged
        if o.index in proof or (o.outcome is not Outcome.FAIL and not _is_pure(name, o))
    ]
    # Without an acknowledged write, an unwritten value could be the initial state.
    change = {"register": "write", "queue": "enqueue", "set": "add"}[name]
    elsewhere = op(99, change, "elsewhere", 1, at=(0, 1))
    assert run_check(history(*kept, elsewhere), model=name).result is Result.FAILED


@settings(max_examples=100, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_an_unwritten_value_a_dropped_write_or_a_swapped_read_fails(
    seed: int,
) -> None:
    rng = random.Random(seed)
    made = valid_history(rng, MODELS["register"], Shape(operations=30, unknown=0.1))
    reads = [o for o in made if o.f == "read" and o.outcome is Outcome.OK and o.value is not None]
    assume(reads)
    victim = rng.choice(reads)

    invented = [replace(o, value=10_000) if o is victim else o for o in made]
    assert run_check(history(*invented)).result is Result.FAILED

    dropped = [
        replace(o, outcome=Outcome.FAIL)
        if o.f != "read" and str(o.args[-1]) == str(victim.value)
        else o
        for o in made
    ]
    assert run_check(history(*dropped)).result is Result.FAILED

    early = min(o.invoked for o in made) - 1
    swapped = [replace(o, invoked=early - 1, completed=early) if o is victim else o for o in made]
    assert run_check(history(*(replace(o, index=-1) for o in swapped))).result is Result.FAILED


def doubtful(*last: Operation) -> History:
    """Return many indeterminate writes of few values, followed by reads that need some of them."""
    rng = random.Random(4)
    writes = [unknown(100 + n, "write", "x", n % 4, at=n / 100) for n in range(48)]
    reads = [op(1, "read", "x", at=(2 + n, 2.5 + n), value=rng.randrange(4)) for n in range(40)]
    return history(*writes, *reads, *last)


@pytest.mark.parametrize("value", [0, 9])
def test_many_unknown_outcomes_of_few_values_are_decided_in_a_small_budget(value: int) -> None:
    """An exhaustive search would visit every subset of the indeterminate writes."""
    last = [
        op(2, "write", "x", 9, at=(60, 61)),
        op(2, "write", "x", 9, at=(60.1, 61)),
        op(3, "write", "x", 0, at=(62, 63)),
        op(4, "read", "x", at=(64, 65), value=value),
    ]
    check, made = HISTORY_CHECKS["linearizable"], doubtful(*last)
    verdict = check(made, options={}, budget=Budget(5_000))
    assert verdict.result is (Result.PASSED if value == 0 else Result.FAILED)


@settings(max_examples=150, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_the_forgetting_attempts_agree_with_the_exhaustive_search(seed: int) -> None:
    rng = random.Random(seed)
    model = MODELS["register"]
    shape = Shape(
        operations=rng.randrange(4, 16), values=2, unknown=0.5, kinds=("read", "write", "cas")
    )
    damaged = _damage(rng, valid_history(rng, model, shape))
    calls = [
        known[1]
        for o in damaged
        if o.outcome is not Outcome.FAIL and (known := model.call(o)) is not None
    ]
    in_full = DepthFirstSearch(PreparedCalls(model, calls), Budget(), CacheWidth.ALL).run()
    assert (search(model, calls, Budget()) is None) == in_full


@pytest.mark.parametrize("budget", [Budget(seconds=0.0), Budget(mebibytes=1.0)])
def test_time_and_memory_can_be_bounded(budget: Budget) -> None:
    rng = random.Random(1)
    shape = Shape(operations=6_000, values=2, processes=6, unknown=0)
    verdict = HISTORY_CHECKS["linearizable"](
        valid_history(rng, MODELS["register"], shape), options={}, budget=budget
    )
    assert verdict.result is Result.INCONCLUSIVE
    assert "gave up" in verdict.measured
