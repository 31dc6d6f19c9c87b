"""Runs are compared at rest, also if a job has overtaken the first response or stays away."""

import asyncio
from collections import Counter
from dataclasses import replace
from unittest.mock import Mock

import pytest
from tests.support.virtual_service import VISIBILITIES, count, insert, sent_by, update

from planc_runtime.databases.contents import TableRows
from planc_runtime.races.judge.relevance import Relevance
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.rest import Rest
from planc_vocabulary.overlaps import JOB_WINDOW


async def first_run(service, job):
    """Return a write whose job has ended before its response."""
    entry, stage = StudiedCall(0, None, Mock(), None, 0, 0), await service.order(None, 0)
    sent_by("web", job)(service)
    recording = await service.ledger.after_response(stage.contents, stage.sent)
    service.job_finder.note(entry, stage, recording)
    return entry


async def run_again(service, entry, job, delay):
    stage = await service.order(job, delay)
    contents = await Rest(service.job_finder).after(entry, stage, 0.0, is_first=True)
    return change_between(stage.contents, contents)


@pytest.mark.parametrize("visibility", VISIBILITIES)
@pytest.mark.parametrize("job", [count("totals", "sold"), insert("events", kind="sale")])
def test_a_job_that_has_overtaken_the_first_response_is_awaited(service, job, visibility):
    service.visibility = visibility
    entry = asyncio.run(first_run(service, job))
    assert not entry.late.places

    change = asyncio.run(run_again(service, entry, job, 2.0))

    assert change.facts == entry.change.facts
    assert entry.late.places


def test_a_write_with_all_of_its_commits_is_at_rest_whatever_they_have_changed(service):
    def upsert(service):
        rows = service.tables["events"]
        rows[:] = [{"id": 1, "times": rows[0]["times"] + 1 if rows else 1}]
        service.log("INSERT into events on conflict do update set times = times + 1")

    async def run():
        entry = await first_run(service, upsert)
        stage = await service.order(None, 0)
        service.tables["events"].append({"id": 1, "times": 1})
        stage.contents["events"] = (await service.read())["events"]
        sent_by("web", upsert)(service)
        await Rest(service.job_finder).after(entry, stage, 0.0, is_first=True)

    asyncio.run(run())

    assert service.time < JOB_WINDOW


def test_a_timer_that_fires_meanwhile_is_no_job(service):
    entry = asyncio.run(first_run(service, lambda _: None))

    asyncio.run(run_again(service, entry, count("totals", "sold"), 0.1))

    assert not entry.late.places


def test_a_prompt_job_that_sometimes_stays_away_is_a_job(service):
    work, comes = update("orders", 0, item="packed"), iter([True, *[False, True] * 9])

    entry = asyncio.run(service.with_job_found(lambda e: next(comes) and work(e), delay=0.02))

    assert entry.late.tables == {"orders"}


@pytest.mark.parametrize(
    ("of_job", "random"),
    [("update tracks set state = ?", []), ("", []), ("update beats set at = ?", ["tracks.state"])],
)
def test_a_cell_that_is_sometimes_changed_and_sometimes_left_is_not_random(of_job, random):
    def run(state, *commits):
        change = change_between({}, {"tracks": TableRows(("id",), [{"id": 1, "state": state}])})
        return replace(change, commits=Counter(["insert into tracks", *commits]))

    relevance = Relevance()

    relevance.learn_repetition(run("scored", of_job), run("uploaded"))

    assert relevance.random_columns == random
