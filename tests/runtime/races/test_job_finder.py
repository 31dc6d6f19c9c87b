"""The finder of jobs and timers, on a service whose tables follow a virtual clock."""

import asyncio
from dataclasses import replace
from datetime import UTC, datetime
from unittest.mock import AsyncMock, MagicMock, Mock

import pytest
from tests.support.virtual_service import (
    EVENTS,
    FIRST_TABLES,
    MAIL,
    METRICS,
    SERVER,
    SOLD,
    SQLITE,
    VISIBILITIES,
    count,
    insert,
    post,
    sent_by,
    update,
)

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.statements.overlaps import DeclaredJob
from planc_runtime.races.evidence.gatherer import Gatherer
from planc_runtime.races.judge.pairs import _after_delayed_jobs
from planc_runtime.races.judge.rulings import _has_met_timer
from planc_runtime.races.judge.views import Views
from planc_runtime.races.record.calls import CallOutline
from planc_runtime.races.record.changes import Aspect, Change, Place, facts_of_new_rows, parts_of
from planc_runtime.races.record.jobs import ExpectedCommits
from planc_runtime.races.record.needs import Reread
from planc_runtime.races.record.trials import Method, Rank, Round, Trial
from planc_runtime.races.search.search import _repetitions_after_timer
from planc_runtime.races.study.outside_tables import ReadsAtEnd
from planc_runtime.races.study.serial_runs import Runner
from support.scripted_trials import case_with, json_reply, judged, run_of, studied


def with_job_found(service, job, delay=1.0):
    return asyncio.run(service.with_job_found(job, delay))


@pytest.mark.parametrize("visibility", [SERVER, SQLITE])
@pytest.mark.parametrize(
    ("job", "table"),
    [
        (count("totals", "sold"), "totals"),
        (insert("events", item="tea"), "events"),
        (post(MAIL), "provider"),
    ],
)
def test_a_job_that_is_too_slow_is_named(service, job, table, visibility):
    service.visibility = visibility
    service.every(3, count("scheduler", "runs"))

    entry = with_job_found(service, job, delay=9.0)

    assert (list(service.job_finder.unclaimed), entry.late.tables) == ([table], set())


@pytest.mark.parametrize("visibility", [SERVER, SQLITE])
def test_the_rest_of_a_job_that_falls_into_a_read_is_named(service, visibility):
    service.visibility, finder = visibility, service.job_finder
    write, read = studied("shop.order"), replace(studied("shop.list"), position=1)

    async def order(*_):
        return await service.order(insert("events", item="tea"), 2.4)

    async def study():
        stage = await order()
        recording = await service.ledger.after_response(stage.contents, stage.sent)
        await finder.follow(write, recording)
        finder.note(write, stage, recording)
        stage = replace(stage, contents=recording.contents)
        service.clear()
        count("totals", "sold")(service)
        finder.note(read, stage, await service.ledger.after_response(stage.contents, stage.sent))
        await finder.watch_end()
        assert read.change.tables == {"totals"}
        finder.give_to_earlier_job(read, {SOLD})
        await finder.confirm([write], [write, read], order)

    asyncio.run(study())

    assert (read.change.tables, finder.unclaimed) == (set(), {"totals": write})


@pytest.mark.parametrize(("delay", "is_tested"), [(25, True), (300, False)])
def test_a_declared_job_is_awaited_or_missed(service, delay, is_tested):
    line = DeclaredJob("shop.order", "events", 30)
    service.job_finder.declared = [line]

    entry = with_job_found(service, insert("events", item="tea"), delay)

    assert service.job_finder.absent_jobs([entry]) == ([] if is_tested else [line])
    assert (entry.late.limit >= delay) == is_tested
    assert not service.job_finder.unclaimed


def test_a_job_that_takes_another_path_in_its_second_run_is_named(service):
    paths = [count("totals", "sold")]

    entry = with_job_found(service, lambda _: (paths.pop() if paths else insert("events"))(service))

    assert (list(service.job_finder.unclaimed), entry.change.tables) == (["totals"], {"orders"})


