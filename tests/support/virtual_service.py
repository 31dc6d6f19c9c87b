"""A service with jobs and timers, whose tables follow a virtual clock."""

from collections import Counter
from copy import deepcopy
from types import SimpleNamespace
from unittest.mock import Mock

from planc_runtime.optional.databases.contents import TableRows
from planc_runtime.optional.overlaps.changes import Aspect, Place, change_between
from planc_runtime.optional.overlaps.observer import Observer
from planc_runtime.optional.overlaps.relevance import Relevance
from planc_runtime.optional.overlaps.slow_work import SlowWork
from planc_runtime.optional.overlaps.stages import Entry, Stage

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
        return {
            name: TableRows(("id",), list(map(dict, rows))) for name, rows in self.tables.items()
        }

    def after(self, seconds, work):
        self.due.append((self.time + seconds, work))

    def every(self, seconds, work):
        for turn in range(1, 100):
            self.after(turn * seconds, work)

    async def order(self, job, delay):
        """Restore the tables, and send an order that reads the totals and starts a job."""
        self.tables = deepcopy(FIRST_TABLES)
        stage = Stage(None, await self.read(), {}, self.sent.copy())
        self.log("SELECT sold from totals", "web")
        insert("orders", item="tea")(self)
        if job:
            self.after(delay, job)
        return stage

    def log(self, sql, sender="worker"):
        self.statements.append(statement(sql, sender=sender, time=self.time))

    def clear(self):
        self.statements.clear()

    async def study(self, job, delay=1.0):
        """Return an order as the trials would get it."""

        async def order(*_):
            return await self.order(job, delay)

        entry, stage = Entry(0, None, Mock(), None, 0, 0), await order()
        entry.prompt = change_between(stage.contents, await self.read())
        _, entry.late = await self.observer.settle(await self.read(), self.slow_work.quiet)
        entry.note_effects(stage, await self.read(), self.observer)
        await self.slow_work.follows(entry, stage, await self.read(), self.slow_work.quiet)
        await self.slow_work.watch_end()
        (entry,) = await self.slow_work.confirm([entry], [entry], order)
        return entry


def statement(sql, **fields):
    return Mock(sql=sql, label="", changes=not sql.startswith("SELECT"), commits=True, **fields)


def insert(table, **cells):
    def work(service):
        service.serial += 1
        service.tables[table].append({"id": service.serial, **cells})

    return work


def count(table, column, row=0, formula="?"):
    def work(service):
        service.tables[table][row][column] += 1
        service.log(f"UPDATE {table} set {column} = {formula}")

    return work


def post(route):
    return lambda service: service.sent.update([route])


def update(table, row, **cells):
    return lambda service: service.tables[table][row].update(cells)
