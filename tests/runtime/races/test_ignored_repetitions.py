"""A second request is excused only if the service ignores it while its job is pending."""

import asyncio
from unittest.mock import AsyncMock, Mock

import pytest
from tests.support.virtual_service import sent_by, update

from planc_runtime.races.evidence.gatherer import Gatherer
from planc_runtime.races.judge.pending_jobs import ignores_repetition
from planc_runtime.races.record.calls import Write
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.serial_runs import Runner
from support.scripted_trials import json_reply, judged

JOB_DELAY = 0.5


class Recounts:
    """A request raises `age` to ask for a recount. The job resets it, and counts itself in `sold`.

    The job does not lock the row, so it overwrites a request that comes after its read.
    """

    def __init__(self, service, *, ignores_second):
        self.service, self.ignores_second = service, ignores_second
        self.ends_job_first = False
        """Whether a pending job writes right after the next request, before any table is read."""

    async def send(self, *_):
        service, row = self.service, self.service.tables["totals"][0]
        is_pending = bool(service.due)
        if not (is_pending and self.ignores_second):
            sent_by("web", update("totals", 0, age=row["age"] + 1))(service)
        if not is_pending:
            service.after(JOB_DELAY, update("totals", 0, sold=row["sold"] + 1, age=0))
        elif self.ends_job_first:
            await service.sleep(JOB_DELAY)
        return json_reply()


def is_excused(service, recounts, *, first_read_after=0.0):
    """Run one request and two in series, and then ask about an early second one."""

    async def restore(*_):
        return await service.restore()

    async def order(*_):
        stage = await service.restore()
        await recounts.send()
        return stage

    async def ask():
        service.order = order
        entry = await service.with_job_found(None)
        before = (await order()).contents
        await service.sleep(first_read_after)
        entry.at_response = change_between(before, await service.read())
        await service.sleep(JOB_DELAY)
        session = Mock(ledger=service.ledger, stage=restore, quiet=0.15)
        session.job_finder = service.job_finder
        session.state_with = lambda contents: Mock(contents=contents)
        runner = ScriptedRunner(session, recounts, service.observer, AsyncMock())
        alone = await runner.extended(await runner.begin(None), Write(entry))
        apart = await runner.extended(alone, Write(entry))
        return runner, alone, apart

    runner, alone, apart = asyncio.run(ask())
    gatherer = Gatherer(runner, None, Mock())
    rule = ignores_repetition(runner.known, alone, apart, None)
    return judged(rule, lambda need: asyncio.run(gatherer._meet(need, Mock())))


class ScriptedRunner(Runner):
    async def send(self, stage, write, lane=0):
        return await self.sender.send()


def test_a_request_that_is_ignored_while_its_job_is_queued_is_excused(service):
    assert is_excused(service, Recounts(service, ignores_second=True))


@pytest.mark.parametrize("ends_job_first", [False, True], ids=["later", "at once"])
def test_a_request_that_the_running_job_overwrites_is_not(service, ends_job_first):
    recounts = Recounts(service, ignores_second=False)
    recounts.ends_job_first = ends_job_first

    assert not is_excused(service, recounts)


@pytest.mark.parametrize("ignores_second", [False, True])
def test_a_first_run_that_was_read_after_its_job_decides_nothing(service, ignores_second):
    recounts = Recounts(service, ignores_second=ignores_second)

    assert is_excused(service, recounts, first_read_after=JOB_DELAY) is ignores_second
