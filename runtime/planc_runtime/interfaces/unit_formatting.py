"""Formatting of measured quantities, such as durations and sizes, with their units."""

from decimal import Decimal

from planc_runtime.interfaces.text_conversion import number_text

_ROUNDS_TO_A_SECOND = 0.9995


def show(value: float, unit: str) -> str:
    """Format a measured number with its unit: 143 ms, 99.5 %, 1,204/s."""
    match unit:
        case "s" if abs(value) < _ROUNDS_TO_A_SECOND:
            return f"{value * 1000:.3g} ms"
        case "s":
            return f"{value:.3f} s"
        case "ratio":
            return f"{value * 100:.2f} %"
        case "/s":
            return f"{value:,.1f}/s"
        case "bytes":
            return _bytes(value)
        case "bytes/s":
            return f"{_bytes(value)}/s"
        case "bit/s":
            return _bits(value)
        case "":
            return f"{value:,.6g}"
        case _:
            return f"{value:,.3g} {unit}"


def show_apart(one: float, other: float, unit: str) -> tuple[str, str]:
    """Format two numbers as `show` does, but with all digits if they would otherwise be equal."""
    format_one = _exactly if one != other and show(one, unit) == show(other, unit) else show
    return format_one(one, unit), format_one(other, unit)


def _exactly(value: float, unit: str) -> str:
    # A float would gain digits in the multiplication.
    number = Decimal(number_text(value))
    if unit == "ratio":
        return f"{(number * 100).normalize():f} %"
    return f"{number:f}{unit}" if unit[:1] in ("", "/") else f"{number:f} {unit}"


def _bytes(value: float) -> str:
    for unit in ("B", "KiB", "MiB"):
        if abs(value) < 1024:
            return f"{value:.4g} {unit}"
        value /= 1024
    return f"{value:,.2f} GiB"


def _bits(value: float) -> str:
    for unit in ("bit", "Kbit", "Mbit"):
        if abs(value) < 1000:
            return f"{value:.4g} {unit}/s"
        value /= 1000
    return f"{value:,.4g} Gbit/s"


def show_literal(value: float, unit: str) -> str:
    """Format a number from a plan without padding: 2 s and 10 %, not 2.000 s and 10.00 %."""
    match unit:
        case "s" if abs(value) >= 1:
            return f"{value:.6g} s"
        case "ratio":
            return f"{value * 100:.6g} %"
        case "/s":
            return f"{value:.6g}/s"
        case _:
            return show(value, unit)
