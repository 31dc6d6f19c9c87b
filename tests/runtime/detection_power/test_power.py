"""Power analysis: a pass reports the anomalies it would detect, or becomes inconclusive."""

import random
import re
from collections.abc import Callable
from typing import Any

import pytest

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.detection_power import DetectionCount, Power, power_of, with_power
from planc_runtime.history import History, Operation, Outcome, Result, Verdict
from support.histories import failed, history, op

Made = list[Operation]


def checked(name: str, made: History, seed: int = 1, **options: Any) -> Verdict:
    verdict = HISTORY_CHECKS[name](made, options=options, budget=Budget())
    assert verdict.result is Result.PASSED, verdict
    return with_power(name, verdict, made, options=options, rng=random.Random(seed))


def green(name: str, made: History) -> Verdict:
    """Apply the power analysis to a passed verdict, whatever the checker itself would return."""
    passed = Verdict(Result.PASSED, "all is well")
    return with_power(name, passed, made, options={}, rng=random.Random(1))


def each(count: int, make: Callable[[int], Made]) -> History:
    return history(*(operation for number in range(count) for operation in make(number)))


def write(process: int, value: Any, at: float, key: str = "x") -> Operation:
    return op(process, "write", key, value, at=(at, at + 1))


def read(process: int, value: Any, at: float, key: str = "x") -> Operation:
    return op(process, "read", key, at=(at, at + 1), value=value)


def rewritten(n: int) -> Made:
    """Return a key that one client writes, reads, overwrites and reads again."""
    at = 10 * n
    return [write(1, 2 * n, at), read(1, 2 * n, at + 2), write(1, 2 * n + 1, at + 4),
            read(1, 2 * n + 1, at + 6)]  # fmt: skip


def final(value: Any, *key: str, at: float = 1000, **fields: Any) -> Operation:
    return op(9, "final_read", *key, at=(at, at + 1), value=value, workload="", **fields)


def txn(process: int, at: float, *steps: list[Any]) -> Operation:
    asked = [[f, key, None if f == "r" else value] for f, key, value in steps]
    return op(process, "txn", asked, at=(at, at + 1), value=[*steps])


def transfer(n: int) -> Made:
    return [txn(n % 3, 10 * n, ["r", "x", n or None], ["w", "x", n + 1]),
            txn(n % 3, 10 * n + 3, ["r", "x", n + 1])]  # fmt: skip


def passed_on(n: int) -> Made:
    put = op(1, "enqueue", "q", n, at=(10 * n, 10 * n + 1))
    return [put, op(2, "dequeue", "q", at=(10 * n + 2, 10 * n + 3), value=n)]


def fought_for(n: int) -> Made:
    at = 10 * n
    return [op(1, "acquire", "l", at=(at, at + 1), value=2 * n + 1),
            failed(2, "acquire", "l", at=(at + 2, at + 3), error="409"),
            op(1, "release", "l", at=(at + 4, at + 5)),
            op(2, "acquire", "l", at=(at + 6, at + 7), value=2 * n + 2),
            op(2, "release", "l", at=(at + 8, at + 9))]  # fmt: skip


def written_late(n: int) -> Made:
    at = 10 * n
    stale = failed(1, "write", "l", "old", 2 * n + 1, at=(at + 7.3, at + 7.4), error="409")
    return [*fought_for(n), op(2, "write", "l", "new", 2 * n + 2, at=(at + 7.1, at + 7.2)), stale]


def watched(n: int) -> Made:
    return [write(1, n, 10 * n), op(5, "watch", "x", at=(10 * n + 2, 10 * n + 3), value=[n])]


def moved(n: int) -> Made:
    balances = {"a": 50 - n, "b": 50 + n}
    return [op(1, "transfer", "a", "b", 1, at=(10 * n, 10 * n + 1)),
            op(2, "read_all", at=(10 * n + 2, 10 * n + 3), value=balances)]  # fmt: skip


def in_pairs(n: int) -> Made:
    return [txn(1, 10 * n, ["w", "x", n], ["w", "y", n]),
            txn(2, 10 * n + 3, ["r", "x", n], ["r", "y", n])]  # fmt: skip


def elsewhere(n: int) -> Made:
    return [write(1, n, 10 * n, f"k{n}"), read(1, None, 10 * n + 2, "nobody's")]


