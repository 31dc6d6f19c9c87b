"""Timers and slow jobs, on a service whose tables follow a virtual clock."""

import asyncio
from datetime import UTC, datetime
from unittest.mock import AsyncMock, MagicMock, Mock

import pytest
from tests.support.virtual_service import (
    EVENTS,
    FIRST_TABLES,
    MAIL,
    METRICS,
    SOLD,
    count,
    insert,
    post,
    statement,
    update,
)

from planc_runtime.optional.overlaps.changes import (
    Aspect,
    Change,
    Place,
    facts_of_new_rows,
    parts_of,
)
from planc_runtime.optional.overlaps.observer import LateWork
from planc_runtime.optional.overlaps.pair_trials import Pair
from planc_runtime.optional.overlaps.points import Distance
from planc_runtime.optional.overlaps.search import Search
from planc_runtime.optional.overlaps.stages import Write
from planc_runtime.optional.overlaps.timers import ignore_periodic_requests, watch_ticks
from planc_runtime.optional.overlaps.trials import Advisory, Method, Rank, Round, Trial
from planc_runtime.optional.overlaps.views import Views


def ticking(service):
    return asyncio.run(watch_ticks(service.observer, [EVENTS], 4.0)).parts


def test_a_last_job_is_no_timer(service):
    service.after(2, insert("events", kind="sale"))

    assert not ticking(service)


def test_a_timer_is_seen_although_another_one_deletes_its_rows(service):
    service.every(1.3, insert("events", kind="beat"))
    service.every(2, lambda _: service.tables["events"].clear())

    assert EVENTS in ticking(service)


@pytest.mark.parametrize(
    ("timer", "job", "part"),
    [
        pytest.param(count("totals", "age"), count("totals", "sold"), SOLD, id="one row"),
        pytest.param(count("totals", "sold", 1), count("totals", "sold"), SOLD, id="one column"),
        pytest.param(post(METRICS), post(MAIL), MAIL, id="one mock"),
    ],
)
def test_a_job_beside_a_timer_is_awaited_and_compared(service, timer, job, part):
    service.every(0.7, timer)

    entry = asyncio.run(service.study(job))

    (place,) = entry.late.places
    observer = service.observer
    (timed,) = observer.relevance.timed | observer.effects.periodic
    assert place.part == part
    assert not place.is_within([timed])
    assert not service.slow_work.too_slow | service.slow_work.beside_timer


@pytest.mark.parametrize("period", [0.7, 5.0])
@pytest.mark.parametrize(
    ("timer", "job", "table"),
    [
        (insert("events", kind="beat"), insert("events", kind="tea"), "events"),
        (count("totals", "sold", formula="sold + 1"), count("totals", "sold"), "totals"),
    ],
)
def test_a_job_in_the_place_of_a_timer_is_tested_or_named(service, timer, job, table, period):
    service.every(period, timer)

    entry = asyncio.run(service.study(job))

    assert table in {*service.slow_work.beside_timer, *entry.late.tables}


@pytest.mark.parametrize(
    ("job", "table"),
    [
        (count("totals", "sold"), "totals"),
        (insert("events", item="tea"), "events"),
        (post(MAIL), "provider"),
    ],
)
def test_a_job_that_is_too_slow_is_named(service, job, table):
    asyncio.run(service.study(job, delay=5.0))

    assert list(service.slow_work.too_slow) == [table]


@pytest.mark.parametrize("period", [0.3, 1.7, 3.3, 5.0])
@pytest.mark.parametrize(
    "timer", [count("totals", "age"), insert("events", item="tea"), post(METRICS)]
)
def test_a_timer_alone_is_no_job(service, timer, period):
    service.every(period, timer)

    entry = asyncio.run(service.study(None))

    assert not entry.late.places
    assert not service.slow_work.too_slow | service.slow_work.beside_timer


@pytest.mark.parametrize("has_sql", [True, False])
def test_the_summary_that_a_timer_keeps_is_no_job(service, has_sql):
    def summarize(_):
        row = service.tables["totals"][0]
        row["sold"] = len(service.tables["orders"])
        if has_sql:
            service.statements.append(statement("UPDATE totals set sold = ?"))
        else:
            row["age"] += 1

    service.every(5, summarize)

    asyncio.run(service.study(None))

    assert SOLD in service.observer.relevance.timed
    assert not service.slow_work.too_slow


