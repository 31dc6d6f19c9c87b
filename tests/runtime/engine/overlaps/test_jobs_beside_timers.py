"""A job and a timer of any timing, whose true effects the test knows."""

import asyncio
import random

import pytest
from tests.support.virtual_service import EVENTS, MAIL, METRICS, SOLD, count, insert, post

from planc_runtime.optional.overlaps.changes import parts_of
from planc_runtime.optional.overlaps.job_repetitions import WINDOW

FIRST_SOLD = SOLD._replace(row="id = 1")
JOBS = [
    (count("totals", "sold"), FIRST_SOLD),
    (insert("events", kind="tea"), EVENTS),
    (post(MAIL), MAIL),
    (None, None),
]
TIMERS = [
    (count("totals", "age"), None),
    (count("totals", "sold", 1, "sold + 1"), SOLD),
    (count("totals", "sold", formula="sold + 1"), SOLD),
    (insert("events", kind="beat"), EVENTS),
    (post(METRICS), None),
    (count("scheduler", "runs"), None),
]
"""Each with the part that it shares with a job. SQL does not show which row a job has changed."""
COINCIDENCES = [55, 314, 549, 604, 678, 703, 768, 813, 877, 1261, 1531, 1591, 11553]
"""The seeds at which a tick prolongs a wait, or takes the place of a job in a repetition."""


@pytest.mark.parametrize("seed", [*range(40), *COINCIDENCES])
def test_a_job_is_awaited_and_compared_or_else_named(service, seed):
    chance, slow_work = random.Random(seed), service.slow_work
    (job, place), (timer, shared) = chance.choice(JOBS), chance.choice(TIMERS)
    period = round(chance.uniform(0.5, 10), 2)
    service.every(period, timer)
    service.time = round(chance.uniform(0, period), 2)
    delays = [chance.uniform(0.01, 1.2), chance.uniform(1.2, 2.4), chance.uniform(2.6, 5.4)]
    delay, slow_work.quiet = round(chance.choice(delays), 2), chance.choice([0.15, 1.2])

    late = asyncio.run(service.study(job, delay)).late

    named = slow_work.too_slow | slow_work.beside_timer
    if job is None:
        assert not named
    elif place.table in named:
        assert delay > WINDOW or place.part == shared
    else:
        observer = service.observer
        assert not place.is_within(observer.relevance.timed | observer.effects.periodic)
        assert place.part in parts_of(late.places)
        assert late.with_margin().seconds >= delay
