"""Bounds of measures, which must contain the true value whatever the run leaves unknown."""

import operator
from dataclasses import replace
from itertools import combinations_with_replacement, product
from math import inf
from random import Random
from typing import Any

import pytest

from planc_runtime.checkers.measures import Measurement, measure
from planc_runtime.checkers.measures.arithmetic import computed
from planc_runtime.checkers.measures.interval_comparison import Bounds, decide, decide_in
from planc_runtime.history import (
    FaultWindow,
    History,
    Operation,
    Outcome,
    Timeline,
    Window,
    WindowKind,
)
from planc_runtime.history.verdict import Result
from support.histories import op

LATENCY = 0.002
END = 10.0
DURING = Window(WindowKind.DURING_FAULTS)
SERVICE = ("read", "write")


def request(kind: str, due: float, done: float | None, error: str | None = None) -> Operation:
    if error is None:
        outcome = Outcome.OK
    else:
        outcome = Outcome.UNKNOWN if error in ("timeout", "500") else Outcome.FAIL
    return op(
        0, kind, "k", due, at=(due, done), outcome=outcome, error=error, index=0, workload="w"
    )


def measured(
    name: str, operations: list[Operation], *faults: tuple[float, float], **options: Any
) -> Measurement:
    ordered = sorted(operations, key=lambda o: o.intended)
    history = History([replace(o, index=index) for index, o in enumerate(ordered)])
    timeline = Timeline(0, END, [FaultWindow("fault", *span) for span in faults])
    return measure(name, history, timeline, **options)


def load(
    down: tuple[float, float] = (0, 0),
    kinds: tuple[str, ...] = SERVICE,
    mode: str = "500",
    step: float = 0.02,
) -> list[Operation]:
    """Send alternating reads and writes to a service with outages of some kinds of operation."""
    operations = []
    for number in range(round(END / step)):
        kind, due = SERVICE[number % 2], number * step
        if kind not in kinds or not down[0] <= due < down[1]:
            operations.append(request(kind, due, due + LATENCY))
        elif mode == "blocks" and down[1] < inf:
            operations.append(request(kind, due, down[1] + LATENCY))
        elif mode in ("blocks", "timeout"):
            operations.append(request(kind, due, min(due + 1, down[1]), "timeout"))
        else:
            operations.append(request(kind, due, due + LATENCY, mode))
    return operations


# --- comparisons against enumeration ------------------------------------------------------------

ENDS = (-inf, -2, 0, 1, 2, 4, inf)
INTERVALS = [
    Bounds(a, b) for a, b in combinations_with_replacement(ENDS, 2) if a < inf and b > -inf
]
POINTS = [-1000, *(n / 2 for n in range(-20, 21)), 1000]
SYMBOLS = {
    "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge, "==": operator.eq,
    "!=": operator.ne,
}  # fmt: skip


def by_enumeration(left: Bounds, right: Bounds, holds: Any) -> Result:
    values = ([p for p in POINTS if low <= p <= high] for low, high in (left, right))
    answers = {holds(a, b) for a, b in product(*values)}
    if len(answers) == 2:
        return Result.INCONCLUSIVE
    return Result.PASSED if answers.pop() else Result.FAILED


@pytest.mark.parametrize("symbol", SYMBOLS)
def test_a_comparison_holds_for_all_values_for_none_or_is_inconclusive(symbol: str) -> None:
    for left, right in product(INTERVALS, repeat=2):
        assert decide(left, symbol, right) is by_enumeration(left, right, SYMBOLS[symbol])


def test_a_range_holds_for_all_values_for_none_or_is_inconclusive() -> None:
    for left, right in product(INTERVALS, repeat=2):
        low, high = map(Bounds.exactly, right)
        expected = by_enumeration(left, right, lambda a, _, ends=right: ends.low <= a <= ends.high)
        assert decide_in(left, low, high) is expected, (left, right)


@pytest.mark.parametrize(
    ("symbol", "operate"),
    [("+", operator.add), ("-", operator.sub), ("*", operator.mul), ("/", operator.truediv)],
)
def test_arithmetic_keeps_every_possible_value(symbol: str, operate: Any) -> None:
    for pair in product(INTERVALS, repeat=2):
        values = [[p for p in POINTS if low <= p <= high and abs(p) < inf] for low, high in pair]
        operands = [Measurement(v[0], "", 1, within=e) for v, e in zip(values, pair, strict=True)]

        found = computed(symbol, operands)

        if symbol == "/" and 0 in values[1]:
            assert found.value is None
            continue
        low, high = found.interval
        assert all(low - 1e-9 <= operate(*e) <= high + 1e-9 for e in product(*values)), pair