def test_a_job_that_only_renews_a_time_is_awaited_and_a_heartbeat_is_not(service, monkeypatch):
    def renew(table):
        return lambda _: update(table, 0, seen_at=datetime.now(UTC).isoformat())(service)

    for table in ("totals", "scheduler"):
        monkeypatch.setitem(FIRST_TABLES[table][0], "seen_at", datetime.now(UTC).isoformat())
    service.every(2, renew("scheduler"))

    assert with_job_found(service, renew("totals")).late.tables == {"totals"}
    assert {place.table for place in service.observer.relevance.timed} == {"scheduler"}


def test_a_system_without_late_commits_needs_no_control(service):
    with_job_found(service, None)

    assert service.time < 6


@pytest.mark.parametrize("upkeep", [count("scheduler", "runs"), insert("events", kind="boot")])
def test_upkeep_without_a_link_to_the_calls_is_only_ignored(service, upkeep):
    service.after(2, upkeep)

    with_job_found(service, None)

    assert service.observer.relevance.timed
    assert not service.job_finder.unclaimed


@pytest.mark.parametrize("visibility", VISIBILITIES)
@pytest.mark.parametrize("period", [2, 5])
def test_a_summary_that_a_timer_keeps_is_awaited_for_a_whole_period(service, period, visibility):
    service.visibility = visibility
    service.every(
        period, lambda _: update("totals", 0, sold=len(service.tables["orders"]))(service)
    )
    service.time = period - 0.05

    expected = with_job_found(service, None).late

    assert parts_of(expected.places) == {SOLD}
    assert expected.seconds == pytest.approx(period, abs=0.3)


@pytest.mark.parametrize("visibility", VISIBILITIES)
@pytest.mark.parametrize("job", [None, count("totals", "sold")])
@pytest.mark.parametrize("period", [0.7, 5.0, 10.0])
def test_a_periodic_task_in_a_queue_is_not_awaited_with_a_write(service, period, job, visibility):
    def enqueue(_):
        insert("events", task="sweep", state="queued")(service)
        service.after(0.03, update("events", len(service.tables["events"]) - 1, state="done"))

    service.visibility = visibility
    service.every(period, enqueue)
    service.time = period - 0.3

    expected = with_job_found(service, job, delay=0.2).late

    assert parts_of(expected.places) == ({SOLD} if job else set())
    assert not service.job_finder.unclaimed | service.job_finder.beside_timer


@pytest.mark.parametrize("visibility", VISIBILITIES)
@pytest.mark.parametrize(("item", "compared"), [("air", 2), ("tea", None)])
def test_the_rows_of_a_timer_are_no_copies_of_a_write(service, item, compared, visibility):
    service.visibility = visibility
    service.every(5, sent_by("web", insert("orders", item=item)))

    with_job_found(service, None)

    rows = [{"item": "tea"}, {"item": "tea"}, {"item": item}]
    change = Change(dict(facts_of_new_rows("orders", rows)), added={"orders": rows})
    assert service.observer.relevance.of(change).get(Place(Aspect.ADDED, "orders")) == compared
    assert list(service.job_finder.beside_timer) == ([] if compared else ["orders"])


def test_one_late_request_makes_no_route_periodic(service):
    service.every(8, post(METRICS))
    service.after(10, post(MAIL))

    with_job_found(service, count("totals", "sold"))

    assert service.observer.relevance.periodic_routes == {METRICS}


@pytest.mark.parametrize(("method", "repetitions"), [(Method.HOLD, 1), (Method.NO_HOLD, 40)])
def test_a_trial_that_an_unknown_timer_has_spoilt_is_repeated(service, method, repetitions):
    service.every(9, insert("events", kind="beat"))
    session = Mock(writes=[with_job_found(service, None)], job_finder=service.job_finder)
    gatherer = Gatherer(Mock(observer=service.observer, session=session), None, Mock())
    alarm = MagicMock(places=[EVENTS], trial=Trial(method, Rank(Round.FURTHER)))

    assert judged(_has_met_timer([alarm]), lambda need: asyncio.run(gatherer._meet(need, None)))
    assert _repetitions_after_timer([alarm]) == [Trial(method, Rank(Round.SECOND))] * repetitions
    assert service.observer.relevance.timed >= {EVENTS}


