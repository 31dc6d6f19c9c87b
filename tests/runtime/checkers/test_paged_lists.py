"""`find_page` against a brute-force model of a list with a limit."""

import random
from collections.abc import Callable, Hashable
from itertools import combinations, product

import pytest

from planc_runtime.checkers.paged_lists import ListRead, Write, find_page

ORDERS: dict[str, Callable[[int], object]] = {
    "oldest": lambda row: row,
    "newest": lambda row: -row,
    "text": str,
    "hash": lambda row: row * 2_654_435_761 % 1009,
}


def writes_of(count: int) -> dict[Hashable, Write]:
    return {row: Write(row, row + 0.1) for row in range(count)}


def read_of(stored: list[int], order: str, size: int, time: float) -> ListRead:
    return ListRead(time, time + 0.01, sorted(stored, key=ORDERS[order])[:size])  # type: ignore[arg-type]


def is_excused(count: int, reads: list[ListRead], faults: list[float]) -> bool:
    page = find_page(writes_of(count), reads, faults, is_api=True)
    return page is not None and not page.objection


@pytest.mark.parametrize("order", ORDERS)
def test_a_healthy_list_is_blamed_only_if_its_edge_is_at_the_fault(order: str) -> None:
    rng = random.Random(0)
    for size, count, share in product((5, 10, 20, 25), (41, 67), (0.0, 0.1, 1.0)):
        for fault in range(0, count, 3):
            times = [at for at in range(count - 1) if rng.random() < share] + [count - 1]
            reads = [read_of(list(range(at + 1)), order, size, at + 0.2) for at in times]
            edges = (min(reads[-1].rows) - 1, max(reads[-1].rows))  # type: ignore[type-var, operator]
            assert is_excused(count, reads, [fault + 0.5]) or fault in edges, (size, count, fault)


@pytest.mark.parametrize("order", ["oldest", "newest"])
def test_a_loss_is_excused_only_if_some_healthy_list_returns_the_same(order: str) -> None:
    """Try each set of up to three lost writes. Only the edge of a page may be out of order."""
    count, fault = 12, 7
    losses = (set(each) for n in (1, 2, 3) for each in combinations(range(count), n))
    for lost, size in product(losses, (5, 10, 99)):
        reads = [
            read_of(
                [row for row in range(at + 1) if at <= fault or row not in lost],
                order,
                size,
                at + 0.2,
            )
            for at in range(count)
        ]
        rows = set(reads[-1].rows)
        limit = len(rows)
        # Every page of a healthy list, if the two writes at its edge may change places.
        healthy = [
            {*ranked[: limit - 1], edge}
            for key, is_reversed in product((int, str), (False, True))
            for ranked in [sorted(range(count), key=key, reverse=is_reversed)]
            for edge in ranked[limit - 1 :]
        ]
        is_possible = rows in healthy and all(len(each.rows) <= limit for each in reads)
        assert is_possible or not is_excused(count, reads, [fault + 0.5]), (lost, size)


def test_a_row_that_left_the_first_page_is_lost() -> None:
    before = read_of(list(range(30)), "oldest", 20, 30)
    after = read_of([row for row in range(40) if row != 19], "oldest", 20, 40)

    assert not is_excused(40, [before, after], [])


def test_older_rows_that_return_after_a_fault_show_a_loss() -> None:
    stored = [list(range(20)), list(range(30)), list(range(20)), [*range(20), *range(30, 60)]]
    reads = [
        read_of(e, "newest", 10, at) for e, at in zip(stored, (19.5, 29.3, 29.7, 60), strict=True)
    ]

    assert not is_excused(60, reads, [29.5])


def test_a_backlog_that_still_drains_is_no_page() -> None:
    reads = [read_of(list(range(n)), "oldest", 99, 60 + n) for n in (5, 10, 15, 20)]

    assert not is_excused(60, reads, [])


def test_a_query_of_the_plan_needs_a_visible_plateau() -> None:
    reads = [read_of(list(range(at)), "oldest", 20, at) for at in (30, 60)]

    assert find_page(writes_of(60), reads[1:], [], is_api=False) is None
    assert find_page(writes_of(60), reads, [], is_api=False) is not None


def test_a_short_tail_before_a_fault_is_lost_whatever_length_remains() -> None:
    reads = [read_of(list(range(10)), "oldest", 99, 20)]

    assert not is_excused(11, reads, [10.5])
    assert is_excused(11, reads, [])
