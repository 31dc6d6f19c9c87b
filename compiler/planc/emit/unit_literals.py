"""Code generation for numeric literals with units, such as durations, and for the units of table
columns.
"""

from collections.abc import Iterable, Iterator

from planc import model as m
from planc.emit.python_tree import Constant, Quantity
from planc_vocabulary import units

UNITS = {
    "duration": "s",
    "percent": "ratio",
    "size": "bytes",
    "rate": "/s",
    "bandwidth": "bit/s",
}
"""The runtime's name for the base unit of each type."""
_DISPLAY_UNITS = {
    "duration": ("s", "ms", "us", "ns"),
    "percent": ("%",),
    "rate": ("/s",),
    "size": ("GiB", "MiB", "KiB", "B"),
    "bandwidth": ("Gbit/s", "Mbit/s", "Kbit/s", "bit/s"),
}
"""The units for values that have no source text, the largest first."""


def literal(value: m.Scalar, type_name: str, written: str = "") -> Constant:
    """Lower a constant. An amount keeps its unit.

    A spelling is used only if the runtime converts it to exactly the same number.
    """
    if not isinstance(value, int | float) or type_name not in UNITS or not value:
        return Constant(value)
    for text in _spellings(value, type_name, written):
        try:
            exact = repr(units.parse_quantity(text)) == repr(value)
        except ValueError:
            continue
        if exact:
            return Quantity(value, text)
    return Constant(value)


def _spellings(value: float, type_name: str, written: str) -> Iterator[str]:
    yield written
    for unit in _DISPLAY_UNITS.get(type_name, ()):
        number = value / units.UNITS[unit].factor
        if abs(number) >= 1 or unit == "%":
            yield f"{number:g}{unit}"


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