def runner_with_ticking_read(service):
    service.every(3, count("totals", "age"))
    service.observer.relevance.timed.add(Place(Aspect.CELL, "totals", column="age"))
    read = studied("api.totals", trace=[SqlStatement("web", "", "", "SELECT * from totals", 0.0)])
    read.call, read.reply = CallOutline(read.call.name, may_write=False), json_reply({"id": 1})
    runner = Runner(Mock(reads=[read], stage=AsyncMock()), Mock(), service.observer, None)
    runner.sender.send = AsyncMock(
        side_effect=lambda _: json_reply({**service.tables["totals"][0]})
    )
    return runner, read


@pytest.mark.parametrize(("sold", "path"), [(0, None), (7, ("sold",))])
def test_a_read_is_compared_except_for_what_a_timer_changes(service, sold, path, monkeypatch):
    runner, read = runner_with_ticking_read(service)
    monkeypatch.setattr(Runner, "in_order", AsyncMock())
    case, gatherer = replace(case_with(), known=runner.known), Gatherer(runner, None, Mock())
    view = {read: json_reply({"id": 1, "age": 9, "sold": sold})}

    def meet(need):
        asyncio.run(gatherer._meet(need, Mock(subject=case.subject)))
        case.known.now = service.time

    found = judged(Views(case).discrepancy(view, None, [()]), meet)

    assert (found and found.path) == path


@pytest.mark.parametrize("sales", [0, 1])
def test_a_periodic_write_during_a_search_is_not_its_effect(service, sales):
    async def call(*_):
        service.tables["totals"][0]["sold"] += sales
        await service.sleep(3)

    runner, _ = runner_with_ticking_read(service)
    runner.session.repeat_write = call

    assert asyncio.run(ReadsAtEnd(runner, Mock()).show_effect_of(None)) == bool(sales)


@pytest.mark.parametrize("period", [0.004, 0.3, 3])
@pytest.mark.parametrize("step", [0, 1])
def test_a_call_has_an_effect_if_it_changes_the_value_of_a_timer(service, step, period):
    offset = 0

    async def call(*_):
        nonlocal offset
        offset += step
        await service.sleep(0.01)

    runner, _ = runner_with_ticking_read(service)
    runner.sender.send.side_effect = lambda _: json_reply({"age": offset + service.time // period})
    runner.session.repeat_write = call
    service.time = period - 0.001

    assert asyncio.run(ReadsAtEnd(runner, Mock()).show_effect_of(None)) == (step and period > 0.01)


@pytest.mark.parametrize(("delay", "sold"), [(4, 1), (60, 0)])
def test_an_update_is_lost_only_if_the_next_poll_does_not_make_it(service, delay, sold):
    write = studied("shop.order", late=ExpectedCommits(frozenset([SOLD])))

    def run_with(number):
        return run_of(write, write, change=Change({SOLD: number}))

    def meet(need):
        if isinstance(need, Reread):
            return run_with(service.tables["totals"][0]["sold"])
        asyncio.run(service.sleep(0.3))
        return service.time < 5

    service.after(delay, count("totals", "sold"))
    run = judged(_after_delayed_jobs(case_with(*[run_with(1)] * 4), run_with(0)), meet)

    assert run.change.facts == {SOLD: sold}


def test_a_job_that_has_emptied_its_queue_before_the_first_read_is_awaited(service):
    def deliver(_):
        post(MAIL)(service)
        service.tables["events"].clear()
        service.log("DELETE from events where id = 1")

    def take_order(job, delay):
        sent_by("web", insert("orders", item="tea"))(service)
        sent_by("web", insert("events", item="tea"))(service)
        if service.sent:
            service.after(delay, job)
        else:  # The first order happens to meet a poll of the worker.
            job(service)

    service.take_order = take_order

    expected = with_job_found(service, deliver, delay=0.5).late

    assert [kind.sql.split()[0] for kind in expected.commits] == ["DELETE"]
    assert expected.seconds == pytest.approx(0.5, abs=0.1)