HONEST: dict[str, History] = {
    **dict.fromkeys(
        ("linearizable", "sequential", "read-your-writes", "monotonic-reads", "read-uncommitted"),
        each(5, rewritten),
    ),
    **dict.fromkeys(("monotonic-writes", "writes-follow-reads"), history(
        write(1, 1, 0), read(1, 1, 2), write(1, 2, 4), write(1, 3, 6), read(2, 3, 8),
        read(2, 3, 10),
    )),
    "read-atomic": each(4, in_pairs),
    **dict.fromkeys(
        ("read-committed", "snapshot-isolated", "strong-snapshot-isolated",
         "repeatable-read", "serializable", "session-serializable", "strict-serializable"),
        each(6, transfer),
    ),
    **dict.fromkeys(
        ("at-least-once", "exactly-once", "queue-total", "ordered-per-sender"),
        history(*each(5, passed_on), op(2, "dequeue", "q", at=(100, 101))),
    ),
    "unique-ids": each(5, lambda n: [op(1, "new_id", at=(n, n + 0.5), value=n)]),
    "set-total": history(op(1, "add", "s", 1, at=(0, 1)), final([1], "s")),
    "counter-total": history(op(1, "increment", "c", 2, at=(0, 1)), read(2, 2, 3, "c")),
    "bank-total": each(4, moved),
    "mutually-exclusive": each(3, fought_for),
    "fenced": each(3, written_late),
    "watch-ordered": each(5, watched),
    "watch-complete": each(5, watched),
    "replicas-equal": history(write(1, 7, 0), final(7, "x", node="n1"), final(7, "x", node="n2")),
    "no-acknowledged-write-lost": history(write(1, 1, 0), write(1, 2, 2), final(2, "x")),
}  # fmt: skip


@pytest.mark.parametrize("name", HISTORY_CHECKS)
def test_every_property_reports_its_power(name: str) -> None:
    verdict = checked(name, HONEST[name])
    power = power_of(verdict.data)
    assert verdict.result is Result.PASSED, verdict
    assert power is not None
    assert power.detected
    assert str(power) in verdict.measured


@pytest.mark.parametrize(
    ("name", "made", "reason"),
    [
        ("linearizable", each(5, elsewhere), "nothing was read after it was written"),
        ("serializable", each(5, rewritten), "every older result of a read would also"),
        ("mutually-exclusive", history(
            op(1, "acquire", "l", at=(0, 1)), op(1, "release", "l", at=(2, 3)),
            op(2, "acquire", "l", at=(4, 5)), op(2, "release", "l", at=(6, 7)),
        ), "no client requested a lock while another held it"),
    ],
)  # fmt: skip
def test_a_pass_that_could_not_have_failed_is_inconclusive(
    name: str, made: History, reason: str
) -> None:
    verdict = green(name, made)
    assert verdict.result is Result.INCONCLUSIVE
    assert f"which is inconclusive: {reason}" in verdict.measured
    assert re.search(r"\. (Run|Use) ", verdict.measured), "the reason is followed by a remedy"


def test_an_operation_that_never_succeeded_is_the_reason() -> None:
    refused = [op(n, "write", "x", n, at=(n, n + 0.5), outcome=Outcome.UNKNOWN, error="500")
               for n in range(4)]  # fmt: skip
    verdict = green("linearizable", history(*refused, read(9, None, 5), read(9, None, 7)))
    assert verdict.result is Result.INCONCLUSIVE
    assert "no `write` ever succeeded, in 4 attempts (500)" in verdict.measured


def test_repeated_values_and_unknown_outcomes_still_give_power() -> None:
    """No old value is invalid by construction, because an indeterminate write may restore it."""
    lost = [op(n + 9, "write", n % 3, at=(n / 9, None), outcome=Outcome.UNKNOWN) for n in range(3)]
    own = [(write, value) for value in (0, 1, 2, 0, 1, 2) for write in (True, False)]
    done = [
        op(1, "write", value, at=(n + 1, n + 1.5)) if wrote
        else op(1, "read", at=(n + 1, n + 1.5), value=value)
        for n, (wrote, value) in enumerate(own)
    ]  # fmt: skip
    assert checked("linearizable", history(*lost, *done)).result is Result.PASSED


def test_a_verdict_that_is_not_passed_stays_as_it_is() -> None:
    red = Verdict(Result.FAILED, "it was stale")
    made = each(2, rewritten)
    assert with_power("linearizable", red, made, options={}, rng=random.Random(1)) is red


def test_the_same_seed_injects_the_same_anomalies() -> None:
    made = each(40, rewritten)
    assert checked("linearizable", made, 3) == checked("linearizable", made, 3)


def seats(state: Any, operation: Operation) -> Any:
    taken = state or frozenset()
    if operation.f == "book":
        free = operation.args[0] not in taken
        return taken | {operation.args[0]} if free == (operation.value == "yes") else NotImplemented
    return state


def test_a_custom_model_is_run_on_swapped_responses() -> None:
    booked = [op(n, "book", n // 2, at=(n, n + 0.5), value=("yes", "no")[n % 2]) for n in range(8)]
    power = power_of(checked("linearizable", history(*booked), model=seats).data)
    assert power is not None
    assert power.detected


def test_a_model_that_allows_everything_is_inconclusive() -> None:
    booked = [op(n, "book", n, at=(n, n + 0.5), value=str(n)) for n in range(8)]
    verdict = checked("linearizable", history(*booked), model=lambda state, operation: state)
    assert verdict.result is Result.INCONCLUSIVE
    assert "its model accepts every response" in verdict.measured


def test_power_as_a_sentence_and_as_data() -> None:
    power = Power((DetectionCount("stale reads", 47, 50), DetectionCount("lost writes", 31, 50)))
    assert str(power) == (
        "47 of 50 stale reads and 31 of 50 lost writes would have been detected "
        "(95 % interval 69 % to 85 %)"
    )
    assert power_of({"power": power.data()}) == power
    assert power_of({"power": 3}) is power_of({}) is None
