"""A brief watch finds the jobs that a whole window for each write finds, or asks for those."""

import asyncio
from copy import deepcopy
from dataclasses import replace
from itertools import product

import pytest
from tests.support.virtual_service import (
    MAIL,
    VISIBILITIES,
    Service,
    count,
    insert,
    post,
    sent_by,
    update,
)

from planc_runtime.plan.statements.overlaps import DeclaredJob
from planc_runtime.races.stack.stages import Stage
from planc_runtime.races.study.job_finder import BRIEF_WATCH, NeedsCloserLook
from planc_vocabulary.overlaps import LONGEST_DELAY
from support.scripted_trials import studied

HEARTBEAT = count("scheduler", "runs")
ORDER = insert("orders", item="tea")
DELAYS = [0.05, 0.9, 1.3, 2.5, 5.3]
JOBS = {"totals": count("totals", "sold"), "provider": post(MAIL)}


def jobs_found(monkeypatch, requests, jobs, *, visibility=VISIBILITIES[0], timer=None, declared=()):
    """Return the tables of each write's job, or None if the run must begin again, and the time.

    `jobs` has the work and the delay of a job by the position of its write.
    """
    service, states = Service(), []
    service.visibility, finder = visibility, service.job_finder
    finder.is_brief, finder.declared = True, declared
    monkeypatch.setattr(asyncio, "sleep", service.sleep)
    writes = [replace(studied(f"shop.write{at}"), position=at) for at in range(len(requests))]
    if timer:
        service.every(timer, HEARTBEAT)

    async def send(write, start=None):
        if start:
            service.tables = deepcopy(states[write.position])
        service.clear()
        stage = Stage(None, await service.read(), {}, service.sent.copy())
        sent_by("web", requests[write.position])(service)
        if write.position in jobs:
            service.after(*jobs[write.position][::-1])
        return stage

    async def study():
        for write in writes:
            states.append(deepcopy(service.tables))
            stage = await send(write)
            recording = await service.ledger.after_response(stage.contents, stage.sent)
            await finder.follow(write, recording)
            finder.note(write, stage, recording)
        await finder.watch_end()
        await finder.confirm(writes, writes, send)

    try:
        asyncio.run(study())
    except NeedsCloserLook:
        return None, service.time
    return [each.late.tables for each in writes], service.time


@pytest.mark.parametrize("visibility", VISIBILITIES)
@pytest.mark.parametrize("timer", [None, 1.0, 8.0])
@pytest.mark.parametrize("table", JOBS)
def test_no_job_is_missed_or_given_to_another_write(monkeypatch, table, timer, visibility):
    def read_and_order(service):
        service.log("SELECT sold from totals")
        ORDER(service)

    for position, delay in product(range(3), DELAYS):
        jobs = {position: (JOBS[table], delay)}

        found, _ = jobs_found(
            monkeypatch, [read_and_order] * 3, jobs, visibility=visibility, timer=timer
        )

        right = [{table} if each == position else set() for each in range(3)]
        assert found == right or (found is None and max(delay, timer or 0) > BRIEF_WATCH), (
            position,
            delay,
        )


@pytest.mark.parametrize("delay", DELAYS)
def test_the_same_job_of_two_writes_is_not_taken_for_one(monkeypatch, delay):
    jobs = dict.fromkeys([0, 1], (JOBS["totals"], delay))

    found, _ = jobs_found(monkeypatch, [ORDER] * 2, jobs)

    assert found in ([{"totals"}] * 2, None)


@pytest.mark.parametrize("visibility", VISIBILITIES)
def test_a_slow_job_is_noticed_although_a_later_write_cancels_it(monkeypatch, visibility):
    def ship(service):
        service.log("SELECT item from orders")
        if service.tables["orders"][-1]["item"] == "tea":
            insert("events", kind="shipped")(service)

    requests = [ORDER, update("orders", 0, item="cancelled")]

    assert jobs_found(monkeypatch, requests, {0: (ship, 3.0)}, visibility=visibility)[0] is None


@pytest.mark.parametrize("timer", [None, 1.0])
def test_writes_without_a_job_share_one_window(monkeypatch, timer):
    found, seconds = jobs_found(monkeypatch, [ORDER] * 5, {4: (JOBS["totals"], 0.1)}, timer=timer)

    assert found == [set()] * 4 + [{"totals"}]
    assert seconds < 4 * BRIEF_WATCH + (3.5 if timer else 1.2) * LONGEST_DELAY


def test_a_declared_job_is_awaited_until_it_comes(monkeypatch):
    declared = [DeclaredJob("shop.write0", "totals", 300)]

    found, seconds = jobs_found(
        monkeypatch, [ORDER] * 2, {0: (JOBS["totals"], 7)}, declared=declared
    )

    assert found == [{"totals"}, set()]
    assert seconds < 3 * 7 + 2 * LONGEST_DELAY
