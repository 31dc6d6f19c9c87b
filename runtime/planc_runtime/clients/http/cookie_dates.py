"""Parser for the dates of cookies (RFC 6265, 5.1.1).

Browsers accept far more than the date formats of HTTP, which the standard library parses. A date
that is misread keeps a cookie that the server has deleted.
"""

import re
from datetime import UTC, datetime

_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_DELIMITERS = re.compile(r"[\t\x20-\x2f\x3b-\x40\x5b-\x60\x7b-\x7e]+")
_PARTS = {
    "time": re.compile(r"[0-9]{1,2}:[0-9]{1,2}:[0-9]{1,2}(?![0-9])"),
    "day": re.compile(r"[0-9]{1,2}(?![0-9])"),
    "month": re.compile("|".join(_MONTHS)),
    "year": re.compile(r"[0-9]{2,4}(?![0-9])"),
}
"""A token is the first of these parts that it matches and that is still missing."""
_FIRST_YEAR = 1601


def parse_cookie_date(text: str) -> float | None:
    """Return the seconds since 1970, or None if the date is invalid."""
    found: dict[str, str] = {}
    for token in _DELIMITERS.split(text.lower()):
        for name, pattern in _PARTS.items():
            if name not in found and (match := pattern.match(token)):
                found[name] = match[0]
                break
    if len(found) < len(_PARTS):
        return None
    year, month = int(found["year"]), _MONTHS.index(found["month"]) + 1
    year += 2000 if year < 70 else 1900 if year < 100 else 0
    hour, minute, second = map(int, found["time"].split(":"))
    try:
        date = datetime(year, month, int(found["day"]), hour, minute, second, tzinfo=UTC)
    except ValueError:
        return None
    return date.timestamp() if year >= _FIRST_YEAR else None
