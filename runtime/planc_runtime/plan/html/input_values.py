"""The value of an `input`, after a browser has corrected the attribute for the input's type."""

import re
from datetime import date
from decimal import ROUND_FLOOR, Decimal

from planc_runtime.plan.html.controls import TIME_TYPES, type_of
from planc_runtime.plan.html.elements import Element

SPACES = "\t\n\f\r "
_NUMBER = re.compile(r"-?(?:\d+|\d*\.\d+)(?:[eE][-+]?\d+)?", re.ASCII)
_MONTH = r"(?P<year>\d{4,})-(?P<month>\d\d)"
_DAY = _MONTH + r"-(?P<day>\d\d)"
_TIME = r"(?:[01]\d|2[0-3]):[0-5]\d(?::[0-5]\d(?:\.\d{1,3})?)?"
_TIMES = {
    "date": _DAY,
    "month": _MONTH,
    "week": r"(?P<year>\d{4,})-W(?P<week>\d\d)",
    "time": _TIME,
    "datetime-local": f"{_DAY}[T ]{_TIME}",
}
_CALENDAR_CYCLE = 400


def input_value(field: Element) -> str:
    """Raises ValueError for a colour that only a parser of CSS could read."""
    kind, value = type_of(field), field.attributes.get("value", "")
    match kind:
        case "hidden":
            return value
        case "checkbox" | "radio":
            return field.attributes.get("value", "on")
        case "file":
            return ""
        case "number":
            return "" if _number(value) is None else value
        case "range":
            return _slider_value(field)
        case "color":
            return _colour(value)
        case _ if kind in TIME_TYPES:
            return _time(kind, value)
    line = re.sub("[\r\n]", "", value)
    if kind == "email" and "multiple" in field.attributes:
        return ",".join(each.strip(SPACES) for each in line.split(","))
    return line.strip(SPACES) if kind in ("url", "email") else line


def _number(text: str) -> Decimal | None:
    return Decimal(text) if _NUMBER.fullmatch(text) and abs(float(text)) < float("inf") else None


def _slider_value(field: Element) -> str:
    """It is the nearest step within the bounds, and by default that nearest to their middle."""

    def number(name: str, default: Decimal | int) -> Decimal:
        found = _number(field.attributes.get(name, ""))
        return Decimal(default) if found is None else found

    low = number("min", 0)
    high = max(low, number("max", 100))
    value = min(max(number("value", (low + high) / 2), low), high)
    if field.attributes.get("step", "").lower() != "any":
        step = max(number("step", 1), Decimal(0)) or Decimal(1)
        base = number("min", number("value", 0))
        steps = ((value - base) / step + Decimal("0.5")).to_integral_value(ROUND_FLOOR)
        nearest = base + steps * step
        candidates = (nearest, nearest - step, nearest + step)
        value = next((each for each in candidates if low <= each <= high), value)
    return f"{(value + 0).normalize():f}"


def _colour(value: str) -> str:
    if not re.fullmatch("(#([0-9a-f]{3}){1,2})?", colour := value.strip(SPACES).lower()):
        raise ValueError(f"browsers differ in what they submit for the colour {value!r}")
    return colour if colour[4:] else "#" + "".join(each * 2 for each in colour[1:] or "000")


def _time(kind: str, value: str) -> str:
    if (found := re.fullmatch(_TIMES[kind], value, re.ASCII)) is None:
        return ""
    if parts := {name: int(digits) for name, digits in found.groupdict().items()}:
        # Python's years end at 9999.
        year = parts["year"] and parts["year"] % _CALENDAR_CYCLE + _CALENDAR_CYCLE
        try:
            if kind == "week":
                date.fromisocalendar(year, parts["week"], 1)
            else:
                date(year, parts["month"], parts.get("day", 1))
        except ValueError:
            return ""
    if kind != "datetime-local":
        return value
    shortest = value.rstrip("0").rstrip(".") if "." in value else value
    return re.sub(r"(:\d\d):00$", r"\1", shortest).replace(" ", "T")
