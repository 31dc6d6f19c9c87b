"""Interpretation of HTTP 404, which means "absent" unless every request gets it."""

import pytest

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.measures import measure
from planc_runtime.history import Operation, Outcome, Result, Timeline
from support.histories import history, op

WROTE = op(0, "write", "x", 1, at=(0, 1))
FOUND = op(0, "read", "x", at=(2, 3), value=1)


def missing(f: str, *args: object, at: tuple[float, float], error: str = "404") -> Operation:
    return op(1, f, *args, at=at, outcome=Outcome.FAIL, error=error)


@pytest.mark.parametrize(
    ("operations", "result"),
    [
        ([missing("read", "x", at=(0.1, 0.2)), WROTE, FOUND], Result.PASSED),
        ([WROTE, FOUND, missing("read", "x", at=(4, 5))], Result.FAILED),
        ([WROTE, FOUND, missing("read", "x", at=(4, 5), error="410")], Result.FAILED),
        ([WROTE, FOUND, missing("read", "x", at=(4, 5), error="403")], Result.PASSED),
        ([WROTE, missing("read", "x", at=(4, 5))], Result.INCONCLUSIVE),
    ],
)
def test_a_read_that_gets_404_found_nothing(operations: list[Operation], result: Result) -> None:
    check = HISTORY_CHECKS["linearizable"]
    verdict = check(history(*operations), options={}, budget=Budget())
    assert verdict.result is result
    if "404" in {operation.error for operation in operations} and result is Result.FAILED:
        assert any("read x = nothing (404)" in line for line in verdict.evidence)


def test_a_404_is_served_if_the_same_operation_also_succeeds() -> None:
    gone = missing("delete", "x", at=(4, 5))
    for others, share in (([WROTE, FOUND], 2 / 3), ([op(0, "delete", "y", at=(0, 1))], 1.0)):
        made = history(*others, gone)
        assert measure("availability", made, Timeline(0.0, 6.0)).value == pytest.approx(share)


def availability(*operations: Operation) -> float | None:
    return measure("availability", history(*operations), Timeline(0.0, 10.0)).value


@pytest.mark.parametrize("verb", ["write", "append", "add", "increment", "enqueue"])
def test_a_write_that_gets_404_is_not_served(verb: str) -> None:
    assert availability(op(0, verb, "x", 1, at=(0, 1)), missing(verb, "x", 2, at=(2, 3))) == 0.5


def test_a_read_that_gets_404_is_not_served_while_writes_get_404() -> None:
    gone = [missing("write", "x", 2, at=(4, 5)), missing("read", "y", at=(5.5, 6))]
    back = [op(0, "write", "x", 3, at=(7, 8)), missing("read", "y", at=(8.5, 9))]
    assert availability(WROTE, FOUND, *gone, *back) == pytest.approx(4 / 6)


@pytest.mark.parametrize(("status", "served"), [("202", True), ("304", True), ("499", False)])
def test_accepted_and_not_modified_are_served(status: str, served: bool) -> None:
    operation = op(0, "write", "x", 1, at=(0, 1), outcome=Outcome.UNKNOWN, error=status)
    assert (operation.served, operation.succeeded) == (served, served)