@pytest.mark.parametrize("upkeep", [count("scheduler", "runs"), insert("events", kind="boot")])
def test_upkeep_without_a_link_to_the_calls_is_only_ignored(service, upkeep):
    service.after(2, upkeep)

    asyncio.run(service.study(None))

    assert service.observer.relevance.timed
    assert not service.slow_work.too_slow


def reply(row):
    return Mock(fields={"status": 200, "json": dict(row)}, succeeded=True, last_step=None)


def runner_with_ticking_read(service):
    service.every(3, count("totals", "age"))
    service.observer.relevance.timed.add(Place(Aspect.CELL, "totals", column="age"))
    read = Mock(trace=[statement("SELECT * from totals")], call=Mock(may_write=False))
    runner = Mock(observer=service.observer, is_patient=False, session=Mock(reads=[read]))
    runner.in_order = AsyncMock(return_value=Mock())
    runner.sender.send = AsyncMock(side_effect=lambda _: reply(service.tables["totals"][0]))
    return runner, read


@pytest.mark.parametrize(("sold", "path"), [(0, None), (7, ("sold",))])
def test_a_read_is_compared_except_for_what_a_timer_changes(service, sold, path):
    runner, read = runner_with_ticking_read(service)
    view = {read: reply({"id": 1, "age": 9, "sold": sold})}

    found = asyncio.run(Views(runner).telltale(view, None, [()]))

    assert (found and found.path) == path


@pytest.mark.parametrize("period", [2, 5])
def test_a_job_that_comes_just_before_a_poll_is_awaited_for_a_whole_period(service, period):
    def poll(_):
        service.tables["totals"][0]["sold"] = len(service.tables["orders"])

    service.every(period, poll)
    service.time = period - 0.05

    assert asyncio.run(service.study(None)).late.seconds == pytest.approx(period, abs=0.1)


@pytest.mark.parametrize(("delay", "sold"), [(4, 1), (60, 0)])
def test_an_update_is_lost_only_if_the_next_poll_does_not_make_it(service, delay, sold):
    def run_with(number):
        return Mock(facts={SOLD: number}, change=Mock(tables={"totals"}))

    service.after(delay, count("totals", "sold"))
    runner = Mock(observer=service.observer, outcome=lambda run: run)
    runner.reread = AsyncMock(side_effect=lambda _: run_with(service.tables["totals"][0]["sold"]))
    write = Write(Mock(trace=(), late=LateWork(frozenset([SOLD]))))
    pair = Pair(runner, None, None, [(write, write, None)], Distance.SAME_ROWS, 1)
    pair._serial = [run_with(1)] * 4

    assert asyncio.run(pair._after_delayed_jobs(run_with(0))).facts == {SOLD: sold}


@pytest.mark.parametrize(
    ("item", "compared", "is_in_doubt"), [("air", 2, False), ("tea", None, True)]
)
def test_the_rows_of_a_timer_are_no_copies_of_a_write(service, item, compared, is_in_doubt):
    service.every(5, insert("orders", item=item))
    entry, part = asyncio.run(service.study(None)), Place(Aspect.ADDED, "orders")
    entry.places = [part]
    runner = Mock(observer=service.observer)
    runner.session = Mock(writes=[entry], slow_work=service.slow_work)
    search, alarm = Search(runner, None, (), None, None), MagicMock(places=[part])
    subject = Mock(pending=[])

    assert asyncio.run(search._without_ticks(subject, [alarm])) == []

    rows = [{"item": "tea"}, {"item": "tea"}, {"item": item}]
    change = Change(dict(facts_of_new_rows("orders", rows)), added={"orders": rows})
    assert service.observer.relevance.of(change).get(part) == compared
    assert bool(search.tally.unconfirmed) == is_in_doubt
    assert subject.pending == [alarm.trial]


@pytest.mark.parametrize("period", [0.4, 1.0, 2.0, 5.0])
def test_a_worker_is_awaited_for_its_job_and_not_for_its_timer(service, period):
    service.slow_work.quiet = 1.2
    service.every(period, count("totals", "age"))
    service.time = period - 0.3

    entry = asyncio.run(service.study(count("totals", "sold"), delay=0.2))

    assert parts_of(entry.late.places) == {SOLD}
    assert not service.slow_work.too_slow | service.slow_work.beside_timer


