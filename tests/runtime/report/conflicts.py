"""A failing history for each kind of counterexample, and the two operations that conflict in it."""

from typing import Any, NamedTuple

from tests.runtime.report.conftest import failed

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.account.builder import with_account
from planc_runtime.history import Operation, Result
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.summary import ExpectationSummary
from support.histories import history, op

LATER = 3600.0
"""The time of the last operation. The faults come between the first one and it."""


class Case(NamedTuple):
    check: str
    operations: list[Operation]
    first: str
    last: str


def early(f: str, *args: Any, at: float = 1.0, **fields: Any) -> Operation:
    return op(round(at * 1000), f, *args, at=(at, at + 0.0005), node="n1", **fields)


def late(f: str, *args: Any, after: float = 0.0, **fields: Any) -> Operation:
    return early(f, *args, at=LATER + after, **fields)


KEYS = range(300)
CASES = {
    # Nothing has survived, so the last write is the nearest to the loss.
    "many lost writes": Case(
        "no-acknowledged-write-lost",
        [early("write", f"k{n}", n, at=1 + n / 100) for n in KEYS]
        + [late("final_read", f"k{n}", after=300 - n) for n in KEYS],
        "wrote k299 = 299",
        "k299 = nothing",
    ),
    "lost increment": Case(
        "no-acknowledged-write-lost",
        [early("increment", "c", 2), late("final_read", "c", value=1)],
        "increment(c, 2)",
        "c = 1",
    ),
    "wrong count": Case(
        "counter-total",
        [early("increment", "c", 2), late("read", "c", value=4)],
        "increment(c, 2)",
        "read c = 4",
    ),
    "stale read": Case(
        "linearizable",
        [early("write", "x", 7), early("write", "x", 9, at=2), late("read", "x", value=7)],
        "wrote x = 9",
        "read x = 7",
    ),
    "missing row": Case(
        "set-total",
        [
            early("add", "a", 1),
            early("add", "b", 2, at=2),
            late("final_read", "b", value=[]),
            late("final_read", "a", value=[], after=1),
        ],
        "add(b, 2)",
        "b = []",
    ),
    "duplicated row": Case(
        "set-total",
        [early("add", "s", 1), early("add", "s", 2, at=2), late("read", "s", value=[1, 1, 2])],
        "add(s, 1)",
        "read s = [1, 1, 2]",
    ),
    "lost message": Case(
        "at-least-once",
        [early("enqueue", "q", 1), late("dequeue", "q")],
        "enqueue(q, 1)",
        "dequeue(q) = nothing",
    ),
    "duplicated message": Case(
        "exactly-once",
        [
            early("enqueue", "q", 1),
            early("dequeue", "q", value=1, at=2),
            late("dequeue", "q", value=1),
        ],
        "dequeue(q) = 1",
        "dequeue(q) = 1",
    ),
    "cycle": Case(
        "strict-serializable",
        [
            early("txn", [["append", "x", 1]], value=[["append", "x", 1]]),
            late("txn", [["r", "x", None]], value=[["r", "x", []]]),
            late("txn", [["r", "x", None]], value=[["r", "x", [1]]], after=1),
        ],
        "append x 1",
        "read x = []",
    ),
}


def fault(name: str, start: float) -> FaultSummary:
    return FaultSummary(name=name, start=start, end=start + 1, hold=InjectionStatus.INSTALLED)


def failure(case: Case, *faults: FaultSummary, has_account: bool = True) -> dict[str, Any]:
    """Return the summary fields of a scenario that the real checker fails.

    Early releases stored the counterexample, but no account.
    """
    recorded = history(*case.operations)
    verdict = HISTORY_CHECKS[case.check](recorded, options={}, budget=Budget())
    if has_account:
        verdict = with_account(case.check, verdict, recorded)
    assert verdict.result is Result.FAILED
    expectation = ExpectationSummary(
        line="first.plan:34",
        text=f"expect history is {case.check}",
        result=verdict.result,
        measured=verdict.measured,
        wanted=verdict.wanted,
        evidence=list(verdict.evidence),
        data=dict(verdict.data),
        witness=verdict.witness,
    )
    return failed(expectations=[expectation], faults=list(faults))
