"""What `explore together` takes from reads, mocks and repeated trials, without a real service."""

import asyncio
from collections import Counter
from types import SimpleNamespace
from unittest.mock import AsyncMock, MagicMock, Mock

import pytest

from planc_runtime.engine.mocks.server import MockServer
from planc_runtime.engine.options import Options
from planc_runtime.plan.declarations.requests import Query
from planc_runtime.plan.expressions.compound_expr import Text
from planc_runtime.plan.expressions.expr import var
from planc_runtime.races import exploration
from planc_runtime.races.act.overlaps import HeldWrite
from planc_runtime.races.act.routine import Calls
from planc_runtime.races.exploration import Exploration
from planc_runtime.races.judge.discrepancies import discrepancy_among
from planc_runtime.races.judge.rulings import Ruling
from planc_runtime.races.record.calls import Write
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.entries import BlockFacts, InvariantTally
from planc_runtime.races.record.jobs import ExpectedCommits
from planc_runtime.races.record.points import points_of
from planc_runtime.races.record.trials import (
    Ending,
    Method,
    Rank,
    Round,
    Subject,
    SubjectKind,
    Trial,
)
from planc_runtime.races.search.further_stacks import FirstStack
from planc_runtime.races.search.pairs import Pair
from planc_runtime.races.search.search import Search
from planc_runtime.races.search.series import SearchContext
from planc_runtime.races.stack.journal import Journal
from planc_runtime.races.stack.mock_effects import MockEffects
from planc_runtime.races.stack.sender import Call
from planc_runtime.races.study.session import RestoreFailed
from support.scripted_trials import studied

TRIAL = Trial(Method.HOLD, Rank(Round.SECOND))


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
    client = Mock(operations={"ask": Mock(action=Query((text,)))}, operations_within=lambda _: ())

    assert Call(client, "ask", (), (), "").outline(hash).may_write == may_write


def post(server, path, status=200):
    server.requests.append(
        {"method": "POST", "path": path, "json": None, "headers": {}, "status": status}
    )


def test_refused_and_periodic_requests_are_no_effects():
    server = Mock(MockServer, requests=[], route_of=lambda request: request["path"])
    server.has_refused = lambda request: request["status"] >= 400
    effects = MockEffects([server], periodic := set())
    post(server, "/charges", 503)
    post(server, "/charges")
    post(server, "/metrics")

    periodic.update(place for place in effects.count() if place.column == "/metrics")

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
    hold.reached.return_value = Mock(time=0.5)
    watch, statements = Mock(hold=AsyncMock(return_value=hold)), [Mock(changes=has_written)]
    runner = MagicMock(observer=MagicMock(watch=watch, statements=statements, now=lambda: 0.0))
    write = Write(Mock(trace=(), statements=(), late=late))
    trial = TRIAL._replace(point=Mock())
    overlap = HeldWrite(trial, [SimpleNamespace(duration=1.0)] * 2, None)

    async def send(stage, write, lane):
        if lane == trial.first:
            await asyncio.Event().wait()

    async def pause(seconds):
        hold.release.assert_not_called()
        pauses.append(seconds)

    runner.send = send
    monkeypatch.setattr(asyncio, "sleep", pause)

    asyncio.run(overlap.apply(Calls(runner, None, [write, write])))

    assert (sum(pauses) > late.seconds) == waits


def test_a_request_belongs_to_the_node_that_has_sent_it():
    server = Mock(MockServer, requests=[], route_of=lambda request: request["path"])
    effects = MockEffects([server], is_worker_at=lambda address: address == "10.0.0.3")
    route, request = (
        Place(Aspect.SENT, server.name, column="/mails"),
        {"method": "POST", "path": "/mails"},
    )

    async def is_held(address):
        with effects.holding(route) as hold:
            answer = asyncio.create_task(server.before_answer(request, address))
            reached = asyncio.create_task(hold.reached.wait())
            await asyncio.wait([answer, reached], return_when=asyncio.FIRST_COMPLETED)
            return hold.reached.is_set()

    assert [asyncio.run(is_held(each)) for each in ("10.0.0.2", "10.0.0.3")] == [True, False]
    assert effects.of_workers == {route: 1}


def test_the_search_after_a_failed_restore_gets_all_its_trials(monkeypatch):
    subject = Subject(0, SubjectKind.PAIR, (studied("api.vote"),))
    first, second = (
        Mock(Pair, entries=subject.entries, subject=subject, pending=[TRIAL] * 30) for _ in range(2)
    )
    subjects, rulings = AsyncMock(with_incidents=lambda *_: []), Counter()
    subjects.repeatable_writes.return_value = {}
    subjects.without_incidents.side_effect = [[first], [second]]
    monkeypatch.setattr("planc_runtime.races.search.search.Subjects", lambda *_: subjects)

    async def ruling_on(series, _):
        rulings[series] += 1
        if rulings[first] == 3 and series is first:
            raise RestoreFailed
        return Ruling(Ending.NO_DIFFERENCE)

    runner = MagicMock(observer=Mock(now=float, journal=Journal()))
    search = Search(SearchContext(runner, Mock()), Mock(ruling_on=ruling_on), BlockFacts(None))

    asyncio.run(FirstStack(search, None, 1, Mock(), Mock()).run())

    assert rulings[second] == 30


def test_an_interrupt_keeps_the_findings_so_far(monkeypatch):
    monkeypatch.setattr(exploration, "BlockResults", results := Mock())
    monkeypatch.setattr(exploration, "block_facts", lambda *_: BlockFacts(None))
    monkeypatch.setattr(exploration, "EarlierWatches", Mock())
    runner = MagicMock(observer=Mock(now=float, journal=Journal()))
    runner.session.run = AsyncMock(side_effect=asyncio.CancelledError)
    runner.invariants.tally = InvariantTally()
    context = SearchContext(runner, Mock(services=Mock(workers=set())))
    block = Mock(steps=(), seconds=None)

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(Exploration(Mock(options=Options()), MagicMock(), block, context).run())

    results().record.assert_called_once()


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