# --- measures against every completion of the unknowns ------------------------------------------


@pytest.mark.parametrize("stat", ["p50", "p75", "mean", "max"])
def test_latency_is_the_range_over_all_completions(stat: str) -> None:
    random = Random(stat)
    for _ in range(40):
        errors = random.choices([None, "timeout", "500", "connection lost"], [5, 1, 1, 1], k=6)
        waits = [random.randint(1, 8) / 8 for _ in errors]
        choices = [
            [w] if e is None else [w, w + 0.3, inf] for w, e in zip(waits, errors, strict=True)
        ]
        truths = []
        for completion in map(sorted, product(*choices)):
            ranks = {"p50": completion[2], "p75": completion[4], "max": completion[5]}
            truths.append(ranks.get(stat, sum(completion) / 6))
        operations = [request("read", n, n + waits[n], errors[n]) for n in range(6)]
        found = measured("latency", operations, stat=stat).interval
        assert found == pytest.approx((min(truths), max(truths)))


def test_availability_is_the_range_over_requests_that_have_not_ended() -> None:
    for endings in product(("ok", "500", "open"), repeat=4):
        operations = [
            request("read", n, None, "timeout")
            if ending == "open"
            else request("read", n, n + LATENCY, None if ending == "ok" else ending)
            for n, ending in enumerate(endings)
        ]
        shares = [(endings.count("ok") + more) / 4 for more in range(endings.count("open") + 1)]
        assert measured("availability", operations).interval == (shares[0], shares[-1])
        assert measured("error rate", operations).interval == (1 - shares[-1], 1 - shares[0])


@pytest.mark.parametrize("mode", ["500", "connection refused", "timeout", "blocks"])
@pytest.mark.parametrize("kinds", [SERVICE, ("write",)])
def test_the_true_outage_lies_inside_the_interval(kinds: tuple[str, ...], mode: str) -> None:
    random = Random(f"{kinds}{mode}")
    for _ in range(25):
        start, step = random.uniform(1, 8), random.choice([0.02, 0.1])
        length = random.choice([random.uniform(1.5, 6), inf])
        operations = load((start, start + length), kinds, mode, step)
        for name in ("recovery", "downtime"):
            low, high = measured(name, operations, (start, start + 1)).interval
            # Downtime begins with the first request that waits.
            slack = 2 * step if name == "downtime" else 0
            assert low - LATENCY - 1e-9 <= length <= high + slack, (name, start, length, step)
            if start + length < END - 0.5:
                assert high - low < 1.2, "the interval is wider than the evidence requires"


def test_staleness_is_bounded_by_the_true_lag_with_deletes_and_lost_acknowledgements() -> None:
    random = Random(5)
    for lag in (0.0, 0.3, 1.0):
        states: list[tuple[float, Any]] = [(-inf, None)]
        operations = []
        for number in range(500):
            due, kind = number * 0.02, random.choices(("read", "write", "delete"), (8, 1, 1))[0]
            lost = kind == "write" and random.random() < 0.2
            made = request(kind, due, due + LATENCY, "timeout" if lost else None)
            if kind == "read":
                made.value = next(value for at, value in reversed(states) if at <= due - lag)
            else:
                states.append((due, due if kind == "write" else None))
            operations.append(made)
        low, high = measured("staleness", operations, stat="max").interval
        assert lag - 0.1 <= low == high <= lag


# --- evidence that is missing --------------------------------------------------------------------


def test_a_response_after_the_final_heal_is_no_evidence_of_recovery() -> None:
    operations = load((7, END), mode="blocks")
    assert measured("recovery", operations, (7, END)).interval == (pytest.approx(3), inf)
    assert measured("downtime", operations, (7, END)).interval.high == inf
    assert measured("availability over time", operations, (7, END)).interval.low == 0


def test_a_fault_after_the_load_leaves_recovery_open() -> None:
    found = measured("recovery", load((2, 3)), (2, 3), (11, 12))
    assert found.interval == (pytest.approx(1, abs=0.03), inf)
    assert "no operation was due during fault at 11.000 s" in found.reason


def test_a_service_that_comes_back_only_for_a_moment_has_not_recovered() -> None:
    operations = [*load((2, 3))[:300], *load((6, inf))[300:]]
    assert measured("recovery", operations, (2, 3)).interval.high == inf


