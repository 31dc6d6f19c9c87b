"""Timers and slow jobs, on a service whose tables follow a virtual clock."""

import asyncio
from collections import Counter
from copy import deepcopy
from datetime import UTC, datetime
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from planc_runtime.databases.contents import TableRows
from planc_runtime.engine.overlaps.changes import Aspect, Change, Place, facts_of_new_rows, parts_of
from planc_runtime.engine.overlaps.observer import LateWork, Observer
from planc_runtime.engine.overlaps.pair_trials import Pair
from planc_runtime.engine.overlaps.points import Distance
from planc_runtime.engine.overlaps.relevance import Relevance
from planc_runtime.engine.overlaps.runs import Runner
from planc_runtime.engine.overlaps.search import Search
from planc_runtime.engine.overlaps.slow_work import SlowWork
from planc_runtime.engine.overlaps.stages import Entry, Stage, Write
from planc_runtime.engine.overlaps.timers import ignore_periodic_requests, watch_ticks
from planc_runtime.engine.overlaps.trials import Round
from planc_runtime.engine.overlaps.views import Views

FIRST_TABLES = {
    "orders": [],
    "events": [],
    "totals": [{"id": 1, "sold": 0, "age": 0}, {"id": 2, "sold": 0, "age": 0}],
    "scheduler": [{"id": 1, "runs": 0}],
}
MAIL, METRICS = (Place(Aspect.SENT, "provider", column=each) for each in ("/mail", "/metrics"))
EVENTS, SOLD = Place(Aspect.ADDED, "events"), Place(Aspect.CELL, "totals", column="sold")


class Service:
    def __init__(self):
        self.time, self.due, self.serial = 0.0, [], 100
        self.tables, self.sent, self.statements = deepcopy(FIRST_TABLES), Counter(), []
        effects = SimpleNamespace(count=self.sent.copy, periodic=set())
        self.observer = Observer(self, self, Relevance(), effects, lambda: self.time)
        self.slow_work = SlowWork(self.observer, 0.1)

    async def sleep(self, seconds):
        self.time += seconds
        for task in [each for each in self.due if each[0] <= self.time]:
            self.due.remove(task)
            task[1](self)

    async def read(self):
        return {name: TableRows(("id",), deepcopy(rows)) for name, rows in self.tables.items()}

    def after(self, seconds, work):
        self.due.append((self.time + seconds, work))

    def every(self, seconds, work):
        for turn in range(1, 100):
            self.after(turn * seconds, work)

    async def study(self, job, delay=1.0):
        """Return an order that reads the totals and starts a job, as the trials would get it."""

        async def order(*_):
            self.tables = deepcopy(FIRST_TABLES)
            stage = Stage(None, await self.read(), {}, self.sent.copy())
            self.statements.append(statement("SELECT sold from totals"))
            insert("orders", item="tea")(self)
            if job:
                self.after(delay, job)
            return stage

        entry, stage = Entry(0, None, Mock(), None, 0, 0), await order()
        _, entry.late = await self.observer.settle(await self.read(), self.slow_work.quiet)
        entry.note_effects(stage, await self.read(), self.observer)
        await self.slow_work.follows(entry, stage, await self.read(), self.slow_work.quiet)
        await self.slow_work.watch_end()
        (entry,) = await self.slow_work.confirm([entry], [entry], order)
        return entry


def statement(sql):
    return Mock(sql=sql, label="", changes=not sql.startswith("SELECT"), commits=True)


def insert(table, **cells):
    def work(service):
        service.serial += 1
        service.tables[table].append({"id": service.serial, **cells})

    return work


def count(table, column, row=0, formula="?"):
    def work(service):
        service.tables[table][row][column] += 1
        service.statements.append(statement(f"UPDATE {table} set {column} = {formula}"))

    return work


def post(route):
    return lambda service: service.sent.update([route])


@pytest.fixture
def service(monkeypatch):
    service = Service()
    monkeypatch.setattr(asyncio, "sleep", service.sleep)
    return service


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
    search, alarm = Search(runner, None, (), None, None), Mock(places=[part])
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


def update(table, row, **cells):
    return lambda service: service.tables[table][row].update(cells)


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


@pytest.mark.parametrize("delay", [0, 0.8])
@pytest.mark.parametrize(
    "job", [count("totals", "sold"), update("orders", 0, item="packed"), post(MAIL)]
)
def test_a_job_that_was_quick_at_first_is_awaited_until_it_is_done(service, job, delay):
    entry = asyncio.run(service.study(job, delay=0.02))
    service.tables, service.due = deepcopy(FIRST_TABLES), []
    stage = Stage(None, asyncio.run(service.read()), {}, service.sent.copy())
    insert("orders", item="tea")(service)
    service.after(delay, job)
    runner, began = Runner(Mock(), None, service.observer, None), service.time

    run = asyncio.run(runner.conclude(stage, [Write(entry)], [None]))

    assert (run.change.facts, run.sent) == (entry.change.facts, entry.sent)
    assert service.time - began < delay + 0.3


def test_the_holds_of_a_request_do_not_displace_that_of_its_job():
    texts = ["SELECT sold from totals", "UPDATE totals set sold = ?"] * 5
    trace = list(map(statement, texts))
    for time, each in enumerate(trace):
        each.configure_mock(sender="web" if time < 8 else "worker", time=time, is_embedded=False)
    write = Write(Mock(trace=trace, places=[SOLD]))

    pair = Pair(Mock(), None, None, [(write, write, None)], Distance.SAME_ROWS, 1)

    sure = [each for each in pair.pending if each.rank.round is not Round.FURTHER]
    assert [each.point.statement.sender for each in sure] == ["web"] * 3 + ["worker"]


@pytest.mark.parametrize(("delay", "rows"), [(3, 1), (60, 0)])
def test_a_worker_gets_a_limited_time_to_register_before_the_first_call(service, delay, rows):
    def connect(_):
        service.statements.append(Mock(sender="worker"))
        service.after(0.5, insert("events", kind="registration"))

    service.time = 8
    service.after(delay, connect)

    asyncio.run(service.observer.await_start({"worker"}, 1.2))

    assert len(service.tables["events"]) == rows


def test_the_holds_of_a_queue_do_not_displace_that_of_its_job():
    read, queue = "SELECT sold from totals", ["UPDATE events set state = ?"] * 5
    trace = list(
        map(statement, ["SELECT * from events", *queue, read, "UPDATE totals set sold = ?"])
    )
    for time, each in enumerate(trace, start=1):
        each.configure_mock(sender="worker", time=time, is_embedded=False)
    write = Write(Mock(trace=trace, places=[SOLD, EVENTS]))
    pair = Pair(
        Mock(), Mock(workers={"worker"}), None, [(write, write, None)], Distance.SAME_ROWS, 1
    )
    pair._serial = [Mock(answered=0)]

    sure = [each for each in pair._plan([trace]) if each.rank.round is not Round.FURTHER]

    assert read in [each.point.statement.sql for each in sure]