def test_the_marks_of_a_timer_hide_the_rows_of_no_write(service):
    service.every(1, insert("events", kind="beat"))
    ticks = asyncio.run(watch_ticks(service.observer, [EVENTS], 4.0))
    sale, beat = (Mock(change=Change(added={"events": [{"kind": e}]})) for e in ("sale", "beat"))

    assert ticks.marks_of(EVENTS, [sale])
    assert ticks.marks_of(EVENTS, [sale, beat]) is None


@pytest.mark.parametrize(("earlier", "tables"), [(None, ["totals"]), ("2001-02-03 04:05:06", [])])
def test_a_slow_job_is_named_if_it_sets_a_first_time(service, monkeypatch, earlier, tables):
    monkeypatch.setitem(FIRST_TABLES["totals"][0], "closed_at", earlier)
    job = update("totals", 0, closed_at=datetime.now(UTC).isoformat())

    asyncio.run(service.study(job, delay=5.0))

    assert list(service.slow_work.too_slow) == tables


@pytest.mark.parametrize(("rows", "tables"), [([0], ["orders"]), ([0, 1], ["orders"]), ([1], [])])
def test_a_timer_explains_only_the_changes_of_its_own_rows(service, rows, tables):
    def ship(_):
        for row in rows:
            update("orders", row, state="shipped")(service)

    service.every(0.7, insert("orders", item="probe"))

    asyncio.run(service.study(ship, delay=5.0))

    assert list(service.slow_work.too_slow) == tables


def test_one_late_request_makes_no_route_periodic(service):
    service.every(8, post(METRICS))
    service.after(2, post(MAIL))

    asyncio.run(ignore_periodic_requests(service.observer, [MAIL, METRICS]))

    assert service.observer.effects.periodic == {METRICS}


@pytest.mark.parametrize("sales", [0, 1])
def test_a_tick_during_a_search_is_not_its_effect(service, sales):
    async def call(*_):
        service.tables["totals"][0]["sold"] += sales
        await service.sleep(3)

    runner, _ = runner_with_ticking_read(service)
    runner.session.repeat_write = call

    assert asyncio.run(Views(runner).show_effect_of(None, Mock())) == bool(sales)


@pytest.mark.parametrize("job", [None, count("totals", "sold")])
@pytest.mark.parametrize("period", [5.0, 7.0, 8.5, 10.0])
def test_a_periodic_task_right_after_a_write_is_not_awaited_with_it(service, period, job):
    def finish(_):
        for row in service.tables["events"]:
            row["state"] = "done"

    def enqueue(_):
        insert("events", task="sweep", state="queued")(service)
        service.after(0.03, finish)

    service.slow_work.quiet = 1.2
    service.every(period, enqueue)
    service.time = period - 0.3

    entry = asyncio.run(service.study(job, delay=0.2))

    assert parts_of(entry.late.places) == ({SOLD} if job else set())
    assert entry.late.seconds < 1


