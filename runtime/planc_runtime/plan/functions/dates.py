"""Dates that keep their distance from the day of a run, such as that of a booking."""

import re
from datetime import UTC, datetime, timedelta

from planc_vocabulary.calendar_days import WEEKDAYS, midnight_of


def date_after(days: float, format: str, weekday: str | None = None) -> str:
    """Return the time in UTC after some days. `%s` stands for the seconds since 1970.

    Raises ValueError for an unknown weekday.
    """
    now = datetime.now(UTC)
    moment = now + timedelta(days=days) if weekday is None else _on_weekday(now, days, weekday)
    # The C library takes `%s` in the local time zone, if it has that directive at all.
    seconds = {"%s": str(int(moment.timestamp()))}
    return moment.strftime(re.sub("%.", lambda found: seconds.get(found[0], found[0]), format))


def _on_weekday(now: datetime, days: float, weekday: str) -> datetime:
    """The date moves away from today, so that a future one stays in the future."""
    if weekday.title() not in WEEKDAYS:
        raise ValueError('the weekday must be an English name, such as "Tuesday"')
    moment = midnight_of(now) + timedelta(seconds=round(timedelta(days=days).total_seconds()))
    ahead = WEEKDAYS.index(weekday.title()) - moment.weekday()
    return moment + timedelta(days=ahead % 7 if days >= 0 else -(-ahead % 7))
