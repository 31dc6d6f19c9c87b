"""A service with jobs and timers, whose tables and statements follow a virtual clock."""

from collections import Counter
from copy import deepcopy
from types import SimpleNamespace
from unittest.mock import Mock

from planc_runtime.databases.contents import TableRows
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.stack.journal import Journal
from planc_runtime.races.stack.observer import Observer
from planc_runtime.races.stack.stages import Stage
from planc_runtime.races.study.job_finder import JobFinder
from planc_runtime.races.study.ledger import Ledger
from planc_vocabulary.sql_errors import Dialect
from support.scripted_trials import studied

FIRST_TABLES = {
    "orders": [],
    "events": [],
    "totals": [{"id": 1, "sold": 0, "age": 0}, {"id": 2, "sold": 0, "age": 0}],
    "scheduler": [{"id": 1, "runs": 0}],
}
MAIL, METRICS = (Place(Aspect.SENT, "provider", column=each) for each in ("/mail", "/metrics"))
EVENTS, SOLD = Place(Aspect.ADDED, "events"), Place(Aspect.CELL, "totals", column="sold")
SERVER, SQLITE, TLS = VISIBILITIES = ("server", "sqlite", "tls")
"""A server shows its SQL, SQLite only its commits, and TLS nothing."""


class Service:
    """It is its own `Databases` and `StatementWatch`. It holds no commit, so some share a read."""

    servers = ()

    def __init__(self):
        self.time, self.due, self.serial, self.reads = 0.0, [], 100, 0
        self.tables, self.sent, self.statements = deepcopy(FIRST_TABLES), Counter(), []
        self.visibility, self.sender = SERVER, "worker"
        effects = SimpleNamespace(count=self.sent.copy, keys=Counter, of_workers=Counter())
        self.observer = Observer(self, self, Journal(), effects, lambda: self.time)
        self.ledger = Ledger(self.observer, lambda sender: sender.rstrip("12"), {"worker"})
        self.job_finder = JobFinder(self.ledger)

    async def sleep(self, seconds):
        self.time += seconds
        for task in [each for each in self.due if each[0] <= self.time]:
            self.due.remove(task)
            task[1](self)

    async def read(self):
        self.reads += 1
        return {
            name: TableRows(("id",), list(map(dict, rows))) for name, rows in self.tables.items()
        }

    def after(self, seconds, work):
        self.due.append((self.time + seconds, work))

    def every(self, seconds, work):
        def fire(_):
            work(self)
            self.after(seconds, fire)

        self.after(seconds, fire)

    async def restore(self):
        self.tables = deepcopy(FIRST_TABLES)
        self.clear()
        return Stage(None, await self.read(), {}, self.sent.copy())

    def take_order(self, job, delay):
        """Handle a request that reads the totals, adds an order and starts a job."""
        sent_by("web", lambda _: self.log("SELECT sold from totals"))(self)
        sent_by("web", insert("orders", item="tea"))(self)
        if job:
            self.after(delay, job)

    async def order(self, job, delay):
        stage = await self.restore()
        self.take_order(job, delay)
        return stage

    def log(self, sql):
        changes, label = not sql.startswith("SELECT"), sql.partition(" ")[0]
        fields = self.sender, self.sender
        if self.visibility == SERVER:
            self.statements.append(SqlStatement(*fields, label, sql, self.time, changes, changes))
        elif self.visibility == SQLITE and changes:
            self.statements.append(SqlStatement(*fields, "COMMIT", "", self.time, True, True, True))

    def clear(self):
        self.statements = []

    async def with_job_found(self, job, delay=1.0):
        """Return an order as the trials would get it."""

        async def order(*_):
            return await self.order(job, delay)

        entry, stage = studied("shop.order"), await order()
        recording = await self.ledger.after_response(stage.contents, stage.sent)
        await self.job_finder.follow(entry, recording)
        self.job_finder.note(entry, stage, recording)
        await self.job_finder.watch_end()
        await self.job_finder.confirm([entry], [entry], order)
        return entry


def statement(sql, **fields):
    fields |= {"undoes": 0, "dialect": Dialect.OTHER}
    return Mock(sql=sql, label="", changes=not sql.startswith("SELECT"), commits=True, **fields)


def sent_by(sender, work):
    def as_sender(service):
        usual, service.sender = service.sender, sender
        work(service)
        service.sender = usual

    return as_sender


def insert(table, **cells):
    def work(service):
        service.serial += 1
        service.tables[table].append({"id": service.serial, **cells})
        service.log(f"INSERT into {table} values ({service.serial})")

    return work


def count(table, column, row=0, formula="?"):
    def work(service):
        service.tables[table][row][column] += 1
        service.log(f"UPDATE {table} set {column} = {formula}")

    return work


def post(route):
    return lambda service: service.sent.update([route])


def update(table, row, **cells):
    def work(service):
        for each in service.tables[table][row : row + 1]:
            each.update(cells)
        service.log(f"UPDATE {table} set {', '.join(f'{name} = ?' for name in cells)}")

    return work