@pytest.mark.parametrize("period", [0.004, 0.3, 3])
@pytest.mark.parametrize("step", [0, 1])
def test_a_call_has_an_effect_if_it_changes_the_value_of_a_timer(service, step, period):
    offset = 0

    async def call(*_):
        nonlocal offset
        offset += step
        await service.sleep(0.01)

    runner, _ = runner_with_ticking_read(service)
    runner.sender.send.side_effect = lambda _: reply({"age": offset + service.time // period})
    runner.session.repeat_write = call
    service.time = period - 0.001

    assert asyncio.run(Views(runner).show_effect_of(None, Mock())) == (step and period > 0.01)


@pytest.mark.parametrize("period", [7.0, 10.0])
@pytest.mark.parametrize("kind", ["beat", "sale"])
def test_a_job_is_awaited_although_a_slow_timer_adds_rows_to_its_table(service, period, kind):
    service.slow_work.quiet = 1.2
    service.every(period, insert("events", kind="beat"))
    service.every(period, count("scheduler", "runs"))
    service.time = period - 0.3

    entry = asyncio.run(service.study(insert("events", kind=kind), delay=0.2))

    assert parts_of(entry.late.places) == {EVENTS}
    assert [part.table for part in service.slow_work.unawaited] == ["scheduler"]


@pytest.mark.parametrize("phase", [0.5, 1.0, 2.0, 3.0, 6.0, 9.0])
def test_a_slow_poll_that_shares_new_rows_with_a_timer_is_awaited_or_named(service, phase):
    def poll(_):
        kinds = [row["kind"] for row in service.tables["events"]]
        if service.tables["orders"] and "sale" not in kinds:
            insert("events", kind="sale")(service)

    service.every(5, poll)
    service.time = phase
    service.every(9.3, insert("events", kind="beat"))
    service.time = 4.95

    entry = asyncio.run(service.study(None))

    is_awaited = EVENTS in entry.late.places and entry.late.with_margin().seconds > 5
    assert is_awaited or "events" in service.slow_work.beside_timer, entry.late


STAMP = "UPDATE scheduler set last_run = now()"


@pytest.mark.parametrize("fails", [True, False])
@pytest.mark.parametrize(
    ("sql", "is_of_write", "remains"),
    [
        pytest.param(STAMP, False, False, id="a tick"),
        pytest.param("", False, False, id="a tick without SQL"),
        pytest.param(STAMP, True, True, id="a poll for a job"),
        pytest.param(f"{STAMP} where id = ?", False, True, id="other SQL"),
    ],
)
def test_a_timer_that_stores_the_same_again_is_no_harm(service, sql, is_of_write, remains, fails):
    def tick(_):
        service.statements.append(statement(sql and STAMP))
        service.tables["scheduler"][0]["last_run"] = datetime.now(UTC).isoformat()

    tick(service)
    service.every(10, tick)
    part = Place(Aspect.CELL, "scheduler", column="last_run")
    write = Mock(change=Change({part: "<now>"}), late=LateWork(frozenset([part])))
    write.first_run_only = set()
    runner = Mock(observer=service.observer)
    runner.session = Mock(writes=[write] if is_of_write else [], slow_work=service.slow_work)
    run = Mock(statements=[statement(sql)])
    alarm = Mock(kind=Advisory.NOT_SERIAL, fails=fails, places=[part], run=run, references={})

    alarms = asyncio.run(Search(runner, None, (), None, None)._without_ticks(Mock(), [alarm]))

    assert bool(alarms) == remains


@pytest.mark.parametrize(("method", "repetitions"), [(Method.HOLD, 1), (Method.NO_HOLD, 40)])
def test_a_trial_that_ticks_have_spoilt_is_repeated_for_certain(service, method, repetitions):
    service.every(5, insert("events", kind="beat"))
    runner = Mock(observer=service.observer, session=Mock(writes=[], slow_work=service.slow_work))
    alarm = MagicMock(places=[EVENTS, SOLD], trial=Trial(method, Rank(Round.FURTHER)))
    subject = Mock(pending=[])

    asyncio.run(Search(runner, None, (), None, None)._without_ticks(subject, [alarm]))

    assert subject.pending == [Trial(method, Rank(Round.SECOND))] * repetitions


@pytest.mark.parametrize("table", ["events", "orders"])
def test_a_tick_during_the_first_run_of_a_write_is_not_its_harm(service, table):
    service.slow_work.quiet = 1.2
    service.every(10, insert(table, item="beat"))
    service.time = 9.7
    write = asyncio.run(service.study(count("totals", "sold"), delay=0.2))
    write.places = list(write.change.facts)
    session = Mock(writes=[write], slow_work=service.slow_work)
    search = Search(Mock(observer=service.observer, session=session), None, (), None, None)
    alarm = MagicMock(places=[Place(Aspect.ADDED, table)])

    assert asyncio.run(search._without_ticks(Mock(pending=[]), [alarm])) == []
    assert not search.tally.unconfirmed
    assert write.change.tables == {"orders", "totals"}


def test_a_tick_before_the_first_response_is_not_the_harm_of_that_write(service):
    write = asyncio.run(service.study(None))
    write.change.facts[EVENTS] = 1
    write.places, write.repeated_tables = list(write.change.facts), {"orders"}
    service.every(10, insert("events", kind="beat"))
    session = Mock(writes=[write], slow_work=service.slow_work)
    search = Search(Mock(observer=service.observer, session=session), None, (), None, None)

    assert asyncio.run(search._without_ticks(Mock(pending=[]), [MagicMock(places=[EVENTS])])) == []
    assert not search.tally.unconfirmed
