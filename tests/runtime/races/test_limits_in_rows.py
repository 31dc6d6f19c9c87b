"""Limits that only the new rows of a write show."""

import asyncio
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from planc_runtime.races.record.calls import Start
from planc_runtime.races.record.changes import Aspect, Change, Place
from planc_runtime.races.search.limits import _before_other_rows


class Bookings:
    """A runner whose service gives each booking to one of two desks in turn."""

    def __init__(self, seats):
        self.seats = seats

    def run(self, first, end):
        rows = [{"desk": each % 2, "has_seat": each < self.seats} for each in range(first, end)]
        return SimpleNamespace(change=Change(added={"bookings": rows}), first=first, end=end)

    async def alone(self, start, _):
        return self.run(len(start.repeated), len(start.repeated) + 1)

    async def extended(self, run, _):
        return self.run(run.first, run.end + 1)


@pytest.mark.parametrize(("seats", "calls_before"), [(3, 2), (99, None)])
def test_a_value_that_comes_in_turn_is_no_limit(seats, calls_before):
    runner = Bookings(seats)
    entry = Mock(change=runner.run(0, 1).change, places=[Place(Aspect.ADDED, "bookings")])
    start, walk = Start(0, is_fresh=False), runner.run(0, 26).change

    limit = asyncio.run(_before_other_rows(runner, start, entry, walk, 26))

    assert (limit and len(limit.repeated)) == calls_before
