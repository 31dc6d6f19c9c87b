"""A job that runs only after the trials is named, and nothing else is."""

import asyncio

import pytest
from tests.support.virtual_service import (
    MAIL,
    METRICS,
    SERVER,
    SQLITE,
    TLS,
    count,
    insert,
    post,
    sent_by,
    update,
)

from planc_runtime.races.study.missed_jobs import MissedJobs

PACK = update("orders", 0, item="packed")
POLL = "SELECT id from orders"
JOBS = [
    pytest.param(count("totals", "sold"), "totals", id="another table"),
    pytest.param(PACK, "orders", id="the write's row"),
    pytest.param(post(MAIL), "provider", id="a mock"),
]


def search(service, write, job, delay=0.5, works=lambda start: True, uncalled=("worker", "packer")):
    async def repeat(_, start):
        if not works(start):
            return None
        stage = await service.order(job if delay else None, delay)
        if not delay:
            job(service)
        return stage

    missed = MissedJobs(service.job_finder, repeat)
    asyncio.run(missed.find([write], uncalled))
    return missed


@pytest.fixture
def write(service):
    """An order whose first run has had no job."""
    return asyncio.run(service.with_job_found(None))


@pytest.mark.parametrize(
    ("visibility", "delay"), [(SERVER, 0), (SERVER, 2.2), (SQLITE, 0.1), (TLS, 0.1)]
)
@pytest.mark.parametrize(("job", "table"), JOBS)
def test_a_job_that_the_first_run_lacks_is_named(service, write, job, table, delay, visibility):
    service.visibility = visibility
    service.every(1.0, count("scheduler", "runs"))

    assert search(service, write, job, delay).tables == {write: {table}}


def test_such_a_job_may_share_its_cell_with_a_timer(service, write):
    service.every(1.0, count("totals", "sold", formula="sold + 1"))

    assert search(service, write, count("totals", "sold")).tables == {write: {"totals"}}


@pytest.mark.parametrize(
    ("visibility", "first_delay"), [(SERVER, 0.001), (SERVER, 2), (SQLITE, 0.001), (TLS, 2)]
)
@pytest.mark.parametrize("job", [each.values[0] for each in JOBS])
def test_a_known_job_is_not_named(service, job, first_delay, visibility):
    service.visibility = visibility
    write = asyncio.run(service.with_job_found(job, first_delay))

    assert not search(service, write, job).tables


def pack_what_is_new(service):
    for each in service.tables["orders"]:
        if each["item"] == "tea":
            each["item"] = "packed"
    service.log("UPDATE orders set item = ? where item = ?")


def count_runs_from_none(service):
    """Each restore removes the timer's row, so its next upsert follows the write like a job."""
    rows = service.tables["scheduler"]
    if len(rows) == 1:
        rows.append({"id": 2, "runs": 0})
    rows[1]["runs"] += 1
    service.log("INSERT into scheduler values (2) on conflict do update set runs = runs + 1")


@pytest.mark.parametrize("timer", [pack_what_is_new, count_runs_from_none])
def test_a_known_job_may_consist_of_a_statement_that_the_idle_system_sends(service, timer):
    service.every(1.0, timer)
    write = asyncio.run(service.with_job_found(None))

    assert write.late.places
    assert not search(service, write, None).tables


def test_no_write_is_sent_again_if_each_worker_has_done_a_job(service):
    write = asyncio.run(service.with_job_found(PACK))

    assert not search(service, write, PACK, works=lambda _: False, uncalled=["worker2"]).refused


@pytest.mark.parametrize("visibility", [SERVER, SQLITE])
@pytest.mark.parametrize("taker", ["worker2", "packer"])
def test_another_worker_may_take_a_known_job(service, visibility, taker):
    service.visibility = visibility
    write = asyncio.run(service.with_job_found(PACK))

    assert not search(service, write, sent_by(taker, PACK)).tables


@pytest.mark.parametrize("visibility", [SERVER, SQLITE])
def test_the_job_of_a_second_worker_is_not_taken_for_the_known_one(service, visibility):
    service.visibility = visibility
    write = asyncio.run(service.with_job_found(PACK))

    other = sent_by("packer", insert("events", kind="sale"))
    assert search(service, write, other).tables == {write: {"events"}}


@pytest.mark.parametrize("period", [0.7, 4.0, 60.0])
@pytest.mark.parametrize(
    "timer",
    [
        count("scheduler", "runs"),
        post(METRICS),
        insert("events", kind="heartbeat"),
        lambda service: service.log("UPDATE orders set item = ? where expired"),
    ],
)
def test_a_timer_that_starts_late_is_no_job(service, write, timer, period):
    service.after(0.5, timer)
    service.every(period, timer)

    assert not search(service, write, None).tables


def test_what_a_request_stores_only_now_is_no_job(service, write):
    last_visit = sent_by("web", update("totals", 0, age=1))

    assert not search(service, write, last_visit, delay=0).tables


def test_a_write_whose_login_has_ended_gets_fresh_records(service, write):
    assert search(service, write, post(MAIL), works=lambda start: start.is_fresh).tables


def test_a_write_that_no_longer_works_is_listed(service, write):
    assert search(service, write, post(MAIL), works=lambda start: False).refused == [write]


@pytest.mark.parametrize(
    ("in_trials", "in_time"),
    [(lambda service: service.log(POLL), {"web", "worker"}), (PACK, {"web"})],
)
def test_a_worker_that_polled_in_time_is_in_doubt_only_after_a_new_statement(
    service, in_trials, in_time
):
    service.every(1.0, lambda _: service.log(POLL))
    service.observer.effects.used_routes = set()
    write = asyncio.run(service.with_job_found(None))
    in_trials(service)
    service.observer.clear()

    assert MissedJobs(service.job_finder, None).without_sign([write], service.tables) == in_time
