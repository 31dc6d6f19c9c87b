"""The limits on a value that `set` changes many times."""

import pytest

from planc_runtime.errors import CannotRun
from planc_runtime.plan.values.value_range_checks import GrowthCheck
from planc_vocabulary.limits import CONSTANT_SIZE

QUARTER = "x" * 2**26


def test_an_item_is_measured_only_when_it_is_appended():
    visits = []

    class Row(dict):
        def values(self):
            visits.append(self)
            return super().values()

    growth, rows = GrowthCheck(), []
    for number in range(50):
        growth.check(rows := [*rows, Row(id=number)])
    assert len(visits) == 50


def test_appended_items_add_up_and_replaced_ones_do_not():
    growth = GrowthCheck()
    for value in ([QUARTER] * 3, ["a"] * 3, ["a"] * 3 + [QUARTER], "a", [QUARTER], [QUARTER] * 3):
        growth.check(value)
    with pytest.raises(CannotRun, match=CONSTANT_SIZE.violation(2**24 + 5)):
        growth.check([QUARTER] * 4)
