"""Vacuous histories, on which no property may pass."""

from dataclasses import replace

import pytest

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.history import Operation, Outcome, Result
from planc_runtime.interfaces.reply_class import ReplyClass
from support.histories import history, op

CHANGES = {
    "write": ("x", 1),
    "cas": ("x", 1, 2),
    "delete": ("x",),
    "add": ("x", 1),
    "remove": ("x", 1),
    "append": ("x", 1),
    "increment": ("x", 1),
    "enqueue": ("x", 1),
    "push": ("x", 1),
    "transfer": ("x", "y", 1),
    "txn": ([["w", "x", 1]],),
}
READS = {
    "read": (("x",), None),
    "final_read": (("x",), None),
    "contains": (("x", 1), False),
    "dequeue": (("x",), None),
    "pop": (("x",), None),
    "read_all": ((), {"x": 0, "y": 0}),
    "watch": (("x",), []),
    "txn": (([["r", "x", None]],), [["r", "x", None]]),
}
TRANSACTIONS = {
    name for name in HISTORY_CHECKS if name.startswith("read-") or "serializable" in name
} | {"snapshot-isolated", "strong-snapshot-isolated", "repeatable-read"}
"""These properties are exempt: they pass on reads alone, whatever else failed to commit."""


def done(f: str, args: tuple[object, ...], at: int, value: object = None) -> Operation:
    return op(0, f, *args, at=(at, at + 0.5), value=value, node=f"n{at % 2}")


def changes(f: str) -> list[Operation]:
    value = [["w", "x", 1]] if f == "txn" else None
    return [done(f, CHANGES[f], at, value) for at in range(2)]


def reads(f: str) -> list[Operation]:
    args, value = READS[f]
    return [done(f, args, at, value) for at in range(10, 13)]


def check(name: str, *operations: Operation) -> None:
    verdict = HISTORY_CHECKS[name](history(*operations), options={}, budget=Budget(10_000))
    assert verdict.result is not Result.PASSED, verdict.measured


@pytest.mark.parametrize("name", HISTORY_CHECKS)
def test_nothing_at_all(name: str) -> None:
    check(name)


@pytest.mark.parametrize("name", HISTORY_CHECKS)
@pytest.mark.parametrize("f", CHANGES)
def test_changes_without_a_read(name: str, f: str) -> None:
    check(name, *changes(f))


@pytest.mark.parametrize("name", HISTORY_CHECKS)
@pytest.mark.parametrize("f", READS)
def test_reads_of_nothing(name: str, f: str) -> None:
    check(name, *reads(f))


@pytest.mark.parametrize("outcome", [Outcome.FAIL, Outcome.UNKNOWN])
@pytest.mark.parametrize("name", sorted(HISTORY_CHECKS.keys() - TRANSACTIONS))
def test_reads_after_unacknowledged_writes(name: str, outcome: Outcome) -> None:
    for change in CHANGES:
        tried = [replace(each, outcome=outcome) for each in changes(change)]
        for read in READS:
            check(name, *tried, *reads(read))


@pytest.mark.parametrize("name", HISTORY_CHECKS)
def test_nothing_but_failures(name: str) -> None:
    every = [each for f in CHANGES for each in changes(f)] + [e for f in READS for e in reads(f)]
    check(name, *(replace(each, outcome=Outcome.FAIL) for each in every))


@pytest.mark.parametrize("name", HISTORY_CHECKS)
def test_an_uncontended_lock(name: str) -> None:
    check(name, done("acquire", ("l",), 1))


@pytest.mark.parametrize("f", ["increment", "add", "write"])
def test_a_service_that_refuses_every_write_is_reported_as_such(f: str) -> None:
    refused = [
        replace(each, outcome=Outcome.FAIL, error="409", error_class=ReplyClass.REJECTED)
        for each in changes(f)
    ]
    value = {"increment": 0, "add": []}.get(f)
    seen = [done("read", ("x",), at, value) for at in range(10, 13)]
    checked = history(*refused, *seen)
    verdict = HISTORY_CHECKS["linearizable"](checked, options={}, budget=Budget(10_000))
    assert verdict.result is Result.INCONCLUSIVE
    assert verdict.measured.startswith("no write was acknowledged")
