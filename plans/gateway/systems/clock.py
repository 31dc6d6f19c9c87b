"""A helper that computes the time until a given hour of the day."""

from __future__ import annotations

import time


def seconds_until(hour: int) -> float:
    """Return the seconds until the middle of an hour, in UTC."""
    return (hour * 3600 + 1800 - time.time()) % 86400
