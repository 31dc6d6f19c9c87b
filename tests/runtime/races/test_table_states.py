"""The waits of `planc init` for late work, on a service whose tables follow a virtual clock."""

import asyncio
from unittest.mock import AsyncMock

import pytest
from tests.support.virtual_service import TLS, count, insert

from planc_runtime.databases.contents import DatabaseError
from planc_runtime.races.record.jobs import LATE_WAIT
from planc_runtime.races.study.table_states import TableStates

ORDER, EVENT = ["orders", "ADDED", ""], ["events", "ADDED", ""]


@pytest.fixture
def ask(service):
    """Send a request as `init` does. State 0 has the first tables."""
    service.visibility, service.counters = TLS, AsyncMock()
    tables = TableStates(None, None)
    tables._open = AsyncMock(return_value=service)
    tables._ledger = AsyncMock(return_value=service.ledger)

    def ask(kind, **fields):
        return asyncio.run(tables.requests[kind](**fields))

    ask("save_tables")
    return ask


@pytest.mark.parametrize("delay", [0.1, 1.3])
def test_a_replayed_write_is_followed_until_its_job_has_come(service, ask, delay):
    service.every(0.2, count("scheduler", "runs"))
    service.take_order(insert("events", kind="sale"), delay)

    assert ask("await_effect", before=0, touches=[ORDER, EVENT])
    assert service.time < delay + 0.3


def test_a_write_without_its_job_lacks_its_effect(service, ask):
    service.take_order(None, 0)

    assert not ask("await_effect", before=0, touches=[ORDER, EVENT])


def test_an_attempt_that_stores_nothing_is_given_up_early(service, ask):
    assert not ask("await_effect", before=0, touches=[ORDER, EVENT])
    assert service.time < 0.3


def test_an_unknown_job_is_awaited_while_it_makes_progress(service, ask):
    for step in (1, 2, 3):
        service.after(step, count("totals", "sold"))

    ask("await_late_work")

    assert service.tables["totals"][0]["sold"] == 3


def test_late_work_gets_its_time_if_the_tables_cannot_be_read(service, ask):
    service.read = AsyncMock(side_effect=DatabaseError("no access"))

    assert ask("await_late_work") is False
    assert service.time >= LATE_WAIT
