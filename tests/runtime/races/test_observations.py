"""What `explore together` takes from reads, mocks and repeated trials, without a real service."""

import asyncio
from types import SimpleNamespace
from unittest.mock import AsyncMock, MagicMock, Mock

import pytest

from planc_runtime.engine.mocks.server import MockServer
from planc_runtime.engine.options import Options
from planc_runtime.plan.declarations.requests import Query
from planc_runtime.plan.expressions.compound_expr import Text
from planc_runtime.plan.expressions.expr import var
from planc_runtime.races import exploration
from planc_runtime.races.changes import Aspect, Place
from planc_runtime.races.expected_commits import ExpectedCommits
from planc_runtime.races.further_stacks import FirstStack
from planc_runtime.races.mock_effects import MockEffects
from planc_runtime.races.pair_trials import Pair
from planc_runtime.races.points import Distance, points_of
from planc_runtime.races.search import Search
from planc_runtime.races.sender import Call
from planc_runtime.races.session import RestoreFailed
from planc_runtime.races.stages import Write
from planc_runtime.races.trials import (
    Method,
    Rank,
    Round,
    Tally,
    Trial,
)
from planc_runtime.races.views import discrepancy_among

TRIAL = Trial(Method.HOLD, Rank(Round.FURTHER))


def view(status):
    fields = {"status": status, "json": {"title": "Emma"}}
    return {"read": Mock(fields=fields, succeeded=status == 200, last_step=None)}


@pytest.mark.parametrize(
    ("in_series", "now", "tells"),
    [(200, 404, True), (404, 200, True), (404, 404, False), (200, 429, False), (429, 200, False)],
)
def test_a_missing_record_is_compared_but_no_other_refusal(in_series, now, tells):
    assert bool(discrepancy_among(view(now), [view(in_series)] * 2)) == tells


@pytest.mark.parametrize(
    ("text", "may_write"),
    [
        ("-- the stock\nSELECT ';' from books", False),
        (Text(("select 1 from books where id = ", var("id"))), False),
        ("select 1; delete from books", True),
    ],
)
def test_only_a_single_select_is_no_write(text, may_write):
    client = Mock(operations={"ask": Mock(action=Query((text,)))})

    assert Call(client, "ask", (), (), "").may_write == may_write


def post(server, path, status=200):
    server.requests.append(
        {"method": "POST", "path": path, "json": None, "headers": {}, "status": status}
    )


def test_refused_and_periodic_requests_are_no_effects():
    server = Mock(MockServer, requests=[], route_of=lambda request: request["path"])
    server.has_refused = lambda request: request["status"] >= 400
    effects = MockEffects([server])
    post(server, "/charges", 503)
    post(server, "/charges")
    post(server, "/metrics")

    effects.periodic.update(place for place in effects.count() if place.column == "/metrics")

    assert {place.column: count for place, count in effects.count().items()} == {"/charges": 1}


@pytest.mark.parametrize(
    ("late_tables", "has_written", "waits"),
    [({"mails"}, True, True), ({"mails"}, False, False), (set(), True, False)],
)
def test_a_hold_after_a_change_outlasts_the_worker(monkeypatch, late_tables, has_written, waits):
    late, hold, pauses = (
        ExpectedCommits(frozenset(Place(Aspect.ADDED, e) for e in late_tables), 7.0),
        AsyncMock(),
        [],
    )
    watch = Mock(hold=AsyncMock(return_value=hold), statements=[Mock(changes=has_written)])
    runner = MagicMock(observer=MagicMock(watch=watch, statements=[], now=lambda: 0.0))
    write = Write(Mock(trace=(), statements=(), late=late))
    pair = Pair(runner, None, Tally(), [(write, write, None)], Distance.SAME_ROWS, 1)
    pair._serial = [SimpleNamespace(began=0.0, answered=1.0)] * 2
    trial = TRIAL._replace(point=Mock(statement=Mock(time=0.5)))

    async def send(stage, write, lane):
        if lane == trial.first:
            await asyncio.Event().wait()

    async def pause(seconds):
        hold.release.assert_not_called()
        pauses.append(seconds)

    runner.send = send
    monkeypatch.setattr(asyncio, "sleep", pause)

    asyncio.run(pair._hold(None, trial, {}, []))

    assert (sum(pauses) > late.seconds) == waits


def new_search():
    runner = MagicMock(observer=Mock(now=lambda: 0.0))
    runner.session.first_run.finds_further_periodic_writes = AsyncMock(return_value=False)
    return Search(
        runner,
        None,
        (),
        Mock(rules=(), known=(), incidents=()),
        Mock(),
    )


def test_the_search_after_a_failed_restore_gets_all_its_further_trials(monkeypatch):
    entries = [Mock(**{"call.name": "api.vote"})]
    first, second = (Mock(Pair, entries=entries, pending=[TRIAL] * 30) for _ in range(2))
    first.attempt.side_effect = [[], [], RestoreFailed]
    second.attempt.return_value = []
    subjects = AsyncMock(with_incidents=lambda *_: [])
    subjects.repeatable_writes.return_value = {}
    subjects.without_incidents.side_effect = [[first], [second]]
    monkeypatch.setattr("planc_runtime.races.search.Subjects", lambda *_: subjects)

    asyncio.run(FirstStack(new_search(), Mock(), None).run())

    assert second.attempt.call_count == 24


def test_an_interrupt_keeps_the_findings_so_far(monkeypatch):
    monkeypatch.setattr(exploration, "Conclusion", conclusion := Mock())
    monkeypatch.setattr(exploration, "EarlierWatches", Mock())
    search = new_search()
    search.services = Mock(workers=set())
    search.runner.session.run = AsyncMock(side_effect=asyncio.CancelledError)

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(exploration.explore(Mock(options=Options()), MagicMock(), search.block, search))

    conclusion().record_findings.assert_called_once()


@pytest.mark.parametrize(("polls_in_first_run", "polls_in_trial"), [(0, 1), (2, 0)])
@pytest.mark.parametrize("replica", ["web", "web2"])
def test_a_worker_is_held_at_the_poll_that_finds_the_job(
    polls_in_first_run, polls_in_trial, replica
):
    def trace(polls, server="web"):
        senders = [*["worker"] * polls, server, "worker"]
        return [
            Mock(sender=sender, label=sender, commits=sender == server, time=time)
            for time, sender in enumerate(senders)
        ]

    *_, point = points_of(first_run := trace(polls_in_first_run))
    *earlier, last = map(point.of_job(first_run).matcher(), trace(polls_in_trial, replica))

    assert last
    assert not any(earlier)
