"""The staleness measure, on constructed histories and compared with its definition."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.checkers.measures import measure
from planc_runtime.history import History, Operation, Outcome, Timeline


def op(f: str, start: float, end: float | None, value: Any, **more: Any) -> Operation:
    wrote = f == "write"
    return Operation(
        more.pop("index", 0),
        0,
        f,
        ("k", value) if wrote else ("k",),
        start,
        start,
        end,
        more.pop("outcome", Outcome.OK),
        None if wrote else value,
        workload="w",
        **more,
    )


def oldest(*operations: Operation, stat: str = "max") -> float | None:
    for index, each in enumerate(operations):
        each.index = index
    found = measure("staleness", History(list(operations)), Timeline(0.0, 100.0), stat=stat)
    return found.value


A, B = op("write", 1, 2, "a"), op("write", 3, 4, "b")


@pytest.mark.parametrize(
    ("read", "age"),
    [
        (op("read", 9, 10, "b"), 0.0),
        (op("read", 9, 10, "a"), 5.0),
        (op("read", 3.5, 10, "a"), 0.0),
        (op("read", 9, 10, None), 7.0),
        (op("read", 9, 10, "from nowhere"), 0.0),
        (op("read", 9, 10, "a", outcome=Outcome.FAIL), None),
    ],
)
def test_a_read_is_as_old_as_the_write_that_replaced_it(read: Operation, age: float | None) -> None:
    assert oldest(A, B, read) == age


def test_concurrent_writes_overwrite_each_other_in_no_known_order() -> None:
    assert oldest(A, op("write", 1.5, 4, "b"), op("read", 9, 10, "a")) == 0.0


@given(
    st.lists(st.tuples(st.integers(0, 20), st.integers(1, 9)), min_size=1, max_size=8),
    st.lists(st.tuples(st.integers(0, 40), st.integers(0, 7)), min_size=1, max_size=8),
)
def test_staleness_matches_its_definition(
    writes: list[tuple[int, int]], reads: list[tuple[int, int]]
) -> None:
    made = [op("write", begin, begin + length, f"v{i}") for i, (begin, length) in enumerate(writes)]
    seen = [op("read", at, at + 1, f"v{which % len(made)}") for at, which in reads]
    ages = []
    for read in seen:
        own = next(each for each in made if each.args[1] == read.value)
        later = [each.completed for each in made if each.invoked > (own.completed or 0)]
        ages.append(max([0.0, *(read.invoked - min(later) for _ in later[:1])]))
    assert oldest(*made, *seen) == max(ages)
