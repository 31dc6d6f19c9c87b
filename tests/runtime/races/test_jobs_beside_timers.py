"""A job and a timer of any timing, whose true effects the test knows."""

import asyncio
import random

import pytest
from tests.support.virtual_service import (
    EVENTS,
    MAIL,
    METRICS,
    SERVER,
    SOLD,
    SQLITE,
    VISIBILITIES,
    count,
    insert,
    post,
)

from planc_runtime.races.record.changes import parts_of

FIRST_SOLD = SOLD._replace(row="id = 1")
JOBS = [
    (count("totals", "sold"), FIRST_SOLD),
    (insert("events", kind="tea"), EVENTS),
    (post(MAIL), MAIL),
    (None, None),
]
TIMERS = [
    (count("totals", "age"), None),
    (count("totals", "sold", 1, "sold + 1"), None),
    (count("totals", "sold", formula="sold + 1"), FIRST_SOLD),
    (insert("events", kind="beat"), None),
    (post(METRICS), None),
    (count("scheduler", "runs"), None),
]
"""Each with the cell that it shares with a job."""


@pytest.mark.parametrize("visibility", VISIBILITIES)
@pytest.mark.parametrize("seed", range(24))
def test_a_job_is_awaited_and_compared_unless_a_timer_has_its_cell(service, seed, visibility):
    chance, job_finder, observer = random.Random(seed), service.job_finder, service.observer
    (job, place), (timer, shared) = chance.choice(JOBS), chance.choice(TIMERS)
    period = round(chance.uniform(0.5, 10), 2)
    service.visibility = visibility
    service.every(period, timer)
    service.time = round(chance.uniform(0, period), 2)
    delay = round(chance.uniform(0.01, 5.2), 2)

    late = asyncio.run(service.with_job_found(job, delay)).late

    named = job_finder.unclaimed | job_finder.beside_timer
    is_compared = place and not place.is_within(
        observer.relevance.timed | observer.relevance.periodic_routes
    )
    if job is None:
        assert not named
        assert not late.places
    elif place == shared:
        assert not is_compared
        assert list(named) == ["totals"] or visibility != SERVER
    else:
        assert is_compared
        assert not named
        # A commit of SQLite that shares a read with the request may have made its change.
        of_request = {EVENTS._replace(table="orders")} if visibility == SQLITE else set()
        assert parts_of(late.places) - of_request == {place.part}
        assert late.limit >= delay