def test_a_fault_between_two_sparse_requests_was_not_observed() -> None:
    found = measured("recovery", load(step=5), (1, 4), of="write")
    assert found.interval == pytest.approx((LATENCY, 4 + LATENCY))


def test_refusals_that_began_with_a_fault_and_never_ended_may_be_errors() -> None:
    operations = load((3, inf), ("write",), "a response that reports a failure")
    assert measured("recovery", operations, (3, 4)).interval.high == inf
    assert measured("availability", operations, (3, 4)).interval == (pytest.approx(0.65), 1)
    # Without a fault, the keys may simply be taken.
    assert measured("availability", operations).interval == (1, 1)


def test_a_request_that_was_served_after_the_window_was_not_served_in_it() -> None:
    operations = load((3, 6), mode="blocks")
    assert measured("availability", operations, (3, 6), window=DURING).interval == (0, 0)
    found = measured("latency", operations, (3, 6), window=DURING, stat="max")
    assert found.interval.high == inf


def test_a_read_of_an_unknown_value_is_not_left_out_of_staleness() -> None:
    read = replace(request("read", 5, 5.1), value="from elsewhere")
    found = measured("staleness", [request("write", 1, 2), read], stat="max")
    assert found.interval == (0, 3)
    assert "no recorded write wrote" in found.reason


def test_a_value_that_is_still_stale_at_the_end_is_a_lower_bound() -> None:
    reads = [request("read", n, n + LATENCY) for n in range(3, 6)]
    assert measured("staleness", [request("write", 1, 2), *reads], stat="max").interval == (3, inf)


# --- no needless inconclusive verdicts ---


def test_connections_refused_during_a_crash_have_no_latency() -> None:
    operations = load((3, 5), mode="connection refused")
    found = measured("latency", operations, (3, 5), stat="max")
    assert found.interval == pytest.approx((LATENCY, LATENCY))
    assert found.note == "not counting 100 connections refused during faults"
    assert measured("latency", operations, stat="max").interval.high == inf
    never_back = load((3, inf), mode="connection refused")
    assert measured("latency", never_back, (3, END), stat="max").interval.high == inf


def test_transactions_that_lose_a_conflict_have_no_latency() -> None:
    found = measured("latency", load((3, 4), mode="40001 could not serialize access"), stat="max")
    assert found.interval == pytest.approx((LATENCY, LATENCY))
    assert found.note == "not counting 50 transactions aborted by a conflict"


def test_a_failover_is_a_recovery_although_the_node_stays_down() -> None:
    operations = [*load((3, 4)), request("read", END - 0.001, END + 1, "timeout")]
    assert measured("recovery", operations, (3, END)).interval.high < 1.1


@pytest.mark.parametrize("error", ["500", "timeout"])
def test_a_rare_kind_that_failed_in_the_outage_does_not_lengthen_it(error: str) -> None:
    rare = [request("cas", 1, 1.1), request("cas", 3.5, 6.5, error), request("cas", 9, 9.1)]
    for name in ("recovery", "downtime"):
        assert measured(name, [*load((3, 4)), *rare], (3, 4)).interval.high < 1.1
    untested = measured("recovery", [*load((3, 4)), rare[0]], (3, 4))
    assert untested.interval == (pytest.approx(1, abs=0.03), inf)
    assert measured("recovery", [*load((3, 4)), rare[0]], (3, 4), of="write").interval.high < 1.1


def test_requests_that_cross_the_edge_of_a_window_do_not_count_against_it() -> None:
    found = measured("availability", load(), (3.001, 6.001), window=DURING)
    assert found.interval == (1, 1)


def test_a_request_that_was_served_after_its_window_is_reported_as_such() -> None:
    found = measured("availability", load((4, 7), mode="blocks"), (3.001, 6.001), window=DURING)
    assert "served only after the window" in found.note
    assert "served across the window's edge" in found.note


def test_an_availability_at_its_limit_is_exactly_that_limit() -> None:
    for served in range(1, 100):
        errors = [None] * served + ["500"] * (100 - served)
        operations = [request("read", i / 20, i / 20 + LATENCY, e) for i, e in enumerate(errors)]

        assert measured("availability", operations).interval == Bounds.exactly(served / 100)


def test_a_share_and_its_rest_add_up_to_the_whole() -> None:
    for total in range(1, 40):
        for part in range(total + 1):
            shares = [Measurement(each / total, "ratio", total) for each in (part, total - part)]

            assert computed("+", shares).value == 1
