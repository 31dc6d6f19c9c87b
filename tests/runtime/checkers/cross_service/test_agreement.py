"""The checker of `agrees with`, on simulated sources whose true lag is known."""

import random
from decimal import Decimal
from uuid import UUID

import pytest

from planc_runtime.checkers.cross_service.agreement import Comparison
from planc_runtime.clients.sql.driver import to_plan_value

WITHIN, STEP, READ = 4.0, 0.25, 0.01
ID = UUID("0a1b2c3d-0000-4000-8000-00000000beef")


def final_state(first, second, step=STEP):
    """Poll two functions of time. The second is read a moment after the first."""
    comparison, now = Comparison(0.0, WITHIN), 0.0
    while comparison.state == "open":
        comparison.update(now, now + 2 * READ, {"": first(now)}, {"": second(now + READ)})
        now += step
    return comparison.state


def longest_difference(first, second):
    """Return how long any row stays on one side, from a difference that begins by the deadline."""
    ticks = [tick / 20 for tick in range(int(3 * WITHIN * 20))]
    differences = [set(first(at)) ^ set(second(at)) for at in ticks]
    longest = 0.0
    for start, at in enumerate(ticks):
        for row in differences[start] if at <= WITHIN else ():
            ends = (
                t for t, d in zip(ticks[start:], differences[start:], strict=True) if row not in d
            )
            longest = max(longest, next(ends, ticks[-1]) - at)
    return longest


def test_a_table_and_its_lagging_copy_differ_exactly_if_a_row_lags_for_the_bound():
    rng, states = random.Random(0), []
    for _ in range(60):
        lags = [0.0, 0.3, 2.0, 3.0] * 4 + [5.0, 100.0]
        rows = [(rng.uniform(-1, 9), rng.choice(lags)) for _ in range(rng.randint(1, 12))]
        # A row that is added after the deadline and lags for the bound may be seen or not.
        rows = [(at, lag) for at, lag in rows if at < WITHIN - 1 or lag < WITHIN]

        def table(now, rows=rows):
            return [-1, *(i for i, (at, _) in enumerate(rows) if at <= now)]

        def copy(now, rows=rows):
            return [-1, *(i for i, (at, lag) in enumerate(rows) if max(at, 0) + lag <= now)]

        states.append(final_state(copy, table))
        assert states[-1] == ("differs" if longest_difference(copy, table) > WITHIN else "agreed")
    assert min(map(states.count, ("differs", "agreed"))) >= 10


@pytest.mark.parametrize(
    ("first", "second", "state"),
    [
        (lambda t: 1, lambda t: 1 + (t > 3.9), "differs"),
        (lambda t: 1 + (t > 6), lambda t: 1 + (t > 3.9), "agreed"),
        (lambda t: 0, lambda t: int(t * 10), "differs"),
        (lambda t: int(t * 10) - 5, lambda t: int(t * 10), "changing"),
        (lambda t: int(t + 0.995), lambda t: int(t + 0.995), "agreed"),
    ],
    ids=["stale after agreeing", "catches up", "frozen", "always behind", "changes between reads"],
)
def test_values_that_change(first, second, state):
    assert final_state(first, second) == state


def is_stale(now, period):
    return round(now / STEP) % period == 1


@pytest.mark.parametrize("period", range(2, 10))
def test_a_source_that_is_stale_in_some_reads_differs_unless_it_converges(period):
    assert final_state(lambda t: is_stale(t, period), lambda t: False) == "differs"
    assert final_state(lambda t: is_stale(t, period) and t < 3, lambda t: False) == "agreed"


def test_a_row_that_keeps_vanishing_from_a_growing_table_is_not_an_agreement():
    def table(now):
        return list(range(int(now) + 2))

    assert final_state(lambda t: table(t)[is_stale(t, 2) :], table) == "unstable"


def test_a_lagging_copy_of_a_value_that_alternates_agrees():
    assert final_state(lambda t: int(t + 9.7) % 2, lambda t: int(t + 10) % 2) == "agreed"


def test_an_agreement_that_was_read_too_late_does_not_count():
    assert final_state(lambda t: int(t > 1), lambda t: 1, step=3 * WITHIN) == "late"


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("1", 1),
        (1.0, "1"),
        ("1.50", Decimal("1.5")),
        ("1e3", 1000),
        (True, 1),
        ("true", True),
        (str(ID).upper(), ID),
        (str(ID), ID.bytes),
        ("order é", "order é".encode()),
        ("2026-01-01T12:00:00.500Z", "2026-01-01 13:00:00.500000+01:00"),
        (None, []),
        (None, [{"v": None}]),
        (5, [{"v": 5}]),
        ({"price": 5, "link": "/"}, [{"price": "5"}]),
        ([{"a": 2, "b": "x"}, {"a": "1"}], [{"a": 1, "b": None}, {"a": 2, "b": "x"}]),
        (['{"a": 1, "b": 2}'], [{"a": 1, "b": 2}]),
        ([[1, "x"]], [{"a": 1, "b": "x"}]),
    ],
)
def test_values_that_differ_only_in_form_agree(first, second):
    assert final_state(lambda t: first, lambda t: to_plan_value(second)) == "agreed"


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("1.10", "1.1"),
        ("007", 7),
        ("a", "A"),
        (2**63, 2**63 + 1),
        (2, True),
        ("", None),
        (0, None),
        ("null", None),
        ([1, 1], [1]),
        ([[1, 2]], [[2, 1]]),
        ({"a": 1}, {"a": 1, "b": 2}),
        ({"x": 1, "y": 2}, {"a": None, "b": None}),
        ("2026-01-01T12:00:00Z", "2026-01-01 12:00:00+01:00"),
    ],
)
def test_different_values_differ(first, second):
    assert final_state(lambda t: first, lambda t: second) == "differs"
