"""A job that runs only after the trials is named, and nothing else is."""

import asyncio

import pytest
from tests.support.virtual_service import MAIL, METRICS, count, insert, post, update

from planc_runtime.optional.overlaps.missed_jobs import MissedJobs


def with_sql(sql, work, sender="worker"):
    def job(service):
        work(service)
        service.log(sql, sender)

    return job


PACK = update("orders", 0, item="packed")
JOBS = [
    pytest.param(count("totals", "sold"), "totals", id="another table"),
    pytest.param(with_sql("UPDATE orders set item = ?", PACK), "orders", id="the write's row"),
    pytest.param(post(MAIL), "provider", id="a mock"),
]
HIDDEN_JOBS = [
    pytest.param(with_sql("", PACK), "orders", id="SQLite"),
    pytest.param(insert("events", kind="sale"), "events", id="unseen SQL"),
]


def search(service, write, job, delay=0.5, works=lambda start: True):
    async def repeat(_, start):
        if not works(start):
            return None
        service.clear()
        stage = await service.order(job if delay else None, delay)
        if not delay:
            job(service)
        return stage

    missed = MissedJobs(service.slow_work, repeat, lambda sender: sender.rstrip("12"))
    asyncio.run(missed.find([write]))
    return missed


@pytest.fixture
def write(service):
    """An order whose first run has had no job."""
    return asyncio.run(service.study(None))


@pytest.mark.parametrize("delay", [0.1, 2.2])
@pytest.mark.parametrize(("job", "table"), JOBS + HIDDEN_JOBS)
def test_a_job_that_the_first_run_lacks_is_named(service, write, job, table, delay):
    service.every(1.0, count("scheduler", "runs"))

    assert search(service, write, job, delay).tables == {write: {table}}


@pytest.mark.parametrize(("job", "table"), JOBS)
def test_such_a_job_may_end_before_the_response(service, write, job, table):
    assert search(service, write, job, delay=0).tables == {write: {table}}


def test_such_a_job_may_share_its_cell_with_a_timer(service, write):
    service.every(1.0, count("totals", "sold", formula="sold + 1"))

    assert search(service, write, count("totals", "sold")).tables == {write: {"totals"}}


@pytest.mark.parametrize("first_delay", [0.001, 0.05, 2.0])
@pytest.mark.parametrize("job", [each.values[0] for each in JOBS + HIDDEN_JOBS])
def test_a_known_job_is_not_named(service, job, first_delay):
    write = asyncio.run(service.study(job, first_delay))

    assert not search(service, write, job).tables


@pytest.mark.parametrize("sql", ["UPDATE orders set item = ?", ""])
@pytest.mark.parametrize("taker", ["worker2", "packer"])
def test_another_worker_may_take_a_known_job(service, sql, taker):
    write = asyncio.run(service.study(with_sql(sql, PACK, "worker1")))

    assert not search(service, write, with_sql(sql, PACK, taker)).tables


def test_a_second_worker_that_also_gets_the_job_is_named(service):
    job = with_sql("UPDATE orders set item = ?", PACK)
    write = asyncio.run(service.study(job))

    both = with_sql("UPDATE orders set item = ?", job, "packer")
    assert search(service, write, both).tables == {write: {"orders"}}


def test_another_job_on_sqlite_is_not_taken_for_the_known_one(service):
    write = asyncio.run(service.study(with_sql("", PACK)))

    other = with_sql("", insert("events", kind="sale"), "packer")
    assert "events" in search(service, write, other).tables[write]


@pytest.mark.parametrize("period", [0.7, 2.4, 4.0, 60.0])
@pytest.mark.parametrize(
    "tick",
    [
        count("scheduler", "runs"),
        post(METRICS),
        with_sql("", insert("events", kind="heartbeat")),
        lambda service: service.log("UPDATE orders set item = ? where expired"),
    ],
)
def test_a_timer_that_starts_late_is_no_job(service, write, tick, period):
    service.after(0.5, tick)
    service.every(period, tick)

    assert not search(service, write, None).tables


def test_what_a_request_stores_only_now_is_no_job(service, write):
    last_visit = with_sql("UPDATE totals set age = ?", update("totals", 0, age=1), "web")

    assert not search(service, write, last_visit, delay=0).tables


def test_a_write_whose_login_has_ended_gets_fresh_records(service, write):
    assert search(service, write, post(MAIL), works=lambda start: start.is_fresh).tables


def test_a_write_that_no_longer_works_is_listed(service, write):
    assert search(service, write, post(MAIL), works=lambda start: False).refused == [write]
