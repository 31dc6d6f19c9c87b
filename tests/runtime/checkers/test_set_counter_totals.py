"""The checkers `set-total`, `counter-total` and `unique-ids`."""

import random
from dataclasses import replace
from typing import Any

from hypothesis import given, settings
from hypothesis import strategies as st

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.linearizable import MODELS
from planc_runtime.history import Operation, Outcome, Result, Verdict
from support.histories import Shape, failed, history, op, unknown, valid_history


def run_check(name: str, *operations: Operation, **options: Any) -> Verdict:
    return HISTORY_CHECKS[name](history(*operations), options=options, budget=Budget())


def final(value: Any, *key: str) -> Operation:
    return op(9, "final_read", *key, at=(50, 51), value=value, workload="")


ADDS = tuple(op(1, "add", "s", n, at=(n, n + 0.5)) for n in range(3))


def test_a_set_must_hold_exactly_what_was_added() -> None:
    assert run_check("set-total", *ADDS, final([2, 1, 0], "s")).result is Result.PASSED
    missing = run_check("set-total", *ADDS, final([2, 0], "s"))
    assert missing.result is Result.FAILED
    assert missing.evidence[0].startswith("1 is missing: client 1 add(s, 1)")
    strange = run_check("set-total", *ADDS, final([2, 1, 0, 7], "s"))
    assert strange.result is Result.FAILED
    assert "7 was never added" in strange.evidence[0]
    assert run_check("set-total", *ADDS).result is Result.INCONCLUSIVE


def test_what_was_removed_must_be_gone_unless_it_may_have_been_added_again() -> None:
    removed = op(2, "remove", "s", 1, at=(10, 11))
    assert run_check("set-total", *ADDS, removed, final([0, 2], "s")).result is Result.PASSED
    back = run_check("set-total", *ADDS, removed, final([0, 1, 2], "s"))
    assert back.result is Result.FAILED
    assert "although it was removed" in back.evidence[0]
    again = unknown(3, "add", "s", 1, at=5)
    assert run_check("set-total", *ADDS, removed, again, final([0, 1, 2], "s")).result == "passed"


def test_outcomes_of_adds_and_removes() -> None:
    maybe = unknown(2, "remove", "s", 1, at=10)
    for left in ([0, 2], [0, 1, 2]):
        assert run_check("set-total", *ADDS, maybe, final(left, "s")).result is Result.PASSED
    refused = failed(2, "add", "s", 8, at=(3, 4), error="503")
    assert run_check("set-total", *ADDS, refused, final([0, 1, 2, 8], "s")).result is Result.FAILED


def test_a_set_holds_nothing_twice() -> None:
    twice = run_check("set-total", *ADDS, final([2, 1, 1, 0], "s"))
    assert twice.result is Result.FAILED
    assert "1 was found more than once" in str(twice.evidence)


def test_a_set_without_a_name() -> None:
    adds = [op(1, "add", n, at=(n, n + 0.5)) for n in range(3)]
    assert run_check("set-total", *adds, final([0, 1, 2])).result is Result.PASSED
    assert run_check("set-total", *adds, final([0, 1])).result is Result.FAILED


def test_a_counter_has_what_must_be_counted_and_some_of_what_may() -> None:
    operations = (
        op(1, "increment", "c", 2, at=(0, 1)),
        unknown(2, "increment", "c", 5, at=0),
        op(3, "decrement", "c", 1, at=(4, 8)),
    )

    def read(value: int, at: float = 5) -> Verdict:
        return run_check(
            "counter-total", *operations, op(4, "read", "c", at=(at, at + 1), value=value)
        )

    assert [n for n in range(-3, 12) if read(n).result is Result.PASSED] == [1, 2, 6, 7]
    assert [n for n in range(-3, 12) if read(n, 9).result is Result.PASSED] == [1, 6]
    assert read(4).measured.startswith("a read returned 4, which no choice among")
    verdict = read(9)
    assert verdict.measured == "a read returned 9, but between 1 and 7 was possible"
    assert verdict.evidence[1:] == [
        "changes acknowledged before it began: +2",
        "changes concurrent with it or of unknown outcome: -1 to +5",
    ]
    assert run_check("counter-total", *operations).result is Result.INCONCLUSIVE
    assert run_check("counter-total", final(3, "c"), initial=3).result is Result.PASSED


def test_a_counter_agrees_with_all_subsets_of_its_unknown_changes() -> None:
    rng = random.Random(1)
    for scale, largest in [(1, 4), (1, 900), (100_000, 3), (250, 40)] * 10:
        known = [scale * rng.randint(1, largest) for _ in range(30)]
        open_amounts = [scale * rng.randint(1, largest) * rng.choice((1, 1, -1)) for _ in range(7)]
        operations = [op(0, "increment", "c", a, at=(n, n + 0.5)) for n, a in enumerate(known)]
        operations += [
            unknown(client, "increment" if amount > 0 else "decrement", "c", abs(amount), at=40)
            for client, amount in enumerate(open_amounts, 1)
        ]
        possible = {sum(known)}
        for amount in open_amounts:
            possible |= {each + amount for each in possible}
        for near in rng.choices(sorted(possible), k=4):
            for value in (near, near + 1, near + scale):
                read = op(9, "read", "c", at=(50, 51), value=value)
                result = run_check("counter-total", *operations, read).result
                assert result is (Result.PASSED if value in possible else Result.FAILED)


