"""The roles of the rows that one write adds, which a run and the learner of a load share."""

import itertools

import pytest

from planc_runtime.databases.contents import TableRows
from planc_runtime.races.judge.bookkeeping import accompanies_all, new_rows_of
from planc_runtime.races.stack.table_comparison import change_between

TEXT = "green tea"


def roles(likely=(), **rows):
    change = change_between({}, {name: TableRows((), [row]) for name, row in rows.items()})
    return new_rows_of(change, [TEXT], likely)


@pytest.mark.parametrize(
    "cells", list(itertools.permutations({"item": TEXT, "slug": f"{TEXT} from the hills"}.items()))
)
def test_the_order_of_columns_does_not_choose_the_record(cells):
    assert roles(orders=dict(cells), trail={"what": f"got {TEXT}"}) == ({"orders"}, {"trail"})


@pytest.mark.parametrize(
    ("likely", "records"),
    [([], {"terms"}), (["orders"], {"orders"}), (["orders", "terms"], {"orders", "terms"})],
)
def test_a_likely_record_precedes_a_narrower_copy(likely, records):
    found = roles(likely, orders={"item": TEXT, "state": "new"}, terms={"term": TEXT})

    assert found.keep_input == records


def test_a_quotation_with_an_amount_is_no_log():
    assert not roles(orders={"item": TEXT}, bills={"for": f"2 x {TEXT}", "cents": 450}).logs


@pytest.mark.parametrize(
    ("writes", "expected"),
    [
        ([{"limits", "a"}, {"limits", "b"}, {"limits", "c"}], True),
        ([{"limits", "a"}, {"limits", "b"}, {"limits"}], False),
        ([{"limits", "a"}, {"limits", "b"}, {"c"}], False),
        ([{"limits", "a"}, {"limits", "b"}], False),
    ],
)
def test_a_table_of_traffic_is_beside_the_record_of_every_write(writes, expected):
    assert accompanies_all("limits", writes) == expected
