"""Dates that keep their distance from the day of a run, such as that of a booking."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta


def date_after(days: float, format: str) -> str:
    """Return the time in UTC after some days. `%s` stands for the seconds since 1970."""
    moment = datetime.now(UTC) + timedelta(days=days)
    # The C library takes `%s` in the local time zone, if it has that directive at all.
    seconds = {"%s": str(int(moment.timestamp()))}
    return moment.strftime(re.sub("%.", lambda found: seconds.get(found[0], found[0]), format))
