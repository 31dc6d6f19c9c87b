"""Units of amounts in generated modules."""

from __future__ import annotations

from collections.abc import Iterable

from planc import model as m

UNITS = {
    "duration": "s",
    "percent": "ratio",
    "size": "bytes",
    "rate": "/s",
    "bandwidth": "bit/s",
}
"""The runtime's name for the base unit of each type."""


def unit_of(values: Iterable[m.Expression]) -> str:
    """Return the unit that all values share, or "" if there is none."""
    kinds = {value.type for value in values}
    return UNITS.get(kinds.pop(), "") if len(kinds) == 1 else ""


def units_of(scenario: m.Scenario) -> dict[str, str]:
    """Return the units of those columns and loops of a scenario that hold amounts."""
    found = {
        loop.name: unit_of(loop.values.items)
        for loop in scenario.loops
        if isinstance(loop.values, m.ListOf)
    }
    if (cases := scenario.cases) is not None:
        columns = zip(*cases.rows, strict=False)
        found |= {name: unit_of(cells) for name, cells in zip(cases.columns, columns, strict=False)}
    return {name: unit for name, unit in found.items() if unit}
