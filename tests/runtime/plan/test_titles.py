"""Titles of scenarios with a table show what the plan says, units included."""

import pytest

from planc_runtime.plan.expressions.expr import value_of, var
from planc_runtime.plan.functions import builtin_functions
from planc_runtime.plan.values import scope


@pytest.mark.parametrize(
    ("value", "unit", "shown"),
    [
        (0.08, "s", "80 ms"),
        (2.0, "s", "2 s"),
        (0.1, "ratio", "10 %"),
        (3 << 20, "bytes", "3 MiB"),
        (200, "/s", "200/s"),
        (1e6, "bit/s", "1 Mbit/s"),
    ],
)
def test_an_amount_is_shown_with_its_unit(value: float, unit: str, shown: str) -> None:
    title = builtin_functions.amount(var("x"), unit)
    assert value_of(title, scope.Scope({"x": value})) == shown
