"""One watch after a block notices each job that a window after each write would have shown."""

import asyncio
from copy import deepcopy
from itertools import product
from unittest.mock import AsyncMock, Mock

import pytest
from tests.support.virtual_service import MAIL, SERVER, SQLITE, TLS, count, insert, post, sent_by

from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.stack.stages import Stage
from planc_runtime.races.study.job_finder import NeedsCloserLook
from planc_runtime.races.study.late_work import LateWorkWatch
from planc_vocabulary.overlaps import LONGEST_DELAY

REQUEST, RESTORE, PAUSE = 0.2, 0.1, 0.15
"""Seconds. Most of the time, either a request or a restore can hide a job."""
JOBS = {
    "a change": count("totals", "sold"),
    "the statement of a request": insert("orders", item="tea"),
    "a request to a mock": post(MAIL),
    "nothing left to do": lambda service: service.log("SELECT * from orders where is_open"),
}


class Block:
    """The `Session` of three writes, one of which may have a job in the same process."""

    def __init__(self, service, job=None, delay=0.0, position=0):
        self.service, self.ledger, self.job_finder = service, service.ledger, service.job_finder
        self.finish, self.is_refused = AsyncMock(), False
        self._job, self._delay, self._position, self._states = job, delay, position, []
        self._offer, log = lambda _: False, service.log

        def log_and_offer(sql):
            log(sql)
            for each in service.statements[-1:]:
                self._offer(each)

        async def hold(is_wanted):
            self._offer = is_wanted
            return AsyncMock()

        service.log, service.hold, service.blind_spots = log_and_offer, hold, ()
        self.job_finder.may_hurry, self.queries = True, []
        service.sender = "web2"  # It is another connection of the cluster that gets the calls.

    def last_stage(self):
        return Mock(contents=self.service.tables)

    async def stage(self, start):
        service, (tables, sent) = self.service, self._states[start.position]
        await service.sleep(RESTORE)
        self.sent_before_restore, service.tables = service.sent.copy(), deepcopy(tables)
        service.sent.clear()
        service.sent.update(sent)
        service.clear()
        return Stage(start, await service.read(), {}, service.sent.copy())

    async def is_acknowledged(self, _stage, write):
        await self.service.sleep(REQUEST)
        for sql in self.queries:
            sent_by("web", lambda service, sql=sql: service.log(sql))(self.service)
        sent_by("web", insert("orders", item="tea"))(self.service)
        if self._job and write.position == self._position:
            self.service.after(self._delay, self._job)
        return not self.is_refused

    async def run_in_order(self):
        service = self.service
        for position in range(3):
            write = StudiedCall(position, None, Mock(), None, 0, position)
            self._states.append((deepcopy(service.tables), service.sent.copy()))
            stage = Stage(None, await service.read(), {}, service.sent.copy())
            service.clear()
            await self.is_acknowledged(stage, write)
            recording = await self.ledger.after_response(stage.contents, stage.sent)
            await recording.follow(PAUSE)
            await self.job_finder.follow(write, recording)
            self.job_finder.note(write, stage, recording)

    def has_sign_of_job(self):
        try:
            asyncio.run(self.run_in_order())
            asyncio.run(LateWorkWatch(self).run())
        except NeedsCloserLook:
            return True
        return not self.job_finder.may_hurry


@pytest.mark.parametrize("visibility", [SERVER, SQLITE])
def test_writes_without_jobs_share_one_window(service, visibility):
    service.visibility = visibility

    assert not Block(service).has_sign_of_job()
    assert service.time == pytest.approx(3 * REQUEST + 2 * PAUSE + LONGEST_DELAY, abs=0.2)


@pytest.mark.parametrize(
    ("job", "visibility"), [*product(JOBS, [SERVER]), *product([*JOBS][:3], [SQLITE])]
)
def test_no_delay_hides_a_job(service, job, visibility, monkeypatch):
    missed = []
    for position in range(3):
        for delay in (0.07 * each for each in range(1, 36)):
            fresh = type(service)()
            fresh.visibility = visibility
            monkeypatch.setattr(asyncio, "sleep", fresh.sleep)
            if not Block(fresh, JOBS[job], delay, position).has_sign_of_job():
                missed.append((position, delay))

    assert not missed


def test_the_last_write_keeps_its_longer_window(service):
    assert Block(service, JOBS["a change"], LONGEST_DELAY - 0.2, position=2).has_sign_of_job()


def test_the_ping_of_a_pool_is_no_sign(service):
    assert not Block(service, lambda _: service.log("SELECT 1"), 1.0).has_sign_of_job()


def test_a_query_that_only_the_repetition_sends_is_no_sign(service):
    asyncio.run((block := Block(service)).run_in_order())
    block.queries = ["SELECT * from totals"]

    asyncio.run(LateWorkWatch(block).run())

    block.finish.assert_awaited_once()


def test_a_write_that_cannot_be_repeated_needs_its_own_window(service):
    block = Block(service)
    block.is_refused = True

    assert block.has_sign_of_job()


def test_each_write_is_followed_if_commits_are_invisible(service):
    service.visibility = TLS

    asyncio.run(Block(service).run_in_order())

    assert not service.job_finder.hurried


def test_a_further_stack_takes_the_word_of_the_first(service):
    asyncio.run((block := Block(service)).run_in_order())
    began = service.time
    service.job_finder.is_vouched_for = lambda: service.time > began + 1.5

    asyncio.run(LateWorkWatch(block).run())

    assert service.time < began + 2
