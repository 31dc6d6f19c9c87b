"""Tests for the units of amounts and table columns in generated modules."""

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc.emit.unit_literals import UNITS, literal, units_of
from planc.pipeline import models
from planc_runtime import api


@pytest.mark.parametrize(
    ("head", "units"),
    [
        ("for delay in [5ms, 2s] for n in [1, 2] {", {"delay": "s"}),
        ("{\n  cases\n  | loss | who |\n  | 5% | a |\n  | 1% | b |", {"loss": "ratio"}),
        ("{\n  cases\n  | mixed |\n  | 5% |\n  | 3 |", {}),
    ],
)
def test_units_of_columns(tmp_path: Path, head: str, units: dict[str, str]) -> None:
    path = tmp_path / "x.plan"
    path.write_text(f'plan "x"\nscenario "a" {head}\n  wait 1s\n}}\n')
    resolved, _ = models([path], root=tmp_path)
    assert units_of(resolved["x.plan"].scenarios[0]) == units


@pytest.mark.parametrize(
    ("value", "type_name", "written", "printed"),
    [
        (0.08, "duration", "80ms", 'planc.quantity("80ms")'),
        (120.0, "duration", "2min", 'planc.quantity("2min")'),
        (-0.05, "percent", "-5%", 'planc.quantity("-5%")'),
        (0.0005, "duration", "", 'planc.quantity("500us")'),
        (65536, "size", "", 'planc.quantity("64KiB")'),
        (5.0, "duration", "5s", 'planc.quantity("5s")'),
        (100.0, "rate", "100/s", 'planc.quantity("100/s")'),
        (0.1 + 0.2, "duration", "", "0.30000000000000004"),
        (0.5, "number", "0.5", "0.5"),
    ],
)
def test_an_amount_keeps_its_unit(value: float, type_name: str, written: str, printed: str) -> None:
    assert literal(value, type_name, written).flat == printed


@given(
    st.integers(-(2**63), 2**63)
    | st.floats(-1e18, 1e18)
    | st.integers(0, 9999).map(lambda n: n / 1000),
    st.sampled_from(sorted(UNITS)),
)
def test_a_printed_amount_evaluates_to_exactly_its_value(value: float, type_name: str) -> None:
    evaluated = eval(literal(value, type_name).flat, {"planc": api})
    assert repr(evaluated) == repr(value)


@pytest.mark.parametrize("text", ["", "80", "ms", "80 ms", "80parsecs"])
def test_an_invalid_quantity_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match="not a number with a unit"):
        api.quantity(text)