def test_an_increment_that_returns_a_number_is_a_read() -> None:
    first = op(1, "increment", "c", 2, at=(0, 1), value=2)
    for answer in (2, 5):
        second = op(1, "increment", "c", 3, at=(2, 3), value=answer)
        assert run_check("counter-total", first, second).result is Result.PASSED
    forgotten = op(1, "increment", "c", 3, at=(2, 3), value=0)
    assert run_check("counter-total", first, forgotten).result is Result.FAILED
    silent = op(1, "increment", "c", 2, at=(0, 1), value="OK")
    assert run_check("counter-total", silent).result is Result.INCONCLUSIVE


def test_ids_must_differ() -> None:
    made = [op(1, "next_id", at=(n, n + 0.5), value=f"id-{n}") for n in range(5)]
    assert run_check("unique-ids", *made).result is Result.PASSED
    twin = op(2, "next_id", at=(9, 10), value="id-3")
    verdict = run_check("unique-ids", *made, twin)
    assert verdict.result is Result.FAILED
    assert verdict.data["operations"] == [3, 5]
    assert run_check("unique-ids", unknown(1, "next_id", at=0)).result is Result.INCONCLUSIVE
    assert run_check("unique-ids", *made, twin, of="other").result is Result.INCONCLUSIVE
    assert run_check("unique-ids", made[0]).result is Result.INCONCLUSIVE


def test_status_results_are_not_ids() -> None:
    written = [op(1, "write", "x", n, at=(n, n + 0.5), value="OK") for n in range(2)]
    swapped = [op(1, "swap", "x", n, at=(n, n + 0.5), value=True) for n in range(2, 4)]
    assert run_check("unique-ids", *written, *swapped).result is Result.INCONCLUSIVE


def test_an_unreadable_set_is_inconclusive() -> None:
    other = op(2, "add", "t", 1, at=(0, 1))
    verdict = run_check("set-total", *ADDS, other, final([2, 1, 0], "s"))
    assert verdict.result is Result.INCONCLUSIVE
    assert verdict.measured == "1 set of 2 could not be read at the end: t"
    late = op(2, "add", "s", 7, at=(60, 61))
    assert run_check("set-total", *ADDS, late, final([2, 1, 0], "s")).result is Result.INCONCLUSIVE
    lost = run_check("set-total", *ADDS, other, final([2, 1], "s"))
    assert lost.result is Result.FAILED


def test_a_counter_without_a_conclusive_read_is_inconclusive() -> None:
    one = op(1, "increment", "c", at=(1, 2))
    early, maybe = op(2, "read", "c", at=(0, 0.5), value=0), unknown(1, "increment", "c", at=1)
    assert run_check("counter-total", early, one).result is Result.INCONCLUSIVE
    assert run_check("counter-total", maybe, final(0, "c")).result is Result.INCONCLUSIVE
    assert run_check("counter-total", one, final(1, "c")).result is Result.PASSED
    read = op(2, "read", "c", at=(3, 4), value=1)
    silent = replace(final(None, "c"), outcome=Outcome.UNKNOWN)
    verdict = run_check("counter-total", one, read, silent)
    assert verdict.measured == "1 counter of 1 could not be read at the end: c"
    assert run_check("counter-total", one, read, silent, final(1, "c")).result is Result.PASSED


def test_a_counters_result_is_reported_verbatim() -> None:
    one = op(1, "increment", "c", at=(1, 2))
    for value, text in ((None, "nothing"), ("many", "many")):
        verdict = run_check("counter-total", one, final(value, "c"))
        assert verdict.measured == f"a read returned {text}, but only 1 was possible"


@settings(max_examples=100, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_a_valid_counter_passes_and_one_that_lost_everything_does_not(seed: int) -> None:
    shape = Shape(operations=25, kinds=("increment", "read"))
    made = list(valid_history(random.Random(seed), MODELS["counter"], shape))
    assert run_check("counter-total", *made).result is not Result.FAILED
    counted = sum(o.f == "increment" and o.outcome is Outcome.OK for o in made)
    late = op(99, "read", "k0", at=(1000, 1001), value=counted - 1)
    assert run_check("counter-total", *made, late).result is Result.FAILED


@settings(max_examples=100, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_a_valid_set_passes(seed: int) -> None:
    shape = Shape(operations=25, values=5, kinds=("add", "remove", "read"), unknown=0)
    made = list(valid_history(random.Random(seed), MODELS["set"], shape))
    added = {str(o.args[1]) for o in made if o.f == "add" and o.outcome is Outcome.OK}
    removed = {str(o.args[1]) for o in made if o.f == "remove" and o.outcome is Outcome.OK}
    if not added - removed:
        return
    kept = [replace(o, index=-1) for o in made if o.f != "remove"]
    assert run_check("set-total", *kept, final(sorted(added), "k0")).result is Result.PASSED
    without = sorted(added)[1:]
    assert run_check("set-total", *kept, final(without, "k0")).result is Result.FAILED
