"""Recognition of the recorded dates that must keep their distance from the day of a run.

A date also keeps its weekday, because a service may be closed on others. The day of the recording
is an exception: it stands for "today".
"""

import re
from contextlib import suppress
from datetime import UTC, datetime, timedelta

from planc.init.binding.steps import RelativeDate
from planc_vocabulary.calendar_days import WEEKDAYS, midnight_of

_DAY = timedelta(days=1)
_DATE = re.compile(r"(\d{1,4}[-./]\d\d?[-./]\d{1,4})([T ][\d:.+ APMZ-]+)?")
_FORMATS = ("%Y-%m-%d", "%Y/%m/%d", "%d.%m.%Y", "%m/%d/%Y", "%d/%m/%Y", "%d-%m-%Y")
_CLOCK = re.compile(r"([T ])(\d\d):(\d\d)(.*)")
_EPOCH = re.compile(r"(\d{10})(\d{3})?")
_LONG_AGO = -365
"""An earlier day may be a birthday, which its distance from today would give away."""


def relative_date(text: str, recorded_at: datetime) -> RelativeDate | None:
    """For example, `2027-01-08T19:00` on 1 January 2027 is 7 days ahead, as "%Y-%m-%dT19:00"."""
    if epoch := _EPOCH.fullmatch(text):
        moment = datetime.fromtimestamp(int(epoch[1]), UTC)
        return _relative_time(moment, recorded_at, f"%s{epoch[2] or ''}")
    if not (parts := _DATE.fullmatch(text)):
        return None
    readings = {}
    for format in _FORMATS:
        with suppress(ValueError):
            day = datetime.strptime(parts[1], format).replace(tzinfo=UTC)
            readings[format] = (day.date() - recorded_at.date()).days
    if not readings:
        return None
    format = min(readings, key=lambda each: abs(readings[each]))
    days, rest = readings[format], parts[2] or ""
    if days < _LONG_AGO:
        return None
    clock = _CLOCK.fullmatch(rest)
    if days == 0 and clock and "M" not in rest:
        # "In an hour" must still be ahead in a run that starts later in the day.
        minutes = 60 * (int(clock[2]) - recorded_at.hour) + int(clock[3]) - recorded_at.minute
        distance = round(timedelta(minutes=minutes) / _DAY, 4)
        return RelativeDate(distance, f"{format}{clock[1]}%H:%M{clock[4]}")
    weekday = WEEKDAYS[(recorded_at.weekday() + days) % 7] if days else None
    return RelativeDate(days, format + rest, weekday)


def _relative_time(moment: datetime, recorded_at: datetime, format: str) -> RelativeDate | None:
    if abs(days := (moment - recorded_at) / _DAY) >= -_LONG_AGO:
        return None
    if abs(days) < 1:
        return RelativeDate(round(days, 4), format)
    # Six digits of a day keep the second.
    days = round((moment - midnight_of(recorded_at.astimezone(UTC))) / _DAY, 6)
    return RelativeDate(days, format, WEEKDAYS[moment.weekday()])
