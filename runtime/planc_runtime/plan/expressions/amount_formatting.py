"""Formatting of the amounts of faults in plan syntax: "80ms", "2MiB", "5%"."""

from typing import Any

from planc_runtime.plan.expressions.expr import describe


def duration(seconds: Any) -> str:
    """Format seconds in the largest unit that needs at most two decimals."""
    units = ((60.0, "min"), (1.0, "s"), (1e-3, "ms"), (1e-6, "us"))
    return _with_unit(seconds, units, "s")


def bandwidth(rate: Any) -> str:
    return _with_unit(rate, ((1e9, "Gbit/s"), (1e6, "Mbit/s"), (1e3, "Kbit/s")), "bit/s")


def size(count: Any) -> str:
    return _with_unit(count, ((2.0**30, "GiB"), (2.0**20, "MiB"), (2.0**10, "KiB")), "B")


def percent(share: Any) -> str:
    return f"{share * 100:.6g}%" if _is_number(share) else describe(share)


def _with_unit(value: Any, units: tuple[tuple[float, str], ...], smallest: str) -> str:
    if not _is_number(value):
        return describe(value)
    for factor, unit in units:
        if abs(value) >= factor and round(value / factor, 6) == round(value / factor, 2):
            return f"{value / factor:.6g}{unit}"
    return f"{value:.6g}{smallest}"


def _is_number(value: Any) -> bool:
    return isinstance(value, int | float) and not isinstance(value, bool)
