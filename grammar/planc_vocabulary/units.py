"""Table of the unit suffixes of numbers, with their conversion factors.

Durations are in seconds, sizes in bytes, rates per second and bandwidths in bits per second. A
percentage is a fraction. Sizes are decimal or binary: `1MB` is 1,000,000 bytes and `1MiB` is
1,048,576.
"""

import re
from dataclasses import dataclass

from planc_vocabulary.decimals import divide, multiply, parse_decimal
from planc_vocabulary.type_names import TypeName


@dataclass(frozen=True, slots=True)
class Unit:
    word: str
    type: TypeName
    factor: float


def _units(type_name: TypeName, **factors: float) -> list[Unit]:
    return [Unit(word, type_name, factor) for word, factor in factors.items()]


UNITS: dict[str, Unit] = {
    unit.word: unit
    for unit in [
        *_units("duration", ns=1e-9, us=1e-6, ms=1e-3, s=1.0, min=60.0, h=3600.0, d=86400.0),
        *_units("size", B=1, KB=10**3, MB=10**6, GB=10**9, TB=10**12),
        *_units("size", KiB=2**10, MiB=2**20, GiB=2**30, TiB=2**40),
        *(
            Unit(f"/{per}", "rate", 1 / seconds)
            for per, seconds in {"s": 1, "min": 60, "h": 3600}.items()
        ),
        *(
            Unit(f"{prefix}bit/s", "bandwidth", factor)
            for prefix, factor in {"": 1.0, "K": 1e3, "M": 1e6, "G": 1e9}.items()
        ),
        *(
            Unit(f"{size}/s", "bandwidth", 8.0 * factor)
            for size, factor in {
                "B": 1,
                "KB": 10**3,
                "MB": 10**6,
                "GB": 10**9,
                "KiB": 2**10,
                "MiB": 2**20,
                "GiB": 2**30,
            }.items()
        ),
        Unit("%", "percent", 0.01),
    ]
}

UNIT_MISSPELLINGS: dict[str, str] = {
    **dict.fromkeys(("sec", "secs", "second", "seconds", "S", "Sec"), "s"),
    **dict.fromkeys(("msec", "msecs", "millis", "milliseconds", "MS", "Ms", "mS"), "ms"),
    **dict.fromkeys(("usec", "micros", "µs", "μs", "US"), "us"),
    **dict.fromkeys(("m", "mins", "minute", "minutes", "MIN", "Min", "M"), "min"),
    **dict.fromkeys(("hr", "hrs", "hour", "hours", "H"), "h"),
    **dict.fromkeys(("day", "days", "D"), "d"),
    **dict.fromkeys(("b", "byte", "bytes", "Bytes"), "B"),
    **dict.fromkeys(("k", "K", "kb", "kB", "Kb"), "KB"),
    **dict.fromkeys(("kib", "Kib", "kiB"), "KiB"),
    **dict.fromkeys(("mb", "mB", "Mb"), "MB"),
    **dict.fromkeys(("mib", "Mib", "miB"), "MiB"),
    **dict.fromkeys(("G", "g", "gb", "Gb"), "GB"),
    **dict.fromkeys(("gib", "Gib"), "GiB"),
    **dict.fromkeys(("kbit/s", "kbps", "Kbps"), "Kbit/s"),
    **dict.fromkeys(("mbit/s", "mbps", "Mbps"), "Mbit/s"),
    **dict.fromkeys(("gbit/s", "gbps", "Gbps"), "Gbit/s"),
    **dict.fromkeys(("kb/s", "kB/s", "KBps", "kBps"), "KB/s"),
    **dict.fromkeys(("mb/s", "mB/s", "MBps"), "MB/s"),
    **dict.fromkeys(("gb/s", "gB/s", "GBps"), "GB/s"),
    **dict.fromkeys(("rps", "qps", "ops", "/sec", "/second", "hz", "Hz"), "/s"),
    **dict.fromkeys(("/m", "/minute", "rpm"), "/min"),
    **dict.fromkeys(("/hour",), "/h"),
    **dict.fromkeys(("percent", "pct"), "%"),
}
"""Common spellings of units from other tools, mapped to the spelling of the plan language."""

_QUANTITY = re.compile(r"(?P<number>-?\d+(?:\.\d+)?(?:e[-+]?\d+)?)(?P<unit>.+)")


def to_si(value: int | float, unit: str) -> int | float:
    """Convert with decimal arithmetic, so that 0.1ms equals the literal 0.0001.

    Sizes become integers, and all other quantities become floats.
    """
    found = UNITS[unit]
    if unit.startswith("/"):
        rate: float = divide(value, round(1 / found.factor))
        return rate
    exact: float = multiply(value, float(found.factor))
    return int(exact) if found.type == "size" else exact


def parse_quantity(text: str) -> int | float:
    """Return the SI value of a quantity such as "80ms". Raises ValueError for invalid input."""
    match = _QUANTITY.fullmatch(text)
    if match is None or match["unit"] not in UNITS:
        raise ValueError(f"{text!r} is not a number with a unit, such as '80ms'")
    number = match["number"]
    return to_si(
        int(number) if number.lstrip("-").isdigit() else parse_decimal(number), match["unit"]
    )
